using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class LostRecordsPanelTests : ClusterPageTestContext
{
    public LostRecordsPanelTests()
    {
        Nodes.Respond = static request => Task.FromResult(request.Method == HttpMethod.Get
            ? FakeNodes.Json(new LostRecordsResponse { NodeId = "node-2", Total = 7, Unacknowledged = 2, Keys = ["b&c", "a/1"] })
            : FakeNodes.Json(new ChangeResponse("Acknowledged.")));
        Cluster.Update(static cluster => cluster.WithProblems("node-2", facts => facts with { UnacknowledgedLostRecords = 2 }));
    }

    [Fact]
    public async Task Operator_sees_the_keys_and_acknowledges_the_total_that_was_shown()
    {
        var panel = Render<LostRecordsPanel>();
        panel.WaitForAssertion(() =>
            Assert.Equal(["keys?key=a%2F1", "keys?key=b%26c"], panel.FindAll("li a").Select(link => link.GetAttribute("href"))));

        await panel.SubmitAsync();
        Assert.Empty(await ReadAuditAsync());
        panel.Change("input[type=checkbox]", true);
        await panel.SubmitAsync();

        Assert.Single(Nodes.Requests, sent => sent == "POST /admin/lost-records/acknowledge?total=7");
        Assert.Equal(["operator: acknowledge 2 lost records of node-2: done"], await ReadAuditAsync());
        Cluster.Update(static cluster => cluster.WithProblems());
        panel.WaitForAssertion(() => Assert.Empty(panel.FindAll("section")));
    }

    [Fact]
    public void Viewer_cannot_acknowledge()
    {
        User.MayChange = false;

        var panel = Render<LostRecordsPanel>();

        panel.WaitForElement("li a");
        Assert.Empty(panel.FindAll("form"));
    }
}
