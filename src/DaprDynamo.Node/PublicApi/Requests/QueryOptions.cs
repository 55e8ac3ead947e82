using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Checks the query parameters that single-key requests share with batches and lists. <see cref="OptionValidator"/> has already rejected
/// those that the endpoint does not take.
/// </summary>
internal static class QueryOptions
{
    /// <summary>Reads <c>quorum</c>, <c>consistency</c>, <c>overwrite</c> and <c>ttl</c>, and the options of a patch.</summary>
    internal static bool TryRead(
        HttpRequest request, KeyEndpoint endpoint, out OperationOptions options, [NotNullWhen(false)] out Problem? problem)
    {
        var query = RequestDescription.Of(request).Query;
        var ofPatch = endpoint == KeyEndpoint.Patch ? request.Query : QueryCollection.Empty;
        var create = ofPatch[PatchApi.CreateParameter];
        var initialTtl = ofPatch[PatchApi.InitialTimeToLiveParameter];
        options = new()
        {
            Quorum = WholeNumber.ParsePositive(query.Quorum),
            IsStrong = query.StrongConsistency == QueryChoice.Chosen,
            OverwritesAllSiblings = query.Overwrite == QueryChoice.Absent ? null : query.Overwrite == QueryChoice.Chosen,
            TimeToLive = query.TimeToLive is { } ttl ? WholeNumber.Normalize(ttl) : null,
            InitialTimeToLive = initialTtl.Count == 0 ? null : WholeNumber.Normalize(initialTtl.ToString()),
            MayCreate = bool.TryParse(create.ToString(), out var mayCreate) && mayCreate,
        };
        problem = query switch
        {
            { Quorum: not null } when options.Quorum is null => Problem.BadQuorum,
            { StrongConsistency: QueryChoice.Invalid } => Problem.BadConsistency,
            { Overwrite: QueryChoice.Invalid } => Problem.BadOverwrite,

            // On a single key, "false" could mean "only if absent".
            { Overwrite: QueryChoice.Declined } when (endpoint & KeyEndpoint.SingleKey) != 0 => Problem.BadOverwrite,
            _ when create.Count > 0 && !bool.TryParse(create.ToString(), out _) => PatchProblems.BadCreate,
            _ => null,
        };
        return problem is null;
    }
}
