using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>A write whose dot (version ID) is known, either from its acknowledgement or because its value was observed somewhere.</summary>
/// <param name="Entry">The operation.</param>
/// <param name="Dot">The dot that identifies the write.</param>
/// <param name="Context">The causal context of the write. It can also cover values that other clients had already replaced.</param>
/// <param name="Read">The writes that the client had itself read or made.</param>
internal sealed record KnownWrite(HistoryEntry Entry, Dot Dot, VersionVector Context, VersionVector Read)
{
    internal Key Key => Entry.Key;

    /// <summary>Whether the value has an expiry.</summary>
    internal bool MayExpire => Entry.SetsExpiry;

    /// <summary>Whether the value may have expired by the given time, in milliseconds since 1970.</summary>
    internal bool MayHaveExpiredBy(long nowMs) =>
        Entry.Operation is WriteKey write && (write.KeepsExpiry || (write.ExpiresAtMs != 0 && write.ExpiresAtMs <= nowMs));

    internal bool Replaces(Dot dot) => dot != Dot && Context.Contains(dot);

    /// <summary>
    /// Returns whether this write deliberately replaces the write with the given dot (version ID), meaning that its client had read or made
    /// that write. Only then may that write's value disappear. It is not enough that this write's causal context covers the dot.
    /// </summary>
    internal bool ReplacesObservedWrite(Dot dot) => dot != Dot && Read.Contains(dot);

    /// <inheritdoc/>
    public override string ToString() => $"write {Dot} {Entry}";
}

/// <summary>
/// An operation that may have removed values without leaving a visible one: a delete, or a write with a TTL that may have replaced other
/// values and then expired before any client saw it.
/// </summary>
/// <param name="Entry">The operation.</param>
/// <param name="Context">The causal context that it removed; null if only the coordinator knew it.</param>
internal sealed record IssuedDelete(HistoryEntry Entry, VersionVector? Context)
{
    // The longest process pause that the simulator injects. A delete can take effect this long after its timeout, because a coordinator
    // that is paused between its read and its write still writes when it resumes.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(15);

    internal bool Covers(KnownWrite write) => Context is null
        ? write.Entry.InvokedAt <= Entry.LastSentAt + Entry.Timeout + MaxPause
        : Context.Contains(write.Dot);

    /// <summary>
    /// Returns the deletion that an operation may have caused, either as a delete or as a write that expires; null if it cannot have
    /// removed any value.
    /// </summary>
    internal static IssuedDelete? Of(HistoryEntry entry)
    {
        var mayExpireUnobserved = entry is { SetsExpiry: true, IsInDoubt: true }
            && (entry.IsLinearizableWrite || entry.SentContext is not null);
        if ((entry.Operation.Verb != Verb.Delete && !mayExpireUnobserved) || entry.IsCertainlyNotApplied)
        {
            return null;
        }

        if (entry is { IsLinearizableWrite: true, IsInDoubt: true })
        {
            return new(entry, Context: null);
        }

        var reported = entry.Result is { CausalContext.IsEmpty: false } result ? result.CausalContext : null;
        return new(entry, entry.SentContext ?? reported);
    }
}
