using System.Runtime.CompilerServices;
using DaprDynamo.Client.Keys;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Reading;

/// <summary>A bounded part of a scan, after which the caller can show progress, or stop.</summary>
/// <param name="Matches">The instances that match the filter, in the order of their metadata keys.</param>
/// <param name="ExaminedCount">The number of instances that were read.</param>
/// <param name="Position">The key up to which the scan is complete. Pass it as <c>after</c> to continue.</param>
public sealed record ScanStep(IReadOnlyList<WorkflowSummary> Matches, int ExaminedCount, string Position)
{
    /// <summary>The instances whose metadata key was listed, but which no longer exist. Their purge may be incomplete.</summary>
    public IReadOnlyList<WorkflowId> Purged { get; init; } = [];
}

/// <summary>A bounded part of the search for applications.</summary>
/// <param name="App">The application that was found; null if only other keys were passed.</param>
/// <param name="Position">The last entry at the top level that has been examined.</param>
public sealed record AppSearchStep(WorkflowApp? App, string Position);

/// <summary>
/// Finds applications and their instances in the order of their keys. There is no index, because only Dapr writes these keys. So the cost
/// of a page follows the instances that it examines, and not their total number.
/// </summary>
public sealed class WorkflowScanner(IStateSource source)
{
    /// <summary>The most instances that one step examines.</summary>
    public const int InstancesPerStep = 50;

    private const int EntriesPerStep = 1000;

    // With this delimiter, the nodes seek past each history, and still list the metadata of IDs that contain Dapr's own delimiter.
    private const string HistoryDelimiter = DaprKey.Delimiter + WorkflowKey.HistoryPrefix + "0";

    private const string GreatestCharacter = "\U0010FFFF";

    private readonly WorkflowReader _reader = new(source);

    /// <summary>The order of a scan.</summary>
    public static IComparer<string> Order => KeyOrder.Instance;

