using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.IntegrationTests.LocalCluster;

/// <summary>
/// Tests the local cluster that the command-line tool starts, as a developer uses it when trying the store for the first time.
/// </summary>
[Trait("Tier", "Release")]
public sealed class LocalClusterTests(ITestOutputHelper output) : IDisposable
{
    private const int NodeCount = 5;

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };

    [Fact]
    public async Task Ephemeral_cluster_leaves_no_files()
    {
        var (process, port) = await LocalClusterProcess.StartReadyAsync(_folder, NodeCount, "--ephemeral");
        await using var started = process;

        await ExerciseKeyApiAsync(port, process);
        process.SendInterrupt();

        Assert.Equal(0, await process.WaitForExitAsync());
        ShouldShowNoStackTrace(process);

        // The folder is also the process's temp folder, so ignore the files that the .NET runtime creates.
        Assert.DoesNotContain(
            Directory.EnumerateFileSystemEntries(_folder.Path).Select(Path.GetFileName),
            name => !name!.StartsWith('.')
                && !name.StartsWith("dotnet-", StringComparison.Ordinal) && !name.StartsWith("clr-", StringComparison.Ordinal));
    }

    [Fact]
    public async Task First_start_logs_no_warning_and_prints_example_commands_that_work()
    {
        var data = Path.Combine(_folder.Path, "kept");
        var (first, _) = await LocalClusterProcess.StartReadyAsync(_folder, NodeCount, "--data", data);
        await using (first)
        {
            await ShouldPrintWorkingExamplesAsync(first);
            first.SendTerminate();
            Assert.Equal(0, await first.WaitForExitAsync());
            ShouldShowNoStackTrace(first);
        }

        var (second, port) = await LocalClusterProcess.StartReadyAsync(_folder, NodeCount, "--data", data);
        await using (second)
        {
            for (var node = 1; node <= NodeCount; node++)
            {
                (await ApiOf(port + node).GetAsync("hello")).ShouldHaveValues("\"world\"");
            }
        }
    }

    [Fact]
    public async Task Stopping_the_cluster_ends_an_open_watch_instead_of_waiting_for_it()
    {
        var (process, port) = await LocalClusterProcess.StartReadyAsync(_folder, 1, "--ephemeral");
        await using var started = process;
        _http.BaseAddress = new Uri($"http://127.0.0.1:{port}");
        using var stream = await WatchResponse.OpenAsync(_http);
        await stream.NextAsync();

        process.SendTerminate();

        // The watch stream must end normally. If the server instead aborted it after its shutdown timeout, this read would throw.
        await stream.ReadToEndAsync();
        Assert.Equal(0, await process.WaitForExitAsync());
    }

    [Fact]
    public async Task Second_local_cluster_has_its_own_portal()
    {
        var port = LoopbackPorts.FindFreeRange(6);
        await using var first = LocalClusterProcess.Start(_folder, "--nodes", "1", "--port", $"{port + 3}", "--ephemeral");
        await first.WaitUntilClusterReadyAsync();
        await using var second = LocalClusterProcess.Start(_folder, "--nodes", "1", "--port", $"{port}", "--ephemeral");
        await second.WaitUntilClusterReadyAsync();

        ApiTestResponse? written = null;
        await Poll.UntilAsync(
            async () => (written = await ApiOf(port).PostAsync("whose", "2")).Status == 201, () => $"{written?.Status}\n{second.Output}");

        (await ApiOf(port + 1).GetAsync("whose")).ShouldHaveValues("2");
        (await ApiOf(port + 4).GetAsync("whose")).ShouldBeProblem(404);
    }

    private async Task ShouldPrintWorkingExamplesAsync(ChildProcess process)
    {
        Needs.Unix("it pastes commands into sh");
        Needs.Program("curl");
        await Poll.UntilAsync(() => process.Output.Contains("in another terminal"), () => process.Output.ToString());
        var lines = process.Output.ToString().Split('\n').Select(line => line.Trim()).ToList();
        var before = lines.TakeWhile(line => !line.Contains("The cluster is ready", StringComparison.Ordinal)).ToList();
        Assert.True(
            before.Count <= 10 && !before.Exists(line => line.Contains("WRN", StringComparison.Ordinal)), process.Output.ToString());

        var responses = new List<string>();
        foreach (var hint in lines.Where(line => line.StartsWith("curl ", StringComparison.Ordinal)))
        {
            await using var shell = ChildProcess.StartProgram("shell", "sh", ["-c", hint], _folder.Path);
            Assert.True(await shell.WaitForExitAsync() == 0, $"{hint}\n{shell.Output}");
            responses.Add(shell.Output.ToString());
        }

        Assert.Contains("created", responses[0], StringComparison.OrdinalIgnoreCase);
        Assert.Contains("""{"value":["world"]""", responses[1], StringComparison.Ordinal);
    }

    private async Task ExerciseKeyApiAsync(int port, ChildProcess process)
    {
        try
        {
            var key = "tour/first key";
            var (first, second, third) = (ApiOf(port + 1), ApiOf(port + 2), ApiOf(port + NodeCount));
            var clock = (await first.PostAsync(key, """{"hello":"world"}""")).ShouldBeJson(201).Clock;
            (await second.GetAsync(key)).ShouldHaveValues("""{"hello":"world"}""");
            (await second.PutAsync(key, "1", clock)).ShouldBeJson(200);
            (await third.PutAsync(key, "2", clock)).ShouldBeJson(200);
            var merged = (await first.GetAsync(key)).ShouldHaveValues("1", "2");
            (await third.PutAsync(key, "3", merged.Clock)).ShouldBeJson(200);
            (await second.DeleteAsync(key)).ShouldBeJson(200);
            (await first.GetAsync(key)).ShouldBeProblem(404);
            var ring = (await first.SendAsync(HttpMethod.Get, "/admin/ring")).ShouldBeJson(200);
            var members = ring.Json.GetProperty("preferenceLists")
                .EnumerateArray().SelectMany(list => list.EnumerateArray()).Select(id => id.GetString());
            Assert.Equal(NodeCount, members.Distinct().Count());
        }
        catch
        {
            output.WriteLine(process.Output.ToString());
            throw;
        }
    }

    private static void ShouldShowNoStackTrace(ChildProcess process) =>
        Assert.False(process.Output.Contains("   at ") || process.Output.Contains("Unhandled exception"), process.Output.ToString());

    private KeyApi ApiOf(int port) => new(_http, new Uri($"http://127.0.0.1:{port}"));

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }
}
