using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Validates how the options of a request combine, and builds the operation for the engine. Single requests and batches share these rules.
/// <see cref="OptionValidator"/> has already rejected options that the endpoint does not take.
/// </summary>
internal sealed class OperationRules(CausalContextCodec clocks, TimeToLive timeToLive)
{
    /// <summary>
    /// Builds an operation from a request's method, key and options, leaving out its value, causal context and expiry. It does not need the
    /// request body, so an invalid request fails before the body is uploaded.
    /// </summary>
    /// <param name="method">GET, POST, PUT, PATCH or DELETE.</param>
    /// <param name="operation">The incomplete operation.</param>
    /// <param name="problem">Why the request is invalid.</param>
    /// <returns>False if the request's conditions contradict its method.</returns>
    internal static bool TryCreateOperation(
        string method, Key key, OperationOptions options,
        [NotNullWhen(true)] out KeyOperation? operation, [NotNullWhen(false)] out Problem? problem)
    {
        operation = null;
        problem = null;
        var isLinearizableWrite =
            options.OverwritesAllSiblings is true || options.Conditions.HasAnyCondition || HttpMethods.IsPatch(method);
        if (HttpMethods.IsGet(method))
        {
            // If the read extends the key's expiry, pass If-Match to the engine, which checks the condition atomically with the extension.
            // Any other condition of a read is checked afterwards against the result, so a read that gets 304 for If-None-Match still
            // extends the expiry.
            var renewsIf = options.TimeToLive is null ? null : options.Conditions.Match;
            operation = new ReadKey(key, options.Quorum)
            {
                IsLinearizable = options.IsStrong || renewsIf is not null,
                RenewalCondition = renewsIf ?? Condition.None,
                NotAfterMs = options.NotAfterMs,
                MaxBlockedMs = options.MaxWaitMs,
            };
        }
        else if (options.Conditions.CombineWith(ConditionImpliedBy(method)) is { } expected)
        {
            operation = new WriteKey(key, options.Quorum, Value: null, Seen: null, expected)
            {
                IsLinearizable = isLinearizableWrite,
                NotAfterMs = options.NotAfterMs,
                MaxBlockedMs = options.MaxWaitMs,
            };
        }
        else
        {
            problem = Problem.ImpossibleCondition;
        }

        return operation is not null;
    }

    /// <summary>Adds the value, causal context, idempotency identity and expiry to a write.</summary>
    /// <param name="method">POST, PUT, PATCH or DELETE.</param>
    /// <param name="write">The result of <see cref="TryCreateOperation"/>.</param>
    /// <param name="body">The value and the clock. A delete has no value.</param>
    internal OrProblem<ParsedOperation> ApplyBodyAndOptionsToWrite(string method, WriteKey write, OperationOptions options, WriteBody body)
    {
        if (HttpMethods.IsPatch(method))
        {
            return ApplyPatchToWrite(write, options, body);
        }

        var value = body.Value;
        var clock = body.CausalContextToken;
        if (!HttpMethods.IsDelete(method))
        {
            // Require a clock (causal context) only for an unconditional put. A create replaces nothing, and a linearizable write replaces
            // all values.
            var isCreate = write.Expected == Condition.NoValue;
            var problem = value switch
            {
                null => Problem.MissingValue,
                { } json when CheckSize(json, options) is { } tooLarge => tooLarge,
                _ when clock is null && !isCreate && !write.IsLinearizable => Problem.MissingClock,
                _ => null,
            };
            if (problem is not null)
            {
                return problem;
            }

            clock = isCreate ? null : clock;
        }

        // A linearizable write replaces all values, so only an ETag keeps it from removing one that the clock does not cover.
        if (clock is not null && write is { IsLinearizable: true, Expected.IfMatchTags.IsEmpty: true })
        {
            return Problem.ClockWithoutEffect;
        }

        VersionVector? seen = null;
        if (clock is not null && clocks.Decode(write.Key, clock, out seen) is { } rejection)
        {
            return rejection;
        }

        return write.IsLinearizable
            ? ApplyOptionsToLinearizableWrite(method, write, value, options)
            : ApplyTimeToLive(write with { Value = value, Seen = seen }, options);
    }

