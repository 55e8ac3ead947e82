using System.Globalization;
using System.Text;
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
    private static readonly Problem BadLimit = Problem.BadRequest("'limit' must be a whole number from 1 to 1,000.");
    private static readonly Problem MissingPrefix = Problem.BadRequest(
        "Missing parameter 'prefix'. Specify the prefix of the keys to delete.");
    private static readonly Problem InvertedBounds = Problem.BadRequest(
        "'start' must not be above 'end', even in a reversed list. Keys sort by their UTF-8 bytes.");

    /// <summary>The text that ends a folder's name; null to list every key.</summary>
    internal Key? Delimiter { get; private init; }

    /// <summary>Selects keys by their values; null for all keys.</summary>
    internal ValueFilter? Filter { get; private init; }

    /// <summary>The maximum number of keys and folders in a page.</summary>
    internal int Limit { get; private init; } = KeyApi.PageLimitDefault;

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
    /// <returns>Either the request or the problem.</returns>
    internal static async Task<(ListRequest? Request, Problem? Problem)> ReadAsync(
        HttpRequest request, KeyEndpoint endpoint, RequestBodyReader bodies)
    {
        if (await OptionValidator.CheckRequestThatTakesNoBodyAsync(request, endpoint, bodies) is { } misplaced)
        {
            return (null, misplaced);
        }

        if (!TryReadParameters(request.QueryString.Value, out var parameters, out var repeated))
        {
            return (null, Problem.BadRequest($"{OptionProblems.Quote(repeated)} must not be specified more than once."));
        }

        if (!RequestOptions.TryRead(request, endpoint, out var options, out var problem))
        {
            return (null, problem);
        }

        (var parsed, problem) = Parse(parameters, endpoint, new(options.Quorum, options.IsStrong) { NotAfterMs = options.NotAfterMs });
        if (parsed is null)
        {
            return (null, problem);
        }

        var right = endpoint == KeyEndpoint.DeletePrefix && !parsed.OnlyCounts ? KeyRight.Write : KeyRight.Read;
        return request.HttpContext.GetRights().CheckPrefix(right, parsed.Range.Prefix) is { } denial ? (null, denial) : (parsed, null);
    }

    private static (ListRequest? Request, Problem? Problem) Parse(
        Dictionary<string, string> parameters, KeyEndpoint endpoint, ListConsistency consistency)
    {
        var (range, problem) = ParseRange(parameters);
        if (problem is not null)
        {
            return (null, problem);
        }

        if (!TryReadKey(parameters, KeyApi.DelimiterParameter, out var delimiter))
        {
            return (null, BadKey(KeyApi.DelimiterParameter));
        }

        if (endpoint == KeyEndpoint.DeletePrefix && range.Prefix is null)
        {
            return (null, MissingPrefix);
        }

        if (CheckBounds(range) is { } outside)
        {
            return (null, outside);
        }

        if (!TryReadLimit(parameters, out var limit))
        {
            return (null, BadLimit);
        }

        if (!TryReadFlag(parameters, KeyApi.ValuesParameter, out var hasValues))
        {
            return (null, BadFlag(KeyApi.ValuesParameter));
        }

        if (!TryReadFlag(parameters, KeyApi.EntriesParameter, out var usesEntries))
        {
            return (null, BadFlag(KeyApi.EntriesParameter));
        }

        if (usesEntries && hasValues)
        {
            return (null, Problem.BadRequest("'entries' is not valid with 'values'."));
        }

        hasValues |= usesEntries;
        if (!TryReadFlag(parameters, KeyApi.SizesParameter, out var hasSizes))
        {
            return (null, BadFlag(KeyApi.SizesParameter));
        }

        if (hasSizes && hasValues)
        {
            return (null, Problem.BadRequest("'sizes' is not valid with 'values' or 'entries'."));
        }

        if (!TryReadFlag(parameters, KeyApi.AllReplicasParameter, out var readsAll))
        {
            return (null, BadFlag(KeyApi.AllReplicasParameter));
        }

        if (readsAll && !hasValues)
        {
            return (null, Problem.BadRequest("'allReplicas' is not valid without 'values=true' or 'entries=true'."));
        }

        if (readsAll && consistency != default)
        {
            return (null, Problem.BadRequest("'allReplicas' is not valid with 'quorum' or 'consistency'. Check 'coverage' instead."));
        }

        if (readsAll && delimiter is not null)
        {
            return (null, Problem.BadRequest("'allReplicas' is not valid with 'delimiter'."));
        }

        if (range.IsReversed && (readsAll || delimiter is not null))
        {
            return (null, Problem.BadRequest("'reverse' is not valid with 'delimiter' or 'allReplicas'."));
        }

        if (!TryReadFlag(parameters, KeyApi.ChangesFromParameter, out var hasChangesFrom, byDefault: true))
        {
            return (null, BadFlag(KeyApi.ChangesFromParameter));
        }

        var list = new ListRequest(range)
        {
            Delimiter = delimiter,
            Limit = limit,
            Consistency = consistency,
            IncludesValues = hasValues,
            UsesEntries = usesEntries,
            IncludesSizes = hasSizes,
            IncludesChangesFrom = hasChangesFrom,
            ReadsAllReplicas = readsAll,
        };
        var countParameter = endpoint == KeyEndpoint.DeletePrefix ? KeyApi.DryRunParameter : KeyApi.CountParameter;
        if (!TryReadFlag(parameters, countParameter, out var onlyCounts))
        {
            return (null, BadFlag(countParameter));
        }

        if (onlyCounts && (hasValues || hasSizes || delimiter is not null || parameters.ContainsKey(KeyApi.LimitParameter)))
        {
            return (null, Problem.BadRequest("'count' is not valid with 'values', 'entries', 'sizes', 'delimiter' or 'limit'."));
        }

        return AddFilter(list with { OnlyCounts = onlyCounts }, parameters.GetValueOrDefault(KeyApi.FilterParameter));
    }

    /// <summary>An empty filter is invalid, or else a script's unset variable would select every key.</summary>
    private static (ListRequest? Request, Problem? Problem) AddFilter(ListRequest list, string? encoded)
    {
        if (encoded is null)
        {
            return (list, null);
        }

        if (list.ReadsAllReplicas)
        {
            return (null, Problem.BadRequest("'allReplicas' is not valid with 'filter'."));
        }

        try
        {
            return KeyPath.TryDecodeParameter(encoded, out var utf8)
                ? (list with { Filter = ValueFilter.Parse(Encoding.UTF8.GetString(utf8)) }, null)
                : (null, new(400, ProblemTypes.BadFilter, "'filter' must be UTF-8, percent-encoded."));
        }
        catch (FormatException invalid)
        {
            return (null, new(400, ProblemTypes.BadFilter, invalid.Message));
        }
    }

    private static (ScanRange Range, Problem? Problem) ParseRange(Dictionary<string, string> parameters)
    {
        if (!TryReadKey(parameters, KeyApi.PrefixParameter, out var prefix))
        {
            return (default, BadKey(KeyApi.PrefixParameter));
        }

        if (!TryReadKey(parameters, KeyApi.AfterParameter, out var after))
        {
            return (default, BadKey(KeyApi.AfterParameter));
        }

        if (!TryReadBound(parameters, KeyApi.StartParameter, out var start))
        {
            return (default, BadBound(KeyApi.StartParameter));
        }

        if (!TryReadBound(parameters, KeyApi.EndParameter, out var end))
        {
            return (default, BadBound(KeyApi.EndParameter));
        }

        if (end is not null && start > end)
        {
            return (default, InvertedBounds);
        }

        return TryReadFlag(parameters, KeyApi.ReverseParameter, out var isReversed)
            ? (new(prefix, after) { Start = start, End = end, IsReversed = isReversed }, null)
            : (default, BadFlag(KeyApi.ReverseParameter));
    }

    /// <summary>A bound that lacks the prefix sorts below or above all of its keys, and would select every one or none.</summary>
    private static Problem? CheckBounds(ScanRange range) => range switch
    {
        { Prefix: null } => null,
        { After: { } after } when !after.StartsWith(range.Prefix) => BoundWithoutPrefix(KeyApi.AfterParameter),
        { Start: { } start } when !start.StartsWith(range.Prefix) => BoundWithoutPrefix(KeyApi.StartParameter),
        { End: { } end } when !end.StartsWith(range.Prefix) => BoundWithoutPrefix(KeyApi.EndParameter),
        _ => null,
    };

    /// <summary>
    /// Splits a query string and leaves the values encoded. ASP.NET Core's parser tolerates invalid percent-encoding, which would select
    /// other keys than the client meant.
    /// </summary>
    /// <returns>False if a parameter is repeated.</returns>
    internal static bool TryReadParameters(string? query, out Dictionary<string, string> parameters, out string repeated)
    {
        parameters = new(StringComparer.OrdinalIgnoreCase);
        repeated = "";
        foreach (var parameter in (query ?? "").TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = parameter.Split('=', 2);
            var name = Uri.UnescapeDataString(parts[0]);
            var isNew = parameters.TryAdd(name, parts is [_, var value] ? value : "");
            if (!isNew && name != OptionValidator.CacheBuster)
            {
                repeated = name;
                return false;
            }
        }

        return true;
    }

    /// <summary>Decodes an optional query parameter as a key. An empty value counts as absent.</summary>
    internal static bool TryReadKey(Dictionary<string, string> parameters, string name, out Key? key)
    {
        key = null;
        var text = parameters.GetValueOrDefault(name, "");
        return text.Length == 0 || (KeyPath.TryDecodeParameter(text, out var utf8) && Key.TryFromUtf8(utf8, out key));
    }

    /// <summary>An empty bound is invalid, or else a script's unset variable would extend a delete to the whole prefix.</summary>
    private static bool TryReadBound(Dictionary<string, string> parameters, string name, out Key? key) =>
        TryReadKey(parameters, name, out key) && (key is not null || !parameters.ContainsKey(name));

    private static bool TryReadLimit(Dictionary<string, string> parameters, out int limit)
    {
        limit = KeyApi.PageLimitDefault;
        return !parameters.TryGetValue(KeyApi.LimitParameter, out var text)
            || (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit) && limit is >= 1 and <= KeyApi.MaxPageLimit);
    }

    internal static bool TryReadFlag(Dictionary<string, string> parameters, string name, out bool isSet, bool byDefault = false)
    {
        var text = parameters.GetValueOrDefault(name);
        isSet = text is null ? byDefault : text == "true";
        return text is null or "true" or "false";
    }

    internal static Problem BadKey(string name) => Problem.BadKey($"'{name}' must be at most 1,024 bytes of UTF-8, percent-encoded.");

    internal static Problem BadFlag(string name) => Problem.BadRequest($"'{name}' must be 'true' or 'false'.");

    private static Problem BoundWithoutPrefix(string name) =>
        Problem.BadRequest($"'{name}' must be a whole key that begins with the prefix. Nothing was changed.");

    private static Problem BadBound(string name) =>
        Problem.BadKey($"'{name}' must be 1 to 1,024 bytes of UTF-8, percent-encoded. For no bound, omit the parameter.");
}
