using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json.Nodes;
using DaprDynamo.HostTests.Documentation;
using DaprDynamo.SmokeTests;
using DaprDynamo.Storage.Log;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>Tests the programs on .NET for Windows, under Wine. The tests themselves run on Linux, because vstest hangs there.</summary>
[Trait("Tier", "Release")]
[Collection(Artifact.Collection)]
[SupportedOSPlatform("linux")]
public sealed class WineTests(WineFixture wine, BrowserFixture browser)
    : IClassFixture<WineFixture>, IClassFixture<BrowserFixture>, IAsyncDisposable
{
    private const string DataFolder = "Zoë's data #1";

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };
    private readonly List<ChildProcess> _clusters = [];

    // The portal's port. Those of up to six nodes follow it.
    private readonly int _port = LoopbackPorts.FindFreeRange(7);

    [Fact]
    public async Task Tour_works_and_its_data_survives_a_join_a_leave_and_a_restart()
    {
        var cluster = await StartClusterAsync(nodes: 5);
        await using var shell = new ExampleShell(Enumerable.Range(0, 6).ToDictionary(offset => 5080 + offset, offset => _port + offset));
        var tour = MarkdownPage.At("README.md").Blocks.Where(block => block.Heading == "Tour" && ShellCommand.MentionsCurl(block.Code));

        await shell.RunAsync(tour.SelectMany(ShellCommand.Parse));
        var cart = await ReadAsync("cart");
        await RunAsync("join");
        Assert.True(Directory.Exists(PathOf(DataFolder, "node-6")));
        await RunAsync("leave", "node-6");
        await Poll.UntilAsync(() => !Directory.Exists(PathOf(DataFolder, "node-6")), () => $"node-6 keeps its folder.\n{cluster.Output}");

        // Wine delivers the signal as Ctrl+C.
        cluster.SendInterrupt();
        Assert.Contains("Stopped.", await ExpectExitAsync(cluster, ExitCodes.Success), StringComparison.Ordinal);
        await StartClusterAsync(nodes: 5);
        Assert.Equal(cart, await ReadAsync("cart"));
    }

    [Fact]
    public async Task Acknowledged_writes_survive_log_rotation_and_kills_under_load()
    {
        var acknowledged = new ConcurrentDictionary<string, string>();
        var cluster = await StartClusterAsync(nodes: 3);
        for (var round = 0; round < 2; round++)
        {
            var earlierCount = acknowledged.Count;
            Task[] writers = [.. Enumerable.Range(0, 6).Select(writer => WriteUntilDisconnectedAsync($"{round}-{writer}", acknowledged))];
            await WaitUnderLoadAsync(() => acknowledged.Count > earlierCount + 20 && ReadLogNumber() != 0);

            // The second rotation overwrites a file, whose writes are then only in the database.
            var firstLogNumber = ReadLogNumber();
            await WaitUnderLoadAsync(() => ReadLogNumber() >= firstLogNumber + 2);
            Assert.DoesNotContain(writers, writer => writer.IsCompleted);
            await cluster.KillAsync();
            await Task.WhenAll(writers);

            cluster = await StartClusterAsync(nodes: 3);
            await Parallel.ForEachAsync(acknowledged, async (write, _) => Assert.Equal([write.Value], await ReadAsync(write.Key)));
        }

        Task WaitUnderLoadAsync(Func<bool> condition) => Poll.UntilAsync(
            condition, () => $"The log has not rotated after {acknowledged.Count} writes.\n{cluster.Output}", () => ReadLogNumber());
    }

    [Fact]
    public async Task Portal_creates_a_key_and_shows_its_trace()
    {
        Needs.Chromium();
        var cluster = await StartClusterAsync(nodes: 3);
        await Artifact.WaitUntilReadyAsync(cluster, UrlOf(0));

        await Artifact.AssertPortalWorksAsync(browser, UrlOf(0));
    }

    [Fact]
    public async Task Backup_restore_export_and_import_accept_Windows_paths()
    {
        await StartClusterAsync(nodes: 3);
        var files = Directory.CreateDirectory(PathOf("Zoë's files #1"));
        var nightly = files.CreateSubdirectory("nightly");
        var absolute = WineFixture.ToWindowsPath(files.FullName);
        await File.WriteAllTextAsync(PathOf(files.Name, "in.csv"), "key,name\r\na,Zoë\r\nb,Bob\r\n", Encoding.Unicode);
        await RunAsync("put", "städte/東京", "\"é😀\"");
        await RunAsync("import", $@".\{files.Name}\in.csv");

        await RunAsync("backup", $@"{absolute}\shop.backup");
        await Poll.ForValueAsync(
            () => _http.GetFromJsonAsync<JsonObject>($"{UrlOf(1)}/admin/stats"), stats => stats?["lastBackupAt"] is not null,
            "The backup is not recorded.");
        await RunAsync("backup", $@"{absolute}\shop.backup", "--prefix", "a");
        var kept = Assert.Single(files.GetFiles("shop.backup.2*"));
        await RunAsync("delete", "städte/東京");
        await RunAsync("restore", $@"{absolute}\{kept.Name}");
        Assert.Equal(["é😀"], await ReadAsync("städte/東京"));

        await RunAsync("backup", $@"{absolute}\nightly\", "--keep", "1");
        var pruned = Assert.Single(nightly.GetFiles("*.backup"));
        await RunAsync("backup", $@"{absolute}\nightly\", "--keep", "1");
        Assert.NotEqual(pruned.Name, Assert.Single(nightly.GetFiles("*.backup")).Name);

        await RunAsync("export", $@"{absolute}\out.jsonl");
        await RunAsync("delete", "b");
        await RunInShellAsync("cat */out.jsonl | \"$@\"", ExitCodes.Success, "import", "-", "--overwrite");
        Assert.Equal("a\nb\nstädte/東京", await RunAsync("list"));
    }

    [Fact]
    public async Task Backup_to_a_pipe_succeeds_only_if_the_reader_takes_all_of_it()
    {
        await StartClusterAsync(nodes: 1);

        // Even compressed, the value exceeds the pipe's buffer.
        var value = new Random(1).GetHexString(400_000);
        await CreateAsync("large", value);

        var output = await RunInShellAsync("\"$@\" | head -c 100 >/dev/null", ExitCodes.Failed, "backup", "-");
        Assert.Contains("Cannot write to standard output.", output, StringComparison.Ordinal);

        await RunInShellAsync("\"$@\" | cat >piped.backup", ExitCodes.Success, "backup", "-");
        await RunAsync("delete", "large");
        await RunAsync("restore", "piped.backup");
        Assert.Equal([value], await ReadAsync("large"));
    }

    [Fact]
    public async Task Watch_ends_when_its_reader_has_gone()
    {
        await StartClusterAsync(nodes: 1);
        await using var watch = await wine.StartToolAsync(_folder, ["watch", "--port", $"{_port}"], "\"$@\" | head -n 1");

        await Poll.UntilAsync(
            async () =>
            {
                await CreateAsync($"changed-{Guid.NewGuid():N}", "value");
                return watch.HasExited;
            },
            () => $"The watch still runs.\n{watch.Output}");

        Assert.Contains("changed-", await ExpectExitAsync(watch, ExitCodes.Success), StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_data_backups_and_settings_are_private_and_an_existing_directory_stays_shared()
    {
        File.SetUnixFileMode(_folder.Path, File.GetUnixFileMode(_folder.Path) | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);
        Directory.CreateDirectory(PathOf(DataFolder, "node-2")).UnixFileMode = File.GetUnixFileMode(_folder.Path);
        await StartClusterAsync(nodes: 2);
        await CreateAsync("key", "value");

        await RunAsync("backup", "shop.backup");
        await RunAsync("export", "shop.jsonl");
        await using var config = await wine.StartToolAsync(
            _folder, ["config", "set", "address", UrlOf(1)], "DAPRDYNAMO_CONFIG='settings\\tool.json' \"$@\"");
        await ExpectExitAsync(config, ExitCodes.Success);

        string[] created = [$"{DataFolder}/node-1", $"{DataFolder}/portal", "shop.backup", "shop.jsonl", "settings", "settings/tool.json"];
        Assert.All(created, name => Assert.False(AdmitsEveryone(PathOf(name))));
        Assert.True(AdmitsEveryone(PathOf(DataFolder, "node-2")));
        Assert.True(AdmitsEveryone(PathOf(DataFolder, "node-2", "store.db")));
    }

    [Fact]
    public async Task Temporary_copy_of_a_piped_import_is_private_and_disappears_after_a_kill()
    {
        await StartClusterAsync(nodes: 1);

        // The tool holds both ends of the pipe, so its input never ends.
        await using var import = await wine.StartToolAsync(
            _folder, ["import", "-", "--port", $"{_port}"], "mkfifo input; exec \"$@\" <>input");
        await Poll.UntilAsync(() => FindCopies().Length > 0, () => $"The import has no temporary file.\n{import.Output}");

        Assert.DoesNotContain(FindCopies(), AdmitsEveryone);
        await import.KillAsync();
        await Poll.UntilAsync(() => FindCopies().Length == 0, () => "The temporary file remains.");

        string[] FindCopies() => wine.FindUserFiles("daprdynamo-*.tmp");
    }

    [Fact]
    public async Task Node_with_a_heap_of_64_MiB_rejects_connections_above_512()
    {
        await using var node = await wine.StartToolAsync(
            _folder, ["node", "--urls", UrlOf(1)], "DOTNET_GCHeapHardLimit=0x4000000 exec \"$@\"");
        await Artifact.WaitUntilReadyAsync(node, UrlOf(1));
        List<HttpClient> clients = [.. Enumerable.Range(0, 513).Select(_ => new HttpClient())];
        List<HttpStatusCode> statuses = [];
        try
        {
            foreach (var client in clients)
            {
                using var response = await client.GetAsync($"{UrlOf(1)}/healthz/ready");
                statuses.Add(response.StatusCode);
            }
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }

        // The connection that waited for the node may still count.
        Assert.InRange(statuses.IndexOf(HttpStatusCode.ServiceUnavailable), 511, 512);
        await Artifact.WaitForOutputAsync(node, "give the process more memory");
        await Artifact.WaitUntilReadyAsync(node, UrlOf(1));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var cluster in _clusters)
        {
            await cluster.DisposeAsync();
        }

        _http.Dispose();
        _folder.Dispose();
    }

    // Wine stores an ACL as a Unix mode, in which the rights of others stand for those of Everyone.
    private static bool AdmitsEveryone(string path) => File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead);

    private static async Task<string> ExpectExitAsync(ChildProcess process, int expected)
    {
        var exitCode = await process.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == expected, $"{process.Name} exited with {exitCode} instead of {expected}.\n{process.Output}");
        return process.Output.ToString();
    }

    private string PathOf(params string[] parts) => Path.Combine([_folder.Path, .. parts]);

    private string UrlOf(int node) => $"http://127.0.0.1:{_port + node}";

    private async Task<ChildProcess> StartClusterAsync(int nodes)
    {
        var cluster = await wine.StartToolAsync(
            _folder, ["start", "--nodes", $"{nodes}", "--port", $"{_port}", "--data", WineFixture.ToWindowsPath(PathOf(DataFolder))]);
        _clusters.Add(cluster);
        await cluster.WaitUntilClusterReadyAsync();
        return cluster;
    }

    private Task<string> RunAsync(params string[] arguments) => RunInShellAsync("exec \"$@\"", ExitCodes.Success, arguments);

    private async Task<string> RunInShellAsync(string script, int expectedExitCode, params string[] arguments)
    {
        await using var tool = await wine.StartToolAsync(_folder, [.. arguments, "--port", $"{_port}"], script);
        return await ExpectExitAsync(tool, expectedExitCode);
    }

    private async Task CreateAsync(string key, string value)
    {
        using var response = await _http.PostAsJsonAsync($"{UrlOf(1)}/v1/{key}", new { value });
        response.EnsureSuccessStatusCode();
    }

    private async Task<List<string>> ReadAsync(string key)
    {
        var response = await _http.GetFromJsonAsync<JsonObject>($"{UrlOf(1)}/v1/{Uri.EscapeDataString(key)}");
        return [.. response!["value"]!.AsArray().Select(value => value!.ToString()).Order(StringComparer.Ordinal)];
    }

    /// <summary>Writes small and large values through three nodes, by quorum writes and by linearizable ones.</summary>
    private async Task WriteUntilDisconnectedAsync(string prefix, ConcurrentDictionary<string, string> acknowledged)
    {
        try
        {
            for (var index = 0; ; index++)
            {
                var key = $"{prefix}-{index}";
                var value = key.PadRight(index % 2 == 0 ? 50 : 150_000, 'x');
                var url = $"{UrlOf(1 + (index % 3))}/v1/{key}";
                using var response = index % 4 < 2
                    ? await _http.PostAsJsonAsync(url, new { value })
                    : await _http.PutAsJsonAsync($"{url}?overwrite=true", new { value });
                if (response.IsSuccessStatusCode)
                {
                    acknowledged[key] = value;
                }
            }
        }
        catch (HttpRequestException)
        {
            // The cluster was killed.
        }
    }

    /// <summary>Returns the sequence number of node-1's newest write-ahead log; 0 if it has none.</summary>
    private ulong ReadLogNumber() => Directory.GetFiles(PathOf(DataFolder, "node-1"), "records-?.log")
        .Select(static path =>
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
            var number = new byte[sizeof(ulong)];
            RandomAccess.Read(file, number, LogBatch.LogNumberOffset);
            return BinaryPrimitives.ReadUInt64LittleEndian(number);
        })
        .DefaultIfEmpty()
        .Max();
}
