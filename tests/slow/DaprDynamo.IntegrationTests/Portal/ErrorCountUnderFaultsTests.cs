using DaprDynamo.HostTests.Portal.Proxy;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Portal;

/// <summary>Kills, freezes and fills node processes under load, and compares the errors received with those shown.</summary>
[Trait("Tier", "Release")]
public sealed class ErrorCountUnderFaultsTests(ITestOutputHelper output)
{
    private const int RequestsPerSecond = 100;

    // A node reads its counters some time before the portal receives them. An error in between is lost too if the node is then killed.
    private static readonly TimeSpan MaxStatsTransitTime = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Errors_shown_equal_errors_received(bool isThroughPortal)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            // A store in memory is full below half of the heap limit.
            Storage = "memory",
            ApiTokenVariables = new Dictionary<string, string>(StringComparer.Ordinal) { ["DOTNET_GCHeapHardLimit"] = "0xC000000" },
            UsesProductTimeouts = true,
            MoreArguments = ["--Dynamo:RequestTimeoutMs=1500"],
        });
        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await using var portal = await TestPortal.StartAsync(
            [$"--Portal:Nodes:0={first.Address}", "--Portal:NodeTimeoutMs=2000", "--Portal:ProxyTimeoutMs=4000"],
            usesProductTimeouts: true);
        await ErrorLedger.WaitUntilPolledAsync(portal, nodeCount: 3);
        using var ledger = new ErrorLedger();
        Uri[] servers = isThroughPortal ? [portal.Address] : [.. cluster.Nodes.Select(node => node.Address)];

        await RunUnderLoadAsync(ledger, servers, async () =>
        {
            await KillAsync(third, portal);

            // Freeze a second node for so long that the portal has a gap in its statistics.
            second.Freeze();
            await WaitForIntervalAsync(portal, second, isOpen: true);
            second.Thaw();
            third.Start();
            await ErrorLedger.WaitUntilPolledAsync(portal, nodeCount: 3);
            await FillAsync(ledger, servers[0]);
        });
        await ledger.WaitUntilShownAsync(portal);
        output.WriteLine($"Received and shown: {ledger.DescribeReceived()}");
        Assert.Equal([third.Id], ErrorLedger.ActivityOf(portal).UnknownIntervals.Select(interval => interval.NodeId));

        // Kill a node while it returns errors. Only the errors that it returned to direct clients in its last seconds may be missing.
        await RunUnderLoadAsync(ledger, servers, async () =>
        {
            second.Freeze();
            var errorCount = ledger.Errors.Count;
            await Poll.UntilAsync(() => ledger.Errors.Count > errorCount + RequestsPerSecond, ledger.DescribeReceived);
            await KillAsync(first, portal);
            second.Thaw();
        });
        await ledger.WaitUntilShownAsync(portal, maxMissing: CountErrorsInUnknownInterval(ledger, portal, first));
        output.WriteLine($"Received {ledger.DescribeReceived()}; shown {ErrorLedger.Describe(ErrorLedger.ShownBy(portal))}");
        output.WriteLine($"Of these, from the portal: {ErrorLedger.Describe(ErrorLedger.ShownBy(portal, NodeStep.PortalId))}");
    }

    private static int CountErrorsInUnknownInterval(ErrorLedger ledger, TestPortal portal, NodeProcess node)
    {
        var unknown = ErrorLedger.ActivityOf(portal).UnknownIntervals.Single(interval => interval.NodeId == node.Id);
        return ledger.Errors.Count(error => error.Server == node.Address && error.At > unknown.From - MaxStatsTransitTime);
    }

    private static async Task KillAsync(NodeProcess node, TestPortal portal)
    {
        await node.KillAsync();
        await WaitForIntervalAsync(portal, node, isOpen: false);
    }

    private static Task WaitForIntervalAsync(TestPortal portal, NodeProcess node, bool isOpen) => Poll.UntilAsync(
        () => ErrorLedger.ActivityOf(portal).UnknownIntervals.Any(interval => interval.NodeId == node.Id && interval.IsOpen == isOpen),
        () => $"No unknown interval for {node.Id}.\n{portal.Output(30)}");

    /// <summary>Writes large values until the stores have rejected many writes as full.</summary>
    private static async Task FillAsync(ErrorLedger ledger, Uri server)
    {
        const int MaxWrites = 5000;
        var body = $$"""{"value":"{{new string('x', 200_000)}}"}""";
        for (var number = 0; ledger.Errors.Count(error => error.Status == 507) < RequestsPerSecond; number++)
        {
            Assert.True(number < MaxWrites, $"The stores are not full. Errors: {ledger.DescribeReceived()}");
            await ledger.SendAsync(server, HttpMethod.Post, $"/v1/large/{number}", body);
        }
    }

    /// <summary>Sends requests at a fixed rate while the faults are injected, and then waits for all responses.</summary>
    private static async Task RunUnderLoadAsync(ErrorLedger ledger, Uri[] servers, Func<Task> injectFaultsAsync)
    {
        var requests = new List<Task>();
        var startedAt = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / RequestsPerSecond));
        var faults = injectFaultsAsync();
        while (!faults.IsCompleted)
        {
            await timer.WaitForNextTickAsync();
            while (requests.Count < TimeProvider.System.GetElapsedTime(startedAt).TotalSeconds * RequestsPerSecond)
            {
                requests.Add(SendAsync(ledger, servers[requests.Count % servers.Length], requests.Count));
            }
        }

        await faults;
        await Task.WhenAll(requests);
    }

    private static Task<int?> SendAsync(ErrorLedger ledger, Uri server, int number) => (number % 7) switch
    {
        0 => ledger.SendAsync(server, HttpMethod.Post, $"/v1/small/{number}", """{"value":1}"""),
        1 => ledger.SendAsync(server, HttpMethod.Put, $"/v1/small/{number}?overwrite=true", """{"value":2}"""),
        2 => ledger.SendAsync(server, HttpMethod.Get, $"/v1/small/{number - 1}?consistency=strong"),
        3 => ledger.SendAsync(server, HttpMethod.Get, "/v1?prefix=small/1&limit=5"),
        4 => ledger.SendAsync(server, HttpMethod.Post, "/v1", """{"operations":[{"get":"small/0"}]}"""),
        5 => ledger.SendAsync(server, HttpMethod.Delete, $"/v1/small/{number - 5}"),
        _ => ledger.SendAsync(server, HttpMethod.Get, $"/v1/small/{number - 5}"),
    };
}
