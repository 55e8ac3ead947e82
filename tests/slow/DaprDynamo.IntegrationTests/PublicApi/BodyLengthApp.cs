using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>An app that returns the length of each request body, together with its sidecar, which requires an API token.</summary>
internal sealed class BodyLengthApp : IAsyncDisposable
{
    private const string AppId = "measures";
    private const string Token = "shown to the sidecar";
    private readonly TempFolder _folder = new();
    private readonly WebApplication _app = Build();
    private Sidecars? _sidecars;
    private Uri? _invokeUrl;

    private BodyLengthApp() => Http.DefaultRequestHeaders.Add("dapr-api-token", Token);

    /// <summary>A client that sends the sidecar's API token.</summary>
    internal HttpClient Http { get; } = new() { Timeout = TestTimeout.Max };

    /// <summary>The sidecar's service invocation URL for the app's <c>length</c> method.</summary>
    internal Uri InvokeUrl => _invokeUrl ?? throw new InvalidOperationException("The sidecar is not started.");

    /// <summary>Starts the app and its sidecar, and waits until the sidecar forwards calls to the app.</summary>
    internal static async Task<BodyLengthApp> StartAsync()
    {
        var app = new BodyLengthApp();
        try
        {
            await app.PrepareAsync();
            return app;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_sidecars is not null)
        {
            await _sidecars.DisposeAsync();
        }

        await _app.DisposeAsync();
        Http.Dispose();
        _folder.Dispose();
    }

    private async Task PrepareAsync()
    {
        await _app.StartAsync();
        _sidecars = await Sidecars.StartAsync(
            _folder.Path, new Dictionary<string, string>(StringComparer.Ordinal) { ["DAPR_API_TOKEN"] = Token });
        var sidecar = _sidecars.Of(AppId, new Uri(_app.Urls.First()));
        sidecar.Start();
        _invokeUrl = new Uri(sidecar.HttpAddress, $"/v1.0/invoke/{AppId}/method/length");
        await Poll.UntilAsync(IsReachableAsync, () => _sidecars.Output(30));
    }

    private async ValueTask<bool> IsReachableAsync()
    {
        try
        {
            using var nothing = new ByteArrayContent([]);
            using var response = await Http.PostAsync(InvokeUrl, nothing);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static WebApplication Build()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0").ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = null);
        var app = builder.Build();
        app.MapGet("/healthz/live", () => Results.Ok());
        app.MapPost("/length", async (HttpContext context) =>
        {
            var length = 0L;
            var buffer = new byte[64 * 1024];
            while (await context.Request.Body.ReadAsync(buffer) is > 0 and var count)
            {
                length += count;
            }

            return Results.Text($"{length}");
        });
        return app;
    }
}
