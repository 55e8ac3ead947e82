using System.Net.Sockets;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A real nginx on a free loopback port.</summary>
public sealed class NginxProcess : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly ChildProcess _process;

    private NginxProcess(Func<int, string> configure)
    {
        var path = Path.Combine(_folder.Path, "nginx.conf");
        File.WriteAllText(path, $$"""
            daemon off; master_process off; pid nginx.pid; error_log stderr;
            events {}
            http {
                access_log off;
                client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                {{configure(Port)}}
            }
            """);
        _process = ChildProcess.StartProgram("nginx", Programs.Nginx!, ["-p", _folder.Path, "-c", path, "-e", "stderr"], _folder.Path);
    }

    /// <summary>The port on which nginx listens.</summary>
    public int Port { get; } = LoopbackPorts.FindFreeRange(1);

    /// <summary>Starts nginx and waits until it listens. Skips the test if nginx is not installed.</summary>
    /// <param name="configure">Returns the contents of the <c>http</c> block, given the port to listen on.</param>
    public static async Task<NginxProcess> StartAsync(Func<int, string> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        Needs.Nginx();
        var nginx = new NginxProcess(configure);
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

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Dispose();
    }

    private async ValueTask<bool> IsListeningAsync()
    {
        if (_process.HasExited)
        {
            throw new InvalidOperationException($"nginx exited.\n{_process.Output}");
        }

        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
