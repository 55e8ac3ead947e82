using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Converts the <c>ttl</c> option into an absolute expiry in cluster time.</summary>
internal sealed class TimeToLive(RunningNode running, NodeOptions options, TimeProvider time)
{
    /// <summary>
    /// Sets the granularity of sliding expiration for values that store their own TTL. The new expiry is rounded up to a multiple of the
    /// TTL divided by this number, or of one second if that is longer. A frequently read value is therefore rewritten only once per such
    /// interval instead of on every read. <see cref="KeyApi.MaxExpiryAheadSeconds"/> must allow for this rounding.
    /// </summary>
    private const int ExpiryRoundingStepsPerTtl = 60;

    private const long MaxExpiryAheadMs = KeyApi.MaxExpiryAheadSeconds * 1000;

    /// <summary>Sets the expiry of a write, or the expiry to which a read extends the values.</summary>
    /// <param name="text">The value of <c>ttl</c>; null if it was not sent.</param>
    /// <param name="operation">The operation, which is replaced by a copy with the expiry.</param>
    /// <param name="problem">Why the TTL cannot be applied.</param>
    /// <returns>False if the TTL is invalid, or if the cluster time is not known yet.</returns>
    internal bool TryApply(string? text, ref KeyOperation operation, [NotNullWhen(false)] out Problem? problem)
    {
        problem = null;
        if (text is null || (text == KeyApi.KeepEnd && operation.Verb == Verb.Patch))
        {
            return true;
        }

        var write = operation as WriteKey;
        if (text == KeyApi.KeepEnd && write is { Verb: Verb.Put })
        {
            operation =
                write with { KeepsExpiry = true, Expected = write.Expected == Condition.None ? Condition.AnyValue : write.Expected };
            return true;
        }

        if (text == KeyApi.KeepEnd && write is { Verb: Verb.Create })
        {
            problem = Problem.NoExpiryToKeep;
            return false;
        }

        (var expiryMs, problem) = ComputeExpiry(KeyApi.TimeToLiveParameter, text, allowsAbsolute: write is not null);
        if (problem is not null)
        {
            return false;
        }

        operation = write is null
            ? ((ReadKey)operation) with { ExtendExpiryToMs = expiryMs }
            : write with { ExpiresAtMs = expiryMs, KeepsExpiry = false };
        return true;
    }

    /// <summary>Converts a patch's <c>initialTtl</c> by the rules of a put's <c>ttl</c>.</summary>
    /// <returns>Either the expiry, which is 0 for none, or the problem.</returns>
    internal (long ExpiresAtMs, Problem? Problem) ComputeInitialExpiry(OperationOptions requested) => requested.InitialTimeToLive switch
    {
        null => (0, null),
        _ when !requested.MayCreate => (0, PatchProblems.InitialTimeToLiveWithoutCreate),
        var text when text == KeyApi.KeepEnd || !IsWellFormedForWrite(text) => (0, PatchProblems.BadInitialTimeToLive),
        var text => ComputeExpiry(PatchApi.InitialTimeToLiveParameter, text, allowsAbsolute: true),
    };

    /// <summary>Follows the reads whose <c>ttl</c> is a JSON Pointer with second reads, which extend their keys' expiries.</summary>
    /// <param name="found">The results of the operations.</param>
    /// <param name="execute">Executes the second reads.</param>
    /// <returns>The results for the client.</returns>
    internal async Task<IReadOnlyList<OperationResult>> RenewAsync(
        HttpContext context, IReadOnlyList<ParsedOperation> parsed, IReadOnlyList<OperationResult> found, Deadline deadline,
        Func<List<KeyOperation>, Task<IReadOnlyList<OperationResult>>> execute)
    {
        var results = new OperationResult[parsed.Count];
        List<(int Index, ReadKey Read)> renewals = [];
        for (var i = 0; i < results.Length; i++)
        {
            (results[i], var renewal) = PlanRenewal(parsed[i], found[i]);
            if (renewal is not null)
            {
                RequestOperations.AssignTrace(renewal, parsed[i].TraceId, context);
                renewals.Add((i, renewal));
            }
        }

        var renewed = renewals.Count == 0 ? [] : await execute([.. renewals.Select(static renewal => renewal.Read)]);
        foreach (var ((index, read), result) in renewals.Zip(renewed))
        {
            results[index] = await SelectResultAfterRenewalAsync(results[index], read, result, deadline);
        }

        return results;
    }

    /// <summary>
    /// Returns the expiry time, in milliseconds, for a TTL that starts now. It is rounded up, so that reads in quick succession compute the
    /// same expiry (see <see cref="ExpiryRoundingStepsPerTtl"/>).
    /// </summary>
    internal static long RoundedExpiry(long nowMs, long seconds)
    {
        var stepMs = Math.Max(1000, seconds * 1000 / ExpiryRoundingStepsPerTtl);
        return (nowMs + (seconds * 1000) + stepMs - 1) / stepMs * stepMs;
    }

