using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;
using Microsoft.AspNetCore.Components.Web;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Shared;

public sealed class TabTitleTests : PortalTestContext
{
    [Theory]
    [InlineData("shop-prod", "cart · Keys · shop-prod · DaprDynamo")]
    [InlineData(NodeDefaults.ClusterName, "cart · Keys · DaprDynamo")]
    public void Title_names_the_cluster_unless_it_has_the_default_name(string name, string title)
    {
        Cluster.Update(cluster => cluster with { Ring = cluster.Ring! with { ClusterName = name } });

        var header = Render<PageHeader>(parameters => parameters.Add(it => it.Title, "Keys").Add(it => it.Subject, "cart"));

        var content = Render(header.FindComponent<PageTitle>().Instance.ChildContent!);
        Assert.Equal(title, string.Concat(content.Nodes.Select(node => node.TextContent)));
    }
}
