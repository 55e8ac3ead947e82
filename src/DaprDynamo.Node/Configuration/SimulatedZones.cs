namespace DaprDynamo.Node.Configuration;

/// <summary>
/// A marker service for nodes that run in one process, where zones only demonstrate placement. The first nodes of such a cluster cannot be
/// given zones, so a new node enters its own immediately. It is not a setting, because that node then stores every key.
/// </summary>
public sealed class SimulatedZones;
