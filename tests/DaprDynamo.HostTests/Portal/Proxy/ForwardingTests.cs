using System.Collections.Concurrent;
using System.Net;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>Tests the headers and bodies that the portal's proxy forwards to a node.</summary>
public sealed class ForwardingTests : IAsyncLifetime
{
    private const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736";

    private readonly ConcurrentQueue<(string Method, IHeaderDictionary Headers, string Body)> _received = [];
    private ScriptedNode? _node;
    private PortalUnderTest? _portal;

    public async ValueTask InitializeAsync()
    {
        _node = await ScriptedNode.StartAsync(async context =>
        {
            using var body = new StreamReader(context.Request.Body);
            var headers = new HeaderDictionary(context.Request.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase));
            _received.Enqueue((context.Request.Method, headers, await body.ReadToEndAsync()));
            await context.Response.WriteAsync("{}");
        });

        // Nothing listens at the default address of node 0, so requests fail over to this node.
        _portal = await PortalUnderTest.StartAsync(
            $"--Portal:Nodes:1={_node.Address}", "--Portal:ApiToken=of-the-nodes", "--Portal:AllowAnonymous=true");
    }

    public async ValueTask DisposeAsync()
    {
        await _portal!.DisposeAsync();
        await _node!.DisposeAsync();
    }

    [Fact]
    public async Task Client_cannot_forge_forwarded_headers()
    {
        var headers = await GetForwardedHeadersAsync(("X-Forwarded-For", "203.0.113.7"));
        var forwarded = new[] { "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host" }.Select(name => headers[name].ToString());
        Assert.Equal(["127.0.0.1", "http", _portal!.Http.BaseAddress!.Authority], forwarded);
    }

    [Fact]
    public async Task Node_gets_the_original_caller_and_the_ID_of_this_portal()
    {
        var headers = await GetForwardedHeadersAsync(("User-Agent", "shop/1.2"), (ForwardingPortal.HeaderName, "another"));
        Assert.Equal("shop/1.2 at 127.0.0.1", headers[RequestCaller.HeaderName]);
        Assert.Matches("^[0-9a-f]{32}$", headers[ForwardingPortal.HeaderName].ToString());
    }

    [Theory]
    [InlineData("dapr-app-id")]
    [InlineData("Dapr-App-Id")]
    [InlineData("Cookie")]
    [InlineData("X-Of-The-Connection")]
    [InlineData("Expect")]
    [InlineData("Origin")]
    [InlineData("Sec-Fetch-Site")]
    public async Task Hop_by_hop_browser_and_Dapr_headers_are_not_forwarded(string name)
    {
        var headers = await GetForwardedHeadersAsync(
            (name, name == "Expect" ? "100-continue" : "a=b"), ("Connection", "X-Of-The-Connection"), ("X-Other", "passes"));
        Assert.False(headers.ContainsKey(name));
        Assert.Equal("passes", headers["X-Other"].ToString());
    }

    [Fact]
    public async Task Proxy_forwards_the_API_token_and_trace_context_and_correlation_ID()
    {
        var headers = await GetForwardedHeadersAsync(
            ("Authorization", "Bearer of-the-client"), ("traceparent", $"00-{Trace}-00f067aa0ba902b7-01"), ("X-Correlation-Id", "c1"));
        Assert.Equal(("Bearer of-the-nodes", "c1"), (headers.Authorization.ToString(), headers["X-Correlation-Id"].ToString()));
        var parent = headers.TraceParent.ToString();
        Assert.Contains(Trace, parent, StringComparison.Ordinal);
        Assert.DoesNotContain("00f067aa0ba902b7", parent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Chunked_body_survives_a_failover()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/cart") { Content = JsonContent.Create(new { value = 1 }) };
        request.Headers.TransferEncodingChunked = true;
        using var response = await _portal!.Http.SendAsync(request);
        var (_, headers, body) = Assert.Single(_received);
        Assert.Equal((HttpStatusCode.OK, """{"value":1}""", 11), (response.StatusCode, body, headers.ContentLength));
    }

    [Fact]
    public async Task Write_with_a_truncated_response_has_an_unknown_outcome()
    {
        await using var node = await ScriptedNode.StartAsync(static async context =>
        {
            context.Response.ContentLength = 100;
            await context.Response.Body.FlushAsync();
            context.Abort();
        });
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Nodes:0={node.Address}");
        using var response = await portal.Http.DeleteAsync("/v1/cart");
        Assert.Equal(HttpStatusCode.BadGateway, response.StatusCode);
        Assert.Contains(ProblemTypes.OutcomeUnknown, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Delete_with_an_upgrade_header_stays_a_delete()
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, "/v1/cart")
        {
            Headers = { { "Connection", "Upgrade" }, { "Upgrade", "websocket" } },
        };
        using var response = await _portal!.Http.SendAsync(request);
        Assert.Equal("DELETE", Assert.Single(_received).Method);
    }

    [Fact]
    public async Task Every_response_disables_content_sniffing()
    {
        using var relayed = await _portal!.Http.GetAsync("/v1/cart");
        using var own = await _portal.Http.SendAsync(
            new HttpRequestMessage(HttpMethod.Post, "/v1/cart") { Headers = { { "Origin", "http://elsewhere" } } });
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Forbidden), (relayed.StatusCode, own.StatusCode));
        Assert.All([relayed, own], answer => Assert.Equal("nosniff", Assert.Single(answer.Headers.GetValues("X-Content-Type-Options"))));
    }

    [Fact]
    public async Task Log_contains_no_keys()
    {
        await GetForwardedHeadersAsync();
        Assert.DoesNotContain("cart", _portal!.Output, StringComparison.Ordinal);
    }

    private async Task<IHeaderDictionary> GetForwardedHeadersAsync(params (string Name, string Value)[] sent)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/cart");
        foreach (var (name, value) in sent)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await _portal!.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        return Assert.Single(_received).Headers;
    }
}
