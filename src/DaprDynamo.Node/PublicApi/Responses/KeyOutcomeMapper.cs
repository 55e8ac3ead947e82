using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>Maps the engine's result of an operation to the HTTP status, message and properties of the public API.</summary>
internal sealed class KeyOutcomeMapper(KeyStateWriter states, RunningNode running)
{
    private static readonly Problem NotFound = new(404, ProblemTypes.NotFound, "The key has no value.");

    private static readonly KeyOutcome Deleted = new(StatusCodes.Status200OK)
    {
        WriteJsonProperties = static writer => writer.WriteString("message", "Deleted."),
    };

    /// <summary>Writes the results of a patch's increments, unless their receipt has expired.</summary>
    internal static void WriteIncremented(Utf8JsonWriter writer, PatchOutcome? patch)
    {
        if (patch is not null)
        {
            writer.WritePropertyName("incremented");
            writer.WriteRawValue($"[{patch.Incremented}]");
        }
    }

    /// <param name="showsPatchedValue">False in a batch, unless the patch asks for its value, so that any number of writes fit.</param>
    internal KeyOutcome Of(ParsedOperation parsed, OperationResult result, bool showsPatchedValue = false)
    {
        var key = parsed.Operation.Key;
        var omitsValues = result.Status is OperationStatus.Created or OperationStatus.Written
            && !(showsPatchedValue && result is { Patch: not null, Versions.ValuesSizeBytes: > 0 });
        var outcome = result.Status switch
        {
            _ when result.RetryKind == RetryKind.KeyReused => Failed(Problem.IdempotencyKeyReused),
            _ when result.RetryKind == RetryKind.Ambiguous => Failed(Problem.AmbiguousRetry),
            _ when result.Patch is { IsFailure: true } failure => Failed(PatchProblems.Of(failure, result.UnpatchedExpiresAtMs)),
            OperationStatus.Written when result.Patch is not null => Patched(key, result, omitsValues),
            OperationStatus.Found => MapSuccessfulRead(parsed, result),
            OperationStatus.Created => WriteSucceeded(StatusCodes.Status201Created, "Created.", key, result),
            OperationStatus.Written => WriteSucceeded(StatusCodes.Status200OK, "Written.", key, result),
            OperationStatus.Deleted when result.Versions.IsLive => PartiallyDeleted(key, result),
            OperationStatus.Deleted => Deleted,
            OperationStatus.ConditionFailed => Failed(ConditionFailed(parsed, result)),
            _ => Failed(ProblemOf(parsed.Operation, result).WithUnresponsive(result.UnresponsiveIds)),
        };
        return outcome with
        {
            Tag = TagOf(result),
            ExpiresInSeconds = SecondsUntil(Math.Max(result.Versions.ExpiresAtMs, result.UnpatchedExpiresAtMs)),
            ValuesSizeBytes = omitsValues ? 0 : result.Versions.ValuesSizeBytes,
        };
    }

    private long? SecondsUntil(long expiryMs) =>
        expiryMs != 0 && running.Node.ClusterTimeMs is { } nowMs ? Math.Max(0, (expiryMs - nowMs + 999) / 1000) : null;

    private static KeyOutcome Failed(Problem problem) => new(problem.Status) { Problem = problem };

    private KeyOutcome WriteSucceeded(int status, string message, Key key, OperationResult result) => new(status)
    {
        WriteJsonProperties = writer =>
        {
            writer.WriteString("message", message);
            states.WriteMetadata(writer, key, result.Versions, result.CausalContext);
        },
    };

    private KeyOutcome Patched(Key key, OperationResult result, bool omitsValue) => new(StatusCodes.Status200OK)
    {
        WriteJsonProperties = writer =>
        {
            if (omitsValue)
            {
                states.WriteMetadata(writer, key, result.Versions, result.CausalContext);
            }
            else
            {
                states.WriteMembers(writer, key, result.Versions, result.CausalContext);
            }

            WriteIncremented(writer, result.Patch);
        },
    };

    private KeyOutcome MapSuccessfulRead(ParsedOperation parsed, OperationResult result)
    {
        if (parsed.Conditions.Match?.IsMetBy(result.Versions) == false)
        {
            return Failed(ConditionFailed(parsed, result));
        }

        if (parsed.Conditions.NoneMatch?.IsMetBy(result.Versions) == false)
        {
            return new(StatusCodes.Status304NotModified);
        }

        return new(StatusCodes.Status200OK)
        {
            WriteJsonProperties = writer => states.WriteMembers(writer, parsed.Operation.Key, result.Versions, result.CausalContext),
        };
    }

    private KeyOutcome PartiallyDeleted(Key key, OperationResult result) => new(StatusCodes.Status200OK)
    {
        WriteJsonProperties = writer =>
        {
            writer.WriteString(
                "message",
                "The delete succeeded, but the key still has the values in this response, "
                + "because they were not part of the read that your clock came from. "
                + "To delete them too, send DELETE with the clock in this response.");
            states.WriteMembers(writer, key, result.Versions, result.Versions.Context);
        },
    };

    /// <summary>
    /// Returns an ETag only if the client has seen all values that it covers. Otherwise a later <c>If-Match</c> would overwrite unseen
    /// values.
    /// </summary>
    private static RecordTag? TagOf(OperationResult result) => result.Status switch
    {
        _ when result.RetryKind is RetryKind.KeyReused or RetryKind.Ambiguous => null,
        OperationStatus.Found or OperationStatus.AlreadyExists or OperationStatus.ConditionFailed or OperationStatus.Deleted =>
            RecordTag.Of(result.Versions),
        OperationStatus.Created or OperationStatus.Written when WriterHasSeenAllValues(result) => RecordTag.Of(result.Versions),
        _ => null,
    };

