namespace DaprDynamo.Cluster.Messages;

/// <summary>How much a store holds, and how much more it can take.</summary>
/// <param name="DataBytes">The space that its data takes, without logs and reusable pages.</param>
/// <param name="AvailableBytes">The additional data at which it would be full.</param>
public sealed record StoreSpace(long DataBytes, long AvailableBytes);
