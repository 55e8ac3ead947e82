using Microsoft.AspNetCore.Builder;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>Marks endpoints that log their own errors, so that request logging does not report a rejected request a second time.</summary>
public sealed class SuppressRejectionLogMetadata
{
    private static readonly SuppressRejectionLogMetadata Instance = new();

    private SuppressRejectionLogMetadata()
    {
    }

    /// <summary>
    /// Adds this metadata to an endpoint, so that request logging does not report the endpoint's rejected requests again.
    /// </summary>
    public static void AddTo(IEndpointConventionBuilder endpoint) => endpoint.WithMetadata(Instance);
}