    /// <param name="after">The key after which to start; empty for the first.</param>
    public async IAsyncEnumerable<ScanStep> ScanAsync(
        WorkflowFilter filter, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var (app, position) in FindAppsAsync(filter.AppId, after, cancellationToken))
        {
            if (app is null)
            {
                yield return new([], ExaminedCount: 0, Max(after, position));
                continue;
            }

            await foreach (var step in ScanAppAsync(app, filter, after, cancellationToken))
            {
                yield return step;
            }
        }
    }

    /// <summary>Finds the applications that have instances.</summary>
    /// <param name="appId">Null for all. The search then passes the keys that are not Dapr's, which can take many steps.</param>
    /// <param name="after">A key before which applications may be omitted; empty for none.</param>
    public async IAsyncEnumerable<AppSearchStep> FindAppsAsync(
        string? appId, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var candidates = appId is null ? FindAppIdsAsync(after, cancellationToken) : new[] { ((string?)appId, "") }.ToAsyncEnumerable();
        await foreach (var (candidate, position) in candidates)
        {
            var apps = candidate is null ? [] : await ListNamespacesAsync(candidate, cancellationToken);
            foreach (var app in apps.DefaultIfEmpty())
            {
                yield return new(app, position);
            }
        }
    }

    /// <summary>Finds the instances with an ID: at most one for each application and namespace.</summary>
    /// <param name="appId">Null for all applications.</param>
    /// <param name="ns">Null for all namespaces.</param>
    public async Task<IReadOnlyList<WorkflowId>> FindAsync(
        string instanceId, string? appId, string? ns, CancellationToken cancellationToken)
    {
        var candidates = await FindAppsAsync(appId, after: "", cancellationToken)
            .Select(step => step.App)
            .OfType<WorkflowApp>()
            .Where(app => ns is null || app.Namespace == ns)
            .Select(app => new WorkflowId(app, instanceId))
            .ToListAsync(cancellationToken);
        var summaries = await _reader.ReadSummariesAsync(candidates, maxTextLength: 0, cancellationToken);
        return [.. summaries.Select(summary => summary.Id)];
    }

    private static string Max(string first, string second) => Order.Compare(first, second) >= 0 ? first : second;

    /// <summary>
    /// Returns a position after all keys that start like this one up to a separator, such as <c>orders/</c>; null if it has none. Dapr
    /// forbids dots in app IDs, and could not call an application with a slash or colon.
    /// </summary>
    private static string? SkipGroupOf(string key) =>
        key.AsSpan().IndexOfAny("/:.") is >= 0 and < 255 and var index ? Max(key, key[..(index + 1)] + GreatestCharacter) : null;

    private async IAsyncEnumerable<(string? AppId, string Position)> FindAppIdsAsync(
        string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // Start with the folder that contains the position, which a listing after it could omit.
        var position = after;
        if (after.Split(DaprKey.Delimiter, 2) is [var current, _])
        {
            position = current + DaprKey.Delimiter;
            yield return (current, position);
        }

        for (string? restartAfter = position; restartAfter is not null;)
        {
            var entries = source.ListAsync("", DaprKey.Delimiter, restartAfter, cancellationToken);
            restartAfter = null;
            var entryCount = 0;
            await foreach (var (name, isFolder) in entries)
            {
                entryCount++;
                var appId = isFolder ? name[..^DaprKey.Delimiter.Length] : name;
                if (isFolder && SkipGroupOf(appId) is null)
                {
                    yield return (appId, name);
                }
                else if (entryCount % EntriesPerStep == 0)
                {
                    restartAfter = SkipGroupOf(appId) is { } skipped ? Max(name, skipped) : null;
                    yield return (null, restartAfter ?? name);
                }

                if (restartAfter is not null)
                {
                    break;
                }
            }
        }
    }

    private ValueTask<List<WorkflowApp>> ListNamespacesAsync(string appId, CancellationToken cancellationToken) => source
        .ListAsync(WorkflowApp.KeyPrefixOfAllNamespaces(appId), DaprKey.Delimiter, after: "", cancellationToken)
        .Take(EntriesPerStep)
        .Where(entry => entry.IsFolder)
        .Select(entry => WorkflowApp.FromActorType(appId, entry.Name[(appId.Length + DaprKey.Delimiter.Length)..^DaprKey.Delimiter.Length]))
        .OfType<WorkflowApp>()
        .ToListAsync(cancellationToken);

    private async IAsyncEnumerable<ScanStep> ScanAppAsync(
        WorkflowApp app, WorkflowFilter filter, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var prefix = app.KeyPrefix + filter.IdPrefix + (filter.IsWholeId ? DaprKey.Delimiter : "");
        var isInRange = after.StartsWith(prefix, StringComparison.Ordinal);
        if (!isInRange && Order.Compare(after, prefix) > 0)
        {
            yield break;
        }

        List<WorkflowId> ids = [];
        var position = "";
        var entryCount = 0;
        await foreach (var entry in source.ListAsync(prefix, HistoryDelimiter, isInRange ? after : "", cancellationToken))
        {
            position = entry.Name;
            entryCount++;
            if (WorkflowKey.InstanceOfMetadata(entry.Name) is { } id && filter.Includes(id))
            {
                ids.Add(id);
            }

            if (ids.Count == InstancesPerStep || entryCount == EntriesPerStep)
            {
                yield return await ExamineAsync();
                ids = [];
                entryCount = 0;
            }
        }

        if (ids.Count > 0)
        {
            yield return await ExamineAsync();
        }

        async Task<ScanStep> ExamineAsync()
        {
            var summaries = await _reader.ReadSummariesAsync(ids, maxTextLength: 0, cancellationToken);
            return new([.. summaries.Where(filter.Includes)], ids.Count, position)
            {
                Purged = [.. ids.Except(summaries.Select(summary => summary.Id))],
            };
        }
    }
}
