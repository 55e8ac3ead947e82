using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>A parsed request for a range of keys: a list, a watch or a delete by prefix.</summary>
internal sealed record ListRequest(ScanRange Range)
{
    private static readonly Problem MissingPrefix = Problem.BadRequest(
        "Missing parameter 'prefix'. Specify the prefix of the keys to delete.");
    private static readonly Problem InvertedBounds = Problem.BadRequest(
        "'start' must not be above 'end', even in a reversed list. Keys sort by their UTF-8 bytes.");

    /// <summary>The text that ends a folder's name; null to list every key.</summary>
    internal Key? Delimiter { get; private init; }

    /// <summary>Selects keys by their values; null for all keys.</summary>
    internal ValueFilter? Filter { get; private init; }

    /// <summary>The maximum number of keys and folders in a page.</summary>
    internal int Limit { get; private init; }

    /// <summary>Whether the list includes the values.</summary>
    internal bool IncludesValues { get; private init; }

    /// <summary>Whether the keys with their values are returned in <c>entries</c> instead of <c>keys</c>.</summary>
    internal bool UsesEntries { get; private init; }

    /// <summary>Whether the list includes the size of each key's values.</summary>
    internal bool IncludesSizes { get; private init; }

    /// <summary>Whether the first page includes the position from which a watch can follow the list.</summary>
    internal bool IncludesChangesFrom { get; private init; }

    /// <summary>Whether the list reads every replica instead of a quorum, and reports what it could not read.</summary>
    internal bool ReadsAllReplicas { get; private init; }

    /// <summary>The requested quorum and consistency.</summary>
    internal ListConsistency Consistency { get; private init; }

    /// <summary>Whether the keys are only counted, as by a list with <c>count</c> or the dry run of a delete.</summary>
    internal bool OnlyCounts { get; private init; }

    /// <summary>Parses and authorizes a request to <see cref="KeyEndpoint.List"/>, <c>Watch</c> or <c>DeletePrefix</c>.</summary>
    internal static async Task<OrProblem<ListRequest>> ReadAsync(HttpRequest request, KeyEndpoint endpoint, RequestBodyReader bodies)
    {
        if (await OptionValidator.CheckRequestThatTakesNoBodyAsync(request, endpoint, bodies) is { } misplaced)
        {
            return misplaced;
        }

        var query = new QueryReader(request.QueryString);
        if (query.Problem is { } problem || !RequestOptions.TryRead(request, endpoint, out var options, out problem))
        {
            return problem;
        }

        var parsed = Parse(query, endpoint, options);
        var right = endpoint == KeyEndpoint.DeletePrefix && !parsed.OnlyCounts ? KeyRight.Write : KeyRight.Read;
        problem = query.Problem
            ?? CheckRange(parsed.Range, endpoint)
            ?? parsed.CheckCombination(query)
            ?? request.HttpContext.GetRights().CheckPrefix(right, parsed.Range.Prefix);
        return problem is null ? parsed : problem;
    }

    private static ListRequest Parse(QueryReader query, KeyEndpoint endpoint, OperationOptions options)
    {
        var range = new ScanRange(query.ReadKey(KeyApi.PrefixParameter), query.ReadKey(KeyApi.AfterParameter))
        {
            Start = query.ReadBound(KeyApi.StartParameter),
            End = query.ReadBound(KeyApi.EndParameter),
            IsReversed = query.ReadFlag(KeyApi.ReverseParameter),
        };
        return new(range)
        {
            Delimiter = query.ReadKey(KeyApi.DelimiterParameter),
            Limit = query.ReadLimit(),
            Consistency = new(options.Quorum, options.IsStrong) { NotAfterMs = options.NotAfterMs },
            IncludesValues = query.ReadFlag(KeyApi.ValuesParameter) || query.ReadFlag(KeyApi.EntriesParameter),
            UsesEntries = query.ReadFlag(KeyApi.EntriesParameter),
            IncludesSizes = query.ReadFlag(KeyApi.SizesParameter),
            ReadsAllReplicas = query.ReadFlag(KeyApi.AllReplicasParameter),
            IncludesChangesFrom = query.ReadFlag(KeyApi.ChangesFromParameter, byDefault: true),
            OnlyCounts = query.ReadFlag(endpoint == KeyEndpoint.DeletePrefix ? KeyApi.DryRunParameter : KeyApi.CountParameter),
            Filter = query.ReadFilter(),
        };
    }

    private static Problem? CheckRange(ScanRange range, KeyEndpoint endpoint) => range switch
    {
        { End: not null } when range.Start > range.End => InvertedBounds,
        { Prefix: null } => endpoint == KeyEndpoint.DeletePrefix ? MissingPrefix : null,

        // A bound that lacks the prefix sorts below or above all of its keys, and would select every one or none.
        { After: { } after } when !after.StartsWith(range.Prefix) => BoundWithoutPrefix(KeyApi.AfterParameter),
        { Start: { } start } when !start.StartsWith(range.Prefix) => BoundWithoutPrefix(KeyApi.StartParameter),
        { End: { } end } when !end.StartsWith(range.Prefix) => BoundWithoutPrefix(KeyApi.EndParameter),
        _ => null,
    };

    private static Problem BoundWithoutPrefix(string name) =>
        Problem.BadRequest($"'{name}' must be a whole key that begins with the prefix. Nothing was changed.");

    /// <summary>Rejects the options that exclude each other.</summary>
    private Problem? CheckCombination(QueryReader query) => this switch
    {
        { UsesEntries: true } when query.ReadFlag(KeyApi.ValuesParameter) => Problem.BadRequest("'entries' is not valid with 'values'."),
        { IncludesSizes: true, IncludesValues: true } => Problem.BadRequest("'sizes' is not valid with 'values' or 'entries'."),
        { ReadsAllReplicas: true, IncludesValues: false } =>
            Problem.BadRequest("'allReplicas' is not valid without 'values=true' or 'entries=true'."),
        { ReadsAllReplicas: true } when Consistency != default =>
            Problem.BadRequest("'allReplicas' is not valid with 'quorum' or 'consistency'. Check 'coverage' instead."),
        { ReadsAllReplicas: true, Delimiter: not null } => Problem.BadRequest("'allReplicas' is not valid with 'delimiter'."),
        { ReadsAllReplicas: true, Filter: not null } => Problem.BadRequest("'allReplicas' is not valid with 'filter'."),
        { Range.IsReversed: true } when ReadsAllReplicas || Delimiter is not null =>
            Problem.BadRequest("'reverse' is not valid with 'delimiter' or 'allReplicas'."),
        { OnlyCounts: true } when IncludesValues || IncludesSizes || Delimiter is not null || query.Find(KeyApi.LimitParameter) is not null
            => Problem.BadRequest("'count' is not valid with 'values', 'entries', 'sizes', 'delimiter' or 'limit'."),
        _ => null,
    };
}
