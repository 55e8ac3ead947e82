using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.History;

/// <summary>
/// The portal's record of past traces, events, activity and snapshots. Results include the data that is not stored yet, so a page needs
/// only one call. Every time range includes its start and excludes its end. Thread-safe.
/// </summary>
public sealed class PortalHistory : IDisposable
{
    private const int EventsPerSnapshot = 100;
    private const int TracesPerSnapshot = 200;

    private static readonly TimeSpan ActivityPerSnapshot = ActivityLog.StepDuration * (ActivityLog.MaxRetainedTimeSteps - 1);

    private readonly LiveCluster _cluster;
    private readonly TimeProvider _time;
    private readonly ClockJumpDetector _clockJumpDetector;
    private readonly TraceArchive _traces;
    private readonly EventArchive _events;
    private readonly IncidentArchive _incidents;
    private readonly ActivityArchive _activity;
    private readonly SnapshotArchive _snapshots;
    private readonly Lazy<Task> _storedTracesSummarized;
    private string? _clusterId;
    private bool _hasEndedPreviousRun;

    /// <summary>Opens the history in the portal's data directory, or in memory if that fails.</summary>
    public PortalHistory(LiveStores stores, PortalOptions options, TimeProvider time, ILogger<PortalHistory> logger)
    {
        _cluster = stores.Cluster;
        _time = time;
        _clockJumpDetector = new ClockJumpDetector(time);
        Database = new HistoryDatabase(options, time, logger);
        _traces = new TraceArchive(stores.Traces, stores.Cluster, Database, time);
        _storedTracesSummarized = new(() => Task.Run(_traces.SummarizeStoredAsync));
        _events = new EventArchive(stores.Events, Database, time);
        _incidents = new IncidentArchive(Database);
        _activity = new ActivityArchive(stores.Activity, Database, time);
        _snapshots = new SnapshotArchive(Database);
    }

    /// <summary>The time of the oldest snapshot; null if there is none.</summary>
    public DateTimeOffset? Oldest => Database.OldestSnapshotTime;

    /// <summary>What is kept, for how long and where.</summary>
    public HistoryRetention Retention => Database.Retention;

    /// <summary>Reports each change of <see cref="HistoryRetention.IsUnavailable"/>.</summary>
    public IChangeSource AvailabilityChanges => Database.AvailabilityChanges;

    internal HistoryDatabase Database { get; }

    /// <summary>
    /// Returns the newest traces that started in a time range and match a filter, newest first. A filter that matches little makes this
    /// method decode every stored trace in the range, so do not call it for each live update. Stored traces have negative IDs.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="limit"/> is not positive.</exception>
    public Task<IReadOnlyList<RequestTrace>> ReadTracesAsync(
        DateTimeOffset from, DateTimeOffset to, Func<RequestTrace, bool> filter, int limit, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        return _traces.ReadAsync(new TimeRange(from, to), isErrorsOnly: false, filter, limit, cancellationToken);
    }

    /// <summary>Like <see cref="ReadTracesAsync"/>, but reads only failed and rejected requests, which is much faster.</summary>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="limit"/> is not positive.</exception>
    public Task<IReadOnlyList<RequestTrace>> ReadErrorTracesAsync(
        DateTimeOffset from, DateTimeOffset to, Func<RequestTrace, bool> filter, int limit, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        return _traces.ReadAsync(new TimeRange(from, to), isErrorsOnly: true, filter, limit, cancellationToken);
    }

    /// <summary>
    /// Adds the operations and callers of the stored traces to the <see cref="TraceSummary"/>. Only the first call reads them, because the
    /// summary includes every later trace anyway.
    /// </summary>
    public Task SummarizeStoredTracesAsync() => _storedTracesSummarized.Value;

    /// <summary>Returns the traces that have a W3C trace ID, oldest first.</summary>
    public Task<IReadOnlyList<RequestTrace>> FindTracesAsync(string traceId, CancellationToken cancellationToken) =>
        _traces.FindAsync(traceId, cancellationToken);

    /// <summary>
    /// Returns the activity of a node, or of all nodes if the ID is null, in a few hundred consecutive steps at most. The steps last five
    /// seconds to five minutes, depending on the range's length and age. The nodes' latest samples are the current ones.
    /// </summary>
    public Task<ActivityWindow> ReadActivityAsync(
        string? nodeId, DateTimeOffset from, DateTimeOffset to, CancellationToken cancellationToken) =>
        _activity.ReadAsync(nodeId, new TimeRange(from, to), cancellationToken);

    /// <summary>Returns the events in a time range, oldest first. Stored events have negative IDs.</summary>
    public Task<IReadOnlyList<ClusterEvent>> ReadEventsAsync(DateTimeOffset from, DateTimeOffset to, CancellationToken cancellationToken) =>
        _events.ReadAsync(new TimeRange(from, to), int.MaxValue, cancellationToken);

