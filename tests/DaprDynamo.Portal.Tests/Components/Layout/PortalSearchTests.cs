using System.Reflection;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Tests.Keys;
using DaprDynamo.TestKit.Traces;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Layout;

public sealed class PortalSearchTests : PortalTestContext
{
    [Theory]
    [InlineData("metr", "Metrics", "charts")]
    [InlineData("NODE-2", "node-2", "cluster/node-2")]
    [InlineData("partition 7", "Partition 7", "?partition=7")]
    [InlineData("add a", "Add a node", "cluster?change=join")]
    [InlineData("rebalance", "Rebalance", "cluster?change=rebalance")]
    [InlineData("stop", "Remove a dead node", "cluster?change=remove")]
    [InlineData("audit", "Audit log", "cluster?tab=audit")]
    [InlineData("rolling", "Rolling restart", "cluster/actions/restart")]
    public async Task Search_finds_pages_nodes_and_partitions(string text, string title, string href) =>
        Assert.Contains((title, href), (await FindAsync(text)).Select(found => (found.Title, found.Href)));

    [Theory]
    [InlineData("")]
    [InlineData("node")]
    public async Task Search_offers_no_membership_changes_to_viewers(string text) =>
        Assert.DoesNotContain(
            await Services.GetRequiredService<PortalSearch>().FindAsync(text, mayChange: false, CancellationToken.None),
            found => found.Href.StartsWith("cluster?change=", StringComparison.Ordinal));

    [Fact]
    public async Task Search_offers_every_page_that_needs_no_parameter()
    {
        var routes = typeof(PortalSearch).Assembly.GetTypes().SelectMany(type => type.GetCustomAttributes<RouteAttribute>())
            .Select(route => route.Template[1..]).Where(route => !route.Contains('{', StringComparison.Ordinal));

        Assert.Equal(
            ["not-found", "sign-in", "workflows/instance"], routes.Except((await FindAsync("")).Select(found => found.Href)).Order());
    }

    [Fact]
    public async Task Search_finds_traces_by_id_prefix()
    {
        Traces.Add("node-1", [TestRequests.Put(1)]);
        Assert.Contains("traces/" + TestRequests.TraceId, (await FindAsync(TestRequests.TraceId[..8])).Select(found => found.Href));
    }

    [Theory]
    [InlineData("4BF92F3577B34DA6A3CE929D0E0E4736")]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")]
    public async Task Search_finds_a_complete_trace_ID_in_the_history(string text)
    {
        Traces.Add("node-1", [TestRequests.Put(1)]);
        Assert.Contains("traces/" + TestRequests.TraceId, (await FindAsync(text)).Select(found => found.Href));
    }

    [Theory]
    [InlineData("node-2 leave")]
    [InlineData("decommission node-2")]
    public async Task Search_finds_the_action_of_a_node_by_its_words_in_any_order(string text) =>
        Assert.Contains("cluster?change=leave&node=node-2", (await FindAsync(text)).Select(found => found.Href));

    [Fact]
    public async Task Search_finds_keys_by_prefix()
    {
        Nodes.Respond = _ => Task.FromResult(
            FakeNodes.Json(new KeysResponse { Keys = [new("cart/1", 1, 5, default)], MissingPartitions = [] }));
        Assert.Contains("cart/1", (await FindAsync("cart")).Select(found => found.Title));
        Assert.Contains("GET /admin/keys?prefix=cart&after=&limit=8", Nodes.Requests);
    }

    [Theory]
    [InlineData("a&b", "search keys?search=a%26b", "action keys?key=a%26b")]
    [InlineData("user-1", "key keys?key=user-1", "search keys?search=user-1")]
    [InlineData("user*2", "key keys?key=user-2", "search keys?search=user%2A2", "action keys?key=user%2A2")]
    public async Task Search_offers_existing_keys_then_the_key_search_then_an_action(string text, params string[] expected)
    {
        Nodes.Respond = request => Task.FromResult(new FakeKeySet("user-1", "user-2").Respond(request));
        Assert.Equal(expected, (await FindAsync(text)).Select(found => $"{found.Kind} {found.Href}"));
    }

    private Task<IReadOnlyList<SearchResult>> FindAsync(string text) =>
        Services.GetRequiredService<PortalSearch>().FindAsync(text, mayChange: true, CancellationToken.None);
}
