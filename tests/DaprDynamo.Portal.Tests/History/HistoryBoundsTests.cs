using System.Diagnostics;
using DaprDynamo.Portal.History;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>Fills the history's quotas. These tests run alone, because they measure the heap of the whole process.</summary>
[Trait("Tier", "Release")]
[Collection(nameof(HistoryBoundsTests))]
[CollectionDefinition(nameof(HistoryBoundsTests), DisableParallelization = true)]
public sealed class HistoryBoundsTests(ITestOutputHelper output)
{
    private const long Mebibyte = 1024 * 1024;

    [Theory]
    [InlineData(24)]
    [InlineData(0)]
    public async Task Day_of_traffic_stays_within_the_disk_and_memory_bounds(int historyHours)
    {
        using var rig = new HistoryRig(historyHours);
        var heapBeforeBytes = GC.GetTotalMemory(forceFullCollection: true);
        var expiredId = rig.AddRequest(httpStatus: 504);
        await rig.RunTrafficAsync(hours: 1, requestsPerSecond: 2, savesPerHour: 60);
        var traceId = rig.AddRequest(httpStatus: 504);

        // Two requests per second already fill every sampling interval, so only the last hour needs the full rate.
        await rig.RunTrafficAsync(hours: 22.5, requestsPerSecond: 2, savesPerHour: 12);
        await rig.RunTrafficAsync(hours: 1, requestsPerSecond: 100, savesPerHour: 360);

        var heapGrowthBytes = GC.GetTotalMemory(forceFullCollection: true) - heapBeforeBytes;
        var databaseBytes = await rig.History.Database.ReadAsync(table => table.SizeBytes, CancellationToken.None);
        var scanStart = Stopwatch.GetTimestamp();
        await rig.History.ReadTracesAsync(DateTimeOffset.MinValue, DateTimeOffset.MaxValue, _ => false, 1, CancellationToken.None);
        output.WriteLine($"heap +{heapGrowthBytes}, database {databaseBytes}, disk {rig.DiskSizeBytes} bytes");
        output.WriteLine($"full scan {Stopwatch.GetElapsedTime(scanStart)}");

        Assert.InRange(heapGrowthBytes, long.MinValue, 32 * Mebibyte);
        Assert.InRange(databaseBytes, 0, 48 * Mebibyte);
        Assert.InRange(rig.DiskSizeBytes, 0, historyHours == 0 ? 0 : 56 * Mebibyte);
        Assert.Empty(await rig.FindAsync(expiredId));
        Assert.Single(await rig.FindAsync(traceId));
        var oldInterval = HistoryRig.Start.AddHours(2);
        var oldTraces = await rig.History.ReadTracesAsync(oldInterval, oldInterval.AddSeconds(10), _ => true, 50, CancellationToken.None);
        Assert.InRange(oldTraces.Count, 2, 2 * HistoryRetention.TracesPerInterval);
    }

    [Fact]
    public async Task Storm_of_errors_does_not_displace_earlier_failures()
    {
        using var rig = new HistoryRig();
        var earlyIds = new[] { rig.AddRequest(503), rig.AddRequest(503), rig.AddRequest(503), rig.AddRequest(403) };
        await rig.SaveAfterAsync(TimeSpan.FromHours(1));
        for (var second = 0; second < 22; second++)
        {
            rig.Stores.Traces.Add("node-1", Enumerable.Range(0, 1300).Select(index => rig.NewRequest(index < 1000 ? 503 : 401)).ToList());
            await rig.SaveAfterAsync(TimeSpan.FromSeconds(1));
        }

        var otherFailureInStormId = rig.AddRequest(507);
        await rig.RestartAsync();

        foreach (var traceId in earlyIds.Append(otherFailureInStormId))
        {
            Assert.Single(await rig.FindAsync(traceId));
        }

        Assert.Equal(HistoryRetention.MaxFailedTraces, await CountAsync(EntryKind.FailedTrace));
        Assert.Equal(HistoryRetention.MaxRejectedTraces, await CountAsync(EntryKind.RejectedTrace));

        Task<int> CountAsync(EntryKind kind) => rig.History.Database.ReadAsync(
            table => table.Read(kind, DateTimeOffset.MinValue, DateTimeOffset.MaxValue).Count, CancellationToken.None);
    }
}
