using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>A fake of the Seq log server's ingestion endpoint, which a test can make reject batches or hang.</summary>
public sealed class FakeSeq : IAsyncDisposable
{
    /// <summary>The value of <see cref="Status"/> that makes the server read each request and never respond.</summary>
    public const int NeverRespondStatus = 0;

    private readonly ConcurrentQueue<JsonElement> _events = [];
    private readonly ConcurrentDictionary<int, bool> _used = [];
    private readonly WebApplication _app;

    private FakeSeq(WebApplication app) => _app = app;

    public string Url => _app.Urls.Single();

    /// <summary>The HTTP status with which the server responds to subsequent requests.</summary>
    public int Status { get; set; }

    /// <summary>The minimum log level that the server reports for the API key; null for none.</summary>
    public string? MinimumLevel { get; set; }

    /// <summary>The accepted events, in compact JSON format (CLEF).</summary>
    public IReadOnlyList<JsonElement> Events => [.. _events];

    public static async Task<FakeSeq> StartAsync(int status = StatusCodes.Status201Created, int port = 0)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
        builder.Logging.ClearProviders();
        var seq = new FakeSeq(builder.Build()) { Status = status };
        seq._app.Run(seq.HandleAsync);
        await seq._app.StartAsync();
        return seq;
    }

    /// <summary>Returns whether any request arrived while the server was set to respond with the given <see cref="Status"/>.</summary>
    public bool HasReceivedRequestWithStatus(int status) => _used.ContainsKey(status);

    /// <summary>The accepted events of one logger.</summary>
    public IReadOnlyList<JsonElement> EventsOf(string sourceContext) =>
        [.. _events.Where(each => each.TryGetProperty("SourceContext", out var source) && source.GetString() == sourceContext)];

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task HandleAsync(HttpContext context)
    {
        using var reader = new StreamReader(context.Request.Body);
        var body = await reader.ReadToEndAsync();
        var status = Status;
        _used[status] = true;
        if (status == NeverRespondStatus)
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        }

        context.Response.StatusCode = status;
        if (status == StatusCodes.Status201Created)
        {
            foreach (var line in body.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                _events.Enqueue(JsonSerializer.Deserialize<JsonElement>(line));
            }

            await context.Response.WriteAsync(JsonSerializer.Serialize(new { MinimumLevelAccepted = MinimumLevel }));
        }
    }
}
