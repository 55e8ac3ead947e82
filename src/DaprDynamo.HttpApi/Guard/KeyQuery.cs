using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>The state of a query parameter that switches a behaviour on.</summary>
public enum QueryChoice : byte
{
    Absent,

    /// <summary>The parameter appears once, with a valid value.</summary>
    Chosen,

    /// <summary>The parameter appears once, as <c>false</c> in any case. Only some endpoints accept that.</summary>
    Declined,

    /// <summary>The parameter is repeated, or has another value.</summary>
    Invalid,
}

/// <summary>
/// The query parameters that determine what a request does. Names are decoded and ignore case, as in <c>HttpRequest.Query</c>.
/// </summary>
public readonly record struct KeyQuery
{
    private const int MaxWaitDigits = 3;

    /// <summary>The decoded <c>ttl</c>, with repeated values joined by commas; null if there is none.</summary>
    public string? TimeToLive { get; private init; }

    /// <summary>The decoded <c>quorum</c>, with repeated values joined by commas; null if there is none.</summary>
    public string? Quorum { get; private init; }

    public QueryChoice StrongConsistency { get; private init; }

    public QueryChoice Overwrite { get; private init; }

    public QueryChoice Base64UrlEncoding { get; private init; }

    public QueryChoice Wait { get; private init; }

    internal short WaitSeconds { get; private init; }

    internal bool IsDryRun => DryRun == QueryChoice.Chosen;

    private QueryChoice DryRun { get; init; }

    /// <summary>Reads the query of a request target.</summary>
    public static KeyQuery Of(string target)
    {
        var query = default(KeyQuery);
        foreach (var parameter in new QueryStringEnumerable(TextOf(target)))
        {
            query = query.With(parameter);
        }

        return query;
    }

    /// <summary>Replaces or removes a parameter of a request target. Everything else is unchanged, byte for byte.</summary>
    /// <param name="encodedValue">The new value; null to remove the parameter.</param>
    public static string ReplaceParameter(string target, string name, string? encodedValue)
    {
        var query = TextOf(target).ToString();
        var replacement = encodedValue is null ? null : $"{name}={encodedValue}";
        var parameters = (query.Length == 0 ? [] : query[1..].Split('&'))
            .Select(parameter => QueryHelpers.ParseQuery($"?{parameter}").ContainsKey(name) ? replacement : parameter);
        var replaced = string.Join('&', parameters.OfType<string>());
        return target[..^query.Length] + (replaced.Length == 0 ? "" : $"?{replaced}");
    }

    /// <summary>Returns a target's query, including its question mark; empty if it has none.</summary>
    internal static ReadOnlyMemory<char> TextOf(string target) =>
        target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var start ? target.AsMemory(start) : default;

    private static bool Is(ReadOnlySpan<char> text, string expected) => text.Equals(expected, StringComparison.OrdinalIgnoreCase);

    private static QueryChoice Choose(QueryChoice earlier, bool isValid) =>
        earlier == QueryChoice.Absent && isValid ? QueryChoice.Chosen : QueryChoice.Invalid;

    private KeyQuery With(QueryStringEnumerable.EncodedNameValuePair parameter) => parameter.DecodeName().Span switch
    {
        var name when Is(name, KeyApi.TimeToLiveParameter) => WithTimeToLive(parameter.DecodeValue().ToString()),
        var name when Is(name, KeyApi.QuorumParameter) => WithQuorum(parameter.DecodeValue().ToString()),
        var name when Is(name, KeyApi.WaitParameter) => WithWait(parameter.DecodeValue().Span),
        var name when Is(name, KeyApi.OverwriteParameter) => WithOverwrite(parameter.DecodeValue().Span),
        var name when Is(name, KeyApi.ConsistencyParameter) =>
            this with { StrongConsistency = Choose(StrongConsistency, parameter.DecodeValue().Span is KeyApi.StrongConsistency) },
        var name when Is(name, KeyApi.EncodingParameter) =>
            this with { Base64UrlEncoding = Choose(Base64UrlEncoding, parameter.DecodeValue().Span is KeyApi.Base64UrlEncoding) },

        // Nodes do not decode this value.
        var name when Is(name, KeyApi.DryRunParameter) => this with { DryRun = Choose(DryRun, parameter.EncodedValue.Span is "true") },
        _ => this,
    };

    private KeyQuery WithTimeToLive(string value) =>
        this with { TimeToLive = StringValues.Concat(TimeToLive, new StringValues(value)).ToString() };

    private KeyQuery WithQuorum(string value) => this with { Quorum = Quorum is null ? value : $"{Quorum},{value}" };

    // Python and .NET format a Boolean as "False".
    private KeyQuery WithOverwrite(ReadOnlySpan<char> value) => this with
    {
        Overwrite = Overwrite == QueryChoice.Absent && Is(value, bool.FalseString)
            ? QueryChoice.Declined
            : Choose(Overwrite, value is "true"),
    };

    private KeyQuery WithWait(ReadOnlySpan<char> value)
    {
        var isNumber = value.Length is > 0 and <= MaxWaitDigits && !value.ContainsAnyExceptInRange('0', '9');
        var seconds = isNumber ? short.Parse(value, CultureInfo.InvariantCulture) : default;
        return this with { Wait = Choose(Wait, seconds is >= 1 and <= KeyApi.MaxWaitSeconds), WaitSeconds = seconds };
    }
}
