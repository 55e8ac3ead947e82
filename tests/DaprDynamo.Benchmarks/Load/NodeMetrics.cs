using System.Globalization;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>Reads counters of the .NET runtime from the nodes' <c>/metrics</c> endpoints, and adds them up over all nodes.</summary>
internal static class NodeMetrics
{
    /// <summary>Reads how many bytes the nodes have allocated on the managed heap since they started.</summary>
    public static async Task<long> ReadAllocatedSizeBytesAsync(NodeCluster cluster) =>
        (long)await SumAsync(cluster, "dotnet_gc_heap_total_allocated_bytes_total");

    private static async Task<double> SumAsync(NodeCluster cluster, string metricName)
    {
        var texts = await Task.WhenAll(cluster.Nodes.Select(node => cluster.Http.GetStringAsync(new Uri(node.Address, "/metrics"))));
        return texts.SelectMany(static text => text.Split('\n'))
            .Where(line => line.StartsWith(metricName, StringComparison.Ordinal))
            .Sum(ValueOf);
    }

    /// <summary>Parses a sample in Prometheus text, which consists of a name with labels, a value and an optional timestamp.</summary>
    private static double ValueOf(string line) =>
        double.Parse(line[(line.IndexOf('}', StringComparison.Ordinal) + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture);
}
