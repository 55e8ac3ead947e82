using System.Net;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A portal with <see cref="LongTimeouts"/> in a child process, which is killed on disposal.</summary>
public sealed class PortalProcess : IAsyncDisposable
{
    private readonly Func<Uri, TempFolder, ChildProcess> _start;
    private readonly TempFolder _folder = new();
    private ChildProcess _process;

    private PortalProcess(Uri address, Func<Uri, TempFolder, ChildProcess> start)
    {
        Address = address;
        _start = start;
        _process = start(address, _folder);
    }

    /// <summary>The portal's base address.</summary>
    public Uri Address { get; }

    /// <summary>The CPU time and memory that the portal has used.</summary>
    public ProcessUsage Usage => _process.Usage;

    /// <summary>Returns the portal's last output lines.</summary>
    public string Output(int lines) => $"--- portal at {Address}\n{_process.Output.Tail(lines)}";

    /// <summary>Starts a portal for the given nodes, and waits until it is live.</summary>
    public static async Task<PortalProcess> StartAsync(HttpClient http, IEnumerable<NodeProcess> nodes, params string[] moreArguments)
    {
        ArgumentNullException.ThrowIfNull(http);
        var named = nodes.Select((node, index) => $"--Portal:Nodes:{index}={node.Id}={node.Address.GetLeftPart(UriPartial.Authority)}");
        return await StartAsync(http, [.. named, .. moreArguments], environment: null);
    }

    /// <summary>Starts a portal with the given arguments and environment on a free port, and waits until it is live.</summary>
    /// <remarks>By default the assembly is the portal of this working tree.</remarks>
    public static async Task<PortalProcess> StartAsync(
        HttpClient http, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string>? environment,
        string assembly = "DaprDynamo.Portal.dll")
    {
        var variables = LongTimeouts.VariablesWith(environment);
        var portal = new PortalProcess(
            new Uri($"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}"),
            (address, folder) => ChildProcess.Start(
                "portal", assembly, [.. arguments, "--urls", address.GetLeftPart(UriPartial.Authority)], folder.Path, variables));
        try
        {
            await portal.WaitUntilLiveAsync(http);
            return portal;
        }
        catch
        {
            await portal.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the portal, and restarts it at the same address.</summary>
    public async Task RestartAsync(HttpClient http)
    {
        await _process.DisposeAsync();
        _process = _start(Address, _folder);
        await WaitUntilLiveAsync(http);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Dispose();
    }

    private Task WaitUntilLiveAsync(HttpClient http)
    {
        var last = "no response yet";
        return Poll.UntilAsync(
            async () =>
            {
                if (_process.HasExited)
                {
                    throw new InvalidOperationException($"The portal exited before it was live.\n{Output(100)}");
                }

                try
                {
                    using var response = await http.GetAsync(new Uri(Address, "/healthz/live"));
                    last = $"/healthz/live returned {(int)response.StatusCode}";
                    return response.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException error)
                {
                    last = error.Message;
                    return false;
                }
            },
            () => $"The portal is not live; {last}.\n{Output(100)}");
    }
}
