using System.Net.Sockets;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.Portal.Tests.Browser;

/// <summary>A real nginx on a free loopback port, configured with the blocks of <c>src/docs/portal.md</c>.</summary>
internal sealed class Nginx : IAsyncDisposable
{
    private static readonly string[] Blocks =
    [
        .. File.ReadAllText(Path.Combine(Programs.RepositoryRoot, "src", "docs", "portal.md"))
            .Split("```nginx").Skip(1).Select(rest => rest[..rest.IndexOf("```", StringComparison.Ordinal)]),
    ];

    private readonly TempFolder _folder = new();
    private readonly int _port = LoopbackPorts.FreeRange(1);
    private readonly ChildProcess _process;

    private Nginx(string configuration, PortalProcess[] portals)
    {
        var http = configuration
            .Replace("listen 8080", $"listen 127.0.0.1:{_port}", StringComparison.Ordinal)
            .Replace("127.0.0.1:5080", portals[0].Address.Authority, StringComparison.Ordinal)
            .Replace("127.0.0.1:5090", portals[^1].Address.Authority, StringComparison.Ordinal);
        var path = Path.Combine(_folder.Path, "nginx.conf");
        File.WriteAllText(path, $$"""
            daemon off; master_process off; pid nginx.pid; error_log stderr;
            events {}
            http {
                access_log off;
                client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                {{http}}
            }
            """);
        _process = ChildProcess.StartProgram("nginx", Programs.Nginx!, ["-p", _folder.Path, "-c", path, "-e", "stderr"], _folder.Path);
    }

    /// <summary>The documented configuration for one portal.</summary>
    internal static string OnePortal => Blocks[0];

    /// <summary>The documented configuration for two portals: the first block with the second one's <c>upstream</c>.</summary>
    internal static string TwoPortals => Blocks[1] + Blocks[0][(Blocks[0].IndexOf('}', StringComparison.Ordinal) + 1)..];

    /// <summary>Plain HTTP by host name, for which browsers send no <c>Sec-Fetch-Site</c>.</summary>
    internal Uri Address => new($"http://{BrowserFixture.HostName}:{_port}");

    internal static async Task<Nginx> StartAsync(string configuration, params PortalProcess[] portals)
    {
        var nginx = new Nginx(configuration, portals);
        try
        {
            await Poll.UntilAsync(nginx.IsListeningAsync, () => $"nginx does not listen.\n{nginx._process.Output}");
            return nginx;
        }
        catch
        {
            await nginx.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Dispose();
    }

    private async ValueTask<bool> IsListeningAsync()
    {
        Assert.False(_process.HasExited, $"nginx exited.\n{_process.Output}");
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", _port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
