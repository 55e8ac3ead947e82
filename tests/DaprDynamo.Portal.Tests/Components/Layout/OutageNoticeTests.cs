using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Layout;

public sealed class OutageNoticeTests : PortalTestContext
{
    public OutageNoticeTests() => RenderTree.Add<LiveHealth>();

    [Fact]
    public void Error_and_time_of_the_last_update_are_separate_sentences()
    {
        Cluster.Update(cluster => cluster with { Error = "node-1 cannot be reached.", ErrorSince = TestRequests.Start });

        var text = Render<OutageNotice>().Find(".outage-notice").TextContent;

        Assert.Contains("node-1 cannot be reached. The cluster's state was last updated", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Notice_appears_only_when_requests_fail_for_all_keys()
    {
        Cluster.Update(cluster => cluster.WithDead("node-2").WithProblems());
        Assert.Empty(Render<OutageNotice>().FindAll(".outage-notice"));

        Cluster.Update(cluster => cluster.WithDead("node-3").WithProblems());
        Assert.Equal("./", Render<OutageNotice>().Find(".outage-notice a").GetAttribute("href"));
    }
}
