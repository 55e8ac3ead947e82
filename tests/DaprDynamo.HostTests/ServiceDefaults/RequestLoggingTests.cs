using DaprDynamo.HttpApi.Requests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class RequestLoggingTests
{
    private static Task<TestHost> StartAsync(string level) => TestHost.StartAsync(
        app => app.MapGet("/v1/{**key}", (int status) =>
            status == 0 ? throw new InvalidOperationException("boom") : Results.StatusCode(status)),
        settings: ("Serilog:MinimumLevel:Default", level));

    [Theory]
    [InlineData(200, "DBG")]
    [InlineData(400, "INF")]
    [InlineData(404, "DBG")]
    [InlineData(412, "DBG")]
    [InlineData(503, "WRN")]
    public async Task Request_is_logged_once_at_a_level_that_depends_on_its_status(int status, string level)
    {
        await using var host = await StartAsync("Debug");
        (await host.Client.GetAsync(new Uri($"/v1/secret/key?status={status}", UriKind.Relative))).Dispose();
        await host.WaitForLogAsync($"GET /v1/{{**key}} responded {status} in ");
        var line = Assert.Single(host.Log.Split('\n'), line => line.Contains("responded", StringComparison.Ordinal));
        Assert.Contains($" {level} node-1 ", line, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", host.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("status=", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Overload_rejection_is_logged_at_debug_level()
    {
        await using var host = await TestHost.StartAsync(
            app =>
            {
                app.MapGet("/peer", () => Results.StatusCode(StatusCodes.Status401Unauthorized))
                    .WithMetadata(new SuppressRejectionLogMetadata());
                app.MapGet("/busy", (HttpContext context) =>
                {
                    context.Response.Headers.RetryAfter = "1";
                    return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
                });
            },
            settings: ("Serilog:MinimumLevel:Default", "Debug"));

        foreach (var (path, status) in (IEnumerable<(string, int)>)[("/peer", 401), ("/busy", 503)])
        {
            (await host.Client.GetAsync(new Uri(path, UriKind.Relative))).Dispose();
            await host.WaitForLogAsync($"GET {path} responded {status} in ");
        }

        Assert.All(
            host.Log.Split('\n').Where(line => line.Contains("responded", StringComparison.Ordinal)),
            line => Assert.Contains(" DBG node-1 ", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Exception_is_logged_as_a_500()
    {
        await using var host = await StartAsync("Debug");
        (await host.Client.GetAsync(new Uri("/v1/secret?status=0", UriKind.Relative))).Dispose();
        await host.WaitForLogAsync("GET /v1/{**key} responded 500 in ");
        Assert.DoesNotContain("secret", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_without_a_route_is_logged_without_its_path()
    {
        await using var host = await StartAsync("Debug");
        (await host.Client.GetAsync(new Uri("/secret", UriKind.Relative))).Dispose();
        await host.WaitForLogAsync("GET (no route) responded 404 in ");
        Assert.DoesNotContain("secret", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Successful_requests_and_probes_are_not_logged_by_default()
    {
        await using var host = await StartAsync("Debug");
        (await host.Client.GetAsync(new Uri("/healthz/live", UriKind.Relative))).Dispose();
        (await host.Client.GetAsync(new Uri("/healthz/ready", UriKind.Relative))).Dispose();
        (await host.Client.GetAsync(new Uri("/v1/k?status=204", UriKind.Relative))).Dispose();
        await host.WaitForLogAsync("responded 204");
        Assert.DoesNotContain("healthz", host.Log, StringComparison.Ordinal);

        await using var quiet = await StartAsync("Information");
        (await quiet.Client.GetAsync(new Uri("/v1/k?status=204", UriKind.Relative))).Dispose();
        (await quiet.Client.GetAsync(new Uri("/v1/k?status=400", UriKind.Relative))).Dispose();
        await quiet.WaitForLogAsync("responded 400");
        Assert.DoesNotContain("responded 204", quiet.Log, StringComparison.Ordinal);
    }
}
