using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Layout;

public sealed class StaleNoticeTests : PortalTestContext
{
    [Fact]
    public void Error_and_time_of_the_last_update_are_separate_sentences()
    {
        Cluster.Update(cluster => cluster with { Error = "node-1 cannot be reached.", ErrorSince = TestRequests.Start });

        var text = Render<StaleNotice>().Find(".stale-notice").TextContent;

        Assert.Contains("node-1 cannot be reached. The cluster's state was last updated", text, StringComparison.Ordinal);
    }
}
