using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class ClusterPageTests : ClusterPageTestContext
{
    public ClusterPageTests() => Render<MudPopoverProvider>();

    [Fact]
    public void Viewers_see_no_cluster_actions()
    {
        NavigateTo("cluster?change=leave&node=node-3");
        Assert.Contains("Add a node", Render<ClusterPage>().Markup, StringComparison.Ordinal);
        User.MayChange = false;
        var page = Render<ClusterPage>();
        Assert.DoesNotContain("Add a node", page.Markup, StringComparison.Ordinal);
        Assert.Empty(page.FindComponents<ChangePanel>());
    }

    [Fact]
    public void Node_list_shows_nodes_that_have_left_as_a_count_instead_of_as_rows()
    {
        Cluster.Update(cluster => cluster.With("node-3", member => member with { State = MemberState.Left }));
        var list = Render<NodeList>();
        Assert.Equal(["node-1", "node-2"], list.FindAll("tbody th").Select(name => name.TextContent.Trim()));
        Assert.Contains("1 former node", list.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_with_partly_copied_partitions_shows_the_node_that_it_waits_for()
    {
        Cluster.Update(cluster => cluster.With("node-3", member => member with { IncompleteCopies = new(12, ["node-2"]) }));
        const string expected = "may be missing older writes in 12 partitions until node-2 is back";
        Assert.Contains(
            expected,
            Assert.Single(
                Render<NodeList>().FindAll("tbody tr"), row => row.TextContent.Contains("node-3", StringComparison.Ordinal)).TextContent,
            StringComparison.Ordinal);
        Assert.Contains(expected, RenderNode("node-3").Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_page_shows_state_requests_repairs_hints_and_events()
    {
        Cluster.Update(
            cluster => cluster.With("node-1", node => node with { Stats = TestStats.Of(120, 1, (5, 100)) })
                .With("node-2", node => node with { Stats = TestStats.Of(120) }));
        var page = RenderNode("node-1");
        Assert.Equal(
            [
                "Does this node have a problem?", "State", "Requests", "Latest anti-entropy runs", "Hints, repairs and tombstones",
                "Latest events",
            ],
            page.FindAll("h2").Select(title => title.TextContent));
        Assert.Contains("5 for node-2, 1 for node-3", page.Markup, StringComparison.Ordinal);
        Assert.Contains("traces?node=node-1", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_page_offers_leave_for_a_live_node_and_replace_or_remove_for_a_dead_one()
    {
        Cluster.Update(cluster => cluster.With("node-2", node => node with { Feed = FeedState.Lost }));
        Assert.Contains("change=leave&amp;node=node-1", RenderNode("node-1").Markup, StringComparison.Ordinal);
        var dead = RenderNode("node-2").Markup;
        Assert.Contains("change=replace&amp;node=node-2", dead, StringComparison.Ordinal);
        Assert.Contains("change=remove&amp;node=node-2", dead, StringComparison.Ordinal);
        Assert.DoesNotContain("change=leave", dead, StringComparison.Ordinal);
    }

    [Fact]
    public void Page_of_an_unknown_node_says_that_it_does_not_exist() =>
        Assert.Contains("The cluster has no node named node-9", RenderNode("node-9").Markup, StringComparison.Ordinal);

    [Fact]
    public async Task Audit_log_and_its_download_use_the_filter()
    {
        await Audit.WriteAsync("operator", "let node-2 leave", "done", "10.0.0.9");
        await Audit.WriteAsync("viewer", "sign in", "done", from: null);
        var list = Render<AuditList>(parameters => parameters.Add(it => it.Filter, "10.0.0"));
        list.WaitForAssertion(
            () => Assert.Contains("let node-2 leave", Assert.Single(list.FindAll("tbody tr")).TextContent, StringComparison.Ordinal));
        Assert.Equal("audit.csv?q=10.0.0", list.Find("a[download]").GetAttribute("href"));
        list.Render(parameters => parameters.Add(it => it.Filter, "nobody"));
        Assert.Contains("No entry contains", list.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TTL_renewals_do_not_push_a_write_out_of_the_audit_table()
    {
        await Audit.WriteAsync(new AuditEntry(DateTimeOffset.UnixEpoch, "operator", "delete key cart", "done"));
        for (var day = 1; day <= 200; day++)
        {
            var renewal = new AuditEntry(DateTimeOffset.UnixEpoch.AddDays(day), "operator", "renew key a", "done") { IsRenewal = true };
            await Audit.WriteAsync(renewal);
        }

        var list = Render<AuditList>();

        list.WaitForAssertion(() => Assert.Contains("Showing 51 of 201 entries", list.Markup, StringComparison.Ordinal));
        Assert.Contains("delete key cart", list.Markup, StringComparison.Ordinal);
    }

    private IRenderedComponent<NodePage> RenderNode(string nodeId) =>
        Render<NodePage>(parameters => parameters.Add(it => it.NodeId, nodeId));
}