    internal static bool IsWellFormedForWrite(string text) =>
        text == KeyApi.KeepEnd || TryParseDuration(text, out _) || ExpiryTime.ParseMs(text) is not null;

    /// <summary>Computes the new expiry from the seconds at the pointer. Among several values, the longest valid TTL applies.</summary>
    /// <returns>The read's result, or an error if the cluster time is unknown; and the second read, or null if none is needed.</returns>
    private (OperationResult Result, ReadKey? Renewal) PlanRenewal(ParsedOperation parsed, OperationResult found)
    {
        if (parsed.TtlJsonPointer is not { } pointer || found.Status != OperationStatus.Found || found.Versions.EarliestExpiresAtMs == 0)
        {
            return (found, null);
        }

        var read = (ReadKey)parsed.Operation;
        if (!read.RenewalCondition.IsMetBy(found.Versions))
        {
            return (found, null);
        }

        // Without the cluster time there is no new expiry, and a 200 would wrongly tell the client that the expiry was extended.
        if (running.Node.ClusterTimeMs is not { } nowMs)
        {
            return (OperationResult.ClusterTimeUnknown(found.Coordinator), null);
        }

        var seconds = LongestTimeToLiveSecondsIn(found.Versions, pointer);
        var expiryMs = RoundedExpiry(nowMs, seconds);
        var isUnchanged = seconds == 0 || ReferenceEquals(found.Versions.ExtendExpiry(expiryMs), found.Versions);
        return (found, isUnchanged ? null : read with { ExtendExpiryToMs = expiryMs });
    }

    /// <summary>
    /// Returns the renewal's result or, if the renewal has failed, that of the first read. A client that has sent If-Match relies on the
    /// renewal, and must learn of its failure. So must a client whose own limits have stopped the renewal.
    /// </summary>
    private async ValueTask<OperationResult> SelectResultAfterRenewalAsync(
        OperationResult found, ReadKey renewal, OperationResult renewed, Deadline deadline)
    {
        var isToBeRepeated = renewed is { Status: OperationStatus.StillQueued or OperationStatus.TooLate };
        if (renewed.Status == OperationStatus.Found || isToBeRepeated || renewal.RenewalCondition != Condition.None)
        {
            return renewed;
        }

        if (renewed.Effect == OperationEffect.None || renewal.NotAfterMs == 0)
        {
            return found;
        }

        // A success tells the client that it may write the key again, so withhold it while the renewal can still extend that value.
        var untilTooLate = TimeSpan.FromMilliseconds(Math.Clamp(renewal.NotAfterMs - (running.Node.ClusterTimeMs ?? 0), 0, int.MaxValue));
        if (untilTooLate > deadline.Remaining(time))
        {
            return renewed;
        }

        await Task.Delay(untilTooLate, time, CancellationToken.None);
        return found;
    }

    private (long ExpiresAtMs, Problem? Problem) ComputeExpiry(string name, string text, bool allowsAbsolute)
    {
        var isValidDuration = TryParseDuration(text, out var seconds);
        var absoluteMs = allowsAbsolute && !isValidDuration ? ExpiryTime.ParseMs(text) : null;
        if (!isValidDuration && absoluteMs is null)
        {
            return (0, Problem.BadTimeToLive);
        }

        if (running.Node.ClusterTimeMs is not { } nowMs)
        {
            return (0, Problem.ClusterTimeUnknown);
        }

        var expiryMs = absoluteMs ?? nowMs + (seconds * 1000);

        // Accept an expiry that has passed within the idempotency window. The request may be a retry of a write that succeeded, and a
        // rejection would tell the client that it did not.
        var oldestAcceptedMs = (running.Node.ExpiredUpToMs ?? nowMs) - (options.IdempotencyWindowSeconds * 1000L);
        var isInRange = expiryMs >= oldestAcceptedMs && expiryMs <= nowMs + MaxExpiryAheadMs;
        return isInRange ? (expiryMs, null) : (0, ExpiryOutOfRange(name, expiryMs, nowMs));
    }

    private static bool TryParseDuration(string text, out long seconds) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out seconds)
        && seconds is > 0 and <= KeyApi.MaxTimeToLiveSeconds;

    private static Problem ExpiryOutOfRange(string name, long expiryMs, long nowMs) => Problem.BadRequest(
        $"The time in '{name}' is {(expiryMs < nowMs ? "in the past" : "more than ten years ahead")}. "
        + $"The cluster time is {DateTimeOffset.FromUnixTimeMilliseconds(nowMs):s}Z.");

    /// <returns>Zero if no value has a valid number of seconds at the pointer.</returns>
    private static long LongestTimeToLiveSecondsIn(DottedVersionVectorSet record, JsonPointer pointer) => record.Values.Max(value =>
        pointer.FindNumberIn(value.Span) is { } number and > 0 and <= KeyApi.MaxTimeToLiveSeconds ? (long)Math.Ceiling(number) : 0);
}
