namespace DaprDynamo.Transport.Discovery;

/// <summary>One registered instance of a service.</summary>
/// <param name="Host">The host name or IP address.</param>
/// <param name="Meta">The metadata of the registration.</param>
/// <param name="IsHealthy">Whether all its health checks pass.</param>
public sealed record ConsulInstance(string Host, int Port, IReadOnlyDictionary<string, string> Meta, bool IsHealthy);
