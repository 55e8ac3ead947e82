using Microsoft.AspNetCore.Http;

namespace DaprDynamo.Dapr;

/// <summary>Recognizes requests that a sidecar forwarded, by the headers that sidecars add.</summary>
public static class SidecarRequests
{
    private static readonly string[] SidecarHeaders = ["dapr-caller-app-id", "dapr-callee-app-id", DaprSettings.TokenHeader];

    /// <summary>Whether a request has a sidecar's headers. Any client can forge them, so this is not authentication.</summary>
    public static bool CameThroughSidecar(this HttpRequest request) => Array.Exists(SidecarHeaders, request.Headers.ContainsKey);
}
