namespace DaprDynamo.Dapr;

/// <summary>
/// The names of the environment variables that Dapr uses for the sidecar's address, the app ID and port, and the API tokens.
/// </summary>
public static class SidecarVariables
{
    /// <summary>URL of the sidecar's HTTP API, such as <c>http://localhost:3500</c>. Overrides <c>DAPR_HTTP_PORT</c>.</summary>
    public const string HttpEndpoint = "DAPR_HTTP_ENDPOINT";

    /// <summary>Port of the sidecar's HTTP API; 3500 by default.</summary>
    public const string HttpPort = "DAPR_HTTP_PORT";

    /// <summary>URL of the sidecar's gRPC API, such as <c>http://localhost:50001</c>. Overrides <c>DAPR_GRPC_PORT</c>.</summary>
    public const string GrpcEndpoint = "DAPR_GRPC_ENDPOINT";

    /// <summary>Port of the sidecar's gRPC API; 50001 by default.</summary>
    public const string GrpcPort = "DAPR_GRPC_PORT";

    /// <summary>The Dapr app ID, set by <c>dapr run</c>. With the Dapr transport, it is also the node ID.</summary>
    public const string AppId = "APP_ID";

    /// <summary>
    /// Port on which the sidecar calls the application, set by <c>dapr run</c>. Nodes and the portal listen on this port in addition to
    /// their own addresses.
    /// </summary>
    public const string AppPort = "APP_PORT";

    /// <summary>The root certificate for mTLS. An application inherits it from the shell in which <c>dapr run</c> starts.</summary>
    public const string TrustAnchors = "DAPR_TRUST_ANCHORS";

    /// <summary>Token for calls to the sidecar.</summary>
    public const string ApiToken = "DAPR_API_TOKEN";

    /// <summary>
    /// Token that the sidecar sends to the application. If it is set, a request that claims to come from the sidecar is rejected unless it
    /// carries this token.
    /// </summary>
    public const string AppApiToken = "APP_API_TOKEN";
}
