using DaprDynamo.HttpApi;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;

namespace DaprDynamo.HostTests.ServiceDefaults;

/// <summary>A web host with the service defaults that listens on a free port and captures its log.</summary>
internal sealed class TestHost : IAsyncDisposable
{
    private readonly CapturedLog _log;

    private TestHost(WebApplication app, CapturedLog log)
    {
        App = app;
        _log = log;
        Client = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
    }

    public WebApplication App { get; }

    public HttpClient Client { get; }

    /// <summary>The log output so far.</summary>
    public string Log => _log.Output.ToString();

    /// <summary>Waits until the log contains a text. A request is logged only after its response has been sent.</summary>
    public Task WaitForLogAsync(string text) => Poll.UntilAsync(() => _log.Output.Contains(text), () => $"'{text}' is not in: {Log}");

    public static WebApplicationBuilder CreateBuilder(
        CapturedLog log, string node = "node-1", Action<ServiceDefaultsOptions>? options = null,
        params (string Key, string? Value)[] settings)
    {
        var builder = WebApplication.CreateBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Configuration.AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create(setting.Key, setting.Value)));
        builder.AddServiceDefaults(new ServiceIdentity("daprdynamo-test", node, "1.2.3", "test-cluster"), defaults =>
        {
            defaults.LogSink = log;
            options?.Invoke(defaults);
        });
        return builder;
    }

    public static async Task<TestHost> StartAsync(
        Action<WebApplication>? map = null,
        Action<WebApplicationBuilder>? configure = null,
        string node = "node-1",
        Action<ServiceDefaultsOptions>? options = null,
        params (string Key, string? Value)[] settings)
    {
        var log = new CapturedLog();
        var builder = CreateBuilder(log, node, options, settings);
        configure?.Invoke(builder);
        var app = builder.Build();
        app.UseRequestReporting();
        app.MapServiceDefaults();
        map?.Invoke(app);
        await app.StartAsync();
        return new TestHost(app, log);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await App.StopAsync();
        await App.DisposeAsync();
    }
}
