using DaprDynamo.Portal;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>An in-process portal on a free loopback port, with its data in a temporary folder.</summary>
public sealed class TestPortal : IAsyncDisposable
{
    private readonly TempFolder _folder;
    private readonly bool _ownsFolder;
    private readonly CapturedOutput _output;

    private TestPortal(WebApplication host, TempFolder folder, bool ownsFolder, CapturedOutput output)
    {
        Host = host;
        _folder = folder;
        _ownsFolder = ownsFolder;
        _output = output;
    }

    /// <summary>The portal's host, which may not have been started yet.</summary>
    public WebApplication Host { get; }

    /// <summary>The portal's data directory.</summary>
    public string Folder => _folder.Path;

    /// <summary>The portal's base address.</summary>
    public Uri Address => new(Host.Urls.First());

    /// <summary>Returns the portal's last log lines.</summary>
    public string Output(int lines) => $"--- portal at {Address}\n{_output.Tail(lines)}";

    /// <summary>Builds a portal without starting it.</summary>
    /// <param name="arguments">Command-line arguments that override the defaults: a free port, and one unreachable node.</param>
    /// <param name="folder">The data directory; null for a temporary one that is deleted with the portal.</param>
    /// <param name="configure">Adds or replaces services.</param>
    /// <param name="usesProductTimeouts">Whether the portal hedges and times out as shipped, without <see cref="LongTimeouts"/>.</param>
    public static TestPortal Build(
        IEnumerable<string> arguments, TempFolder? folder = null, Action<IServiceCollection>? configure = null,
        bool usesProductTimeouts = false)
    {
        var files = folder ?? new TempFolder();
        var log = new CapturedLog();
        var host = PortalHost.Build(
            [
                $"--Portal:DataDirectory={files.Path}", "--Portal:Nodes:0=http://127.0.0.1:9", "--urls", "http://127.0.0.1:0",
                .. usesProductTimeouts ? [] : LongTimeouts.ToArguments(LongTimeouts.PortalSettings),
                .. arguments,
            ],
            configureDefaults: defaults => defaults.LogSink = log,
            configureServices: usesProductTimeouts ? configure : LongTimeouts.StopPortalHedges + configure);
        return new TestPortal(host, files, folder is null, log.Output);
    }

    /// <summary>Builds a portal and starts it.</summary>
    public static async Task<TestPortal> StartAsync(
        IEnumerable<string> arguments, TempFolder? folder = null, Action<IServiceCollection>? configure = null,
        bool usesProductTimeouts = false)
    {
        var portal = Build(arguments, folder, configure, usesProductTimeouts);
        try
        {
            await portal.Host.StartAsync();
            return portal;
        }
        catch
        {
            await portal.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the portal's readiness probe succeeds.</summary>
    public async Task WaitUntilReadyAsync()
    {
        using var http = TestHttp.Create();
        var last = "";
        await Poll.UntilAsync(
            async () =>
            {
                using var answer = await http.GetAsync(new Uri(Address, "/healthz/ready"));
                last = await answer.Content.ReadAsStringAsync();
                return answer.IsSuccessStatusCode;
            },
            () => $"{last}\n{Output(30)}");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Host.StopAsync();
        await Host.DisposeAsync();
        if (_ownsFolder)
        {
            _folder.Dispose();
        }
    }
}
