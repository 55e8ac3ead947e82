using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

public class ReceiptTransferTests
{
    [Fact]
    public void Transfer_copies_all_stored_request_outcomes_even_if_every_third_page_is_lost()
    {
        const int Receipts = 20;
        using var scenario = Scenario.Start(new StorageNodeOptions { Paxos = new() { ReceiptsPerPage = 3 } }, nodes: 4);
        var leaver = scenario.PreferenceList[0];
        var successor = scenario.PreferenceList[3];
        var ids = Enumerable.Range(1, Receipts).Select(id => (ulong)id).ToList();
        var write = WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), Condition.None);
        ids.ForEach(id => scenario.Execute(leaver, write with { IdempotencyIdentity = new(id, Fingerprint: 1) }));
        var network = scenario.Cluster.Network;
        var pulls = 0;
        network.OnRequestSending = (from, _, request) =>
        {
            pulls += request is PullReceipts ? 1 : 0;
            network.Conditions.NodeWithoutOutboundLinks = request is PullReceipts && pulls % 3 == 0 ? from : null;
        };

        scenario.Leave(leaver);
        scenario.RunUntil(() => leaver.Engine is null or { Admin.HasLeftCluster: true }, "the node has left");

        Assert.Equal(ids, StoredPages.ReceiptsOf(successor.Disk.DurableStore).Select(stored => stored.Receipt.RequestId));

        // Expect ten page requests: one for each of the seven pages, plus three that were lost. More would mean that a page was copied
        // twice.
        Assert.Equal(10, pulls);
    }
}
