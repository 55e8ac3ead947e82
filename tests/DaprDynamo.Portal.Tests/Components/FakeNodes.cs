using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json;
using DaprDynamo.TestKit.Fakes;

namespace DaprDynamo.Portal.Tests.Components;

/// <summary>A fake HTTP handler for all nodes. It records each request and returns the response that the test has set up.</summary>
internal sealed class FakeNodes : HttpMessageHandler
{
    private readonly ConcurrentQueue<string> _requests = [];

    /// <summary>Produces the response to a request. By default it throws, as if no node were reachable.</summary>
    public Func<HttpRequestMessage, Task<HttpResponseMessage>> Respond { get; set; } = static _ =>
        throw new HttpRequestException("Nobody is there.");

    /// <summary>The requests received so far, each formatted as "METHOD /path?query".</summary>
    public IReadOnlyCollection<string> Requests => _requests;

    /// <summary>Creates a response with a JSON body.</summary>
    internal static HttpResponseMessage Json(object body, HttpStatusCode status = HttpStatusCode.OK) =>
        new(status)
        {
            Content = new StringContent(JsonSerializer.Serialize(body, JsonSerializerOptions.Web), Encoding.UTF8, "application/json"),
        };

    /// <summary>Responds with success to the read and the transaction of a rename, and to the creation of a key.</summary>
    internal static HttpResponseMessage RespondToRename(HttpRequestMessage request) => request.RequestUri!.AbsolutePath == "/v1"
        ? Json(new { results = new object[] { new { status = 200 }, new { status = 201, clock = "c" } } })
        : Json(
            new { message = "ok", value = new[] { 1 }, clock = "c", etag = "\"t\"" },
            request.Method == HttpMethod.Post ? HttpStatusCode.Created : HttpStatusCode.OK);

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ClusterTimeProbe.Matches(request))
        {
            return Task.FromResult(ClusterTimeProbe.CreateResponse());
        }

        _requests.Enqueue($"{request.Method} {request.RequestUri!.PathAndQuery}");
        return Respond(request).WaitAsync(cancellationToken);
    }
}
