using System.Net;
using System.Text.Json;
using DaprDynamo.Portal.Audit;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>
/// Tests that a read with <c>ttl</c> extends the expiry only if the caller may write, and that such renewals are audited.
/// </summary>
[Collection(AccessFixture.Name)]
public sealed class RenewalAccessTests(AccessFixture fixture)
{
    private const string Browser = "User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

    [Theory]
    [InlineData("GET", "ttl=90000")]
    [InlineData("HEAD", "ttl=90000")]
    [InlineData("GET", "ttl=/seconds")]
    [InlineData("GET", "quorum=1&TTL=90000&consistency=strong")]
    [InlineData("GET", "%74%54l=90000")]
    public async Task Read_with_a_TTL_does_not_extend_the_expiry_without_write_access(string method, string query)
    {
        var key = await fixture.CreateKeyAsync();
        var before = (await fixture.ReadKeyStateAsync(key))!;
        foreach (var caller in (string[])["viewer", "page at node", "page at portal"])
        {
            using var response = await fixture.SendAsync(fixture[caller], method, $"/v1/{key}?{query}");

            Assert.Equal((HttpStatusCode.OK, before.ETag), (response.StatusCode, response.Headers.ETag?.Tag));
            Assert.Equal(caller == "viewer" ? "read-only" : "cross-origin", AccessFixture.GetRenewalSkipReason(response));
            Assert.Equal(before, await fixture.ReadKeyStateAsync(key));
        }

        using var renewed = await fixture.SendAsync(fixture["operator"], method, $"/v1/{key}?{query}");
        Assert.Null(AccessFixture.GetRenewalSkipReason(renewed));
        Assert.NotEqual(before.ExpiresAt, (await fixture.ReadKeyStateAsync(key))!.ExpiresAt);
    }

    [Fact]
    public async Task Viewer_cannot_extend_a_TTL_by_sending_the_ttl_parameter_twice()
    {
        var key = await fixture.CreateKeyAsync();
        var before = await fixture.ReadKeyStateAsync(key);

        using var response = await fixture.SendAsync(fixture["viewer"], "GET", $"/v1/{key}?ttl=90000&Ttl=90000");

        Assert.Equal((HttpStatusCode.OK, "read-only"), (response.StatusCode, AccessFixture.GetRenewalSkipReason(response)));
        Assert.Equal(before, await fixture.ReadKeyStateAsync(key));
    }

    [Theory]
    [InlineData("quorum=3&consistency=strong&overwrite=true", "null")]
    [InlineData("ttl=90000", "null")]
    [InlineData("ttl=90000", "90000")]
    public async Task Defaults_in_the_query_of_a_viewers_batch_change_no_key(string query, string ownTtl)
    {
        var key = await fixture.CreateKeyAsync();
        var before = await fixture.ReadKeyStateAsync(key);
        var batch = $$"""{"operations":[{"get":"{{key}}","ttl":{{ownTtl}}}]}""";

        using var response = await fixture.SendAsync(fixture["viewer"], "POST", $"/v1?{query}", batch);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(before, await fixture.ReadKeyStateAsync(key));
    }

    [Fact]
    public async Task Batch_read_by_a_viewer_returns_values_without_extending_their_TTL()
    {
        var key = await fixture.CreateKeyAsync();
        var before = await fixture.ReadKeyStateAsync(key);
        var batch = $$"""{"operations":[{"get":"{{key}}","t\u0074l":90000},{"ttl":"/seconds","get":"{{key}}"}]}""";

        using var response = await fixture.SendAsync(fixture["viewer"], "POST", "/v1", batch);

        var results = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("results").EnumerateArray();
        Assert.Equal([90_000, 90_000], results.Select(result => result.GetProperty("value")[0].GetProperty("seconds").GetInt32()));
        Assert.Equal("read-only", AccessFixture.GetRenewalSkipReason(response));
        Assert.Equal(before, await fixture.ReadKeyStateAsync(key));
    }

    [Theory]
    [InlineData("Sec-Fetch-Site: same-site", false)]
    [InlineData("Origin: http://other.example", false)]
    [InlineData("Origin: null", false)]
    [InlineData(Browser, false)]
    [InlineData(Browser + "|Referer: http://other.example/", false)]
    [InlineData(Browser + "|Referer: {self}docs", true)]
    [InlineData(Browser + "|Referer: " + AccessFixture.AllowedOrigin + "/cart", true)]
    [InlineData(Browser + "|Referer: " + AccessFixture.AllowedOrigin + ".other.example/", false)]
    [InlineData(Browser + "|Sec-Fetch-Site: cross-site|Referer: " + AccessFixture.AllowedOrigin + "/", true)]
    [InlineData(Browser + "|Origin: null|Referer: " + AccessFixture.AllowedOrigin + "/", false)]
    [InlineData(Browser + "|If-Match: *", true)]
    [InlineData(Browser + "|If-Match: *|Origin: http://other.example", false)]
    [InlineData(Browser + "|X-Correlation-Id: from-an-older-portal", true)]
    [InlineData(Browser + "|X-Correlation-Id: from-a-proxy|Sec-Fetch-Site: cross-site", false)]
    [InlineData(Browser + "|Sec-Fetch-Site: none", true)]
    [InlineData(Browser + "|Sec-Fetch-Site: none|Sec-Purpose: prefetch", false)]
    [InlineData("User-Agent: Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.5.0", true)]
    public async Task Browser_read_extends_a_TTL_only_from_the_same_or_an_allowed_origin(string headers, bool isRenewed)
    {
        foreach (var address in new[] { fixture.Node.Address, fixture["page at portal"].Address })
        {
            var key = await fixture.CreateKeyAsync();
            var before = await fixture.ReadKeyStateAsync(key);
            var lines = headers.Replace("{self}", address.ToString(), StringComparison.Ordinal).Split('|');
            var caller = new Caller("browser", address, [.. lines.Select(line => line.Split(": ", 2)).Select(pair => (pair[0], pair[1]))]);

            using var response = await fixture.SendAsync(caller, "GET", $"/v1/{key}?ttl=90000");

            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            Assert.Equal(isRenewed ? null : "cross-origin", AccessFixture.GetRenewalSkipReason(response));
            Assert.Equal(isRenewed, before != await fixture.ReadKeyStateAsync(key));
        }
    }

