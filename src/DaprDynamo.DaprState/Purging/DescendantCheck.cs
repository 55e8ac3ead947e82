using System.Net;
using DaprDynamo.Client;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Purging;

/// <summary>
/// Walks an instance's tree of children, as Dapr does before it frees an ID. A child sends its result to whichever instance has its
/// parent's ID by then, so the parent must stay until all descendants have ended. Detached children send no result, and do not count.
/// </summary>
internal sealed class DescendantCheck(WorkflowReader reader)
{
    private const int EventsPerRead = 200;
    private const int ChildrenPerRead = 100;

    /// <returns><see cref="PurgeVerdict.Remove"/> if every descendant has ended or was purged.</returns>
    internal async Task<PurgeVerdict> JudgeAsync(WorkflowSummary root, CancellationToken cancellationToken)
    {
        // The same purge may be removing a descendant while its history is read. The next walk then finds it absent.
        var verdict = PurgeVerdict.DescendantUnknown;
        for (var attempt = 0; attempt < WorkflowReader.MaxAttempts && verdict == PurgeVerdict.DescendantUnknown; attempt++)
        {
            verdict = await WalkAsync(root, cancellationToken);
        }

        return verdict;
    }

    /// <param name="found">Null if this store shows no such instance.</param>
    private static PurgeVerdict Judge(WorkflowId parent, Child child, WorkflowSummary? found) => found switch
    {
        // Another application may use another store, so only its result proves that its child has ended.
        null => child.Id.App == parent.App || child.HasReported ? PurgeVerdict.Remove : PurgeVerdict.DescendantUnknown,
        { Status: WorkflowStatus.Unreadable } => PurgeVerdict.DescendantUnknown,
        _ => PurgeRule.EndedStatuses.Contains(found.Status) ? PurgeVerdict.Remove : PurgeVerdict.DescendantNotEnded,
    };

    private async Task<PurgeVerdict> WalkAsync(WorkflowSummary root, CancellationToken cancellationToken)
    {
        // Reused IDs can form a cycle.
        HashSet<WorkflowId> visited = [root.Id];
        Stack<WorkflowSummary> parents = new([root]);
        while (parents.Count > 0)
        {
            var parent = parents.Pop();
            var history = await ReadHistoryAsync(parent, cancellationToken);
            if (history.Obstacle is { } obstacle)
            {
                return parent.Id == root.Id ? obstacle : PurgeVerdict.DescendantUnknown;
            }

            var byApp = history.Children.Where(child => !visited.Contains(child.Id)).ToLookup(child => child.Id.App);
            foreach (var children in byApp.SelectMany(ofApp => ofApp.Chunk(ChildrenPerRead)))
            {
                var found = await FindAsync(parent.Id, children, cancellationToken);
                var verdict = children.Select(child => Judge(parent.Id, child, found.Find(summary => summary.Id == child.Id)))
                    .FirstOrDefault(ofChild => ofChild != PurgeVerdict.Remove, PurgeVerdict.Remove);
                if (verdict != PurgeVerdict.Remove)
                {
                    return verdict;
                }

                visited.UnionWith(found.Select(summary => summary.Id));
                found.ForEach(parents.Push);
            }
        }

        return PurgeVerdict.Remove;
    }

    /// <param name="children">Children that belong to one application.</param>
    private async Task<List<WorkflowSummary>> FindAsync(WorkflowId parent, Child[] children, CancellationToken cancellationToken)
    {
        try
        {
            List<WorkflowId> ids = [.. children.Select(child => child.Id).Distinct()];
            return [.. await reader.ReadSummariesAsync(ids, maxTextLength: 0, cancellationToken)];
        }
        catch (DaprDynamoException denial) when (denial.Status == HttpStatusCode.Forbidden && children[0].Id.App != parent.App)
        {
            // To a token that is scoped to the parent's application, the children are as invisible as those in another store.
            return [];
        }
    }

    // A timeline ends at a limit, and a purge must work for any size, so this reads the events itself.
    private async Task<History> ReadHistoryAsync(WorkflowSummary parent, CancellationToken cancellationToken)
    {
        List<WorkflowEvent> creations = [];
        HashSet<int> endedTaskIds = [];
        foreach (var names in Enumerable.Range(0, parent.HistoryLength).Select(WorkflowKey.HistoryName).Chunk(EventsPerRead))
        {
            var values = await reader.ReadInExecutionAsync(parent, names, maxTextLength: 0, cancellationToken);
            if (values is null)
            {
                return new([], PurgeVerdict.Changed);
            }

            var events = values.Select(value => value.Event).ToList();
            if (events.Exists(it => it.IsUnreadable))
            {
                return new([], PurgeVerdict.Unreadable);
            }

            creations.AddRange(events.Where(it => it.Kind == WorkflowEventKind.ChildCreated));
            endedTaskIds.UnionWith(
                events.Where(it => it.Kind is WorkflowEventKind.TaskCompleted or WorkflowEventKind.TaskFailed).Select(it => it.TaskId));
        }

        return new(creations.ConvertAll(it => new Child(parent.Resolve(it.Related!), endedTaskIds.Contains(it.TaskId))), Obstacle: null);
    }

    /// <param name="HasReported">Whether the parent has received the child's result.</param>
    private sealed record Child(WorkflowId Id, bool HasReported);

    /// <param name="Obstacle">Why the children are unknown; null if they are known.</param>
    private sealed record History(List<Child> Children, PurgeVerdict? Obstacle);
}
