using System.Net;

namespace DaprDynamo.TestKit.Fakes;

/// <summary>An innermost HTTP handler that records each request and returns the response that the test supplies.</summary>
public sealed class StubHandler(Func<HttpRequestMessage, HttpResponseMessage> respond) : HttpMessageHandler
{
    public StubHandler()
        : this(_ => new HttpResponseMessage(HttpStatusCode.OK))
    {
    }

    /// <summary>The method and URL of each request, followed by its Dapr API token if it had one.</summary>
    public List<string> Sent { get; } = [];

    public static HttpResponseMessage Json(string body, HttpStatusCode status = HttpStatusCode.OK) =>
        new(status) { Content = new StringContent(body, System.Text.Encoding.UTF8, "application/json") };

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ClusterTimeProbe.Matches(request))
        {
            return Task.FromResult(ClusterTimeProbe.CreateResponse());
        }

        var token = request.Headers.TryGetValues("dapr-api-token", out var values) ? $" with {string.Join('+', values)}" : "";
        lock (Sent)
        {
            Sent.Add($"{request.Method} {request.RequestUri!.AbsoluteUri}{token}");
        }

        return Task.FromResult(respond(request));
    }
}
