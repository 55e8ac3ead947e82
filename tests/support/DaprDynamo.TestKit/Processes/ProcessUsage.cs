namespace DaprDynamo.TestKit.Processes;

/// <summary>A sample of a process's resource usage.</summary>
/// <param name="At">The time of the sample.</param>
/// <param name="ProcessorTime">The CPU time on all cores since the process started.</param>
/// <param name="MemorySizeBytes">The current working set, in bytes.</param>
public sealed record ProcessUsage(DateTimeOffset At, TimeSpan ProcessorTime, long MemorySizeBytes);
