using DaprDynamo.Contracts.Telemetry;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>Simulates a night of traffic with a fake clock.</summary>
[Trait("Tier", "CI")]
public sealed class HistoryNightTests
{
    private const long Mebibyte = 1024 * 1024;

    // Two requests per second already fill every sampling interval, so the portal stores as much as it does at any higher rate.
    [Fact]
    [Trait("Tier", "Release")]
    public async Task Failed_request_is_found_by_its_ID_after_a_night_and_a_restart()
    {
        using var rig = new HistoryRig();
        var traceId = rig.AddRequest(httpStatus: 504);
        rig.Stores.Events.Add("node-1", new HealthEvent("node-2", IsSuspect: true) { At = rig.Clock.Now });

        await rig.RunTrafficAsync(hours: 8, requestsPerSecond: 2, savesPerHour: 12);
        await rig.RestartAsync();

        Assert.Equal(504, Assert.Single(await rig.FindAsync(traceId)).Request.HttpStatus);
        Assert.Single(await rig.ReadAllEventsAsync());
        Assert.NotNull(await rig.History.ReadSnapshotAsync(rig.History.Oldest!.Value, CancellationToken.None));
        var night = await rig.ReadActivityAsync(TimeSpan.FromHours(9));
        Assert.Equal(8 * 360, night.Steps.Sum(step => step.Sum(counters => counters.Failures)));
        Assert.Equal(0, rig.History.Retention.DroppedRecords);
        Assert.InRange(rig.DiskSizeBytes, 0, 40 * Mebibyte);
    }
}