    [Theory]
    [InlineData(true, HttpStatusCode.Forbidden)]
    [InlineData(false, HttpStatusCode.OK)]
    public async Task Sidecar_port_rejects_an_unknown_Host_header_only_in_browser_requests(bool isBrowser, HttpStatusCode expected)
    {
        var key = await fixture.CreateKeyAsync();
        var header = isBrowser ? ("Origin", "http://other.example") : ("User-Agent", "curl");
        var caller = fixture["sidecar"] with { Headers = [("Host", "other.example"), header] };

        using var response = await fixture.SendAsync(caller, "DELETE", $"/v1/{key}");

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Sign_in_redirect_removes_the_ttl_parameter()
    {
        await using var portal = await PortalUnderTest.StartAsync("--Portal:Token=operators-secret");
        var renewal = Uri.EscapeDataString("/v1/a?ttl=90000&quorum=1");

        using var signedIn = await portal.SignInAsync("operators-secret", $"/sign-in?returnUrl={renewal}");

        Assert.Equal("/v1/a?quorum=1", signedIn.Headers.Location?.OriginalString);
    }

    [Fact]
    public async Task Renewal_Skipped_header_is_exposed_through_CORS_and_documented_in_OpenAPI()
    {
        var viewer = fixture["viewer"];
        var page = viewer with { Headers = [.. viewer.Headers, ("Origin", AccessFixture.AllowedOrigin)] };

        using var response = await fixture.SendAsync(page, "GET", "/v1/absent?ttl=1");
        using var description = await fixture.SendAsync(viewer, "GET", "/openapi/v1.json");

        Assert.Equal((HttpStatusCode.NotFound, "read-only"), (response.StatusCode, AccessFixture.GetRenewalSkipReason(response)));
        Assert.Equal(["*"], response.Headers.GetValues("Access-Control-Expose-Headers"));
        var paths = (await description.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("paths");
        Assert.All(
            new[] { paths.GetProperty("/v1/{key}").GetProperty("get"), paths.GetProperty("/v1").GetProperty("post") },
            operation => Assert.True(operation.GetProperty("responses").GetProperty("200").GetProperty("headers")
                .TryGetProperty("X-Dynamo-Renewal-Skipped", out _)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Renewals_are_audited_and_reads_are_not()
    {
        await using var portal = await PortalUnderTest.StartAsync(
            $"--Portal:Nodes:0={fixture.Node.Address.GetLeftPart(UriPartial.Authority)}");
        var user = new Caller("user", portal.Http.BaseAddress!);
        var key = await fixture.CreateKeyAsync();
        var batch = $$"""{"operations":[{"get":"{{key}}","ttl":90000},{"delete":"other"}]}""";

        using var read = await fixture.SendAsync(user, "POST", "/v1", $$"""{"operations":[{"get":"{{key}}"}]}""");
        using var counted = await fixture.SendAsync(user, "DELETE", "/v1?prefix=other&dryRun=true");
        using var missed = await fixture.SendAsync(user, "GET", "/v1/absent?ttl=90000");
        using var skipped = await fixture.SendAsync(user with { Headers = [("Origin", "null")] }, "GET", $"/v1/{key}?ttl=70000");
        using var renewed = await fixture.SendAsync(user, "HEAD", $"/v1/{key}?TTL=80000");
        using var mixed = await fixture.SendAsync(user, "POST", "/v1", batch);

        var audit = portal.Host.Services.GetRequiredService<AuditLog>();
        await Poll.UntilAsync(async () => (await audit.ReadLatestAsync(10)).Count >= 3, () => portal.Output);
        Assert.Equal(
            [
                ("delete key other", "processed", false),
                ($"renew key {key}", "processed", true),
                ($"renew key {key} with ttl=80000", "done", true),
            ],
            (await audit.ReadLatestAsync(10)).OrderBy(entry => entry.What, StringComparer.Ordinal)
                .Select(entry => (entry.What, entry.Outcome, entry.IsRenewal)));
    }
}
