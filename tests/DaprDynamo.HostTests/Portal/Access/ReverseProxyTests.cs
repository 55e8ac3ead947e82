using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>Tests the portal behind a reverse proxy that serves it under a path prefix.</summary>
[Trait("Tier", "CI")]
public sealed partial class ReverseProxyTests
{
    private const string Token = "operators-secret";
    private const string TrustsProxy = "--Portal:Proxies:0=127.0.0.1";
    private const string KnowsPath = "--Portal:PathBase=/dynamo";

    [Theory]
    [InlineData(PathHandling.StripAndForwardPrefix, TrustsProxy)]
    [InlineData(PathHandling.StripPrefix, KnowsPath)]
    [InlineData(PathHandling.KeepPrefix, KnowsPath)]
    public async Task Links_styles_and_scripts_work_below_a_path_base(PathHandling handling, string setting)
    {
        await using var portal = await TestPortal.StartAsync([$"--Portal:Token={Token}", setting]);
        await using var proxy = await FrontProxy.StartAsync(portal.Address, handling);
        using var http = CreateClient(proxy);

        var page = await http.GetStringAsync("");

        var start = new Uri(proxy.Address, BaseAddress().Match(page).Groups[1].Value);
        var addresses = Addresses().Matches(page).Select(match => new Uri(start, match.Groups[1].Value)).Distinct().ToList();
        Assert.Contains(addresses, address => address.AbsolutePath.EndsWith(".css", StringComparison.Ordinal));
        Assert.Contains(addresses, address => address.AbsolutePath.EndsWith(".js", StringComparison.Ordinal));
        Assert.Contains(addresses, address => address.AbsolutePath.EndsWith("/cluster", StringComparison.Ordinal));
        foreach (var address in addresses)
        {
            using var response = await http.GetAsync(address);
            Assert.True(response.StatusCode == HttpStatusCode.OK, $"{address} returned {response.StatusCode}.");
        }
    }

    [Theory]
    [InlineData(PathHandling.StripAndForwardPrefix, TrustsProxy)]
    [InlineData(PathHandling.StripPrefix, KnowsPath)]
    [InlineData(PathHandling.KeepPrefix, KnowsPath)]
    public async Task Key_API_and_SignalR_hub_work_under_a_URL_path_prefix(PathHandling handling, string setting)
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await using var portal = await TestPortal.StartAsync(
            [$"--Portal:Token={Token}", setting, $"--Portal:Nodes:0={cluster[1].Address.GetLeftPart(UriPartial.Authority)}"]);
        await using var proxy = await FrontProxy.StartAsync(portal.Address, handling);
        using var http = CreateClient(proxy);
        await using var hub = new HubConnectionBuilder()
            .WithUrl(new Uri(proxy.Address, "hubs/cluster"), options => options.AccessTokenProvider = () => Task.FromResult<string?>(Token))
            .Build();
        var seen = new ConcurrentBag<string>();
        hub.On<TraceMessage[], int>("TracesAdded", (messages, _) => Array.ForEach(messages, message => seen.Add(message.Request.Key)));
        await hub.StartAsync();
        await hub.InvokeAsync("Watch", "traces");

        using var created = await http.PostAsJsonAsync("v1/a/b%20c", new { value = 1 });

        Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        await Poll.UntilAsync(() => seen.Contains("a/b c"), () => $"Seen: {string.Join(", ", seen)}\n{portal.Output(20)}");
    }

    [Theory]
    [InlineData(PathHandling.StripAndForwardPrefix, TrustsProxy)]
    [InlineData(PathHandling.StripPrefix, KnowsPath)]
    [InlineData(PathHandling.KeepPrefix, KnowsPath)]
    public async Task Sign_in_redirect_keeps_the_path_base(PathHandling handling, string setting)
    {
        await using var portal = await TestPortal.StartAsync([$"--Portal:Token={Token}", setting]);
        await using var proxy = await FrontProxy.StartAsync(portal.Address, handling);
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });

        using var sent = await http.GetAsync(new Uri(proxy.Address, "cluster"));

        Assert.Equal("/dynamo/sign-in?returnUrl=%2Fdynamo%2Fcluster", sent.Headers.Location?.OriginalString);
    }

    [Fact]
    public async Task Forwarded_headers_of_unknown_proxies_are_ignored()
    {
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Token={Token}", "--Portal:Proxies:0=10.0.0.0/8");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/cluster");
        request.Headers.Add("X-Forwarded-Prefix", "/elsewhere");
        request.Headers.Add("X-Forwarded-Host", "evil.example");

        using var sent = await portal.Http.SendAsync(request);

        Assert.Equal("/sign-in?returnUrl=%2Fcluster", sent.Headers.Location?.OriginalString);
    }

    [Theory]
    [InlineData("--Portal:HttpsOnly=true", true)]
    [InlineData("--Portal:HttpsOnly=false", false)]
    public async Task HttpsOnly_makes_cookies_secure_behind_an_untrusted_TLS_proxy(string setting, bool isSecure)
    {
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Token={Token}", setting);
        portal.Http.DefaultRequestHeaders.Add("X-Forwarded-Proto", "https");
        portal.Http.DefaultRequestHeaders.Host = "portal.example";

        using var form = await portal.Http.GetAsync("/sign-in");
        var cookies = form.Headers.GetValues("Set-Cookie").ToList();

        Assert.All(cookies, cookie => Assert.Equal(isSecure, cookie.Contains("; secure", StringComparison.OrdinalIgnoreCase)));
        Assert.Equal(isSecure, form.Headers.Contains("Strict-Transport-Security"));
        Assert.Equal(!isSecure, portal.Output.Contains("set Portal:HttpsOnly to true", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData($"--Portal:Token={Token}", "--Portal:Proxies:0=proxy.example", "must be an address")]
    [InlineData("--Portal:Token=", TrustsProxy, "set Token or Oidc:Authority too")]
    [InlineData("--Portal:Token=", "--Portal:PathBase=dynamo", "must be a path such as /dynamo")]
    public async Task Invalid_proxy_settings_are_rejected(string token, string setting, string reason)
    {
        var rejection = await Assert.ThrowsAsync<OptionsValidationException>(() => PortalUnderTest.StartAsync(token, setting));

        Assert.Contains(reason, rejection.Message, StringComparison.Ordinal);
    }

    private static HttpClient CreateClient(FrontProxy proxy) => new()
    {
        BaseAddress = proxy.Address,
        DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", Token) },
    };

    [GeneratedRegex("<base href=\"([^\"]+)\"")]
    private static partial Regex BaseAddress();

    [GeneratedRegex("(?:href|src)=\"([^\"#]*)\"")]
    private static partial Regex Addresses();
}