    private OrProblem<ParsedOperation> ApplyPatchToWrite(WriteKey write, OperationOptions options, WriteBody body)
    {
        if (body is not { Value: { } json, PatchFormat: { } format })
        {
            return PatchProblems.NotOneDocument;
        }

        var (initialExpiresAtMs, invalid) = timeToLive.ComputeInitialExpiry(options);
        if ((CheckSize(json, options) ?? invalid) is { } problem)
        {
            return problem;
        }

        try
        {
            var patch = Patch.Parse(format, json) with
            {
                MayCreate = options.MayCreate,
                InitialExpiresAtMs = initialExpiresAtMs,
                MaxResultSizeBytes = options.HasExtendedLimits ? KeyApi.MaxExtendedValueSizeBytes : KeyApi.MaxValueSizeBytes,
            };
            return ApplyOptionsToLinearizableWrite(HttpMethods.Patch, write.WithPatch(patch), json, options);
        }
        catch (InvalidDataException malformed)
        {
            return PatchProblems.Malformed(malformed.Message);
        }
    }

    private OrProblem<ParsedOperation> ApplyOptionsToLinearizableWrite(
        string method, WriteKey write, ReadOnlyMemory<byte>? value, OperationOptions options)
    {
        if (!IdempotencyKey.IsValid(options.IdempotencyKey))
        {
            return Problem.BadIdempotencyKey;
        }

        var identity = options.IdempotencyKey is [{ } key]
            ? IdempotencyKey.ComputeRequestIdentity(
                key, options.IsIdempotencyKeyBatchWide, method, write, value, IdempotencyKey.DescribeExpiry(options))
            : default;
        return ApplyTimeToLive(write with { Value = value, IdempotencyIdentity = identity }, options);
    }

    /// <summary>Adds several values, their expiries and the idempotency identity to a linearizable PUT.</summary>
    /// <param name="write">The result of <see cref="TryCreateOperation"/>.</param>
    /// <param name="siblings">The values, of which there is at least one.</param>
    internal OrProblem<ParsedOperation> ApplySiblingsToWrite(WriteKey write, OperationOptions options, IReadOnlyList<SiblingItem> siblings)
    {
        if (!IdempotencyKey.IsValid(options.IdempotencyKey))
        {
            return Problem.BadIdempotencyKey;
        }

        // Validate each sibling as if it were the only value of the write.
        var singleWrites = new List<WriteKey>(siblings.Count);
        foreach (var (value, ttl) in siblings)
        {
            var validated = CheckSize(value, options) is { } tooLarge
                ? tooLarge
                : ApplyTimeToLive(write with { Value = value }, options with { TimeToLive = ttl });
            if (!validated.TryGet(out var single, out var problem))
            {
                return problem;
            }

            singleWrites.Add((WriteKey)single.Operation);
        }

        write = singleWrites[0] with
        {
            FurtherSiblings = [.. singleWrites.Skip(1).Select(static each => new FurtherSibling(each.Value!.Value, each.ExpiresAtMs))],
            IdempotencyIdentity =
                options.IdempotencyKey is [{ } key] ? IdempotencyKey.ComputeIdentityOfSiblingsWrite(key, write, siblings) : default,
        };
        return new ParsedOperation(write, options.Conditions);
    }

    /// <summary>
    /// Applies the <c>ttl</c> option to a read or write, and returns either the operation, now ready to execute, or the validation error.
    /// </summary>
    internal OrProblem<ParsedOperation> ApplyTimeToLive(KeyOperation operation, OperationOptions options)
    {
        if (operation is ReadKey && options.TimeToLive is ['/', ..] text)
        {
            return JsonPointer.TryParse(text, out var pointer)
                ? new ParsedOperation(operation, options.Conditions) { TtlJsonPointer = pointer }
                : Problem.BadTimeToLive;
        }

        return timeToLive.TryApply(options.TimeToLive, ref operation, out var problem)
            ? new ParsedOperation(operation, options.Conditions)
            : problem;
    }

    private static Problem? CheckSize(ReadOnlyMemory<byte> value, OperationOptions options) => options.HasExtendedLimits switch
    {
        true => ValueSize.IsWithinLimit(value.Span, KeyApi.MaxExtendedValueSizeBytes) ? null : Problem.ExtendedLimitsExceeded,
        false => ValueSize.IsWithinLimit(value.Span) ? null : Problem.ValueTooLarge,
    };

    /// <summary>Returns the condition that an HTTP method implies: POST needs an absent key, and DELETE an existing one.</summary>
    private static Condition ConditionImpliedBy(string method) => method switch
    {
        _ when HttpMethods.IsPost(method) => Condition.NoValue,
        _ when HttpMethods.IsDelete(method) => Condition.AnyValue,
        _ => Condition.None,
    };
}
