using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>An application that serves a gRPC echo stream and ordinary HTTP requests on one port, using HTTP/2 without TLS.</summary>
internal sealed class EchoApp : IServiceMethodProvider<EchoApp>, IAsyncDisposable
{
    /// <summary>The message that makes the application fail the stream with the status <c>DataLoss</c>.</summary>
    internal const string FailureTrigger = "refuse this";

    private static readonly Marshaller<string> TextMarshaller = Marshallers.Create(
        System.Text.Encoding.UTF8.GetBytes, System.Text.Encoding.UTF8.GetString);

    private readonly WebApplication _app;
    private int _openStreams;

    private EchoApp()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0")
            .ConfigureKestrel(static kestrel => kestrel.ConfigureEndpointDefaults(static listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(this).AddSingleton<IServiceMethodProvider<EchoApp>>(this);
        _app = builder.Build();
        _app.MapGrpcService<EchoApp>();
        _app.MapGet("/healthz/live", static () => Results.Ok());
        _app.MapPost("/echo", static async (HttpRequest request) =>
            Results.Text(
                $"{request.Protocol} {await new StreamReader(request.Body).ReadToEndAsync()}", statusCode: StatusCodes.Status202Accepted));
    }

    /// <summary>The bidirectional streaming method that echoes each message.</summary>
    internal static Method<string, string> EchoMethod { get; } =
        new(MethodType.DuplexStreaming, "tests.Echo", "Talk", TextMarshaller, TextMarshaller);

    internal Uri Address => new(_app.Urls.First());

    /// <summary>The request headers of the most recent stream.</summary>
    internal Metadata LastRequestHeaders { get; private set; } = [];

    /// <summary>The number of streams that were opened, and have not been aborted.</summary>
    internal int OpenStreams => Volatile.Read(ref _openStreams);

    internal static async Task<EchoApp> StartAsync()
    {
        var app = new EchoApp();
        await app._app.StartAsync();
        return app;
    }

    /// <inheritdoc/>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<EchoApp> context) =>
        context.AddDuplexStreamingMethod(
            EchoMethod, [], static (app, requests, responses, call) => app.EchoAsync(requests, responses, call));

    /// <summary>Simulates a crash: open connections are aborted, not drained.</summary>
    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task EchoAsync(IAsyncStreamReader<string> requests, IServerStreamWriter<string> responses, ServerCallContext call)
    {
        LastRequestHeaders = call.RequestHeaders;
        Interlocked.Increment(ref _openStreams);
        try
        {
            await EchoMessagesAsync(requests, responses, call);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The call's token is no signal of this, because a reset can end the call before it cancels the token.
            Interlocked.Decrement(ref _openStreams);
            throw;
        }
    }

    private static async Task EchoMessagesAsync(
        IAsyncStreamReader<string> requests, IServerStreamWriter<string> responses, ServerCallContext call)
    {
        await call.WriteResponseHeadersAsync([new("opened-by", "echo")]);
        await foreach (var message in requests.ReadAllAsync(call.CancellationToken))
        {
            if (message == FailureTrigger)
            {
                throw new RpcException(new Status(StatusCode.DataLoss, "as asked"), [new("closed-by", "echo")]);
            }

            await responses.WriteAsync(message, call.CancellationToken);
        }

        call.ResponseTrailers.Add("closed-by", "echo");
    }
}
