using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Parses the query parameters and headers that single-key requests share with batches and lists. <see cref="OptionValidator"/> has
/// already rejected those that the endpoint does not take.
/// </summary>
internal static class RequestOptions
{
    internal static bool TryRead(
        HttpRequest request, KeyEndpoint endpoint, out OperationOptions options, [NotNullWhen(false)] out Problem? problem)
    {
        var query = RequestDescription.Of(request).Query;
        var ofPatch = endpoint == KeyEndpoint.Patch ? request.Query : QueryCollection.Empty;
        var create = ofPatch[PatchApi.CreateParameter];
        var initialTtl = ofPatch[PatchApi.InitialTimeToLiveParameter];
        var areConditionsValid = Preconditions.TryRead(request.Headers.IfMatch, request.Headers.IfNoneMatch, out var conditions);
        var notAfterMs = ParseTimeLimit(request.Headers[KeyApi.NotAfterHeader]);
        var maxWaitMs = ParseTimeLimit(request.Headers[KeyApi.MaxWaitHeader]);
        options = new()
        {
            Quorum = WholeNumber.ParsePositive(query.Quorum),
            IsStrong = query.StrongConsistency == QueryChoice.Chosen,
            OverwritesAllSiblings = query.Overwrite == QueryChoice.Absent ? null : query.Overwrite == QueryChoice.Chosen,
            TimeToLive = query.TimeToLive is { } ttl ? WholeNumber.Normalize(ttl) : null,
            InitialTimeToLive = initialTtl.Count == 0 ? null : WholeNumber.Normalize(initialTtl.ToString()),
            MayCreate = bool.TryParse(create.ToString(), out var mayCreate) && mayCreate,
            Conditions = conditions,
            IdempotencyKey = request.Headers[KeyApi.IdempotencyKeyHeader],
            NotAfterMs = notAfterMs ?? 0,
            MaxWaitMs = int.CreateSaturating(maxWaitMs ?? 0),
            HasExtendedLimits = RequestLimits.AreExtended(request),
        };
        problem = query switch
        {
            { Quorum: not null } when options.Quorum is null => Problem.BadQuorum,
            { StrongConsistency: QueryChoice.Invalid } => Problem.BadConsistency,
            { Overwrite: QueryChoice.Invalid } => Problem.BadOverwrite,

            // On a single key, "false" could mean "only if absent".
            { Overwrite: QueryChoice.Declined } when (endpoint & KeyEndpoint.SingleKey) != 0 => Problem.BadOverwrite,
            _ when create.Count > 0 && !bool.TryParse(create.ToString(), out _) => PatchProblems.BadCreate,
            _ when notAfterMs is null => Problem.BadNotAfter,

            // Requests for a range of keys ignore the remaining headers.
            _ when endpoint is KeyEndpoint.List or KeyEndpoint.Watch or KeyEndpoint.DeletePrefix => null,
            _ when !areConditionsValid => Problem.BadCondition,
            _ when maxWaitMs is null or > int.MaxValue => Problem.BadMaxWait,
            _ => null,
        };
        return problem is null;
    }

    /// <returns>The milliseconds, at least 1; 0 if the header is absent; null if it is malformed or repeated.</returns>
    private static long? ParseTimeLimit(StringValues header) => header switch
    {
        [] => 0,

        // The engine takes 0 for no limit, but a client's 0 is the strictest one.
        [var text] when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limitMs) => Math.Max(1, limitMs),
        _ => null,
    };
}
