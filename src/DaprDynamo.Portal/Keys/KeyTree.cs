using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// The keys on a portal page: a <see cref="KeyListing"/> of the top level, and one for each open folder. Each has its own size limit, so a
/// large folder hides no other. Only the page uses the tree, on its synchronization context.
/// </summary>
internal sealed class KeyTree : IChangeSource, IDisposable
{
    private readonly ChangeNotifier _subscribers = new();
    private readonly KeyPageReader _pages;
    private readonly ReplicaReader _replicas;
    private readonly MatchReader _matches;
    private readonly Action<Task> _observe;
    private ImmutableDictionary<string, KeyListing> _openFolders = ImmutableDictionary<string, KeyListing>.Empty;

    /// <param name="pages">Reads pages of keys.</param>
    /// <param name="replicas">Compares replicas.</param>
    /// <param name="matches">Evaluates value filters.</param>
    /// <param name="observe">Receives each scan that starts. Scans report their progress through notifications.</param>
    internal KeyTree(KeyPageReader pages, ReplicaReader replicas, MatchReader matches, Action<Task> observe)
    {
        (_pages, _replicas, _matches, _observe) = (pages, replicas, matches, observe);
        Root = CreateListing();
    }

    /// <summary>The listing of the top level, which is the only one unless the query has delimiters.</summary>
    internal KeyListing Root { get; }

    /// <summary>A number that changes whenever one of the listings does.</summary>
    internal long Version { get; private set; }

    /// <summary>The current contents of all listings.</summary>
    internal IEnumerable<ListedKeys> Levels => Listings.Select(listing => listing.Current);

    /// <inheritdoc cref="KeyListing.HasStaleRanges"/>
    internal bool HasStaleRanges => Listings.Any(listing => listing.HasStaleRanges);

    private IEnumerable<KeyListing> Listings => _openFolders.Values.Prepend(Root);

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <inheritdoc/>
    public void Dispose() => ForEachListing(listing => listing.Dispose());

    /// <inheritdoc cref="KeyListing.StartAsync"/>
    internal void Start(KeyQuery query)
    {
        KeepOpenOnly([]);
        _observe(Root.StartAsync(query));
    }

    /// <inheritdoc cref="KeyListing.ReloadAsync"/>
    internal void Reload() => ForEachListing(listing => _observe(listing.ReloadAsync()));

    /// <summary>Resumes the listings that have paused or failed.</summary>
    internal void Resume()
    {
        foreach (var listing in Listings.Where(listing => listing.Current.State is ListingState.Paused or ListingState.Failed))
        {
            _observe(listing.ResumeAsync());
        }
    }

    /// <inheritdoc cref="KeyListing.Stop"/>
    internal void Stop() => ForEachListing(listing => listing.Stop());

    /// <inheritdoc cref="KeyListing.Invalidate"/>
    internal void Invalidate(IReadOnlyDictionary<string, bool> changes) => ForEachListing(listing => listing.Invalidate(changes));

    /// <inheritdoc cref="KeyListing.RereadAsync"/>
    internal async Task<bool> RereadAsync(IReadOnlySet<string> visible, bool isThorough, CancellationToken cancellationToken)
    {
        var areCurrent = await Task.WhenAll(Listings.Select(listing => listing.RereadAsync(visible, isThorough, cancellationToken)));
        return !areCurrent.Contains(false);
    }

    /// <summary>Starts to list the visible folders that are expanded, stops listing all others, and merges the listings.</summary>
    /// <returns>
    /// All entries in order, with the progress of the listing that most needs attention. A folder's own entry precedes its contents, and
    /// is omitted once they are complete.
    /// </returns>
    internal ListedKeys Expand(IReadOnlySet<string> expandedFolders)
    {
        HashSet<string> open = new(StringComparer.Ordinal);
        List<ListedKeyResponse> entries = [];
        AddEntriesOf(Root);
        KeepOpenOnly(open);
        return Levels.MaxBy(UrgencyOf)! with
        {
            Keys = entries,
            ScannedCount = Levels.Sum(level => level.ScannedCount),
            MissingPartitions = Levels.Max(level => level.MissingPartitions),
        };

        // The recursion ends, because each level's prefix is longer than that of its parent.
        void AddEntriesOf(KeyListing listing)
        {
            foreach (var entry in listing.Current.Keys)
            {
                var contents = entry.IsFolder() && expandedFolders.Contains(entry.Key) ? Open(entry.Key) : null;
                if (contents?.Current.State != ListingState.Complete)
                {
                    entries.Add(entry);
                }

                if (contents is not null)
                {
                    open.Add(entry.Key);
                    AddEntriesOf(contents);
                }
            }
        }
    }

    private static int UrgencyOf(ListedKeys level) => level.State switch
    {
        ListingState.Failed => 3,
        ListingState.Reading => 2,
        ListingState.Paused => 1,
        _ => 0,
    };

    private KeyListing Open(string folder)
    {
        if (!_openFolders.TryGetValue(folder, out var listing))
        {
            listing = CreateListing();

            // Register the listing before it reads, so that it misses no change.
            _openFolders = _openFolders.Add(folder, listing);
            _observe(listing.StartAsync(Root.Current.Query with { Prefix = folder }));
        }

        return listing;
    }

    private void KeepOpenOnly(HashSet<string> folders)
    {
        foreach (var (folder, listing) in _openFolders.Where(pair => !folders.Contains(pair.Key)))
        {
            _openFolders = _openFolders.Remove(folder);
            listing.Dispose();
        }
    }

    private KeyListing CreateListing()
    {
        // The subscription ends with the listing, which only this tree references.
        var listing = new KeyListing(_pages, _replicas, _matches);
        _ = listing.Subscribe(() =>
        {
            Version++;
            _subscribers.Notify();
        });
        return listing;
    }

    private void ForEachListing(Action<KeyListing> action) => Listings.ToList().ForEach(action);
}
