using DaprDynamo.Client;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Values;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Restoring;

/// <summary>What <see cref="WorkflowRescheduler"/> has done with an instance.</summary>
/// <param name="StepCount">The number of activities and timers that the next turn will schedule again.</param>
/// <param name="NeedsWaking">Whether the caller must cause that turn, with Dapr's request to resume the instance.</param>
/// <param name="Problem">Why the instance will not continue, in sentences; null if it will.</param>
public sealed record RescheduleResult(int StepCount, bool NeedsWaking, string? Problem = null);

/// <summary>
/// Makes a restored instance schedule its unfinished activities and timers again. Their reminders were in Dapr's scheduler, and Dapr has no
/// request that recreates them. But an SDK replays the history in each turn, and returns every action that the history does not record;
/// Dapr relies on that itself after a failed dispatch. So this class replaces each such record with an event that has no effect. Each
/// write stands alone, so an interrupted run can be repeated. No sidecar may run meanwhile, because sidecars cache histories.
/// </summary>
public sealed class WorkflowRescheduler(IDaprDynamoClient client)
{
    private const string FirstSignatureName = WorkflowKey.SignaturePrefix + "000000";

    private static readonly RescheduleResult Changed = Failure("It has changed meanwhile. Stop its application, and repeat the command.");

    private readonly WorkflowReader _reader = new(new ClientStateSource(client));
    private readonly UnpackingSource _source = new(new ClientStateSource(client));

    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public async Task<RescheduleResult> RescheduleAsync(WorkflowId id, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var instance = new WorkflowFollower(_reader, id, maxTextLength: 0);
        await instance.RefreshAsync(onProgress: null, cancellationToken);
        return instance.Summary switch
        {
            null or { End: not null } => new(StepCount: 0, NeedsWaking: false),
            _ when instance.TimelineProblem is { } unreadable => Failure(unreadable),
            { Status: WorkflowStatus.Pending, Start.DueAt: { } dueAt } when dueAt > now =>
                Failure($"It was to start at {dueAt.UtcDateTime:s}Z. Resume it at that time."),
            var summary => await RescheduleAsync(summary, instance.Timeline, cancellationToken),
        };
    }

    private static RescheduleResult Failure(string problem) => new(StepCount: 0, NeedsWaking: false, problem);

    private static byte[] FillerOf(WorkflowStep step) => WorkflowCodec.EncodeEmptyTurn(step.StartedAt ?? DateTimeOffset.UnixEpoch);

    private async Task<RescheduleResult> RescheduleAsync(
        WorkflowSummary summary, WorkflowTimeline history, CancellationToken cancellationToken)
    {
        var names = Enumerable.Range(0, summary.InboxLength).Select(WorkflowKey.InboxName).Prepend(FirstSignatureName);
        if (await _reader.ReadInExecutionAsync(summary, names, maxTextLength: 0, cancellationToken) is not { } values)
        {
            return Changed;
        }

        List<WorkflowEvent> inbox = [.. values.Skip(1).Select(static value => value.Event)];
        if (inbox.Exists(static next => next.IsUnreadable))
        {
            return Failure("An event of its inbox is missing or corrupt, so Dapr cannot load this instance.");
        }

        var plan = ResumePlan.Of(history, inbox);
        if (plan.LostSteps.Count > 0 && values[0].ETag is not null)
        {
            return Failure("Its history is signed, so Dapr would reject any change to it.");
        }

        var isErased = plan.LostSteps.Count > 0 && summary.Execution is { IsPacked: true }
            ? await TryErasePackedAsync(summary, plan.LostSteps, cancellationToken)
            : await TryEraseUnpackedAsync(summary, plan.LostSteps, cancellationToken);
        return isErased ? new(plan.LostSteps.Count, plan.NeedsWaking) : Changed;
    }

    /// <returns>False if the instance has changed since its summary was read.</returns>
    private async Task<bool> TryErasePackedAsync(WorkflowSummary summary, IEnumerable<WorkflowStep> steps, CancellationToken stop)
    {
        var metadata = await _source.ReadMetadataAsync(summary.Id, stop);
        if (metadata is not { Head: { } head, Entry.ETag: { } etag } || etag != summary.MetadataETag)
        {
            return false;
        }

        var fillers = steps.ToDictionary(step => Slot.FirstEvent.Plus(step.FirstEvent), step => (ReadOnlyMemory<byte>?)FillerOf(step));
        var writes = await _source.PlanAsync(summary.Id, new(head, fillers), stop);
        if (writes is null)
        {
            return false;
        }

        var transaction = new KeyTransaction();
        transaction.Check(summary.Id.MetadataKey, etag);
        foreach (var (name, record) in writes)
        {
            if (record is null)
            {
                transaction.Delete(summary.Id.KeyPrefix + name);
            }
            else
            {
                transaction.Overwrite(summary.Id.KeyPrefix + name, StateValue.Encode(PackedCodec.Encode(record)));
            }
        }

        var result = await client.TransactAsync(transaction, stop);
        return result.Committed;
    }

    /// <returns>False if another execution has replaced a step.</returns>
    private async Task<bool> TryEraseUnpackedAsync(WorkflowSummary summary, IEnumerable<WorkflowStep> steps, CancellationToken stop)
    {
        foreach (var step in steps)
        {
            var name = WorkflowKey.HistoryName(step.FirstEvent);
            if (await _reader.ReadInExecutionAsync(summary, [name], maxTextLength: 0, stop) is not [{ ETag: { } etag }])
            {
                return false;
            }

            var filler = StateValue.Encode(FillerOf(step));
            var write = await client.TryReplaceAsync(summary.Id.KeyPrefix + name, filler, etag, cancellationToken: stop);
            if (!write.Replaced)
            {
                return false;
            }
        }

        return true;
    }
}
