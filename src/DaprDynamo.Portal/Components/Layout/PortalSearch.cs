using System.Globalization;
using DaprDynamo.Client;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using MudBlazor;

namespace DaprDynamo.Portal.Components.Layout;

/// <summary>A navigation target in the search box.</summary>
/// <param name="Title">The display name.</param>
/// <param name="Kind">The category label, such as <c>page</c> or <c>node</c>.</param>
/// <param name="Icon">The SVG icon.</param>
/// <param name="Href">The URL, relative to the portal's base URL.</param>
public sealed record SearchResult(string Title, string Kind, string Icon, string Href)
{
    /// <summary>For an entry that acts on the typed text, the words that precede that text; otherwise null.</summary>
    public string? Action { get; init; }
}

/// <summary>Searches pages, nodes, partitions, admin operations, traces and keys by partial name.</summary>
public sealed class PortalSearch(SnapshotPublisher snapshots, PortalHistory history, DaprDynamoAdminClient nodes)
{
    /// <summary>The <see cref="SearchResult.Kind"/> of a key.</summary>
    public const string KeyKind = "key";

    /// <summary>The only result that Blazor's router does not serve.</summary>
    internal const string ApiReferenceHref = "docs";

    private const int MaxKeys = 8;
    private const int MaxTraces = 3;
    private const int MaxRingChangeResults = 3;
    private const int MinTraceIdPartLength = 6;
    private const int TraceIdLength = 32;

    private static readonly SearchResult[] Shortcuts =
    [
        new("Keys in conflict", "filter", Icons.Material.Outlined.CallSplit, "keys?conflicts=1"),
        new("Failed requests", "filter", Icons.Material.Outlined.ErrorOutline, "traces?failures=1"),
        new("Incidents and outages", "filter", Icons.Material.Outlined.ReportProblem, "events?kind=outage"),
        new("Audit log", "page", Icons.Material.Outlined.History, "cluster?tab=audit"),
        new("API reference (docs)", "page", Icons.Material.Outlined.MenuBook, ApiReferenceHref),
        new("Rolling restart", "page", Icons.Material.Outlined.RestartAlt, "cluster/actions/restart"),
        new("Import, export, back up and restore", "page", Icons.Material.Outlined.ImportExport, "keys/import-export"),
    ];

    // The membership operations that the search box offers. Each one's Synonyms are additional search terms for it, such as the names that
    // other databases use.
    private static readonly (RingChange Change, string Icon, string Synonyms)[] SearchableRingChanges =
    [
        (new(RingChangeKind.Join), Icons.Material.Outlined.Add, "join start scale out"),
        (new(RingChangeKind.Leave), Icons.Material.Outlined.Logout, "leave stop decommission scale in"),
        (new(RingChangeKind.Replace), Icons.Material.Outlined.SwapHoriz, "stop"),
        (new(RingChangeKind.Remove), Icons.Material.Outlined.RemoveCircleOutline, "stop delete"),
        (new(RingChangeKind.Rebalance), Icons.Material.Outlined.Balance, "rebalance"),
    ];

    private ClusterSnapshot Cluster => snapshots.Current.Cluster;

    /// <summary>Returns the results for a search text, most likely match first.</summary>
    /// <param name="text">The search text.</param>
    /// <param name="mayChange">Whether the user may change the cluster. If so, the results include admin operations.</param>
    /// <param name="cancellationToken">Cancelled when a newer search supersedes this one.</param>
    public async Task<IReadOnlyList<SearchResult>> FindAsync(string text, bool mayChange, CancellationToken cancellationToken)
    {
        var term = text.Trim();
        var pages = FindPages(term);
        var changes = mayChange ? FindRingChanges(term) : [];
        if (term.Length == 0)
        {
            return [.. pages, .. changes];
        }

        return [.. pages, .. FindNodes(term), .. FindPartitions(term), .. changes,
            .. await FindTracesAsync(term, cancellationToken), .. await FindKeysAsync(text, mayChange, cancellationToken)];
    }

    /// <summary>Returns the results for a user who may see no keys: only health pages, nodes and partitions.</summary>
    public IReadOnlyList<SearchResult> FindForMonitor(string text)
    {
        var term = text.Trim();
        var pages = FindPages(term).Where(page => NavigationRail.IsHealthPage(page.Href));
        return term.Length == 0 ? [.. pages] : [.. pages, .. FindNodes(term), .. FindPartitions(term)];
    }

    private static IEnumerable<SearchResult> FindPages(string term) =>
        NavigationRail.Pages.Select(page => new SearchResult(page.Name, "page", page.Icon, page.Href)).Concat(Shortcuts)
            .Where(page => Matches(page.Title, term));

