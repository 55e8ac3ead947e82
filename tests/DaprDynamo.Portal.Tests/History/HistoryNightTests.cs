using System.Diagnostics;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.History;
using Xunit;
using Xunit.Abstractions;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>Simulates long periods of traffic with a fake clock.</summary>
public sealed class HistoryNightTests(ITestOutputHelper output)
{
    private const long Mebibyte = 1024 * 1024;

    // Two requests per second already fill every sampling interval, so the portal stores as much as it does at any higher rate.
    [Fact]
    public async Task Failed_request_is_found_by_its_ID_after_a_night_and_a_restart()
    {
        using var rig = new HistoryRig();
        var traceId = rig.AddRequest(httpStatus: 504);
        rig.Stores.Events.Add("node-1", new HealthEvent("node-2", IsSuspect: true) { At = rig.Clock.Now });

        await RunAsync(rig, hours: 8, requestsPerSecond: 2, savesPerHour: 12);
        await rig.RestartAsync();

        Assert.Equal(504, Assert.Single(await rig.FindAsync(traceId)).Request.HttpStatus);
        Assert.Single(await rig.ReadAllEventsAsync());
        Assert.NotNull(await rig.History.ReadSnapshotAsync(rig.History.Oldest!.Value, CancellationToken.None));
        var night = await rig.ReadActivityAsync(TimeSpan.FromHours(9));
        Assert.Equal(8 * 360, night.Steps.Sum(step => step.Sum(counters => counters.Failures)));
        Assert.Equal(0, rig.History.Retention.DroppedRecords);
        Assert.InRange(rig.DiskSizeBytes, 0, 40 * Mebibyte);
    }

    [Theory]
    [Trait("Check", "Release")]
    [InlineData(24)]
    [InlineData(0)]
    public async Task Day_at_100_requests_per_second_stays_within_the_disk_and_memory_bounds(int historyHours)
    {
        using var rig = new HistoryRig(historyHours);
        var heapBeforeBytes = GC.GetTotalMemory(forceFullCollection: true);
        var expiredId = rig.AddRequest(httpStatus: 504);
        await RunAsync(rig, hours: 1, requestsPerSecond: 100, savesPerHour: 60);
        var traceId = rig.AddRequest(httpStatus: 504);
        await RunAsync(rig, hours: 23.5, requestsPerSecond: 100, savesPerHour: 60);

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

    /// <summary>Reports requests and statistics every ten seconds. The statistics count one failure each time.</summary>
    private static async Task RunAsync(HistoryRig rig, double hours, int requestsPerSecond, int savesPerHour)
    {
        var random = new Random(1);
        for (var interval = 1; interval <= hours * 360; interval++)
        {
            rig.Clock.Advance(TimeSpan.FromSeconds(10));
            var requests = Enumerable.Range(0, 10 * requestsPerSecond).Select(_ => rig.NewRequest(durationMs: 20 * random.NextDouble()));
            rig.Stores.Traces.Add("node-1", requests.ToList());
            rig.AddStatistics(10 * requestsPerSecond, failures: 1);
            if (interval % (360 / savesPerHour) == 0)
            {
                await rig.SaveAfterAsync(TimeSpan.Zero);
            }
        }
    }
}
