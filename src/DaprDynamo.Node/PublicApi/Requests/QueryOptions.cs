using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Parses the query parameters that single-key requests share with batches and lists. <see cref="OptionValidator"/> has already rejected
/// those that the endpoint does not take.
/// </summary>
internal static class QueryOptions
{
    /// <summary>Parses <c>quorum</c>, <c>consistency</c>, <c>overwrite</c> and <c>ttl</c>.</summary>
    internal static bool TryRead(
        HttpRequest request, KeyEndpoint endpoint, out OperationOptions options, [NotNullWhen(false)] out Problem? problem)
    {
        options = default;
        problem = null;
        var quorumText = request.QueryValues(KeyApi.QuorumParameter);
        var quorum = quorumText is [var only] ? WholeNumber.ParsePositive(only) : null;
        if (quorumText.Count > 0 && quorum is null)
        {
            problem = Problem.BadQuorum;
        }
        else if (!TryReadChoice(request.QueryValues(KeyApi.ConsistencyParameter), KeyApi.StrongConsistency, out var isStrong))
        {
            problem = Problem.BadConsistency;
        }
        else if (!TryReadOverwrite(request.QueryValues(KeyApi.OverwriteParameter), endpoint, out var overwrites))
        {
            problem = Problem.BadOverwrite;
        }
        else
        {
            var ttl = request.QueryValues(KeyApi.TimeToLiveParameter);
            options = new()
            {
                Quorum = quorum,
                IsStrong = isStrong,
                OverwritesAllSiblings = request.QueryValues(KeyApi.OverwriteParameter).Count > 0 ? overwrites : null,
                TimeToLive = ttl.Count > 0 ? WholeNumber.Normalize(ttl.ToString()) : null,
            };
        }

        return problem is null;
    }

    /// <summary>Parses an optional parameter that has only one valid value.</summary>
    /// <returns>False if the parameter has another value, or is repeated.</returns>
    internal static bool TryReadChoice(StringValues text, string choice, out bool isChosen)
    {
        isChosen = text is [var only] && only == choice;
        return isChosen || text.Count == 0;
    }

    // Every release rejects "false" on a single key, where it could mean "only if absent", and accepts it on a batch or a list.
    private static bool TryReadOverwrite(StringValues text, KeyEndpoint endpoint, out bool overwrites) =>
        TryReadChoice(text, "true", out overwrites) || ((endpoint & KeyEndpoint.SingleKey) == 0 && OptionValidator.IsFalse(text));
}
