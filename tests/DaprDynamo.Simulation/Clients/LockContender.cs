using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>
/// The strategy of a client that contends for a lock: it acquires the lock, renews it at the last moment, and releases it. Its rivals
/// try to acquire the lock at that same moment.
/// </summary>
internal sealed class LockContender(Random random, TimeSpan extraTtl)
{
    internal static readonly Key LockKey = Key.FromText("lock");

    private readonly long _extraTtlMs = (long)extraTtl.TotalMilliseconds;
    private RecordTag? _heldTag;
    private bool _hasRenewed;
    private long _expiresAtMs;

    /// <summary>Picks the delay before the next operation.</summary>
    internal TimeSpan NextDelay(TimeSpan now)
    {
        var untilExpiryMs = _expiresAtMs - SimulatedClock.UnixMsAt(now);
        var isNearExpiry = untilExpiryMs is > 0 and < 600;
        return isNearExpiry ? random.BetweenMs(Math.Max(0, untilExpiryMs - 20), untilExpiryMs + 5) : random.BetweenMs(50, 300);
    }

    /// <summary>Picks the next operation.</summary>
    /// <param name="value">The value to write if it acquires the lock.</param>
    /// <param name="nowMs">The cluster time, in milliseconds since 1970.</param>
    internal KeyOperation NextOperation(ReadOnlyMemory<byte> value, long nowMs)
    {
        if (_heldTag is not { } tag)
        {
            // Acquire the lock with a short TTL, so that it expires many times during a run.
            return CreateIdempotentWrite(value, Condition.NoValue) with { ExpiresAtMs = nowMs + _extraTtlMs + random.Next(150, 500) };
        }

        var isHeld = Condition.AnyValue with { IfMatchTags = [tag] };
        if (_hasRenewed)
        {
            return CreateIdempotentWrite(value: null, isHeld);
        }

        // Extend the lock's TTL by more than the clock error that the checkers tolerate. Only then can they prove that another client
        // acquired the lock before it expired.
        return new ReadKey(LockKey, Quorum: null)
        {
            IsLinearizable = true,
            RenewalCondition = isHeld,
            ExtendExpiryToMs = nowMs + _extraTtlMs + random.Next(2_000, 3_000),
        };
    }

    /// <summary>Updates what the client knows about the lock from the result of its last operation.</summary>
    internal void RecordResult(HistoryEntry entry)
    {
        var versions = entry.Result?.Versions ?? DottedVersionVectorSet.Empty;
        _expiresAtMs = versions.ExpiresAtMs;
        _hasRenewed = entry.IsAcknowledgedRenewal;
        _heldTag = entry.IsAcknowledgedWrite || _hasRenewed ? RecordTag.Of(versions) : null;
    }

    private WriteKey CreateIdempotentWrite(ReadOnlyMemory<byte>? value, Condition expected)
    {
        var requestId = (ulong)random.NextInt64(1, long.MaxValue);
        return WriteKey.Linearizable(
            LockKey, quorum: null, value, expected) with
        { IdempotencyIdentity = new(requestId, Fingerprint: 1) };
    }
}
