using System.Data.Common;

namespace DaprDynamo.Client.Configuration;

/// <summary>
/// A parsed connection string, such as <c>Endpoints=http://10.0.0.1:5081,http://10.0.0.2:5081;Token=secret</c>. A comma-separated list of
/// endpoints alone is also valid.
/// </summary>
/// <param name="Endpoints">One or more nodes, in the format of <see cref="DaprDynamoClientOptions.Nodes"/>.</param>
/// <param name="Token">The bearer token; null if there is none.</param>
/// <param name="CombineRequests">See <see cref="DaprDynamoClientOptions.CombineRequests"/>; null if it is not set.</param>
internal sealed record ConnectionString(IReadOnlyList<string> Endpoints, string? Token, bool? CombineRequests)
{
    private const string ExpectedFormatMessage = "It must be of the form 'Endpoints=http://host:port,http://host:port;Token=secret'.";

    /// <summary>Parses a connection string.</summary>
    /// <exception cref="FormatException">The text is malformed. The message does not quote it, because it may contain a token.</exception>
    internal static ConnectionString Parse(string text)
    {
        var parts = new DbConnectionStringBuilder();
        try
        {
            parts.ConnectionString = text.Contains('=', StringComparison.Ordinal) ? text : $"{nameof(Endpoints)}={text}";
        }
        catch (ArgumentException)
        {
            throw new FormatException(ExpectedFormatMessage);
        }

        var endpoints = GetAndRemoveValue(
            parts, nameof(Endpoints))?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            ?? [];
        var token = GetAndRemoveValue(parts, nameof(Token));
        bool? combinesRequests = GetAndRemoveValue(parts, nameof(CombineRequests)) switch
        {
            null => null,
            var flag when bool.TryParse(flag, out var isSet) => isSet,
            _ => throw new FormatException($"{nameof(CombineRequests)} must be true or false."),
        };
        return endpoints.Length > 0 && parts.Count == 0
            ? new(endpoints, token, combinesRequests)
            : throw new FormatException(ExpectedFormatMessage);
    }

    private static string? GetAndRemoveValue(DbConnectionStringBuilder parts, string name)
    {
        var value = parts.TryGetValue(name, out var found) ? (string)found : null;
        parts.Remove(name);
        return value;
    }
}
