namespace DaprDynamo.Contracts.Admin;

/// <summary>
/// The measurements that explain why a node is slow: the response of <c>GET /admin/diagnostics</c>. Pauses, latencies and CPU usage cover
/// the last minute, or the time since the node started if that is shorter.
/// </summary>
public sealed record DiagnosticsResponse
{
    /// <summary>The node's ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>The resources and pauses of the node's process.</summary>
    public required ProcessDiagnostics Process { get; init; }

    /// <summary>The disk that holds the data directory; null if the node stores its data in memory.</summary>
    public DiskDiagnostics? Disk { get; init; }

    /// <summary>The node's connection to each of the other members, ordered by node ID.</summary>
    public required IReadOnlyList<PeerDiagnostics> Peers { get; init; }

    /// <summary>The node's Dapr sidecar; null if the node does not reach its peers through Dapr.</summary>
    public SidecarDiagnostics? Sidecar { get; init; }

    /// <summary>The node's background loops, ordered by name.</summary>
    public IReadOnlyList<LoopDiagnostics>? Loops { get; init; }

    /// <summary>The latest 20 distinct warnings and errors that the node has logged since it started, newest first.</summary>
    public required IReadOnlyList<LoggedWarning> Warnings { get; init; }

    /// <summary>
    /// The effective settings by configuration key, including defaults. A value that may contain a secret is replaced with
    /// <c>(hidden)</c>.
    /// </summary>
    public required IReadOnlyDictionary<string, string> Settings { get; init; }
}

/// <summary>The resources and pauses of a node's process.</summary>
public sealed record ProcessDiagnostics
{
    /// <summary>The number of nodes that run in this process, and therefore share its figures. It exceeds 1 in a local cluster.</summary>
    public required int NodeCount { get; init; }

    /// <summary>The average CPU usage, in cores. The limit is the control group's quota, or else the number of processors.</summary>
    public required ResourceUsage CpuCores { get; init; }

    /// <summary>
    /// The share of scheduling periods, 0 to 1, in which the process's control group exhausted its CPU quota; null if no quota is known.
    /// </summary>
    public double? CpuThrottledShare { get; init; }

    /// <summary>
    /// The share of time, 0 to 1, in which the machine's processors were busy with any process or taken by a hypervisor; null if the
    /// operating system does not report it.
    /// </summary>
    public double? HostCpuShare { get; init; }

    /// <summary>The working set, in bytes. The limit is that of the control group, or else the machine's memory.</summary>
    public required ResourceUsage MemoryBytes { get; init; }

    /// <summary>
    /// The managed heap after the latest garbage collection, in bytes; null if it is not reported. The runtime's limit for the heap is
    /// usually lower than that of <see cref="MemoryBytes"/>, and allocations fail when it is reached.
    /// </summary>
    public ResourceUsage? HeapBytes { get; init; }

    /// <summary>The number of open files and sockets.</summary>
    public required ResourceUsage FileDescriptors { get; init; }

    /// <summary>The pauses for garbage collection. Collections within 100 ms of each other may count as one pause.</summary>
    public required PauseSummary GcPauses { get; init; }

    /// <summary>
    /// The pauses of at least 100 ms that garbage collection does not explain, as when the process is suspended or swapped out.
    /// </summary>
    public required PauseSummary ProcessPauses { get; init; }

    /// <summary>The latest process pause of at least one second, however long ago it was; null if there was none.</summary>
    public ProcessPause? LatestLongPause { get; init; }
}

/// <summary>The usage of a resource and its limit, in the same unit.</summary>
/// <param name="Used">The amount in use; null if the operating system does not report it.</param>
/// <param name="Limit">The amount available in total; null if the operating system does not report it.</param>
public sealed record ResourceUsage(double? Used, double? Limit);

/// <summary>The pauses of one kind in the last minute.</summary>
/// <param name="TotalMs">Their total duration, in milliseconds.</param>
/// <param name="LongestMs">The duration of the longest one, in milliseconds; 0 if there was none.</param>
public sealed record PauseSummary(double TotalMs, double LongestMs);

/// <summary>One period in which a process did not run.</summary>
/// <param name="EndedAt">When the process resumed.</param>
/// <param name="DurationMs">The duration, in milliseconds.</param>
public sealed record ProcessPause(DateTimeOffset EndedAt, double DurationMs);

/// <summary>The disk that holds a node's data directory.</summary>
/// <param name="SpaceBytes">The used and total space of the volume, in bytes. Both omit the file system's reserved blocks.</param>
/// <param name="Fsync">The time to append to the write-ahead log and flush it to disk; null if the node wrote nothing recently.</param>
/// <param name="Fault">A description of the disk's fault; null unless the disk is stalled or failing.</param>
public sealed record DiskDiagnostics(ResourceUsage SpaceBytes, LatencySummary? Fsync, string? Fault);

/// <summary>A node's connection to another member.</summary>
/// <param name="NodeId">The other member's ID.</param>
/// <param name="RoundTrip">The round-trip time of heartbeats; null if the member responded to none recently.</param>
/// <param name="IsSuspect">Whether the member currently does not respond to the node.</param>
public sealed record PeerDiagnostics(string NodeId, LatencySummary? RoundTrip, bool IsSuspect)
{
    /// <summary>
    /// The round trip that the distance to the member's zone explains, in milliseconds: the shortest one to any member of that zone in
    /// about the last day. It is null if the member is in the node's own zone, or if no member of its zone has responded yet.
    /// </summary>
    public double? ZoneRoundTripMs { get; init; }
}

/// <summary>The distribution of a latency in the last minute. Frequent operations are sampled.</summary>
/// <param name="SampleCount">The number of samples; at least 1.</param>
/// <param name="P50Ms">The median, in milliseconds.</param>
/// <param name="P90Ms">The 90th percentile, in milliseconds.</param>
public sealed record LatencySummary(int SampleCount, double P50Ms, double P90Ms);

/// <summary>One of a node's background loops.</summary>
/// <param name="Name">What the loop does, such as <c>anti-entropy</c>. The names may change in any release.</param>
/// <param name="LastPassAt">When it last completed a pass; null if it has completed none. Some loops run only when they have work.</param>
/// <param name="FailureCount">The number of passes that have failed since then.</param>
/// <param name="IsStuck">Whether its current pass has made no progress for five minutes.</param>
/// <param name="IsFailing">Whether at least three passes in a row have failed, over at least a minute.</param>
public sealed record LoopDiagnostics(string Name, DateTimeOffset? LastPassAt, long FailureCount, bool IsStuck, bool IsFailing);

/// <summary>The state of a node's Dapr sidecar.</summary>
/// <param name="OutageReason">The reason why the sidecar is unavailable; null if it is available.</param>
public sealed record SidecarDiagnostics(string? OutageReason)
{
    /// <summary>The reason why Consul cannot resolve the node's app ID; null if it can, or the node does not use Consul.</summary>
    public string? ConsulProblem { get; init; }
}

/// <summary>
/// A warning or error in a node's log. Messages that differ only in their numbers count as repetitions, and so do all failed requests.
/// </summary>
/// <param name="At">When the message was last logged.</param>
/// <param name="IsError">Whether its level is above that of a warning.</param>
/// <param name="Message">The latest text with its exception, without secrets and truncated to 500 characters.</param>
/// <param name="Count">How often it was logged.</param>
public sealed record LoggedWarning(DateTimeOffset At, bool IsError, string Message, long Count);
