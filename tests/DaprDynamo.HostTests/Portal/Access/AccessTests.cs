using System.Net;
using System.Net.Http.Headers;
using System.Text;
using DaprDynamo.Portal.Access;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

public sealed class AccessTests(SharedHosts hosts) : IClassFixture<SharedHosts>
{
    private const string HubPath = "/hubs/cluster/negotiate?negotiateVersion=1";
    private static readonly string[] WithTokens = ["--Portal:Token=operators-secret", "--Portal:ViewerToken=viewers-secret"];

    [Theory]
    [InlineData("http://0.0.0.0:0")]
    [InlineData("http://*:0")]
    [InlineData("http://[::]:0")]
    [InlineData("http://portal.example:0")]
    [InlineData("http://127.0.0.1:0;http://10.0.0.1:0")]
    public async Task Portal_on_a_public_address_requires_a_token(string urls)
    {
        await using var portal = TestPortal.Build(["--urls", urls]);
        var rejection = await Assert.ThrowsAsync<StartupFailureException>(() => portal.Host.StartAsync());
        Assert.Contains("Set Portal:Token", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(StartupFailure.ExitCodeBadOptions, rejection.ExitCode);
    }

    [Fact]
    public async Task Portal_on_a_public_address_starts_with_a_token()
    {
        await using var portal = await TestPortal.StartAsync(["--urls", "http://0.0.0.0:0", .. WithTokens]);
    }

    [Theory]
    [InlineData("http://localhost:5000", true)]
    [InlineData("http://127.0.0.7:80", true)]
    [InlineData("https://[::1]:443", true)]
    [InlineData("http://+:80", false)]
    [InlineData("http://192.168.0.1:80", false)]
    public void Only_local_addresses_count_as_loopback(string address, bool isLoopback) =>
        Assert.Equal(isLoopback, ListenAddresses.IsLoopback(address));

    [Fact]
    public async Task Loopback_portal_needs_no_token_and_sends_security_headers()
    {
        var portal = await GetSharedPortalAsync();
        using var page = await portal.Http.GetAsync("/");
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        var policy = Assert.Single(page.Headers.GetValues("Content-Security-Policy"));
        Assert.Contains("script-src 'self';", policy, StringComparison.Ordinal);
        Assert.Contains("frame-ancestors 'none'", policy, StringComparison.Ordinal);
        Assert.Equal("nosniff", Assert.Single(page.Headers.GetValues("X-Content-Type-Options")));
        Assert.Equal("DENY", Assert.Single(page.Headers.GetValues("X-Frame-Options")));
    }

    [Theory]
    [InlineData("GET", "evil.example", null, HttpStatusCode.Forbidden)]
    [InlineData("PUT", null, "http://evil.example", HttpStatusCode.Forbidden)]
    [InlineData("GET", null, "http://evil.example", HttpStatusCode.OK)]
    [Trait("Tier", "CI")]
    public async Task Portal_without_a_token_rejects_unknown_hosts_and_cross_origin_writes(
        string method, string? host, string? origin, HttpStatusCode expected)
    {
        var portal = await GetSharedPortalAsync();
        using var request = new HttpRequestMessage(new HttpMethod(method), method == "GET" ? "/" : "/v1/cart");
        request.Headers.Host = host;
        if (origin is not null)
        {
            request.Headers.Add("Origin", origin);
        }

        using var response = await portal.Http.SendAsync(request);
        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Trailing_line_break_in_the_configured_token_is_ignored() =>
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable, await SendAsync(HttpMethod.Put, "operators-secret", ["--Portal:Token=operators-secret\n"]));

    [Theory]
    [InlineData(null, HttpStatusCode.Unauthorized)]
    [InlineData("guess", HttpStatusCode.Unauthorized)]
    [InlineData("viewers-secret", HttpStatusCode.Forbidden)]
    [InlineData("operators-secret", HttpStatusCode.ServiceUnavailable)]
    public async Task API_clients_need_the_operator_token_to_write(string? token, HttpStatusCode expected) =>
        Assert.Equal(expected, await SendAsync(HttpMethod.Put, token, WithTokens));

    [Theory]
    [InlineData(null, HttpStatusCode.Unauthorized)]
    [InlineData("viewers-secret", HttpStatusCode.ServiceUnavailable)]
    public async Task API_clients_can_read_with_the_viewer_token_but_not_anonymously(string? token, HttpStatusCode expected) =>
        Assert.Equal(expected, await SendAsync(HttpMethod.Get, token, WithTokens));

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Read_only_portal_rejects_writes()
    {
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Put, "operators-secret", [.. WithTokens, "--read-only"]));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Delete, null, ["--read-only"]));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await SendAsync(HttpMethod.Get, null, ["--read-only"]));
    }

    [Theory]
    [InlineData(null, false, HttpStatusCode.Unauthorized)]
    [InlineData("viewers-secret", false, HttpStatusCode.OK)]
    [InlineData("operators-secret", false, HttpStatusCode.OK)]
    [InlineData("guess", false, HttpStatusCode.Unauthorized)]
    [InlineData("viewers-secret", true, HttpStatusCode.OK)]
    [InlineData("operators-secret", true, HttpStatusCode.OK)]
    [InlineData("guess", true, HttpStatusCode.Unauthorized)]
    public async Task Hub_accepts_operator_and_viewer_tokens_in_header_or_query(string? token, bool asHeader, HttpStatusCode expected)
    {
        var portal = await GetSharedPortalAsync(WithTokens);
        using var request = new HttpRequestMessage(HttpMethod.Post, HubPath + (token is null || asHeader ? "" : $"&access_token={token}"));
        request.Headers.Authorization = asHeader ? new AuthenticationHeaderValue("Bearer", token) : null;
        using var response = await portal.Http.SendAsync(request);
        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("http://127.0.0.1:1", HttpStatusCode.Forbidden)]
    [InlineData("null", HttpStatusCode.Forbidden)]
    [InlineData(null, HttpStatusCode.OK)]
    [InlineData("", HttpStatusCode.OK)]
    [Trait("Tier", "CI")]
    public async Task Hub_rejects_cross_origin_requests_with_a_sign_in_cookie(string? origin, HttpStatusCode expected)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync("viewers-secret");
        using var request = new HttpRequestMessage(HttpMethod.Post, HubPath);
        if (origin is not null)
        {
            request.Headers.Add("Origin", origin.Length > 0 ? origin : portal.Http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        }

        using var response = await portal.Http.SendAsync(request);
        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("operators-secret", null, HttpStatusCode.ServiceUnavailable)]
    [InlineData("operators-secret", "http://127.0.0.1:1", HttpStatusCode.Forbidden)]
    [InlineData("viewers-secret", null, HttpStatusCode.Forbidden)]
    [Trait("Tier", "CI")]
    public async Task Write_with_a_cookie_requires_an_operator_and_the_same_origin(string token, string? origin, HttpStatusCode expected)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var signedIn = await portal.SignInAsync(token);
        using var request = new HttpRequestMessage(HttpMethod.Delete, "/v1/cart");
        request.Headers.Add("Origin", origin ?? portal.Http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        using var response = await portal.Http.SendAsync(request);
        Assert.Equal(expected, response.StatusCode);
    }

    [Theory]
    [InlineData("/v1/cart")]
    [InlineData("/cluster")]
    [InlineData(HubPath)]
    [Trait("Tier", "CI")]
    public async Task Invalid_bearer_tokens_do_not_lock_out_a_valid_one(string path)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        for (var attempt = 1; attempt <= 5; attempt++)
        {
            using var wrong = await SendAsync(portal, path, "guess");
            Assert.Equal(HttpStatusCode.Unauthorized, wrong.StatusCode);
        }

        Assert.NotEqual(TimeSpan.Zero, portal.NextSignInDelay);
        using var right = await SendAsync(portal, path, "operators-secret");
        // This portal has no reachable node, so an authorized key request gets 503.
        Assert.Equal(path == "/v1/cart" ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK, right.StatusCode);
        Assert.Contains("invalid token", portal.AuditText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Concurrent_token_guesses_beyond_the_queue_limit_get_429()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        for (var attempt = 1; attempt <= 5; attempt++)
        {
            using var wrong = await SendAsync(portal, "/v1/cart", "guess");
        }

        var guesses = Enumerable.Range(0, 3 * SignInThrottle.MaxQueuedAttemptsPerAddress)
            .Select(_ => SendAsync(portal, "/v1/cart", "guess")).ToList();

        for (var rejected = 0; rejected < 2 * SignInThrottle.MaxQueuedAttemptsPerAddress; rejected++)
        {
            var first = await Task.WhenAny(guesses);
            guesses.Remove(first);
            using var response = await first;
            Assert.Equal(HttpStatusCode.TooManyRequests, response.StatusCode);
        }
    }

    [Fact]
    public async Task Valid_token_exempts_no_other_token_on_its_connection_from_the_throttle()
    {
        var time = new SkippingClock();
        await using var portal = await PortalUnderTest.StartAsync(services => services.AddSingleton(new SignInThrottle(time)), WithTokens);
        for (var attempt = 1; attempt <= 6; attempt++)
        {
            using var valid = await SendAsync(portal, HubPath, "operators-secret");
            using var wrong = await SendAsync(portal, HubPath, "guess");
        }

        Assert.NotEqual(TimeSpan.Zero, time.Skipped);
    }

    [Fact]
    public async Task Token_that_is_too_long_to_guess_is_not_throttled_and_throttles_nobody()
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        await SendFiveAsync("a-token-that-was-revoked");
        Assert.Equal(TimeSpan.Zero, portal.NextSignInDelay);
        await SendFiveAsync("guess");

        var responses = await Task.WhenAll(Enumerable.Range(0, 3 * SignInThrottle.MaxQueuedAttemptsPerAddress)
            .Select(_ => SendAsync(portal, HubPath, "operators-secret")));

        Assert.All(responses, response => Assert.Equal(HttpStatusCode.OK, response.StatusCode));

        async Task SendFiveAsync(string token)
        {
            for (var attempt = 1; attempt <= 5; attempt++)
            {
                using var wrong = await SendAsync(portal, "/v1/cart", token);
                Assert.Equal(HttpStatusCode.Unauthorized, wrong.StatusCode);
            }
        }
    }

    [Theory]
    [InlineData("/v1/cart%2Fada", "delete key cart/ada")]
    [InlineData("/v1?prefix=cart%2F", "delete keys matching ?prefix=cart/")]
    [Trait("Tier", "CI")]
    public async Task Changes_through_the_API_are_audited(string target, string what)
    {
        await using var portal = await PortalUnderTest.StartAsync(WithTokens);
        using var request = new HttpRequestMessage(HttpMethod.Delete, target);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", "operators-secret");
        using var response = await portal.Http.SendAsync(request);
        await Poll.UntilAsync(
            () => portal.AuditText.Contains($$"""
                "who":"operator","what":"{{what}}","outcome":"failed with status 503","from":"127.0.0.1"
                """, StringComparison.Ordinal),
            () => portal.AuditText);
    }

    [Fact]
    public async Task Readiness_probe_shows_failure_details_only_to_authenticated_users()
    {
        var portal = await GetSharedPortalAsync(WithTokens);
        Assert.DoesNotContain("127.0.0.1:9", await ReadAsync(null), StringComparison.Ordinal);
        await Poll.UntilAsync(
            async () => (await ReadAsync("viewers-secret")).Contains("127.0.0.1:9", StringComparison.Ordinal), () => portal.Output);
        Assert.DoesNotContain("127.0.0.1:9", await ReadAsync(null), StringComparison.Ordinal);

        async Task<string> ReadAsync(string? token)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/healthz/ready");
            request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
            using var response = await portal.Http.SendAsync(request);
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task Short_token_logs_a_warning()
    {
        await using var portal = await PortalUnderTest.StartAsync("--Portal:Token=12345");
        Assert.Contains("Portal:Token has only 5 characters", portal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_path_reveals_nothing_to_anonymous_users()
    {
        var portal = await GetSharedPortalAsync(WithTokens);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/nothing/here");
        request.Headers.Add("Accept", "text/html");
        using var response = await portal.Http.SendAsync(request);
        var page = await response.Content.ReadAsStringAsync();
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("Page not found", page, StringComparison.Ordinal);
        Assert.DoesNotContain("health-chip", page, StringComparison.Ordinal);
        Assert.DoesNotContain("\"type\":\"server\"", page, StringComparison.Ordinal);

        using var connection = await portal.Http.PostAsync("/_blazor/negotiate?negotiateVersion=1", content: null);
        Assert.NotEqual(HttpStatusCode.OK, connection.StatusCode);
    }

    private static async Task<HttpResponseMessage> SendAsync(PortalUnderTest portal, string path, string token)
    {
        using var request = new HttpRequestMessage(path == HubPath ? HttpMethod.Post : HttpMethod.Get, path);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return await portal.Http.SendAsync(request);
    }

    // This portal has no reachable node, so a request that passes authorization gets 503.
    private async Task<HttpStatusCode> SendAsync(HttpMethod method, string? token, string[] arguments)
    {
        var portal = await GetSharedPortalAsync(arguments);
        using var request = new HttpRequestMessage(method, "/v1/cart");
        if (method == HttpMethod.Put)
        {
            request.Content = new StringContent("""{"value":1,"clock":"x"}""", Encoding.UTF8, "application/json");
        }

        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        using var response = await portal.Http.SendAsync(request);
        return response.StatusCode;
    }

    private Task<PortalUnderTest> GetSharedPortalAsync(params string[] arguments) =>
        hosts.GetOrStartAsync(string.Join(' ', arguments), () => PortalUnderTest.StartAsync(arguments));
}
