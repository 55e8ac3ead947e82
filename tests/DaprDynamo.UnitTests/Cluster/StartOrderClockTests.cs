using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public sealed class StartOrderClockTests
{
    private const long LeadMs = 240_000;

    private readonly FakeTimeProvider _time = new();
    private readonly StartOrderClock _clock;

    public StartOrderClockTests() => _clock = new(new ClusterTime(_time), _time);

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public void Clock_follows_a_faster_peer_without_a_gap()
    {
        for (var heartbeat = 0; heartbeat < 20; heartbeat++)
        {
            _clock.Observe("fast", NowMs + LeadMs);
            _clock.Observe("right", NowMs);
            _time.Advance(TimeSpan.FromMilliseconds(900));

            Assert.Equal(NowMs + LeadMs, _clock.Begin());
        }
    }

    [Fact]
    public void Peer_that_has_stopped_reporting_leaves_no_trace()
    {
        _clock.Observe("fast", NowMs + LeadMs);
        _clock.Begin();

        _time.Advance(TimeSpan.FromSeconds(6));

        Assert.Equal(0, _clock.ReportedMs);
        Assert.Equal(NowMs, _clock.Begin());
    }
}
