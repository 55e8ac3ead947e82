namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>A likely reason why a node is slow.</summary>
/// <param name="Cause">The kind of problem.</param>
/// <param name="Evidence">The measurements that indicate the problem, as complete sentences.</param>
public sealed record Finding(Cause Cause, string Evidence)
{
    /// <summary>The problem's name.</summary>
    public string Title => Texts.Title;

    /// <summary>What an operator can do about the problem.</summary>
    public string Advice => Texts.Advice;

    private (string Title, string Advice) Texts => Cause switch
    {
        Cause.Unreachable => ("Unreachable",
            "Check that the node is running, and that the portal can reach its address. With Dapr, check the portal's own sidecar first."),
        Cause.Unresponsive => ("Paused or cut off",
            "Check whether the process or its machine is suspended, then the network. A node reports its pause after it resumes."),
        Cause.PausedProcess => ("Paused process",
            "Look for a suspended or migrating virtual machine, swapping, a debugger, or other programs that occupy the processors."),
        Cause.GarbageCollection => ("Garbage collection", "Give the node more memory, or reduce the size of values and batches."),
        Cause.CpuLimit => ("CPU limit", "Raise the node's CPU limit, or add nodes."),
        Cause.BusyHost => ("Host CPU saturated", "Move other programs off the machine, or give it more processors."),
        Cause.DiskFault => ("Faulty disk", "Check the machine's kernel log, and replace the volume if it does not recover."),
        Cause.SlowDisk => ("Slow disk", "Check the volume's I/O limits, and whether other programs use the same disk."),
        Cause.SlowLink => ("Slow link", "Check the network between these nodes, including any proxy or Dapr sidecar on the path."),
        Cause.SidecarOutage => ("Sidecar unavailable",
            "Check that the node's machine and its Dapr sidecar are running. Other nodes cannot reach the node without the sidecar."),
        Cause.DownBehindSidecar => ("Only the sidecar responds", "Check that the node is running, and listens on the sidecar's app port."),
        Cause.NotFoundByDapr => ("Not found by Dapr",
            "Check that the node, its sidecar and any Consul agent are running. If the agent lost its data, restart the sidecar."),
        Cause.MemoryLimit => ("Memory nearly exhausted", "Raise the node's memory limit. The managed heap gets a share of it."),
        Cause.FileDescriptorLimit => ("File descriptors nearly exhausted", "Raise the limit of open files, or reduce client connections."),
        _ => ("Disk nearly full", "Free space, enlarge the volume, or add nodes."),
    };
}

/// <summary>The problems that <see cref="DiagnosisRules"/> recognizes.</summary>
public enum Cause
{
    /// <summary>The portal gets no diagnostics, and nothing indicates a pause.</summary>
    Unreachable,

    /// <summary>Requests from both the portal and other nodes time out.</summary>
    Unresponsive,

    /// <summary>Something outside the process kept it from running.</summary>
    PausedProcess,

    /// <summary>The garbage collector paused the process.</summary>
    GarbageCollection,

    /// <summary>The process uses all the CPU time that it may.</summary>
    CpuLimit,

    /// <summary>All processors of the machine are busy, so the process must wait for one.</summary>
    BusyHost,

    /// <summary>The disk is stalled or returns errors.</summary>
    DiskFault,

    /// <summary>Writes take long to become durable.</summary>
    SlowDisk,

    /// <summary>Heartbeats between running nodes are slow or lost.</summary>
    SlowLink,

    /// <summary>The node's Dapr sidecar is unavailable.</summary>
    SidecarOutage,

    /// <summary>The node's Dapr sidecar responds, but the node does not.</summary>
    DownBehindSidecar,

    /// <summary>Dapr's name resolution finds no healthy instance of the node.</summary>
    NotFoundByDapr,

    /// <summary>The process is near its memory limit.</summary>
    MemoryLimit,

    /// <summary>The process is near its limit of open files.</summary>
    FileDescriptorLimit,

    /// <summary>The volume has little free space.</summary>
    DiskSpaceLimit,
}
