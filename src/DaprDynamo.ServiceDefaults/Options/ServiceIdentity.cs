namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Identifies a host in logs and telemetry. Hosts that share a process each have their own identity.</summary>
/// <param name="ServiceName">The kind of host, such as <c>daprdynamo-node</c>.</param>
/// <param name="InstanceId">The ID of this instance, such as the node ID.</param>
/// <param name="Cluster">The name of the host's cluster; null if unknown.</param>
public sealed record ServiceIdentity(string ServiceName, string InstanceId, string Version, string? Cluster = null);
