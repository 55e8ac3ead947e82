using System.Runtime.CompilerServices;
using Bunit;
using DaprDynamo.Portal.Components.Pages.Api;
using DaprDynamo.Portal.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Api;

public sealed class ApiPageTests : PortalTestContext
{
    private static readonly Uri Address = new("https://portal.example/dynamo/");

    private readonly StrongBox<PortalOptions> _options;

    public ApiPageTests()
        : this(new(new()))
    {
    }

    private ApiPageTests(StrongBox<PortalOptions> options)
        : base(services => services.AddTransient(_ => options.Value!)) => _options = options;

    [Fact]
    public void Examples_use_a_token_variable_and_never_the_token()
    {
        var steps = new ApiSnippets(Address, requiresToken: true);
        Assert.All(
            steps.Curl.Skip(1).Concat(ApiSnippets.Dapr("node-1", nodesRequireToken: true).Skip(1)),
            step => Assert.Contains("Bearer $DAPRDYNAMO_TOKEN", step.Text, StringComparison.Ordinal));
        Assert.Contains("GetEnvironmentVariable(\"DAPRDYNAMO_TOKEN\")", steps.CSharp[0].Text, StringComparison.Ordinal);
        Assert.Contains("`Bearer ${process.env.DAPRDYNAMO_TOKEN}`", steps.JavaScript[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Examples_without_authentication_mention_no_token()
    {
        var steps = new ApiSnippets(Address, requiresToken: false);
        Assert.All(
            [.. steps.Curl, .. steps.CSharp, .. steps.JavaScript],
            step => Assert.DoesNotContain("TOKEN", step.Text, StringComparison.Ordinal));
        Assert.Equal("url=https://portal.example/dynamo/v1/demo/hello", steps.Curl[0].Text);
    }

    [Fact]
    public void Component_file_names_the_nodes_of_this_cluster()
    {
        var nodes = Cluster.Current.Nodes.Values.Select(node => node.Address.Uri.GetLeftPart(UriPartial.Authority));

        var text = RenderStateStoreTab(new());

        Assert.Contains($"value: {string.Join(',', nodes)}\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("apiToken", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Component_file_refers_to_a_secret_instead_of_the_token()
    {
        var text = RenderStateStoreTab(new() { ApiToken = "hush-hush" });

        Assert.Contains("secretKeyRef: {name: DAPRDYNAMO_TOKEN}", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hush-hush", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Component_file_names_the_portal_if_the_nodes_have_only_app_IDs()
    {
        var text = RenderStateStoreTab(new() { Transport = TransportKind.Dapr, ApiToken = "for the nodes only" });

        Assert.Contains("value: http://localhost\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("apiToken", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Selected_language_is_stored_in_the_URL()
    {
        NavigateTo("api?in=dapr");
        var page = Render<ApiPage>();
        Assert.Contains("/v1.0/invoke/node-1/method/v1/demo/hello", page.Markup, StringComparison.Ordinal);
        page.Click("[role=tab]", index: 1);
        Assert.EndsWith("/api?in=csharp", Navigation.Uri, StringComparison.Ordinal);
    }

    private string RenderStateStoreTab(PortalOptions options)
    {
        _options.Value = options;
        NavigateTo("api?in=state-store");
        return Render<ApiPage>().Find(".api").TextContent;
    }
}
