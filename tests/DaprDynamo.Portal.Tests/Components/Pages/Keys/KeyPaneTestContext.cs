using System.Net;
using Bunit;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Tests.Keys;
using MudBlazor;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

/// <summary>The base class of the key pane's tests. Its fake nodes store one key, and hold a write until the test responds to it.</summary>
public abstract class KeyPaneTestContext : PortalTestContext
{
    protected KeyPaneTestContext()
    {
        Nodes.Respond = async request =>
        {
            if (FakeWatchStreams.IsWatch(request))
            {
                return Watches.Respond(request);
            }

            if (request.Method == HttpMethod.Put)
            {
                LastWriteQuery = request.RequestUri!.Query;
                LastWrite = $"PUT {request.Headers.IfMatch} {await request.Content!.ReadAsStringAsync()}";
                return await WriteResponse.Task;
            }

            if (request.RequestUri!.AbsolutePath == "/admin/replica")
            {
                throw new HttpRequestException("The node is unreachable.");
            }

            if (Values.Length == 0)
            {
                return FakeNodes.Json(new { type = ProblemTypes.NotFound, detail = "The key has no value." }, HttpStatusCode.NotFound);
            }

            return IsReadable
                ? ValueResponse(HttpStatusCode.OK)
                : FakeNodes.Json(
                    new { type = ProblemTypes.QuorumNotReached, detail = "Too few replicas answered." }, HttpStatusCode.GatewayTimeout);
        };
        Render<MudPopoverProvider>();
    }

    private protected FakeWatchStreams Watches { get; } = new();

    private protected TaskCompletionSource<HttpResponseMessage> WriteResponse { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The key's siblings as JSON, separated by commas.</summary>
    private protected string Values { get; set; } = """{"a":"\u0416ж😀","b":1.0}""";

    private protected DateTimeOffset? ExpiresAt { get; set; }

    private protected string Tag { get; set; } = "\"t1\"";

    private protected bool IsReadable { get; set; } = true;

    private protected string LastWrite { get; private set; } = "";

    private protected string? LastWriteQuery { get; private set; }

    private protected HttpResponseMessage ValueResponse(HttpStatusCode status)
    {
        var expiry = ExpiresAt is null ? "" : $",\"expiresAt\":\"{ExpiresAt:O}\"";
        var body = $$"""{"value":[{{Values}}],"clock":"c"{{expiry}}}""";

        // Without a node's media type, a 412 looks like a proxy's.
        var mediaType = status >= HttpStatusCode.BadRequest ? "application/problem+json" : "application/json";
        var response = new HttpResponseMessage(status) { Content = new StringContent(body, encoding: null, mediaType) };
        response.Headers.Add("ETag", Tag);
        return response;
    }

    /// <summary>Changes the key as another client would, and reports that through the watch.</summary>
    private protected Task WriteAsAnotherClientAsync(string values)
    {
        Values = values;
        return Watches.SendAsync(WatchEventNames.Updated, "cart");
    }

    private protected IRenderedComponent<KeyPane> RenderPane(bool waitForValue = true)
    {
        var pane = Render<KeyPane>(parameters => parameters.Add(it => it.Key, "cart"));
        if (waitForValue)
        {
            pane.WaitForElement(".json, .siblings");
        }

        return pane;
    }

    private protected static void Save(IRenderedComponent<KeyPane> pane, string text)
    {
        pane.Press("Edit");
        pane.Change("textarea", text);
        pane.Press("Review and save");
        pane.Press("Save");
    }
}
