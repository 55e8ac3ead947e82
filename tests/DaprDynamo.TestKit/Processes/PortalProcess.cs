using System.Net;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A portal as a process. It outlives no test.</summary>
public sealed class PortalProcess : IAsyncDisposable
{
    private const int Tries = 5;

    private readonly Func<Uri, TempFolder, ChildProcess> _start;
    private readonly TempFolder _folder = new();
    private ChildProcess _process;

    private PortalProcess(Uri address, Func<Uri, TempFolder, ChildProcess> start) => (Address, _start, _process) = (address, start, start(address, _folder));

    /// <summary>Where it serves.</summary>
    public Uri Address { get; }

    /// <summary>What it has taken of the machine until now.</summary>
    public ProcessUsage Usage => _process.Usage;

    /// <summary>What it printed last.</summary>
    public string Output(int lines) => $"--- portal at {Address}\n{_process.Output.Tail(lines)}";

    /// <summary>Starts a portal of these nodes and waits until it serves; tries another port when one is taken meanwhile.</summary>
    public static async Task<PortalProcess> StartAsync(HttpClient http, IEnumerable<NodeProcess> nodes, params string[] moreArguments)
    {
        ArgumentNullException.ThrowIfNull(http);
        var named = nodes.Select((node, index) => $"--Portal:Nodes:{index}={node.Id}={node.Address.GetLeftPart(UriPartial.Authority)}");
        return await StartAsync(http, [.. named, .. moreArguments], environment: null);
    }

    /// <summary>Starts a portal with a sidecar of its own, which must be told this address for its app.</summary>
    /// <remarks>By default the assembly is the portal of this working tree.</remarks>
    public static async Task<PortalProcess> StartAsync(
        HttpClient http, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string>? environment,
        string assembly = "DaprDynamo.Portal.dll")
    {
        for (var tries = 1; ; tries++)
        {
            var portal = new PortalProcess(new Uri($"http://127.0.0.1:{LoopbackPorts.FreeRange(1)}"), (address, folder) => ChildProcess.Start(
                "portal", assembly, [.. arguments, "--urls", address.GetLeftPart(UriPartial.Authority)], folder.Path, environment));
            try
            {
                await portal.WaitUntilItServesAsync(http);
                return portal;
            }
            catch (PortTakenException) when (tries < Tries)
            {
                await portal.DisposeAsync();
            }
            catch
            {
                await portal.DisposeAsync();
                throw;
            }
        }
    }

    /// <summary>Ends it and starts it again at the same address.</summary>
    public async Task RestartAsync(HttpClient http)
    {
        await _process.DisposeAsync();
        _process = _start(Address, _folder);
        await WaitUntilItServesAsync(http);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Dispose();
    }

    private Task WaitUntilItServesAsync(HttpClient http)
    {
        var last = "nothing was answered";
        return Poll.UntilAsync(
            async () =>
            {
                if (_process.HasExited)
                {
                    throw _process.Output.Contains("in use")
                        ? new PortTakenException($"The portal found its port taken.\n{Output(100)}")
                        : new InvalidOperationException($"The portal ended before it served.\n{Output(100)}");
                }

                try
                {
                    using var answer = await http.GetAsync(new Uri(Address, "/healthz/live"));
                    last = $"/healthz/live answered {(int)answer.StatusCode}";
                    return answer.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException error)
                {
                    last = error.Message;
                    return false;
                }
            },
            () => $"The portal does not serve; {last}.\n{Output(100)}");
    }
}
