using Dapr.Client;
using DaprDynamo.Client.Hosting;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class SidecarHandlerTests : IDisposable
{
    private readonly StubHandler _sidecar = new();

    public void Dispose() => _sidecar.Dispose();

    [Theory]
    [InlineData(null, "http://node-1/nodes")]
    [InlineData(null, "http://Node-1.store:80/v1/a")]
    [InlineData("MyPortal", "http://MyPortal/v1/a")]
    [InlineData("MyPortal", "http://Node_2/v1/a")]
    [InlineData("portal", "http://portal/v1?prefix=a%2Fb%20c%26%25&limit=1")]
    [InlineData("portal", "http://portal/v1/a%40b%3A%C3%A4%20%25~?encoding=base64url")]
    public async Task Address_is_the_same_as_with_the_current_Dapr_SDK(string? appId, string url)
    {
        using var own = new HttpClient(Create(appId, ("DAPR_HTTP_PORT", "3601")));
        using var sdk = new HttpClient(
            new InvocationHandler { DefaultAppId = appId, DaprEndpoint = "http://localhost:3601", InnerHandler = _sidecar });

        using var expected = await sdk.GetAsync(new Uri(url));
        using var actual = await own.GetAsync(new Uri(url));

        Assert.Equal(_sidecar.Sent[0], _sidecar.Sent[1]);
    }

    [Theory]
    [InlineData(null, null, null, "GET http://localhost:3500/v1.0/invoke/node/method/v1/a")]
    [InlineData("", " ", " ", "GET http://localhost:3500/v1.0/invoke/node/method/v1/a")]
    [InlineData(null, "3601", "secret", "GET http://localhost:3601/v1.0/invoke/node/method/v1/a with secret")]
    [InlineData("https://sidecar/ignored?x=1", "3601", null, "GET https://sidecar/v1.0/invoke/node/method/v1/a")]
    [InlineData("http://[::1]:3602", null, null, "GET http://[::1]:3602/v1.0/invoke/node/method/v1/a")]
    public async Task Variables_locate_the_sidecar_and_the_request_can_be_sent_again(
        string? endpoint, string? port, string? token, string expected)
    {
        using var invoker = new HttpMessageInvoker(
            Create(appId: null, ("DAPR_HTTP_ENDPOINT", endpoint), ("DAPR_HTTP_PORT", port), ("DAPR_API_TOKEN", token)));
        using var request = new HttpRequestMessage(HttpMethod.Get, "http://node/v1/a");

        using var first = await invoker.SendAsync(request, CancellationToken.None);
        using var second = await invoker.SendAsync(request, CancellationToken.None);

        Assert.Equal([expected, expected], _sidecar.Sent);
        Assert.Empty(request.Headers);
    }

    [Fact]
    public void Synchronous_request_goes_to_the_sidecar_too()
    {
        using var invoker = new HttpMessageInvoker(new SidecarHandler(appId: null, static _ => null) { InnerHandler = new UrlEcho() });
        using var request = new HttpRequestMessage(HttpMethod.Get, "http://node/v1/a");

        using var response = invoker.Send(request, CancellationToken.None);

        Assert.Equal(new Uri("http://localhost:3500/v1.0/invoke/node/method/v1/a"), response.Headers.Location);
    }

    [Theory]
    [InlineData("DAPR_HTTP_ENDPOINT", "localhost:3500")]
    [InlineData("DAPR_HTTP_PORT", "70000")]
    public void Invalid_variable_is_named(string name, string value)
    {
        var failure = Assert.Throws<InvalidOperationException>(() => Create(appId: null, (name, value)));

        Assert.Contains(name, failure.Message, StringComparison.Ordinal);
    }

    private SidecarHandler Create(string? appId, params (string Name, string? Value)[] variables) =>
        new(appId, name => Array.Find(variables, variable => variable.Name == name).Value) { InnerHandler = _sidecar };

    private sealed class UrlEcho : HttpMessageHandler
    {
        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
            new() { Headers = { Location = request.RequestUri } };

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(Send(request, cancellationToken));
    }
}
