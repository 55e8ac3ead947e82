using System.Net;
using System.Reflection;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal;
using DaprDynamo.Portal.Hubs;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>Covers the rules that <see cref="EndpointAccessTests"/> cannot see: those inside a circuit, a page or a hub.</summary>
public sealed class MonitorRoleTests(TestIdentityProvider provider) : IClassFixture<TestIdentityProvider>
{
    private const string Key = "confidential";

    private static IEnumerable<Type> Pages =>
        typeof(PortalHost).Assembly.GetTypes().Where(type => type.IsDefined(typeof(RouteAttribute)));

    [Fact]
    public void Every_interactive_page_names_its_policy()
    {
        // The fallback policy does not apply to navigation within a circuit, so a monitor could open a page without the attribute.
        var interactivePages = Pages.Where(page => !page.IsDefined(typeof(ExcludeFromInteractiveRoutingAttribute))).ToList();

        Assert.NotEmpty(interactivePages);
        Assert.DoesNotContain(
            interactivePages,
            page => page.GetCustomAttribute<AuthorizeAttribute>()?.Policy is null || page.IsDefined(typeof(AllowAnonymousAttribute)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task No_page_shows_a_monitor_the_key_that_a_viewer_sees()
    {
        await using var node = await TestNode.StartAsync();
        await node.WaitUntilReadyAsync();
        await using var portal = await PortalUnderTest.StartAsync(
            [.. provider.PortalArguments, $"--Portal:Nodes:0={node.Address.GetLeftPart(UriPartial.Authority)}"]);
        await TestIdentityProvider.SignInAsync(portal, TestIdentityProvider.Operator);
        var snapshots = portal.Host.Services.GetRequiredService<SnapshotPublisher>();
        await Poll.UntilAsync(
            async () =>
            {
                using var written = await portal.Http.PutAsJsonAsync($"/v1/{Key}?overwrite=true", new { value = Key });
                return snapshots.Current is { Hot.Keys.Count: > 0, Traces.Count: > 0 };
            },
            () => portal.Output);

        await TestIdentityProvider.SignInAsync(portal, TestIdentityProvider.Viewer);
        Assert.Contains("/charts", await FindPagesWithKeyAsync(portal));

        await TestIdentityProvider.SignInAsync(portal, TestIdentityProvider.Monitor);
        Assert.Empty(await FindPagesWithKeyAsync(portal));
        using var read = await portal.Http.GetAsync($"/v1/{Key}");
        Assert.Equal(HttpStatusCode.Forbidden, read.StatusCode);
        Assert.Contains("monitor role", await read.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Each_hub_method_and_group_admits_only_the_expected_roles()
    {
        await using var portal = await PortalUnderTest.StartAsync(provider.PortalArguments);
        const string unwatch = "Unwatch activity, Unwatch ring, Unwatch traces";
        const string everything = $"{unwatch}, Watch activity, Watch ring, Watch traces";

        Assert.Equal($"{unwatch}, Watch ring", await ListAllowedHubCallsAsync(portal, TestIdentityProvider.Monitor));
        Assert.Equal(everything, await ListAllowedHubCallsAsync(portal, TestIdentityProvider.Viewer));
        Assert.Equal(everything, await ListAllowedHubCallsAsync(portal, TestIdentityProvider.Operator));
    }

    private static async Task<List<string>> FindPagesWithKeyAsync(PortalUnderTest portal)
    {
        var paths = Pages.SelectMany(page => page.GetCustomAttributes<RouteAttribute>())
            .Select(route => route.Template.Replace("{NodeId}", "node-1", StringComparison.Ordinal));
        var found = new List<string>();
        foreach (var path in paths.Append("/cluster?tab=audit").Append("/audit.csv"))
        {
            using var page = await portal.Http.GetAsync(path);
            if ((await page.Content.ReadAsStringAsync()).Contains(Key, StringComparison.Ordinal))
            {
                found.Add(path);
            }
        }

        return found;
    }

    private static async Task<string> ListAllowedHubCallsAsync(PortalUnderTest portal, string user)
    {
        await TestIdentityProvider.SignInAsync(portal, user);
        await using var hub = new HubConnectionBuilder()
            .WithUrl(new Uri(portal.Http.BaseAddress!, ClusterHubEndpoint.Path), http => http.Cookies = portal.Cookies).Build();
        await hub.StartAsync();
        var methods = typeof(ClusterHub).GetMethods().Where(method => method.GetBaseDefinition().DeclaringType == typeof(ClusterHub));
        var allowed = new List<string>();
        foreach (var (method, group) in methods.SelectMany(method => ClusterHubGroups.All.Select(group => (method.Name, group))))
        {
            try
            {
                await hub.InvokeAsync(method, group);
                allowed.Add($"{method} {group}");
            }
            catch (HubException rejection)
            {
                Assert.Contains("needs the viewer or operator role", rejection.Message, StringComparison.Ordinal);
            }
        }

        return string.Join(", ", allowed.Order(StringComparer.Ordinal));
    }
}