    /// <summary>Returns whether a write left no concurrent siblings, so that the writer's clock covers all of the key's values.</summary>
    private static bool WriterHasSeenAllValues(OperationResult write)
    {
        foreach (var sibling in write.Versions.Siblings)
        {
            if (!write.CausalContext.Contains(sibling.Dot))
            {
                return false;
            }
        }

        return true;
    }

    private Problem ProblemOf(KeyOperation operation, OperationResult result) => result.Status switch
    {
        OperationStatus.NotFound => NotFound,
        OperationStatus.AlreadyExists => AlreadyExists(operation, result),
        OperationStatus.QuorumNotReached => QuorumNotReached(operation, result),
        OperationStatus.Overloaded => Problem.Overloaded,
        OperationStatus.TooLate => Problem.TooLate,
        OperationStatus.NotServing when result.IsClusterTimeUnknown => Problem.ClusterTimeUnknown,
        OperationStatus.NotServing => Problem.NotServing(running.Node.NotServingReason ?? running.Node.TransportOutageReason),
        OperationStatus.NotSupportedYet => Problem.NotSupportedYet,
        OperationStatus.StillQueued => operation.MaxBlockedMs > 0 ? Problem.NotStarted : Problem.EarlierWriteFailed,
        OperationStatus.LeftOut => Problem.ResponseSizeLimitReached,
        OperationStatus.StoreFull => new(
            507,
            ProblemTypes.StoreFull,
            "The coordinating node's disk is full. Free disk space on that node. Reads still work."),
        OperationStatus.TooManySiblings => new(
            413,
            ProblemTypes.TooManySiblings,
            "The key has too many siblings (concurrent values). "
            + "Read the key, merge its values, and PUT the result with the clock from that read."),
        _ => Problem.Internal,
    };

    private Problem AlreadyExists(KeyOperation operation, OperationResult result) =>
        new(409, ProblemTypes.AlreadyExists,
            "The key already has a value. This response contains the value and its clock. To replace the value, send PUT with that clock.")
        {
            WriteExtraJsonProperties = writer => states.WriteMembers(writer, operation.Key, result.Versions, result.CausalContext),
        };

    private Problem ConditionFailed(ParsedOperation parsed, OperationResult result)
    {
        var (operation, conditions) = parsed;
        var hasValue = result.Versions.IsLive;
        var isMet = conditions.AreMetBy(result.Versions);
        var requirement = (operation as WriteKey)?.Expected.Requirement ?? ValueRequirement.None;
        var needsValue = requirement == ValueRequirement.Present;
        if (isMet && requirement != ValueRequirement.None && (needsValue != hasValue || !conditions.HasAnyCondition))
        {
            // Respond with 404 or 409 instead of 412, because the request's If-Match and If-None-Match headers are satisfied. What failed
            // is the requirement of the HTTP method: DELETE needs an existing key, and POST an absent one. For a retry, this may be the
            // stored rejection of the first attempt, even if the key has changed since.
            return needsValue ? NotFound : AlreadyExists(operation, result);
        }

        var (type, detail) = (isMet, hasValue) switch
        {
            (true, _) => (ProblemTypes.ConditionFailed,
                "Nothing was changed. This request repeats an earlier attempt whose condition was not met, so it gets the same outcome. "
                + "The key meets the condition now: to apply the write, send it again with a new idempotency key."),
            (_, false) => (ProblemTypes.ConditionFailed, "The condition was not met: the key has no value."),
            _ when conditions.NoneMatch?.Requirement == ValueRequirement.Absent =>
                (ProblemTypes.AlreadyExists, "The key already has a value. This response contains the value and its ETag. "
                    + "To replace the value, send PUT with that ETag in 'If-Match'."),
            _ when conditions.HasWeakETagInIfMatch =>
                (ProblemTypes.ConditionFailed,
                    "A weak ETag never satisfies 'If-Match'. "
                    + "Send the ETag without the 'W/' prefix, which a compressing proxy may have added."),
            _ => (ProblemTypes.ConditionFailed,
                "The condition was not met. This response contains the key's current values, ETag and clock."),
        };
        return new(412, type, detail)
        {
            WriteExtraJsonProperties = writer =>
            states.WriteMembers(writer, operation.Key, result.Versions, result.CausalContext)
        };
    }

    private Problem QuorumNotReached(KeyOperation operation, OperationResult result)
    {
        var failure = QuorumFailure.Of(operation.Key, operation.IsLinearizable, result, running);
        var hasNoMajority = operation.IsLinearizable && result.Effect == OperationEffect.None;
        var type = hasNoMajority ? ProblemTypes.NoMajority : ProblemTypes.QuorumNotReached;
        return new(hasNoMajority ? 503 : 504, type, failure.Reason + failure.AdviceFor(operation))
        {
            RetryAfterSeconds = hasNoMajority ? 1 : null,
            WriteExtraJsonProperties = writer =>
            {
                writer.WriteNumber("needed", failure.Needed);
                writer.WriteNumber("answered", failure.Answered);
                writer.WriteNumber("standIns", failure.Fallbacks);
                writer.WriteNumber("replicas", failure.Replicas);
            },
        };
    }
}