    /// <summary>Returns the retained incidents, oldest first.</summary>
    /// <param name="recent">The incidents of the current snapshot, which may be newer than their stored versions.</param>
    public Task<IReadOnlyList<Incident>> ReadIncidentsAsync(IReadOnlyList<Incident> recent, CancellationToken cancellationToken) =>
        _incidents.ReadAsync(_time.GetUtcNow() - Retention.Duration, recent, cancellationToken);

    /// <summary>
    /// Returns the snapshot that pages showed at a past time. Its traces are the retained ones of the minute before, and its activity has
    /// no latest samples of the nodes.
    /// </summary>
    /// <returns>Null if the portal was not running at that time, or the time is no longer retained.</returns>
    public async Task<PortalSnapshot?> ReadSnapshotAsync(DateTimeOffset at, CancellationToken cancellationToken)
    {
        if (await _snapshots.ReadAsync(at, cancellationToken) is not { } snapshot)
        {
            return null;
        }

        var activity = await _activity.ReadAsync(nodeId: null, TimeRange.EndingAt(at, ActivityPerSnapshot), cancellationToken);
        var events = await _events.ReadAsync(TimeRange.EndingAt(at, Retention.Duration), EventsPerSnapshot, cancellationToken);
        var traces = await _traces.ReadAsync(
            TimeRange.EndingAt(at, TimeSpan.FromMinutes(1)), isErrorsOnly: false, static _ => true, TracesPerSnapshot, cancellationToken);
        var incidents = await ReadIncidentsAsync(recent: [], cancellationToken);
        return snapshot with
        {
            Activity = new ActivityWindow(activity.Steps, []) { UnknownIntervals = activity.UnknownIntervals },
            Events = events,
            Hot = _cluster.Current.Scope.Restrict(snapshot.Hot),
            Incidents = [.. incidents.Where(incident => incident.Start <= at).Select(incident => incident.AsOf(at))],
            Traces = [.. traces.Reverse()],
        };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _traces.Dispose();
        Database.Dispose();
    }

    /// <summary>Returns the incidents of the previous run, and the ID of their cluster. Call it before the first save.</summary>
    internal async Task<(string? ClusterId, IReadOnlyList<Incident> Incidents)> LoadIncidentsAsync(CancellationToken cancellationToken)
    {
        var clusterId = await Database.ReadAsync(table => table.ClusterId, cancellationToken);
        var incidents = await _incidents.LoadAsync(_time.GetUtcNow() - Retention.Duration, cancellationToken);
        return (string.IsNullOrEmpty(clusterId) ? null : clusterId, incidents);
    }

    /// <summary>Stores everything that is new since the previous call. Calls must not overlap.</summary>
    /// <param name="current">The snapshot that pages show now.</param>
    /// <param name="isFinal">Whether to include unfinished intervals, because the portal is stopping.</param>
    internal async Task SaveAsync(PortalSnapshot current, bool isFinal = false)
    {
        await FollowClockJumpAsync();
        _hasEndedPreviousRun = _hasEndedPreviousRun || await _snapshots.EndPreviousRunAsync(_time.GetUtcNow());
        await FollowClusterAsync(current.Cluster.Members?.Formation);
        await _traces.SaveAsync(isFinal);
        await _events.SaveAsync();
        await _incidents.SaveAsync(current.Incidents, _time.GetUtcNow());
        await _activity.SaveAsync(isFinal);
        await _snapshots.SaveAsync(current, _time.GetUtcNow(), isFinal);
    }

    /// <summary>Stores a snapshot as the state at a time, unless it adds too little to the previous one.</summary>
    internal Task SaveSnapshotAsync(PortalSnapshot snapshot, DateTimeOffset at) => _snapshots.SaveAsync(snapshot, at, isFinal: false);

    private async Task FollowClockJumpAsync()
    {
        var jump = ActivityLog.StepDuration * Math.Round(_clockJumpDetector.DetectJump() / ActivityLog.StepDuration);
        if (jump != TimeSpan.Zero)
        {
            await Database.ShiftTimesAsync(jump, () => _activity.ShiftTimes(jump));
        }
    }

    /// <summary>Starts a separate history if another cluster appears at the same addresses. The old one expires as usual.</summary>
    private async Task FollowClusterAsync(string? clusterId)
    {
        if (clusterId is null || clusterId == _clusterId)
        {
            return;
        }

        var isWritten = await Database.WriteAsync(table =>
        {
            table.ClusterId = clusterId;
            table.AdoptEntriesWithoutCluster();
        });
        _clusterId = isWritten ? clusterId : _clusterId;
    }
}
