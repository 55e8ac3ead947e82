using System.Collections.Immutable;

namespace DaprDynamo.Core.Membership;

/// <summary>Writes the <see cref="MemberRecord.Changes"/> of a member record. Only the last change can be without an outcome.</summary>
public static class ChangeRecording
{
    // A record keeps earlier changes too, because several can pass before gossip or a poll delivers its next version.
    private const int MaxChanges = 4;

    /// <summary>Adds a change, and ends an unfinished one as aborted.</summary>
    /// <param name="record">The record, which must already have its new version.</param>
    /// <param name="kind">What the change does.</param>
    /// <param name="stage">Its first stage.</param>
    public static MemberRecord WithNewChange(this MemberRecord record, ChangeKind kind, ChangeStage stage)
    {
        var earlier = record.WithChangeAt(ChangeStage.Aborted).Changes.TakeLast(MaxChanges - 1);
        return record with { Changes = [.. earlier, new(record.ChangeCounter, kind, [new(stage, AtMs: 0)])] };
    }

    /// <summary>Gives the planned steps their time, when the record is published.</summary>
    /// <returns>The same instance if it has no such step.</returns>
    public static MemberRecord WithChangeTimes(this MemberRecord record, long nowMs) =>
        record.Changes.Any(static change => change.Steps[^1].AtMs == 0)
            ? record with { Changes = [.. record.Changes.Select(change => change with { Steps = WithTimes(change.Steps, nowMs) })] }
            : record;

    /// <summary>Advances the unfinished change. A change that a release before 0.8.0 began was never recorded.</summary>
    internal static MemberRecord WithChangeAt(this MemberRecord record, ChangeStage stage) =>
        record.Changes is [.., { HasEnded: false } open]
            ? record.WithLastChange(open with { Steps = open.Steps.Add(new(stage, AtMs: 0)) })
            : record;

    /// <summary>Records that a new member begins to copy its partitions.</summary>
    internal static MemberRecord WithJoinCopying(this MemberRecord record)
    {
        var copying = record.Changes is [.., { Kind: ChangeKind.Join, Steps: [{ Stage: ChangeStage.Waiting }] }]
            ? record.WithChangeAt(ChangeStage.Copying)
            : record.WithNewChange(ChangeKind.Join, ChangeStage.Copying);
        return copying.WithLastChange(copying.Changes[^1] with { ReplacedId = record.Replaces });
    }

    private static MemberRecord WithLastChange(this MemberRecord record, MembershipChange change) =>
        record with { Changes = record.Changes.SetItem(record.Changes.Length - 1, change) };

    // Several nodes can write the steps of a removal, and their clocks may differ.
    private static ImmutableArray<ChangeStep> WithTimes(ImmutableArray<ChangeStep> steps, long nowMs)
    {
        var atMs = Math.Max(Math.Max(1, nowMs), steps.Max(static step => step.AtMs));
        return [.. steps.Select(step => step.AtMs == 0 ? step with { AtMs = atMs } : step)];
    }
}
