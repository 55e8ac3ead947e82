using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;

namespace DaprDynamo.Node.PublicApi.Problems;

/// <summary>The errors of patches. They are logged, so they name an operation by its position, and not by its path.</summary>
internal static class PatchProblems
{
    private static readonly Problem NoValue = new(
        404, ProblemTypes.NotFound, "The key has no value. A patch can create one with 'create=true', or in a batch 'createIfMissing'.");

    internal static Problem WrongContentType { get; } = new(
        415,
        ProblemTypes.UnsupportedMediaType,
        $"A patch must be uncompressed UTF-8, sent with 'Content-Type: {PatchApi.JsonPatchMediaType}' for an array of operations, "
        + $"or '{PatchApi.MergePatchMediaType}' for an object to merge.");

    internal static Problem NotOneDocument { get; } = Malformed(
        "A patch needs either 'jsonPatch' or 'mergePatch'. "
        + $"A PATCH can also send the document alone, as '{PatchApi.JsonPatchMediaType}' or '{PatchApi.MergePatchMediaType}'.");

    internal static Problem BadCreate { get; } = Problem.BadRequest("'create' must be 'true' or 'false'.");

    internal static Problem BadInitialTimeToLive { get; } = Problem.BadRequest(
        "'initialTtl' must be a whole number of seconds from 1 to 315360000 (ten years), or an RFC 3339 time.");

    internal static Problem InitialTimeToLiveWithoutCreate { get; } = Problem.BadRequest(
        "'initialTtl' applies only if the patch creates the key. Add 'create=true', or in a batch 'createIfMissing'.");

    internal static Problem TooManyIncrements { get; } =
        Malformed($"A transaction can have at most {Patch.MaxIncrements} increments on one key.");

    internal static Problem Malformed(string detail) => new(400, ProblemTypes.BadPatch, detail);

    /// <summary>Returns the error of a patch that could not be applied.</summary>
    /// <param name="expiresAtMs">The key's expiry, in milliseconds since 1970; 0 to report none.</param>
    internal static Problem Of(PatchOutcome outcome, long expiresAtMs = 0)
    {
        if (outcome.Failure == PatchFailure.NoValue)
        {
            return NoValue;
        }

        var (status, reason, message) = Describe(outcome.Failure);
        var index = outcome.OperationNumber - 1;
        var place = index < 0 ? "" : $"Operation {index} of the patch: ";
        return new(status, status == 409 ? ProblemTypes.PatchFailed : ProblemTypes.TooLarge, $"{place}{message} Nothing was changed.")
        {
            WriteExtraJsonProperties = writer =>
            {
                writer.WriteString("reason", reason);
                if (index >= 0)
                {
                    writer.WriteNumber("patchOperation", index);
                }

                if (expiresAtMs != 0)
                {
                    writer.WriteString("expiresAt", DateTimeOffset.FromUnixTimeMilliseconds(expiresAtMs).UtcDateTime);
                }
            },
        };
    }

    private static (int Status, string Reason, string Message) Describe(PatchFailure failure) => failure switch
    {
        PatchFailure.Siblings =>
            (409, PatchFailureReasons.Siblings, "The key has several values. Merge them, and PUT the result with 'If-Match'."),
        PatchFailure.TestFailed => (409, PatchFailureReasons.TestFailed, "The test has found a different value."),
        PatchFailure.BelowMin => (409, PatchFailureReasons.BelowMin, "The result would be less than 'min'."),
        PatchFailure.AboveMax => (409, PatchFailureReasons.AboveMax, "The result would be greater than 'max'."),
        PatchFailure.MissingPath => (409, PatchFailureReasons.MissingPath, "The value has no such path. A patch does not create parents."),
        PatchFailure.WrongType =>
            (409, PatchFailureReasons.WrongType, "A path must lead through objects and arrays, and that of an increment to a number."),
        PatchFailure.DuplicateMember => (
            409,
            PatchFailureReasons.DuplicateMember,
            "The value has two members with the patched name, or has the incremented member in another case. Names are case-sensitive."),
        PatchFailure.TooLarge => (
            413,
            PatchFailureReasons.TooLarge,
            "The result or the copies would exceed 1 MiB, or 4 MiB with 'X-Dynamo-Limits: extended'. "
            + "In a transaction, the limit is also 16 MiB divided by the number of patched keys."),
        PatchFailure.TooDeep => (413, PatchFailureReasons.TooDeep, $"The result would be more than {Patch.MaxValueDepth} levels deep."),
        PatchFailure.TooManyDigits => (413, PatchFailureReasons.TooManyDigits, $"A number would have more than {Patch.MaxDigits} digits."),
        _ => (413, PatchFailureReasons.TooMuchWork, "The request goes through large parts of the value too often. Split it, or use PUT."),
    };
}
