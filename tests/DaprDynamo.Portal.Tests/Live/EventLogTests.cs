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
        var step = new MembershipChangeEvent("first", "node-6", MembershipChangeKind.Leave, MembershipChangeStage.Copying, Start)
        {
            At = Start,
        };
        log.Add("node-1", step);
        log.Add("node-2", step with { Sequence = 7 });
        log.Add("node-2", step with { Stage = MembershipChangeStage.Cancelled });
        log.Add("node-2", step with { ChangeId = "second" });
        Assert.Equal(["first", "first", "second"], log.Current.Select(known => ((MembershipChangeEvent)known.Payload).ChangeId));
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
