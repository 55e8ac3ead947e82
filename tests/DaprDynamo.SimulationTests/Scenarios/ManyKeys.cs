using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Generates and writes enough keys for every member to own some.</summary>
internal static class ManyKeys
{
    internal static IReadOnlyList<Key> Of(int count) => [.. Enumerable.Range(1, count).Select(number => Key.FromText($"key-{number}"))];

    /// <summary>Writes "1" to each key, rotating through the nodes.</summary>
    internal static void WriteAll(Scenario scenario, IReadOnlyList<Key> keys, int? quorum = null)
    {
        for (var i = 0; i < keys.Count; i++)
        {
            var put = scenario.Execute(
                scenario.Cluster.Nodes[i % scenario.Cluster.Nodes.Count],
                WriteKey.Put(keys[i], quorum, "1"u8.ToArray(), VersionVector.Empty));
            Assert.Equal(OperationStatus.Written, put.Status);
        }
    }
}
