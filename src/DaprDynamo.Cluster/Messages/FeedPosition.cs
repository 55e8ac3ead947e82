namespace DaprDynamo.Cluster.Messages;

/// <summary>A position in one member's log of changed keys. The default value means the beginning of the log.</summary>
/// <param name="FeedId">The ID of the member's process that reported the position. It changes with every restart.</param>
/// <param name="Number">The sequence number of the last log entry that was read.</param>
public readonly record struct FeedPosition(ulong FeedId, long Number);
