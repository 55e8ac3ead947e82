using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies a partition from the members that lose it, so that this node can replace them in any quorum. If one of them is down, or has not
/// all it should have, copies from all other replicas. Pauses between pages, longer under client load.
/// </summary>
internal sealed class PartitionCopy(
    NodeContext node, TransferLedger ledger, ReplicaClient replicas, PageIntake intake, ReceiptTransfer receipts,
    Confirmations confirmations)
{
    private static readonly TimeSpan PullTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestAfterRefusal = TimeSpan.FromMilliseconds(10);

    // A partition that has to be tried again goes on after the last page that is here.
    private readonly ConcurrentDictionary<PullSource, (Key LastKey, bool HasDamaged)> _pagesHere = [];
    private readonly ConcurrentDictionary<int, ImmutableArray<string>> _awaitedSources = [];
    private readonly ConcurrentBag<BackgroundThrottle> _throttles = [.. Enumerable.Range(0, node.Options.MaxTransfers).Select(_ => new BackgroundThrottle(node.Time))];

    /// <summary>Copies a partition.</summary>
    /// <param name="view">The cluster, in the middle of the change.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="onTaken">Told of every record that is on this node's disk, with its size in bytes.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>Where it comes from; null when it has to be tried again.</returns>
    internal async Task<CopySources?> CopyAsync(ClusterView view, int partition, Action<long> onTaken, CancellationToken stopping)
    {
        foreach (var over in _pagesHere.Keys.Where(pulled => pulled.Epoch != view.Epoch))
        {
            _pagesHere.TryRemove(over, out _);
        }

        var owners = view.Ring.From.PreferenceListOf(partition).Primaries;
        var keepers = owners.Remove(node.SelfId);
        var losing = keepers.RemoveAll(view.Ring.To.PreferenceListOf(partition).Primaries.Contains);
        var pulls = new Dictionary<string, PullResult>(StringComparer.Ordinal);
        if (losing.Length > 0 && !ledger.IsRefilling && !losing.Any(confirmations.IsDown))
        {
            await CopyFromAsync(losing);
            if (pulls.Values.All(pull => pull == PullResult.Whole))
            {
                return CopySources.Complete;
            }
        }

        // All that keep it and can be had: any of them may be the one that knows of a write.
        var sources = keepers.RemoveAll(nodeId => pulls.ContainsKey(nodeId) || confirmations.IsDown(nodeId));
        var faulty = sources.RemoveAll(nodeId => !ledger.IsRefilling || replicas.Statuses.HealthOf(nodeId) is not { IsDiskFaulty: true });
        await CopyFromAsync(sources.RemoveAll(faulty.Contains));

        // A source with a faulty disk could block a refill forever, so it is a last resort here. CopyCompletion tries it afterwards.
        if (!pulls.Values.Any(pull => pull is PullResult.Whole or PullResult.Damaged))
        {
            await CopyFromAsync(faulty);
        }

        var isNothingAvailable = pulls.Values.All(pull => pull == PullResult.Lacking);
        _awaitedSources[partition] = isNothingAvailable ? keepers.RemoveAll(pulls.ContainsKey) : [];
        return IsCopied(view, partition, keepers, pulls)
            ? CopySources.Of(view.Members, owners, node.SelfId).With(pulls.Keys.Where(sourceId => pulls[sourceId] == PullResult.Whole))
            : null;

        async Task CopyFromAsync(ImmutableArray<string> sourceIds)
        {
            foreach (var sourceId in sourceIds.TakeWhile(_ => !pulls.ContainsValue(PullResult.Failed)))
            {
                pulls[sourceId] = await PullAsync(view, sourceId, partition, onTaken, stopping);
            }
        }
    }

    /// <summary>
    /// Whether the latest attempt found that only members that are down can hold a partition's data, and they are still down.
    /// </summary>
    internal bool HasNoLiveSource(int partition) =>
        _awaitedSources.TryGetValue(partition, out var sources) && !sources.IsEmpty && sources.All(confirmations.IsDown);

    /// <summary>Whether all is here that can be had of a partition.</summary>
    /// <param name="view">The cluster, in the middle of the change.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="keepers">Who keeps it besides this node.</param>
    /// <param name="pulls">What came of asking them.</param>
    private bool IsCopied(ClusterView view, int partition, ImmutableArray<string> keepers, Dictionary<string, PullResult> pulls)
    {
        if (keepers.IsEmpty)
        {
            return true;
        }

        if (pulls.Count == 0 && Confirmations.IsForced(view))
        {
            node.Logger.LogError(
                "The data of partition {Partition} is lost, "
                + "because a member was removed by force while all replicas of the partition ({Keepers}) were unavailable",
                partition, string.Join(", ", keepers));
            return true;
        }

        // One that does not answer at the moment is asked again until it does or counts as down: some writes may be there only.
        if (pulls.ContainsValue(PullResult.Failed))
        {
            return false;
        }

        // Where everybody lost what they had there is nothing left to copy. But one that is only away may have it.
        var mayReturn = Confirmations.Voters(view).Intersect(keepers, StringComparer.Ordinal);
        return pulls.Values.Any(pull => pull is PullResult.Whole or PullResult.Damaged) || (ledger.IsRefilling && mayReturn.All(pulls.ContainsKey));
    }

    /// <summary>Copies what one member holds of a partition.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="sourceId">The member.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="onTaken">Told of every record that is on this node's disk, with its size in bytes.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <param name="onlyWhole">Whether to end as soon as the member says that it does not hold all it should.</param>
    internal async Task<PullResult> PullAsync(
        ClusterView view, string sourceId, int partition, Action<long> onTaken, CancellationToken stopping, bool onlyWhole = false)
    {
        var pulled = new PullSource(view.Epoch, partition, sourceId, view.Members.GetValueOrDefault(sourceId)?.Life ?? 0);
        var (after, hasDamaged) = _pagesHere.TryGetValue(pulled, out var here) ? here : (null, false);
        var refusals = 0;
        if (!_throttles.TryTake(out var throttle))
        {
            throttle = new BackgroundThrottle(node.Time);
        }

        try
        {
            while (true)
            {
                var started = node.Time.GetTimestamp();
                var answer = await replicas.AskAsync(view, sourceId, new PullRecords(partition, after) { SkipsDamaged = true }, Deadline.After(PullTimeout, node.Time), stopping);
                if (answer is PeerFailure { Kind: PeerFailureKind.Overloaded } && ++refusals <= node.Options.Capacity.TransferRetries)
                {
                    // It reads for others at the moment, or serves clients first.
                    await Task.Delay(RestAfterRefusal * refusals, node.Time, stopping);
                    continue;
                }

                if (answer is not RecordsPulled page)
                {
                    return answer is PeerFailure { Kind: PeerFailureKind.NotCopied } ? PullResult.Lacking : PullResult.Failed;
                }

                if (!await intake.TakeAsync(view, page, started, onTaken, stopping))
                {
                    return PullResult.Failed;
                }

                if (PageIntake.LastKeyOf(page) is not null)
                {
                    await throttle.RestAfterAsync(started, stopping, node.Foreground.Slowdown);
                }

                var hasAllReceipts = !page.HasReceipts || await receipts.PullAsync(view, sourceId, partition, throttle, stopping);
                if (!hasAllReceipts)
                {
                    return PullResult.Failed;
                }

                hasDamaged |= page.HasDamaged;
                if (page.IsLast || (hasDamaged && onlyWhole))
                {
                    _pagesHere.TryRemove(pulled, out _);
                    return hasDamaged ? PullResult.Damaged : PullResult.Whole;
                }

                refusals = 0;
                after = PageIntake.LastKeyOf(page);
                _pagesHere[pulled] = (after!, hasDamaged);
                if (node.Members.Current.Epoch != view.Epoch)
                {
                    return PullResult.Failed;
                }
            }
        }
        finally
        {
            _throttles.Add(throttle);
        }
    }

    /// <summary>What is copied from whom. Another disk of the same member is another source.</summary>
    private readonly record struct PullSource(ulong Epoch, int Partition, string SourceId, ulong Life);
}

/// <summary>What came of copying from one member.</summary>
internal enum PullResult
{
    /// <summary>All that the member holds is here.</summary>
    Whole,

    /// <summary>All that the member holds is here, but it should hold more: some records are damaged, or its own copy is incomplete.</summary>
    Damaged,

    /// <summary>The member lost what it held.</summary>
    Lacking,

    /// <summary>To be tried again.</summary>
    Failed,
}
