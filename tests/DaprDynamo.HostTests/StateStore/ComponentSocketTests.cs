using System.Net.Sockets;
using System.Runtime.Versioning;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore.Sockets;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>The socket's permissions, and how the state store treats what it finds at the socket's path.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ComponentSocketTests : IDisposable
{
    private const UnixFileMode OwnerAccess = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly TempFolder _folder;

    public ComponentSocketTests()
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        _folder = new();
    }

    private string SocketPath => Path.Combine(_folder.Path, "daprdynamo.sock");

    [Fact]
    public async Task Socket_admits_only_its_owner_and_is_removed_at_exit()
    {
        var folder = Path.Combine(_folder.Path, "new");
        await using (var store = await TestStateStore.StartAsync(folder))
        {
            Assert.Equal(OwnerAccess, File.GetUnixFileMode(Path.Combine(folder, "daprdynamo.sock")));
            Assert.True(File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherRead | UnixFileMode.OtherExecute));
        }

        Assert.Empty(Directory.GetFiles(folder));
    }

    [Theory]
    [InlineData("sockets", true)]
    [InlineData("sockets/below", true)]
    [InlineData("link/below", true)]
    [InlineData("link/below", false)]
    public async Task Folder_of_another_user_is_rejected_only_where_anyone_can_create_it(string path, bool isParentPublic)
    {
        Needs.LinuxRoot("it gives a folder to another user");
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, "sockets")).FullName;
        await using var chown = ChildProcess.StartProgram("chown", "chown", ["65534", folder], _folder.Path);
        Assert.Equal(0, await chown.WaitForExitAsync());
        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "link"), folder + "/");
        var publicAccess = UnixFileMode.OtherWrite | UnixFileMode.StickyBit;
        File.SetUnixFileMode(_folder.Path, OwnerAccess | UnixFileMode.UserExecute | (isParentPublic ? publicAccess : UnixFileMode.None));

        var failure = Record.Exception(() => ComponentSocket.Open(Path.Combine(_folder.Path, path, "s.sock"), group: null).Dispose());

        Assert.Equal(isParentPublic ? typeof(StartupFailureException) : null, failure?.GetType());
    }

    [Fact]
    public async Task Idle_connection_is_left_for_the_sidecar_to_close()
    {
        var sidecarIdleTimeout = TimeSpan.FromMinutes(30);
        await using var store = await TestStateStore.StartAsync(_folder.Path);

        var limits = store.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits;

        Assert.InRange(limits.KeepAliveTimeout, sidecarIdleTimeout, TimeSpan.MaxValue);
    }

    [Theory]
    [InlineData("-g")]
    [InlineData("-gn")]
    public async Task Socket_admits_a_group_that_is_given_by_ID_or_name(string option)
    {
        await using var id = ChildProcess.StartProgram("id", "id", [option], _folder.Path);
        await id.WaitForExitAsync();

        await using var store = await TestStateStore.StartAsync(_folder.Path, null, $"--StateStore:SocketGroup={id.Output}");

        Assert.Equal(OwnerAccess | UnixFileMode.GroupRead | UnixFileMode.GroupWrite, File.GetUnixFileMode(SocketPath));
    }

    [Fact]
    public async Task Another_user_can_connect_only_as_a_member_of_the_group()
    {
        const int Connected = 0;
        const int CannotConnect = 7;
        Needs.LinuxRoot("it runs a client as another user");
        var setpriv = Needs.Program("setpriv");
        var curl = Needs.Program("curl");
        File.SetUnixFileMode(_folder.Path, File.GetUnixFileMode(_folder.Path) | UnixFileMode.OtherExecute);
        await using var store = await TestStateStore.StartAsync(Path.Combine(_folder.Path, "new"), null, "--StateStore:SocketGroup=65532");

        Assert.Equal((Connected, CannotConnect), (await ConnectAsync(group: "65532"), await ConnectAsync(group: "65533")));

        async Task<int> ConnectAsync(string group)
        {
            // The relative path spares the user the test's parent folders, which may be private.
            string[] user = ["--reuid=65534", "--regid=65534", $"--groups={group}"];
            string[] request = ["-q", "--noproxy", "*", "--http2-prior-knowledge", "--unix-socket", "new/daprdynamo.sock", "http://socket"];
            await using var client = ChildProcess.StartProgram("curl", setpriv, [.. user, curl, .. request], _folder.Path);
            return await client.WaitForExitAsync();
        }
    }

    [Fact]
    public void Unknown_group_is_rejected_and_leaves_no_socket()
    {
        AssertCannotOpen("There is no group 'no-such-group'", group: "no-such-group");

        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task Stale_socket_is_replaced()
    {
        using (var dead = Bind(SocketPath + ".old"))
        {
            // .NET deletes a socket's file on disposal, unless the file has been renamed.
            File.Move(SocketPath + ".old", SocketPath);
        }

        await using var store = await TestStateStore.StartAsync(_folder.Path);

        using var sidecar = store.Connect();
        await sidecar.Grpc.PingAsync(new());
    }

    [Fact]
    public void Socket_of_a_process_that_accepts_no_connections_is_not_taken_over()
    {
        Needs.Linux("macOS refuses connections to a socket whose backlog is full");
        using var frozen = Bind(SocketPath);
        frozen.Listen(backlog: 1);

        // The attempts fill the backlog.
        for (var attempt = 0; attempt < 4; attempt++)
        {
            AssertCannotOpen("Another process is listening");
        }

        Assert.True(File.Exists(SocketPath));
    }

    [Fact]
    public async Task Second_state_store_fails_and_the_first_keeps_serving()
    {
        await using var store = await TestStateStore.StartAsync(_folder.Path);

        var failure = await Assert.ThrowsAsync<StartupFailureException>(() => TestStateStore.StartAsync(_folder.Path));

        Assert.Equal($"Cannot listen on {SocketPath}. Another state store is using this folder.", failure.Message);
        using var sidecar = store.Connect();
        await sidecar.Grpc.PingAsync(new());
    }

    [Fact]
    public void File_that_is_not_a_socket_is_not_deleted()
    {
        File.WriteAllText(SocketPath, "notes");

        AssertCannotOpen("not a socket");

        Assert.Equal("notes", File.ReadAllText(SocketPath));
    }

    [Theory]
    [InlineData(0, "--StateStore:SocketGroup=", "'StateStore:SocketGroup': the value is empty")]
    [InlineData(0, "--StateStore:SocketGrup=x", "did you mean 'SocketGroup'")]
    [InlineData(100, "--StateStore:SocketGroup=0", "limit of 103 bytes")]
    public async Task Invalid_setting_is_rejected_before_anything_is_created(int subfolderLength, string setting, string expected)
    {
        var folder = Path.Combine(_folder.Path, new string('f', subfolderLength));

        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => TestStateStore.StartAsync(folder, null, setting));

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    public void Dispose() => _folder.Dispose();

    private static Socket Bind(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        return socket;
    }

    private void AssertCannotOpen(string expected, string? group = null) => Assert.Contains(
        expected, Assert.Throws<StartupFailureException>(() => ComponentSocket.Open(SocketPath, group)).Message, StringComparison.Ordinal);
}
