using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class PortalKeysTests
{
    private static readonly JsonElement Value = JsonSerializer.SerializeToElement(1);

    [Fact]
    public async Task Write_not_delivered_by_a_sidecar_fails_over()
    {
        var handler = new ScriptedHandler(
            () => CreateResponse(
                HttpStatusCode.InternalServerError,
                "application/json",
                """{"errorCode":"ERR_DIRECT_INVOKE","message":"connection refused"}"""),
            Written);
        await PutAsync(handler, new PortalOptions { Transport = TransportKind.Dapr, Nodes = ["node-1", "node-2"] });
        Assert.Equal(["node-1", "node-2"], handler.Hosts);
    }

    [Fact]
    public async Task Write_rejected_by_a_node_fails_over()
    {
        var handler = new ScriptedHandler(NotServing, Written);
        await PutAsync(handler);
        Assert.Equal(["n1", "n2"], handler.Hosts);
    }

    [Fact]
    public async Task Write_with_a_connection_timeout_fails_over()
    {
        var handler = new ScriptedHandler(() => throw new TaskCanceledException("", new TimeoutException()), Written);
        await PutAsync(handler);
        Assert.Equal(2, handler.Hosts.Count);
    }

    [Fact]
    public async Task Write_with_unknown_outcome_is_not_repeated()
    {
        var handler = new ScriptedHandler(() => throw new HttpRequestException(HttpRequestError.ResponseEnded), Written);
        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => PutAsync(handler));
        Assert.StartsWith(Problem.WriteResponseLost.Detail, failure.Message, StringComparison.Ordinal);
        Assert.EndsWith("n1.", failure.Message, StringComparison.Ordinal);
        Assert.Single(handler.Hosts);
    }

    [Fact]
    public async Task Write_with_no_reachable_node_reports_that_nothing_was_changed()
    {
        var handler = new ScriptedHandler(
            () => throw new HttpRequestException(HttpRequestError.ConnectionError),
            () => throw new HttpRequestException(HttpRequestError.ConnectionError));
        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => PutAsync(handler));
        Assert.Contains("Nothing was changed", failure.Message, StringComparison.Ordinal);
    }

    private static async Task PutAsync(ScriptedHandler handler, PortalOptions? options = null)
    {
        options ??= new PortalOptions { Nodes = ["http://n1:80", "http://n2:80"] };
        using var nodes = new FailoverHandler(
            handler, options, new LiveCluster(), new StoppedClock(), NullLogger<FailoverHandler>.Instance);
        await new PortalKeys(nodes).PutAsync("cart", Value, "clock");
    }

    private static HttpResponseMessage Written() =>
        CreateResponse(HttpStatusCode.OK, "application/json", """{"message":"written","clock":"c"}""");

    private static HttpResponseMessage NotServing()
    {
        var response =
            CreateResponse(HttpStatusCode.ServiceUnavailable, "application/problem+json", $$"""{"type":"{{ProblemTypes.NotServing}}"}""");
        response.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(1));
        return response;
    }

    private static HttpResponseMessage CreateResponse(HttpStatusCode status, string contentType, string body) =>
        new(status) { Content = new StringContent(body, new MediaTypeHeaderValue(contentType)) };

    private sealed class ScriptedHandler(params Func<HttpResponseMessage>[] responses) : HttpMessageHandler
    {
        internal List<string> Hosts { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (ClusterTimeProbe.Matches(request))
            {
                return Task.FromResult(ClusterTimeProbe.CreateResponse());
            }

            Hosts.Add(request.RequestUri!.Host);
            return Task.FromResult(responses[Hosts.Count - 1]());
        }
    }
}
