using System.Net;
using DaprDynamo.Node;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>An in-process node on a loopback port. By default it stores data in memory, and has <see cref="LongTimeouts"/>.</summary>
public sealed class TestNode : IAsyncDisposable
{
    private readonly CapturedOutput _output;

    private TestNode(WebApplication host, CapturedOutput output)
    {
        Host = host;
        _output = output;
        Http = new HttpClient { Timeout = TestTimeout.Max };
    }

    /// <summary>The node's host, which may not have been started yet.</summary>
    public WebApplication Host { get; }

    /// <summary>An HTTP client for the node. Its base address is set when the node starts.</summary>
    public HttpClient Http { get; }

    /// <summary>The base address of the node's HTTP API.</summary>
    public Uri Address => new(Host.Urls.First());

    /// <summary>Returns the node's last log lines.</summary>
    public string Output(int lines) => $"--- {Address}\n{_output.Tail(lines)}";

    /// <summary>Builds a node without starting it.</summary>
    /// <param name="settings">Settings that override the test defaults. A null value removes a default.</param>
    /// <param name="configure">Adds or replaces services.</param>
    public static TestNode Build(IReadOnlyDictionary<string, string?>? settings = null, Action<IServiceCollection>? configure = null)
    {
        var all = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["urls"] = "http://127.0.0.1:0",
            // Use any free port, which may differ after a restart.
            ["Dynamo:PeerPort"] = "0",
            ["Dynamo:Storage"] = "Memory",
        };
        foreach (var (name, value) in LongTimeouts.NodeSettings)
        {
            all[name] = value;
        }

        foreach (var (name, value) in settings ?? new Dictionary<string, string?>())
        {
            all[name] = value;
        }

        var log = new CapturedLog();
        var host = NodeHost.Build(
            [],
            all.Where(setting => setting.Value is not null).ToDictionary(),
            defaults => defaults.LogSink = log,
            configure);
        return new TestNode(host, log.Output);
    }

    /// <summary>Builds a node and starts it.</summary>
    public static async Task<TestNode> StartAsync(
        IReadOnlyDictionary<string, string?>? settings = null, Action<IServiceCollection>? configure = null)
    {
        var node = Build(settings, configure);
        try
        {
            await node.StartAsync();
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the node.</summary>
    public async Task StartAsync()
    {
        await Host.StartAsync();
        Http.BaseAddress = Address;
    }

    /// <summary>Waits until the node is ready. That is later than joining: it must also catch up and learn the cluster time.</summary>
    /// <exception cref="TimeoutException">The node did not become ready. The message includes its reason.</exception>
    public Task WaitUntilReadyAsync()
    {
        var reason = "";
        return Poll.UntilAsync(
            async () =>
            {
                using var response = await Http.GetAsync("/healthz/ready");
                reason = await response.Content.ReadAsStringAsync();
                return response.StatusCode == HttpStatusCode.OK;
            },
            () => $"{reason}\n{Output(30)}");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Host.StopAsync();
        await Host.DisposeAsync();
    }
}
