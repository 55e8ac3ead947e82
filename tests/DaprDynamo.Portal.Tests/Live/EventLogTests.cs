using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class EventLogTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Member_change_reported_by_all_nodes_is_kept_once()
    {
        var log = new EventLog();
        log.Add("node-1", new MemberEvent("node-6", MemberState.Pending, ChangePhase.Copying, false) { At = Start });
        log.Add("node-2", new MemberEvent("node-6", MemberState.Pending, ChangePhase.Copying, false) { At = Start.AddSeconds(1) });
        log.Add("node-2", new MemberEvent("node-6", MemberState.Ready, ChangePhase.None, false) { At = Start.AddSeconds(2) });
        log.Add("node-1", new MemberEvent("node-6", MemberState.Pending, ChangePhase.Copying, false) { At = Start.AddMinutes(2) });
        Assert.Equal(
            [MemberState.Pending, MemberState.Ready, MemberState.Pending],
            log.Current.Select(known => ((MemberEvent)known.Payload).State));
    }

    [Fact]
    public void Same_node_failure_reported_by_two_nodes_is_kept_as_two_events()
    {
        var log = new EventLog();
        log.Add("node-1", new HealthEvent("node-3", true) { At = Start });
        log.Add("node-2", new HealthEvent("node-3", true) { At = Start });
        Assert.Equal(2, log.Current.Count);
    }

    [Fact]
    public void Oldest_events_are_dropped_first()
    {
        var log = new EventLog();
        for (var index = 0; index < 600; index++)
        {
            log.Add("node-1", new HintsEvent("node-2", index) { At = Start });
        }

        Assert.Equal(500, log.Current.Count);
        Assert.Equal(100, ((HintsEvent)log.Current[0].Payload).Pending);
        Assert.Equal(600, log.Current[^1].Id);
    }
}
