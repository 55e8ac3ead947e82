using System.Globalization;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>Runs each node in a cgroup (v1 or v2) of its own, as a container would. Dispose of it after the nodes have exited.</summary>
internal sealed class MemoryCgroups(string parent) : IDisposable
{
    private const long LimitBytes = 256L << 20;

    private readonly List<string> _folders = [];

    /// <summary>Gives a node's runtime the same limit from its next start. That needs no privileges, but bounds only the heap.</summary>
    public static void Imitate(NodeProcess node) => node.Launcher = ["env", $"DOTNET_GCTotalPhysicalMemory=0x{LimitBytes:x}"];

    /// <summary>Limits a node's memory from its next start.</summary>
    public void Confine(NodeProcess node)
    {
        var folder = Directory.CreateDirectory(Path.Combine(parent, $"daprdynamo-{Environment.ProcessId}-{node.Id}")).FullName;
        _folders.Add(folder);
        var limitFile = Directory.GetFiles(folder)
            .SingleOrDefault(path => Path.GetFileName(path) is "memory.max" or "memory.limit_in_bytes")
            ?? throw new InvalidOperationException($"{parent} is not a cgroup whose children have the memory controller.");
        File.WriteAllText(limitFile, LimitBytes.ToString(CultureInfo.InvariantCulture));
        node.Launcher = ["sh", "-c", """echo $$ > "$0/cgroup.procs" && exec "$@" """, folder];
    }

    public void Dispose() => _folders.ForEach(Directory.Delete);
}
