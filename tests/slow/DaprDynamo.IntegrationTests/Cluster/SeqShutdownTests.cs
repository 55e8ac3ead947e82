using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Checks that the log flush at shutdown has a time limit, so that a node exits before its service manager kills it.</summary>
[Trait("Tier", "Release")]
public sealed class SeqShutdownTests
{
    /// <summary>
    /// The Helm chart's termination grace period. Without a time limit, the log flush would exceed it by waiting for the HTTP timeout of
    /// 100 seconds.
    /// </summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Node_stops_within_its_grace_period_while_Seq_never_responds()
    {
        Needs.Unix("it sends SIGTERM");
        using var folder = new TempFolder();
        await using var seq = await FakeSeq.StartAsync(FakeSeq.NeverRespondStatus);
        await using var node = ChildProcess.Start(
            "node",
            "DaprDynamo.Node.dll",
            [
                "--urls", $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}", "--Dynamo:PeerPort=0", "--Dynamo:Storage=Memory",
                $"--Seq:ServerUrl={seq.Url}",
            ],
            folder.Path);
        await Poll.UntilAsync(
            () => node.Output.Contains("Application started") && seq.HasReceivedRequestWithStatus(FakeSeq.NeverRespondStatus),
            () => node.Output.Tail(20));

        node.SendTerminate();

        Assert.Equal(0, await node.WaitForExitAsync(GracePeriod));
    }
}
