using System.IO.Compression;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.HostTests.Tool.Options;
using DaprDynamo.IntegrationTests.Storage;
using DaprDynamo.LocalCluster.Commands;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Tests the messages and exit codes of <c>backup</c> and <c>restore</c>.</summary>
[Trait("Tier", "Release")]
public sealed class BackupCommandTests(RecordingNode node) : IClassFixture<RecordingNode>, IDisposable
{
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));
    private readonly string _prefix = $"{Guid.NewGuid():N}/";

    private string FilePath => Path.Combine(_tool.Folder, "a.backup");

    [Fact]
    public async Task Backup_to_standard_output_is_restored_from_standard_input()
    {
        await node.Client.CreateAsync($"{_prefix}a", 1);
        await node.Client.CreateAsync($"{_prefix}b", 2);

        var backup = (await _tool.RunAsync("backup", "-", "--prefix", _prefix)).ShouldSucceed();
        await node.Client.DeleteAsync($"{_prefix}a");
        var restore = (await _tool.PipeAsync(_tool.BinaryOutput, ["restore", "-"])).ShouldSucceed();

        Assert.Equal(("", $"Backed up 2 keys with the prefix '{_prefix}'."), (backup.Output, backup.Messages.TrimEnd().Split('\n')[^1]));
        Assert.Equal("Restored 1 key. Skipped 1 key that had not changed.", restore.Output.TrimEnd());
        Assert.Equal(1, (await node.Client.GetAsync<int>($"{_prefix}a")).Value);
    }

    [Fact]
    public async Task Damaged_file_writes_nothing_and_salvaging_it_still_exits_with_1()
    {
        await node.Client.CreateAsync($"{_prefix}a", 1);
        (await _tool.RunAsync("backup", FilePath, "--prefix", _prefix)).ShouldSucceed();
        await node.Client.DeleteAsync($"{_prefix}a");
        await File.WriteAllBytesAsync(FilePath, (await File.ReadAllBytesAsync(FilePath))[..^20]);

        var rejected = (await _tool.RunAsync("restore", FilePath)).ShouldEndWith(ExitCodes.Failed);
        Assert.False((await node.Client.GetAsync<int>($"{_prefix}a")).Exists);
        var salvaged = (await _tool.RunAsync("restore", FilePath, "--salvage")).ShouldEndWith(ExitCodes.Failed);

        Assert.Contains("Nothing was written. Add --salvage", rejected.Messages, StringComparison.Ordinal);
        Assert.Equal("Restored 1 key.", salvaged.Output.TrimEnd());
    }

    [Fact]
    public async Task Backup_without_keys_does_not_replace_one_that_has_keys()
    {
        string[] backup = ["backup", FilePath, "--prefix", _prefix];
        (await _tool.RunAsync(backup)).ShouldSucceed();
        (await _tool.RunAsync(backup)).ShouldSucceed();
        await node.Client.CreateAsync($"{_prefix}a", 1);
        (await _tool.RunAsync(backup)).ShouldSucceed();
        await node.Client.DeleteAsync($"{_prefix}a");

        (await _tool.RunAsync(backup)).ShouldEndWith(ExitCodes.Failed);

        Assert.Equal("Restored 1 key.", (await _tool.RunAsync("restore", FilePath)).Output.TrimEnd());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backup_does_not_replace_a_file_of_another_kind(bool isCompressed)
    {
        await using (var file = File.Create(FilePath))
        await using (Stream content = isCompressed ? new GZipStream(file, CompressionLevel.Fastest) : file)
        {
            await content.WriteAsync("id,name\n1,Ann\n2,Bob\n3,Cy\n4,Di\n5,Ed\n"u8.ToArray());
        }

        var before = await File.ReadAllBytesAsync(FilePath);
        var result = (await _tool.RunAsync("backup", FilePath, "--prefix", _prefix)).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains("exists and is not a backup", result.Messages, StringComparison.Ordinal);
        Assert.Equal(before, await File.ReadAllBytesAsync(FilePath));
    }

    /// <summary>The node is a fake, because a real record of this size needs writes on many replicas that are cut off.</summary>
    [Theory]
    [InlineData("backup", "restore", "Warning: 'hot' is in the backup, but cannot be restored.")]
    [InlineData("export", "import", "Warning: 'hot' is in the export, but cannot be imported.")]
    public async Task Saving_warns_of_a_key_that_cannot_be_loaded_again(string save, string load, string warning)
    {
        var path = Path.Combine(_tool.Folder, "keys");
        await using var fake = await StartFakeNodeAsync(_ => new
        {
            keys = new[] { new { key = "hot", value = new int[KeyApi.MaxSiblingsPerWrite + 1], clock = "c", etag = "\"e\"" } },
            next = (string?)null,
            coverage = new ReplicaCoverageResponse
            {
                ClusterId = "fake",
                UnreadNodes = [],
                PendingHints = 0,
                HasUnreadPartitions = false,
            },
        });

        // The fake cannot pause writes.
        string[] lenient = save == "backup" ? ["--allow-inconsistent"] : [];

        var saved = (await _tool.RunAsync([save, path, "--json", "--address", fake.Urls.First(), .. lenient])).ShouldSucceed();
        var loaded = (await _tool.RunAsync(load, path, "--overwrite")).ShouldEndWith(ExitCodes.Failed);

        Assert.Contains(warning, saved.Messages, StringComparison.Ordinal);
        Assert.Equal("""["hot"]""", saved.Json.GetProperty("oversizedKeys").GetRawText());
        Assert.Contains("The key has 1,025 siblings", loaded.Messages, StringComparison.Ordinal);
        Assert.Contains(load == "restore" ? "Cannot store 'hot'." : "Line 1:", loaded.Messages, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, ExitCodes.Unavailable)]
    [InlineData(true, ExitCodes.OutcomeUnknown)]
    public async Task Rejected_restore_claims_no_change_only_if_no_attempt_timed_out(bool timesOutFirst, int exitCode)
    {
        await node.Client.CreateAsync($"{_prefix}a", 1);
        (await _tool.RunAsync("backup", FilePath, "--prefix", _prefix)).ShouldSucceed();
        var requestCount = 0;
        await using var fake = await StartFakeNodeAsync(request =>
        {
            if (HttpMethods.IsGet(request.Method))
            {
                return Results.Json(new KeyEntryPageResponse { Keys = [], Next = null });
            }

            var isFirst = Interlocked.Increment(ref requestCount) == 1;
            return isFirst && timesOutFirst
                ? Results.Json(new { results = new[] { new { status = 504, type = ProblemTypes.QuorumNotReached, detail = "Too slow." } } })
                : Results.Problem("Too busy.", statusCode: 503, type: ProblemTypes.Overloaded);
        });

        var result = await _tool.RunAsync("restore", FilePath, "--timeout", "1s", "--address", fake.Urls.First());

        Assert.Contains("Too busy.", result.ShouldEndWith(exitCode).Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_syncs_its_file_then_renames_it_and_then_syncs_the_folder()
    {
        Strace.Require();
        var log = Path.Combine(_tool.Folder, "calls.log");
        string[] backup = ["backup", FilePath, "--prefix", _prefix, "--address", node.Address.ToString()];

        await using var tool = Strace.Run([.. SystemCallLog.Options, "-o", log], typeof(CommandTree), backup, _tool.Folder);

        Assert.True(await tool.WaitForExitAsync() == ExitCodes.Success, tool.Output.ToString());
        var steps = SystemCallLog.Read(log).Select(call => call switch
        {
            DiskCall.BeginSync sync => $"sync {Path.GetFileName(sync.Path)}",
            DiskCall.Rename rename => $"rename to {Path.GetFileName(rename.NewPath)}",
            _ => null,
        });
        Assert.Equal(["sync a.backup.partial", "rename to a.backup", $"sync {Path.GetFileName(_tool.Folder)}"], steps.OfType<string>());
    }

    [Fact]
    public async Task Backup_beyond_the_file_size_limit_names_the_cause_and_leaves_no_file()
    {
        Needs.Unix("ulimit");

        // With SIGXFSZ ignored, a write fails as it does at the limit of a file system. The runtime's W^X mapping also counts as a file.
        const string Script = "trap '' XFSZ; ulimit -f 0; DOTNET_EnableWriteXorExecute=0 exec dotnet \"$@\"";
        string[] backup = [typeof(CommandTree).Assembly.Location, "backup", FilePath, "--address", node.Address.ToString()];

        await using var tool = ChildProcess.StartProgram("backup", "sh", ["-c", Script, "sh", .. backup], _tool.Folder);

        Assert.True(await tool.WaitForExitAsync() == ExitCodes.Failed, tool.Output.ToString());
        Assert.Contains("larger than the file system or 'ulimit -f' allows", tool.Output.ToString(), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_tool.Folder, "a.backup*"));
    }

    [Theory]
    [InlineData("backup - --json", ExitCodes.BadArguments, "--json cannot be used with '-'")]
    [InlineData("backup -", ExitCodes.BadArguments, "A backup is binary")]
    [InlineData("backup FOLDER/missing/", ExitCodes.Failed, "does not exist. Create it.")]
    [InlineData("backup s3:///shop", ExitCodes.BadArguments, "names no valid bucket")]
    [InlineData("backup s3://bucket/a.backup", ExitCodes.BadArguments, "Name a prefix, not a file")]
    [InlineData("backup s3://bucket/a.backup --s3-kms-key k", ExitCodes.BadArguments, "needs --s3-encryption aws:kms")]
    [InlineData("backup FOLDER/missing/a.backup", ExitCodes.Failed, "Its folder does not exist")]
    [InlineData("restore FOLDER", ExitCodes.BadArguments, "holds none with a dated name")]
    [InlineData("restore FOLDER/a.backup", ExitCodes.BadArguments, "There is no such file")]
    [InlineData("restore -", ExitCodes.Failed, "The file is empty or truncated. Nothing was written.")]
    public async Task Unusable_file_is_reported_before_any_request(string line, int exitCode, string cause)
    {
        _tool.IsOutTerminal = true;
        node.Requests.Clear();
        var words = line.Split(' ').Select(word => word.Replace("FOLDER", _tool.Folder, StringComparison.Ordinal));

        var result = await _tool.RunAsync([.. words]);

        Assert.Contains(cause, result.ShouldEndWith(exitCode).Messages, StringComparison.Ordinal);
        Assert.Empty(node.Requests);
    }

    [Theory]
    [InlineData(FileAccess.Read)]
    [InlineData(FileAccess.Write)]
    public async Task Waiting_for_the_other_end_of_a_named_pipe_can_be_interrupted(FileAccess access)
    {
        Needs.Unix("a named pipe");
        using var folder = new TempFolder();
        var pipe = Path.Combine(folder.Path, "pipe");
        await using var mkfifo = ChildProcess.StartProgram("mkfifo", Needs.Program("mkfifo"), [pipe], folder.Path);
        Assert.Equal(0, await mkfifo.WaitForExitAsync());
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        using var stop = new CancellationTokenSource();

        Task opening = access == FileAccess.Read
            ? DataFiles.OpenInputAsync(terminal, pipe, stop.Token)
            : DataFiles.WriteOutputAsync(terminal, pipe, _ => Task.FromResult(0), stop.Token);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening.WithTimeoutAsync());

        // Open the other end, to release the thread that still waits for it.
        var otherAccess = access == FileAccess.Read ? FileAccess.Write : FileAccess.Read;
        await using var otherEnd = new FileStream(pipe, FileMode.Open, otherAccess, FileShare.ReadWrite);
    }

    /// <summary>The transfer ignores the token and never ends, like a read or write of a stalled pipe.</summary>
    [Fact]
    public async Task Interrupted_transfer_is_abandoned_if_it_does_not_stop()
    {
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        using var stop = new CancellationTokenSource();

        var running = KeyProgress.ShowAsync(terminal, "Restoring", _ => StallAsync(), stop.Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WithTimeoutAsync());

        async Task<int> StallAsync()
        {
            await stop.CancelAsync();
            return await new TaskCompletionSource<int>().Task;
        }
    }

    [Theory]
    [InlineData(0, null, "Restoring")]
    [InlineData(250, null, "Restoring: 250 keys, 125 per second")]
    [InlineData(250, 1000L, "Restoring [#####---------------] 25 %, 250 of 1,000 keys, 125 per second")]
    [InlineData(250, 200L, "Restoring [####################] 100 %, 250 of 250 keys, 125 per second")]
    public void Progress_line_has_a_bar_if_the_total_is_known(long keyCount, long? totalKeys, string expected) =>
        Assert.Equal(expected, KeyProgress.Format("Restoring", keyCount, totalKeys, TimeSpan.FromSeconds(2)));

    public void Dispose() => _tool.Dispose();

    /// <summary>Starts a server that gives the responses to listings and batches.</summary>
    private static async Task<WebApplication> StartFakeNodeAsync(Func<HttpRequest, object> respond)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls", "http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        var fake = builder.Build();
        fake.Map(KeyApi.Path, respond);
        await fake.StartAsync();
        return fake;
    }
}
