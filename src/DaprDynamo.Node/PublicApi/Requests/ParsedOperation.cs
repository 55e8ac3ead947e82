using System.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Patching;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>A validated operation, from a single request or a batch, with the information needed to build its response.</summary>
/// <param name="Operation">The operation that the engine executes.</param>
/// <param name="Conditions">
/// The client's preconditions. They decide between 200, 304 and 412 for a read, and select the error message for a rejected write.
/// </param>
internal sealed record ParsedOperation(KeyOperation Operation, Preconditions Conditions)
{
    /// <summary>
    /// The location of the TTL, in seconds, inside the stored values (see <see cref="TimeToLive.RenewAsync"/>); null unless <c>ttl</c> is
    /// a JSON Pointer.
    /// </summary>
    internal JsonPointer? TtlJsonPointer { get; init; }

    /// <summary>The trace of an operation in a batch; null if it belongs to that of its request.</summary>
    internal ActivityTraceId? TraceId { get; init; }

    /// <summary>Whether a patch in a batch returns the new value.</summary>
    internal bool ReturnsValue { get; init; }

    /// <summary>Authorizes the operation. A read that may renew an expiry needs the same right as a write.</summary>
    /// <returns>The denial; null if the caller has the right.</returns>
    internal Problem? Authorize(KeyRights rights) =>
        rights.CheckKey(Operation.IsRead && TtlJsonPointer is null ? KeyRight.Read : KeyRight.Write, Operation.Key);
}

/// <summary>
/// The options of one operation, from the query and headers of a single request or from the properties of a batch's operation.
/// </summary>
internal readonly record struct OperationOptions
{
    /// <summary>The number of replicas that must respond; null for the cluster's default.</summary>
    internal int? Quorum { get; init; }

    /// <summary>Whether a read must be linearizable.</summary>
    internal bool IsStrong { get; init; }

    /// <summary>Whether a put replaces all existing values without needing a clock; null if the client did not say.</summary>
    internal bool? OverwritesAllSiblings { get; init; }

    /// <summary>The <c>If-Match</c> and <c>If-None-Match</c> conditions.</summary>
    internal Preconditions Conditions { get; init; }

    /// <summary>The text of <c>ttl</c>, which <see cref="Requests.TimeToLive"/> parses; null if it was not sent.</summary>
    internal string? TimeToLive { get; init; }

    /// <summary>The text of a patch's <c>initialTtl</c>; null if it was not sent.</summary>
    internal string? InitialTimeToLive { get; init; }

    /// <inheritdoc cref="Patch.MayCreate"/>
    internal bool MayCreate { get; init; }

    /// <summary>The client's idempotency key, by which a retry of a linearizable write is recognized; empty if none was sent.</summary>
    internal StringValues IdempotencyKey { get; init; }

    /// <summary>Whether the request has <c>X-Dynamo-Limits: extended</c>.</summary>
    internal bool HasExtendedLimits { get; init; }

    /// <summary>Whether <see cref="IdempotencyKey"/> belongs to the whole batch rather than to this operation.</summary>
    internal bool IsIdempotencyKeyBatchWide { get; init; }

    /// <inheritdoc cref="KeyOperation.NotAfterMs"/>
    internal long NotAfterMs { get; init; }

    /// <summary>The value of <c>X-Dynamo-Max-Wait-Ms</c> on a batch or a transaction; 0 if it was not sent.</summary>
    internal int MaxWaitMs { get; init; }
}
