using DaprDynamo.Client;
using DaprDynamo.Testing;

namespace DaprDynamo.HostTests.Testing;

/// <summary>Gives the testing package's clusters and clients the <see cref="LongTimeouts"/>.</summary>
internal static class PatientCluster
{
    internal static DaprDynamoTestClusterOptions CreateOptions(int nodeCount = 3) =>
        new() { NodeCount = nodeCount, Settings = { ["RequestTimeoutMs"] = LongTimeouts.NodeSettings["Dynamo:RequestTimeoutMs"] } };

    internal static Task<DaprDynamoTestCluster> StartAsync(int nodeCount = 3) => DaprDynamoTestCluster.StartAsync(CreateOptions(nodeCount));

    internal static DaprDynamoClient CreatePatientClient(this DaprDynamoTestCluster cluster) => cluster.CreateClient(SetTimeout);

    internal static void SetTimeout(DaprDynamoClientOptions options) => options.TimeoutMs = LongTimeouts.ClientTimeoutMs;
}
