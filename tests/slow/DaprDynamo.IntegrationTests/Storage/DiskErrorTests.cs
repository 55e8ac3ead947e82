using System.Globalization;
using DaprDynamo.CrashWriter;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.Node;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>Tests real processes whose disk operations fail with errors that strace injects.</summary>
[Trait("Tier", "Release")]
public sealed class DiskErrorTests
{
    [Fact]
    public async Task Writes_continue_after_transient_disk_errors()
    {
        Strace.Require();
        using var work = new TempFolder();
        var folder = Path.Combine(work.Path, "data");
        var log = Path.Combine(work.Path, "calls");
        await using var writer = Strace.Run(
            [
                "-f", "-o", log, "-e", "trace=fdatasync,pwrite64,fsync", "-e", "inject=fdatasync:error=EINTR:when=5+5",
                "-e", "inject=pwrite64:error=EDQUOT:when=100+9", "-e", "inject=fsync:signal=SIGKILL:when=40",
            ],
            typeof(CrashRecords),
            [folder, "1", "--until-killed"],
            work.Path);
        await writer.WaitForExitAsync();

        var calls = await File.ReadAllTextAsync(log);
        Assert.Contains("EINTR", calls, StringComparison.Ordinal);
        Assert.Contains("EDQUOT", calls, StringComparison.Ordinal);
        Assert.Contains("killed by SIGKILL", calls, StringComparison.Ordinal);
        var acknowledged = new AcknowledgedWrites();
        foreach (var line in writer.Output.ToString().Split('\n').Where(line => line.EndsWith(" .", StringComparison.Ordinal)))
        {
            acknowledged.Add(line);
        }

        Assert.NotEqual(0, acknowledged.KeyCount);
        await acknowledged.CheckAsync(folder);
    }

    [Fact]
    public async Task Node_whose_disk_has_failed_is_not_ready()
    {
        Strace.Require();
        using var work = new TempFolder();
        using var http = new HttpClient();
        var address = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}"));
        await using var node = Strace.Run(
            ["-f", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:error=EIO:when=3+"],
            typeof(NodeHost),
            ["--urls", address.GetLeftPart(UriPartial.Authority), $"--Dynamo:DataDirectory={Path.Combine(work.Path, "data")}"],
            work.Path);
        var api = new KeyApi(http, address);
        await Poll.UntilAsync(async () => await StatusAsync() == 200, () => $"The node is not ready.\n{node.Output}");

        for (var i = 0; i < 4; i++)
        {
            await api.PostAsync($"k{i}", "1");
        }

        var ready = await api.SendAsync(HttpMethod.Get, "/healthz/ready");
        Assert.Contains("Check the disk, then restart the node", ready.ShouldBe(503).Body, StringComparison.Ordinal);

        async Task<int> StatusAsync()
        {
            try
            {
                return (await api.SendAsync(HttpMethod.Get, "/healthz/ready")).Status;
            }
            catch (HttpRequestException)
            {
                return 0;
            }
        }
    }
}