    private IEnumerable<SearchResult> FindRingChanges(string term)
    {
        var nodeChanges = term.Length == 0
            ? []
            : MemberView.Of(Cluster).SelectMany(member => member.AvailableChanges).Where(change => MatchesAllWords(change, term))
                .Take(MaxRingChangeResults);
        return SearchableRingChanges.Select(candidate => candidate.Change).Where(change => MatchesAllWords(change, term))
            .Concat(nodeChanges).Select(ToSearchResult);
    }

    private static bool MatchesAllWords(RingChange change, string term)
    {
        var words = $"{change.Title} {SearchableRingChanges.First(candidate => candidate.Change.Kind == change.Kind).Synonyms}";
        return term.Split(' ').All(word => Matches(words, word));
    }

    private static SearchResult ToSearchResult(RingChange change) =>
        new(change.Title, "action", SearchableRingChanges.First(candidate => candidate.Change.Kind == change.Kind).Icon, change.Href);

    private IEnumerable<SearchResult> FindNodes(string term) => Cluster.Nodes.Keys.Where(nodeId => Matches(nodeId, term))
        .Select(nodeId => new SearchResult(nodeId, "node", Icons.Material.Outlined.Dns, $"cluster/{Uri.EscapeDataString(nodeId)}"));

    private IEnumerable<SearchResult> FindPartitions(string term)
    {
        var number = term.StartsWith("partition ", StringComparison.OrdinalIgnoreCase) ? term["partition ".Length..] : term;
        if (int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            && partition < Cluster.Ring?.Partitions)
        {
            yield return new($"Partition {partition}", "partition", Icons.Material.Outlined.PieChartOutline, $"?partition={partition}");
        }
    }

    /// <summary>Finds a complete trace ID in the whole history, and the beginning of one among the latest traces.</summary>
    private async Task<IEnumerable<SearchResult>> FindTracesAsync(string term, CancellationToken cancellationToken)
    {
        // Error responses of other services often show a whole traceparent, "00-TRACEID-SPANID-01".
        var idPart = term.Split('-') is ["00", var traceId, _, _] ? traceId : term;
        if (idPart.Length is < MinTraceIdPartLength or > TraceIdLength || !idPart.All(char.IsAsciiHexDigit))
        {
            return [];
        }

        var traces = idPart.Length == TraceIdLength
            ? await history.FindTracesAsync(Convert.ToHexStringLower(Convert.FromHexString(idPart)), cancellationToken)
            : snapshots.Current.Traces.Where(trace => trace.TraceId?.StartsWith(idPart, StringComparison.OrdinalIgnoreCase) == true);
        if (idPart.Length == TraceIdLength && !traces.Any() && history.Retention.IsUnavailable)
        {
            // An empty result would wrongly suggest that no such trace exists.
            return [new SearchResult(idPart, "history is unavailable", Icons.Material.Outlined.Timeline, $"traces/{idPart}")];
        }

        return traces.Select(trace => trace.TraceId!).Distinct(StringComparer.Ordinal).TakeLast(MaxTraces)
            .Select(id => new SearchResult(id, "trace", Icons.Material.Outlined.Timeline, $"traces/{id}"));
    }

    /// <summary>
    /// Returns a few keys that start with the text. Finding those that only contain it takes a scan, which is too slow for a keystroke, so
    /// the next entry opens the Keys page's search. The last opens the text as a key, unless that was found.
    /// </summary>
    private async Task<IEnumerable<SearchResult>> FindKeysAsync(string text, bool mayChange, CancellationToken cancellationToken)
    {
        var query = new KeyQuery { Search = text };
        List<string> found = [];
        try
        {
            if (Cluster.ReachableNodes.FirstOrDefault() is { } node)
            {
                var page = await nodes.ReadKeysAsync(node, query.SearchParts[0], after: "", MaxKeys, cancellationToken);
                found.AddRange(query.Filter(page.Keys).Select(listed => listed.Key));
            }
        }
        catch (DaprDynamoException)
        {
            // Ignore the failure to list keys. Both remaining entries lead to pages that report it.
        }

        var keys = found.Select(key => new SearchResult(key, KeyKind, Icons.Material.Outlined.Key, HrefOfKey(key)));
        var search = new SearchResult(text, "search", Icons.Material.Outlined.Search, $"keys?search={Uri.EscapeDataString(text)}")
        {
            Action = "Find keys with",
        };
        var open = new SearchResult(text, "action", Icons.Material.Outlined.ArrowForward, HrefOfKey(text))
        {
            Action = mayChange ? "Open or create" : "Look up",
        };
        return found.Contains(text) ? [.. keys, search] : [.. keys, search, open];
    }

    private static string HrefOfKey(string key) => $"keys?key={Uri.EscapeDataString(key)}";

    private static bool Matches(string name, string term) => name.Contains(term, StringComparison.OrdinalIgnoreCase);
}
