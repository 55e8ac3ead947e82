using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>A request to S3.</summary>
/// <param name="Key">The object, or the prefix of a listing.</param>
internal sealed record S3Call(string Method, string Key, bool IsListing);

/// <summary>Forwards requests to an S3 server on loopback, records them, and lets a test delay or reject them.</summary>
internal sealed class S3Proxy(WebApplication app, string endpoint) : IAsyncDisposable
{
    private readonly HttpClient _http = new();

    internal string Url => app.Urls.Single();

    internal ConcurrentQueue<S3Call> Calls { get; } = new();

    /// <summary>Runs before a request, with a token that its client's disconnection cancels. False rejects it with 403.</summary>
    internal Func<S3Call, CancellationToken, Task<bool>> Admit { get; set; } = static (_, _) => Task.FromResult(true);

    internal static async Task<S3Proxy> StartAsync(string endpoint)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        var proxy = new S3Proxy(app, endpoint);
        app.Run(proxy.HandleAsync);
        await app.StartAsync();
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        await app.DisposeAsync();
        _http.Dispose();
    }

    private async Task HandleAsync(HttpContext context)
    {
        var request = context.Request;
        var isListing = request.Query.ContainsKey("prefix");
        var key = isListing ? request.Query["prefix"].ToString() : request.Path.Value![$"/{SeaweedServer.Bucket}/".Length..];
        var call = new S3Call(request.Method, key, isListing);
        Calls.Enqueue(call);
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        if (!await Admit(call, context.RequestAborted))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await context.Response.WriteAsync("<Error><Code>AccessDenied</Code><Message>Access denied</Message></Error>");
            return;
        }

        // The signature covers the host and the exact path.
        var target = endpoint + context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        using var forwarded = new HttpRequestMessage(new(request.Method), target) { Content = new ByteArrayContent(body.ToArray()) };
        foreach (var (name, values) in request.Headers.Where(static header => header.Key != "Expect"))
        {
            _ = forwarded.Headers.TryAddWithoutValidation(name, values.ToString())
                || forwarded.Content.Headers.TryAddWithoutValidation(name, values.ToString());
        }

        using var response = await _http.SendAsync(forwarded);
        context.Response.StatusCode = (int)response.StatusCode;
        var headers = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated);
        foreach (var (name, values) in headers.Where(static header => header.Key != "Transfer-Encoding"))
        {
            context.Response.Headers[name] = values.ToString();
        }

        await response.Content.CopyToAsync(context.Response.Body);
    }
}
