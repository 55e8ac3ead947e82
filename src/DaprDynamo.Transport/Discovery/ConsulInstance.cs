namespace DaprDynamo.Transport.Discovery;

/// <summary>One registered instance of a service.</summary>
/// <param name="Host">The host name or IP address.</param>
/// <param name="Meta">The metadata of the registration.</param>
/// <param name="IsHealthy">Whether all its health checks pass.</param>
/// <param name="Id">The ID of the registration, which is unique only at its agent.</param>
public sealed record ConsulInstance(string Host, int Port, IReadOnlyDictionary<string, string> Meta, bool IsHealthy, string? Id);
