using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Reads the parameters of a query string, and keeps the first problem. The caller must check <see cref="Problem"/> before it uses any
/// value. ASP.NET Core's parser is not used, because it tolerates invalid percent-encoding, which would select other keys than the client
/// meant.
/// </summary>
internal sealed class QueryReader
{
    private readonly Dictionary<string, string> _encodedValues = new(StringComparer.OrdinalIgnoreCase);

    internal QueryReader(QueryString query)
    {
        foreach (var parameter in (query.Value ?? "").TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = parameter.Split('=', 2);
            var name = Uri.UnescapeDataString(parts[0]);
            var isNew = _encodedValues.TryAdd(name, parts is [_, var value] ? value : "");
            if (!isNew && name != OptionValidator.CacheBuster)
            {
                Problem ??= Problem.BadRequest($"{OptionProblems.Quote(name)} must not be specified more than once.");
            }
        }
    }

    /// <summary>The problem of the first parameter that was repeated or invalid; null if there is none.</summary>
    internal Problem? Problem { get; private set; }

    /// <summary>Returns a parameter's value without decoding it; null if the parameter is absent.</summary>
    internal string? Find(string name) => _encodedValues.GetValueOrDefault(name);

    /// <summary>Reads an optional key. An empty value counts as absent.</summary>
    internal Key? ReadKey(string name) => Find(name) switch
    {
        null or "" => null,
        var text when DecodeKey(text) is { } key => key,
        _ => Reject<Key>(Problem.BadKey($"'{name}' must be at most 1,024 bytes of UTF-8, percent-encoded.")),
    };

    /// <summary>An empty bound is invalid, or else a script's unset variable would extend a delete to the whole prefix.</summary>
    internal Key? ReadBound(string name) => Find(name) switch
    {
        null => null,
        var text when DecodeKey(text) is { } key => key,
        _ => Reject<Key>(Problem.BadKey($"'{name}' must be 1 to 1,024 bytes of UTF-8, percent-encoded. For no bound, omit the parameter.")),
    };

    internal bool ReadFlag(string name, bool byDefault = false) => Find(name) switch
    {
        null => byDefault,
        "true" => true,
        "false" => false,
        _ => Reject<bool>(Problem.BadRequest($"'{name}' must be 'true' or 'false'.")),
    };

    internal int ReadLimit() => Find(KeyApi.LimitParameter) switch
    {
        null => KeyApi.PageLimitDefault,
        var text when WholeNumber.ParsePositive(text) is <= KeyApi.MaxPageLimit and { } limit => limit,
        _ => Reject<int>(Problem.BadRequest("'limit' must be a whole number from 1 to 1,000.")),
    };

    /// <summary>An empty filter is invalid, or else a script's unset variable would select every key.</summary>
    internal ValueFilter? ReadFilter()
    {
        try
        {
            return Find(KeyApi.FilterParameter) switch
            {
                null => null,
                var text when KeyPath.TryDecodeParameter(text, out var utf8) => ValueFilter.Parse(Encoding.UTF8.GetString(utf8)),
                _ => Reject<ValueFilter>(new(400, ProblemTypes.BadFilter, "'filter' must be UTF-8, percent-encoded.")),
            };
        }
        catch (FormatException invalid)
        {
            return Reject<ValueFilter>(new(400, ProblemTypes.BadFilter, invalid.Message));
        }
    }

    private static Key? DecodeKey(string text) =>
        KeyPath.TryDecodeParameter(text, out var utf8) && Key.TryFromUtf8(utf8, out var key) ? key : null;

    private T? Reject<T>(Problem problem)
    {
        Problem ??= problem;
        return default;
    }
}
