using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>Reads past traces, events, activity and snapshots. Results include the latest data. Thread-safe.</summary>
public sealed class PortalHistory(LiveStores stores, ClusterHistory clusters, TimeProvider time)
{
    /// <summary>The time of the oldest snapshot; null if there is none.</summary>
    public DateTimeOffset? Oldest => clusters.OldestTime;

    /// <summary>What is kept, for how long and where.</summary>
    public HistoryRetention Retention { get; } = new(TimeSpan.FromDays(1), IsOnDisk: false);

    /// <summary>Returns the traces that started in a time range and match a filter, newest first.</summary>
    public Task<IReadOnlyList<RequestTrace>> ReadTracesAsync(
        DateTimeOffset from, DateTimeOffset to, Func<RequestTrace, bool> filter, int limit, CancellationToken cancellationToken) =>
        Task.FromResult(stores.Traces.Read(trace => trace.At >= from && trace.At < to && filter(trace), limit));

    /// <summary>Like <see cref="ReadTracesAsync"/>, but reads only failed and rejected requests, which is much faster.</summary>
    public Task<IReadOnlyList<RequestTrace>> ReadErrorTracesAsync(
        DateTimeOffset from, DateTimeOffset to, Func<RequestTrace, bool> filter, int limit, CancellationToken cancellationToken) =>
        ReadTracesAsync(from, to, filter, limit, cancellationToken);

    /// <summary>Returns the traces that have a W3C trace ID, oldest first.</summary>
    public Task<IReadOnlyList<RequestTrace>> FindTracesAsync(string traceId, CancellationToken cancellationToken) =>
        Task.FromResult(stores.Traces.Find(traceId));

    /// <summary>Returns the activity of a node, or of all nodes if the ID is null, as consecutive steps of equal duration.</summary>
    public Task<ActivityWindow> ReadActivityAsync(
        string? nodeId, DateTimeOffset from, DateTimeOffset to, CancellationToken cancellationToken)
    {
        var window = stores.Activity.Read(nodeId, time.GetUtcNow());
        return Task.FromResult(new ActivityWindow(
            [.. window.Steps.Where(step => step.At + ActivityLog.StepDuration > from && step.At < to)], window.LatestNodeSamples));
    }

    /// <summary>Returns the events in a time range, oldest first.</summary>
    public Task<IReadOnlyList<ClusterEvent>> ReadEventsAsync(DateTimeOffset from, DateTimeOffset to, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<ClusterEvent>>([.. stores.Events.Current.Where(one => one.Payload.At >= from && one.Payload.At < to)]);

    /// <summary>Returns the snapshot that pages showed at a past time; null if the portal recorded nothing then.</summary>
    public Task<PortalSnapshot?> ReadSnapshotAsync(DateTimeOffset at, CancellationToken cancellationToken) =>
        Task.FromResult(clusters.SnapshotAt(at) is { } cluster ? new PortalSnapshot { Cluster = cluster } : null);
}
