using DaprDynamo.Dapr;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

public class InvocationTests
{
    private const string Local = "http://localhost:3500";

    [Theory]
    [InlineData(Local, "http://node-1/telemetry/events", "http://localhost:3500/v1.0/invoke/node-1/method/telemetry/events")]
    [InlineData(Local, "https://node-1/telemetry/events", "http://localhost:3500/v1.0/invoke/node-1/method/telemetry/events")]
    [InlineData(Local, "http://node-1", "http://localhost:3500/v1.0/invoke/node-1/method/")]
    [InlineData(Local, "http://node-1:8080/v1/a", "http://localhost:3500/v1.0/invoke/node-1/method/v1/a")]
    [InlineData(Local, "http://node-1/v1/a?quorum=2&x=%20", "http://localhost:3500/v1.0/invoke/node-1/method/v1/a?quorum=2&x=%20")]
    [InlineData(Local, "http://node-1/v1/a%2Fb%20c", "http://localhost:3500/v1.0/invoke/node-1/method/v1/a%2Fb%20c")]
    [InlineData("https://sidecar.example:444", "http://node-1/v1/a", "https://sidecar.example:444/v1.0/invoke/node-1/method/v1/a")]
    public async Task Invocation_uses_the_host_as_app_id_and_preserves_path_and_query(string endpoint, string requestUri, string sent)
    {
        using var inner = new StubHandler();
        using var http = CreateClient(new DaprSettings(new Uri(endpoint), null), inner);
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(requestUri));

        using var _ = await http.SendAsync(request, CancellationToken.None);

        Assert.Equal([$"POST {sent}"], inner.Sent);
        Assert.Equal(new Uri(requestUri), request.RequestUri);
    }

    [Theory]
    [InlineData("secret", " with secret")]
    [InlineData(null, "")]
    public async Task Token_is_sent_to_the_sidecar_only(string? token, string expectedSuffix)
    {
        using var inner = new StubHandler();
        using var http = CreateClient(new DaprSettings(new Uri(Local), token), inner);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri("http://node-1/x"));

        for (var i = 0; i < 2; i++)
        {
            using var _ = await http.SendAsync(request, CancellationToken.None);
        }

        Assert.All(inner.Sent, sent => Assert.Equal($"GET {Local}/v1.0/invoke/node-1/method/x{expectedSuffix}", sent));
        Assert.Empty(request.Headers);
    }

    [Theory]
    [InlineData("ftp://node-1/x")]
    [InlineData("/x")]
    public async Task Address_without_an_app_id_is_rejected(string requestUri)
    {
        using var http = CreateClient(new DaprSettings(new Uri(Local), null), new StubHandler());
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(requestUri, UriKind.RelativeOrAbsolute));

        await Assert.ThrowsAsync<ArgumentException>(() => http.SendAsync(request, CancellationToken.None));
    }

    private static HttpMessageInvoker CreateClient(DaprSettings settings, HttpMessageHandler inner) =>
        new(Invocation.CreateHandler(settings, inner));
}
