using System.Net;
using DaprDynamo.Node;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>An in-process node on a loopback port. By default it stores data in memory, and has <see cref="LongTimeouts"/>.</summary>
public sealed class TestNode : IAsyncDisposable
{
    private readonly InProcessNode _node;
    private readonly CapturedOutput _output;

    private TestNode(InProcessNode node, CapturedOutput output)
    {
        _node = node;
        _output = output;
        Http = TestHttp.Create();
    }

    /// <summary>The node's host, which may not have been started yet.</summary>
    public WebApplication Host => _node.Host;

    /// <summary>An HTTP client for the node. Its base address is set when the node starts.</summary>
    public HttpClient Http { get; }

    /// <summary>The base address of the node's HTTP API.</summary>
    public Uri Address => _node.Address;

    /// <summary>Returns the node's last log lines.</summary>
    public string Output(int lines) => $"--- {Address}\n{_output.Tail(lines)}";

    /// <summary>Builds a node without starting it.</summary>
    /// <param name="settings">Settings that override the test defaults. A null value removes a default.</param>
    /// <param name="configure">Adds or replaces services.</param>
    public static TestNode Build(IReadOnlyDictionary<string, string?>? settings = null, Action<IServiceCollection>? configure = null) =>
        Build(Describe(settings, configure));

    /// <summary>Builds a node and starts it.</summary>
    public static Task<TestNode> StartAsync(
        IReadOnlyDictionary<string, string?>? settings = null, Action<IServiceCollection>? configure = null) =>
        StartAsync(Describe(settings, configure));

    /// <summary>Returns the options of a node with the test defaults.</summary>
    internal static InProcessNodeOptions Describe(IReadOnlyDictionary<string, string?>? settings, Action<IServiceCollection>? configure)
    {
        var timeouts = LongTimeouts.NodeSettings.ToDictionary(setting => setting.Key, string? (setting) => setting.Value);
        return Override(new InProcessNodeOptions { Settings = timeouts, ConfigureServices = configure }, settings);
    }

    internal static InProcessNodeOptions Override(InProcessNodeOptions options, IReadOnlyDictionary<string, string?>? settings)
    {
        var all = new Dictionary<string, string?>(options.Settings, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in settings ?? new Dictionary<string, string?>())
        {
            all[name] = value;
        }

        // A test that sets only one kind of token is about that token, and uses the other routes without one.
        if (Has("Dynamo:ClusterToken") != (Has("Dynamo:ApiToken") || Has("Dynamo:Clients:")))
        {
            all.TryAdd("Dynamo:AllowAnonymous", "true");
        }

        return options with { Settings = all };

        bool Has(string name) =>
            all.Any(setting => setting.Key.StartsWith(name, StringComparison.OrdinalIgnoreCase) && !string.IsNullOrEmpty(setting.Value));
    }

    internal static TestNode Build(InProcessNodeOptions options)
    {
        var log = new CapturedLog();
        return new TestNode(new InProcessNode(options with { ConfigureDefaults = defaults => defaults.LogSink = log }), log.Output);
    }

    internal static async Task<TestNode> StartAsync(InProcessNodeOptions options)
    {
        var log = new CapturedLog();
        var node = await InProcessNode.StartAsync(options with { ConfigureDefaults = defaults => defaults.LogSink = log });
        return new TestNode(node, log.Output) { Http = { BaseAddress = node.Address } };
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
        await _node.DisposeAsync();
    }
}
