using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using DaprDynamo.TestKit.Processes;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace DaprDynamo.IntegrationTests.Compose;

/// <summary>
/// A network namespace with no route to the machine's network. It has no name and is held open only by a child process, so it cannot
/// collide with another test's, and the kernel removes it with its interfaces when the test's processes end.
/// </summary>
internal sealed class NetworkNamespace : IAsyncDisposable
{
    private const int CloneNewNet = 0x40000000;

    private readonly ChildProcess _holder;
    private readonly string _processId;

    private NetworkNamespace(ChildProcess holder, string processId)
    {
        _holder = holder;
        _processId = processId;
        Http = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync }) { Timeout = TestTimeout.Max };
    }

    /// <summary>Sends requests from inside the namespace.</summary>
    internal HttpClient Http { get; }

    private string Handle => $"/proc/{_processId}/ns/net";

    /// <summary>Creates a namespace, or skips the test if the machine does not permit that.</summary>
    internal static async Task<NetworkNamespace> CreateAsync()
    {
        Needs.Linux("it uses network namespaces");
        Array.ForEach(["unshare", "nsenter", "ip", "ss"], program => Needs.Program(program));
        var holder = ChildProcess.StartProgram(
            "namespace", "unshare", ["--net", "sh", "-c", "ip link set lo up && echo $$ && exec sleep infinity"], Path.GetTempPath());
        await Poll.UntilAsync(() => holder.HasExited || int.TryParse(holder.Output.ToString(), out _), holder.Output.ToString);
        if (holder.HasExited)
        {
            await holder.DisposeAsync();
            throw Needs.Missing($"Only root may create network namespaces: {holder.Output}");
        }

        return new NetworkNamespace(holder, holder.Output.ToString());
    }

    /// <summary>Creates a network bridge with the given IP address in this namespace, to which other namespaces can attach.</summary>
    internal Task CreateBridgeAsync(string address) =>
        RunAsync($"ip link add switch type bridge && ip address add {address}/24 dev switch && ip link set switch up");

    /// <summary>Connects another namespace to this one's bridge.</summary>
    internal async Task AttachAsync(NetworkNamespace host, string address)
    {
        var port = $"host{host._processId}";
        await RunAsync($"ip link add {port} type veth peer name eth0 netns {host._processId} && ip link set {port} master switch up");
        await host.RunAsync($"ip address add {address}/24 dev eth0 && ip link set eth0 up");
    }

    /// <summary>Runs a shell command in the namespace and returns its output.</summary>
    internal async Task<string> RunAsync(string command)
    {
        await using var shell = Start(command, ["sh", "-c", command]);
        var exitCode = await shell.WaitForExitAsync();
        Assert.True(exitCode == 0, $"{command}: {shell.Output}");
        return shell.Output.ToString();
    }

    internal ChildProcess Start(string name, IEnumerable<string> command) =>
        ChildProcess.StartProgram(name, "nsenter", [$"--net={Handle}", .. command], Path.GetTempPath());

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _holder.DisposeAsync();
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = CreateSocket();
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Creates a socket inside this network namespace. The thread leaves the namespace again immediately, because a socket stays in the
    /// namespace in which it was created.
    /// </summary>
    private Socket CreateSocket()
    {
        using var own = File.OpenHandle("/proc/thread-self/ns/net");
        using var target = File.OpenHandle(Handle);
        Enter(target);
        try
        {
            return new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        }
        finally
        {
            Enter(own);
        }
    }

    private static void Enter(SafeFileHandle target)
    {
        var result = SetNamespace(target, CloneNewNet);
        if (result != 0)
        {
            throw new InvalidOperationException($"Failed to enter a network namespace: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetNamespace(SafeFileHandle target, int type);
}
