using DaprDynamo.StandInSidecar;
using Grpc.Core;
using Grpc.Net.Client;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>An in-process service invocation setup: a caller's sidecar, an echo application with its sidecar, and a fake Consul.</summary>
internal sealed class TwoSidecars : IAsyncDisposable
{
    internal const string CallerToken = "shown to the caller's sidecar";
    internal const string AppToken = "shown to the app";
    internal const int MaxBodySizeBytes = 100_000;

    private readonly FakeConsul _consul;
    private GrpcChannel? _channel;

    private TwoSidecars(FakeConsul consul) => _consul = consul;

    internal EchoApp App { get; private set; } = null!;

    internal InProcessSidecar CallerSidecar { get; private set; } = null!;

    internal InProcessSidecar AppSidecar { get; private set; } = null!;

    /// <summary>Starts all servers. The application's app ID is <c>echo</c>.</summary>
    internal static async Task<TwoSidecars> StartAsync(ResiliencyPolicies? resiliency = null, TimeProvider? time = null)
    {
        var setup = new TwoSidecars(await FakeConsul.StartAsync());
        setup.App = await EchoApp.StartAsync();
        setup.AppSidecar = await InProcessSidecar.StartAsync("echo", configure: options => setup.Configure(options) with
        {
            App = setup.App.Address,
            AppHttpVersion = System.Net.HttpVersion.Version20,
            AppApiToken = AppToken,
            AppHealthPath = "/healthz/live",
            AppHealthInterval = TimeSpan.FromMilliseconds(50),
        });
        setup._consul.Register("echo", setup.AppSidecar.InternalAddress);
        setup.CallerSidecar = await InProcessSidecar.StartAsync("caller", CallerToken, configure: options => setup.Configure(options) with
        {
            Resiliency = resiliency ?? options.Resiliency,
            Time = time ?? TimeProvider.System,
        });
        setup._channel = GrpcChannel.ForAddress(setup.CallerSidecar.GrpcAddress);
        return setup;
    }

    /// <summary>Opens an echo stream through the caller's sidecar.</summary>
    internal AsyncDuplexStreamingCall<string, string> Open(string? appId = "echo", bool isStream = true, string token = CallerToken)
    {
        var metadata = new Metadata { { "dapr-api-token", token } };
        if (appId is not null)
        {
            metadata.Add("dapr-app-id", appId);
        }

        if (isStream)
        {
            metadata.Add("dapr-stream", "true");
        }

        return _channel!.CreateCallInvoker().AsyncDuplexStreamingCall(EchoApp.EchoMethod, null, new CallOptions(metadata));
    }

    /// <summary>Removes the app's sidecar from Consul.</summary>
    internal void Unregister() => _consul.Clear();

    public async ValueTask DisposeAsync()
    {
        _channel?.Dispose();
        await CallerSidecar.DisposeAsync();
        await AppSidecar.DisposeAsync();
        await App.DisposeAsync();
        await _consul.DisposeAsync();
    }

    private SidecarOptions Configure(SidecarOptions options) =>
        options with { MaxBodySizeBytes = MaxBodySizeBytes, Configuration = options.Configuration with { Consul = _consul.Address } };
}
