using System.Text.Json;
using System.Text.Json.Serialization;

namespace DaprDynamo.Transport.Discovery;

/// <summary>The JSON that nodes exchange with Consul. Its property names are those of the records.</summary>
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(JsonElement?))]
[JsonSerializable(typeof(Dictionary<string, string[]?>), TypeInfoPropertyName = "TagsByService")]
[JsonSerializable(typeof(HealthEntry?[]))]
[JsonSerializable(typeof(KeyEntry[]))]
[JsonSerializable(typeof(ServiceDefinition))]
[JsonSerializable(typeof(Dictionary<string, AgentService?>), TypeInfoPropertyName = "ServiceById")]
[JsonSerializable(typeof(Founder))]
internal sealed partial class ConsulJson : JsonSerializerContext;

internal sealed record HealthEntry(NodeEntry? Node, ServiceEntry? Service, CheckEntry?[]? Checks);

internal sealed record NodeEntry(string? Address);

internal sealed record ServiceEntry(string? ID, string? Address, int Port, Dictionary<string, string>? Meta);

internal sealed record CheckEntry(string? Status);

internal sealed record KeyEntry(byte[]? Value, ulong ModifyIndex);

/// <summary>A registration at the local agent. It is also stored in the data directory, so properties must not be renamed.</summary>
internal sealed record AgentService(
    string? ID, string? Service, string[]? Tags, string? Address, int Port, Dictionary<string, string>? Meta);

internal sealed record ServiceDefinition(
    string ID, string Name, string[] Tags, string Address, int Port, Dictionary<string, string> Meta, CheckDefinition Check,
    CheckDefinition[] Checks);

internal sealed record CheckDefinition(
    string CheckID, string Name, string? HTTP, string Interval, string Timeout, bool TLSSkipVerify, string? DeregisterCriticalServiceAfter)
{
    public string? TCP { get; init; }
}

/// <summary>The bootstrap node, stored as JSON in Consul. Properties may be added, but never renamed or removed.</summary>
/// <param name="IsDurable">Whether the node's data survives a restart.</param>
/// <param name="Generation">The storage generation of the node's data directory; null if an earlier release wrote the entry.</param>
internal sealed record Founder(string? NodeId, bool IsDurable, string? Generation = null);
