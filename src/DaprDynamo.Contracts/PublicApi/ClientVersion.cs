namespace DaprDynamo.Contracts.PublicApi;

/// <summary>
/// The request header in which a client sends its version, so that a newer node can choose a response that the client can read. The header
/// is optional.
/// </summary>
internal static class ClientVersion
{
    /// <summary>The name of the header. Dapr sidecars and the portal's proxy forward it unchanged.</summary>
    public const string HeaderName = "X-Dynamo-Client-Version";

    /// <summary>The value of the header: the version of this package as <c>major.minor.patch</c>.</summary>
    public static string Current { get; } = typeof(ClientVersion).Assembly.GetName().Version!.ToString(3);
}
