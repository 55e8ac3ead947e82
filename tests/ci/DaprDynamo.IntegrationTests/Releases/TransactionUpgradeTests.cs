using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Checks that no node or portal of an earlier release executes a transaction as a batch.</summary>
[Trait("Check", "Release")]
public sealed class TransactionUpgradeTests
{
    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    public async Task Transaction_is_rejected_everywhere_until_the_last_node_is_upgraded(string version)
    {
        var release = Release.Of(version);
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Program = await ReleasedNode.GetAsync(release) });
        await using var portal = await PortalProcess.StartAsync(
            cluster.Http, [$"--Portal:Nodes:0={cluster.Nodes[0].Address}"], environment: null, await ReleasedBuilds.PortalAsync(release));
        List<DaprDynamoClient> nodes = [.. cluster.Nodes.Select(node => Connect(node.Address))];
        var transaction = new KeyTransaction();
        transaction.Create("a", 1);
        transaction.Create("b", 2);

        foreach (var (index, node) in cluster.Nodes.Index())
        {
            foreach (var client in nodes.Append(Connect(portal.Address)))
            {
                var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.TransactAsync(transaction));
                Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
                var isUpgraded = nodes.Take(index).Contains(client);
                Assert.True(!isUpgraded || failure.ProblemType == ProblemTypes.NotSupportedYet, failure.Message);
            }

            await node.StopAsync();
            node.Program = NodeClusterOptions.CurrentNodeProgram;
            await node.RestartAsync();
            await cluster.WaitForStableRingAsync();
        }

        // The creates succeed only if none of the earlier requests has written a key.
        await Poll.UntilAsync(IsCommittedAsync, () => cluster.Output(20));

        DaprDynamoClient Connect(Uri address) => new(cluster.Http, new DaprDynamoClientOptions { BaseAddress = address });

        async ValueTask<bool> IsCommittedAsync()
        {
            try
            {
                Assert.True((await nodes[0].TransactAsync(transaction)).Committed);
                return true;
            }
            catch (DaprDynamoException failure) when (failure.ProblemType == ProblemTypes.NotSupportedYet)
            {
                return false;
            }
        }
    }
}
