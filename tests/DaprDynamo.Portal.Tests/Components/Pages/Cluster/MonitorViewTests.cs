using Bunit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class MonitorViewTests : ClusterPageTestContext
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cluster_page_has_the_audit_log_only_for_users_who_may_see_keys(bool mayViewKeys)
    {
        User.MayChange = false;
        User.MayViewKeys = mayViewKeys;
        NavigateTo("cluster?tab=audit");

        Assert.Equal(mayViewKeys, Render<ClusterPage>().HasComponent<AuditList>());
    }
}
