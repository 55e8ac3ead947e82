namespace DaprDynamo.Client.Hosting;

/// <summary>The names under which the clients are registered with <see cref="IHttpClientFactory"/>.</summary>
internal static class HttpClientNames
{
    private const string Unkeyed = nameof(DaprDynamoClient);
    private const string KeyedPrefix = Unkeyed + ":";

    /// <param name="key">The client's service key; null for the unkeyed client.</param>
    internal static string Of(string? key) => key is null ? Unkeyed : KeyedPrefix + key;

    internal static bool IsOfAnyClient(string? name) => name == Unkeyed || name?.StartsWith(KeyedPrefix, StringComparison.Ordinal) == true;
}
