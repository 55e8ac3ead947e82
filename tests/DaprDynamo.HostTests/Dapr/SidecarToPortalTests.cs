using System.Globalization;
using System.Net;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>
/// Checks what remote callers can reach through the portal's sidecar. The sidecar calls from loopback and adds nothing that distinguishes
/// its calls from those of a local user.
/// </summary>
public class SidecarToPortalTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sidecar_callers_reach_the_key_API_but_no_portal_page(bool hasSeparateAppPort)
    {
        var port = LoopbackPorts.FindFreeRange(1);
        await using var consul = await FakeConsul.StartAsync();
        await using var sidecar = await InProcessSidecar.StartAsync("portal", configure: options => options with
        {
            App = new Uri($"http://127.0.0.1:{port}"),
            Configuration = options.Configuration with { Consul = consul.Address },
        });
        consul.Register("portal", sidecar.InternalAddress);
        await using var portal = await TestPortal.StartAsync(
        [
            string.Create(CultureInfo.InvariantCulture, $"--APP_PORT={port}"), $"--DAPR_HTTP_ENDPOINT={sidecar.HttpAddress}",
            .. hasSeparateAppPort ? Array.Empty<string>() : ["--urls", $"http://127.0.0.1:{port}"],
        ]);
        using var http = new HttpClient { BaseAddress = new Uri(sidecar.HttpAddress, "/v1.0/invoke/portal/method/") };

        // No node is running, so a 503 shows that the portal accepted the request and tried to forward it.
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, HttpStatusCode.Forbidden, HttpStatusCode.Forbidden),
            (await StatusAsync(http, "v1/cart"), await StatusAsync(http, "cluster"),
                await StatusAsync(http, "hubs/cluster/negotiate", HttpMethod.Post)));

        // A browser gets the page at the configured URL. If that URL is the sidecar's app port, it is redirected to another port.
        using var browser = new HttpClient { BaseAddress = portal.Address, DefaultRequestHeaders = { { "Accept", "text/html" } } };
        using var page = await browser.GetAsync("/cluster?q=1");
        Assert.Equal(hasSeparateAppPort ? HttpStatusCode.OK : HttpStatusCode.Forbidden, page.StatusCode);
        if (!hasSeparateAppPort)
        {
            var pages = portal.Host.Urls.Last();
            Assert.Contains($"content=\"0;url={pages}/cluster?q=1\"", await page.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.OK, await StatusAsync(browser, $"{pages}/cluster"));
            Assert.Contains("set Portal:Token", portal.Output(100), StringComparison.Ordinal);
        }
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string path, HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, path);
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }
}
