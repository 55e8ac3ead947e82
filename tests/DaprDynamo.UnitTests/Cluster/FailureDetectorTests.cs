using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class FailureDetectorTests
{
    private static readonly PeerResponse ConnectionRefused = new PeerFailure(PeerFailureKind.Unreachable, "refused");
    private static readonly PeerResponse TimedOut = new PeerFailure(PeerFailureKind.NoAnswer, "silence");
    private static readonly PeerResponse Overloaded = new PeerFailure(PeerFailureKind.Overloaded, "busy");
    private static readonly PeerResponse Read = new ReplicaRead(DottedVersionVectorSet.Empty);

    private readonly ManualTime _time = new();
    private readonly FailureDetector _detector;

    public FailureDetectorTests() => _detector = new("self", _time, TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(500));

    [Fact]
    public void Refused_connection_makes_a_member_suspect()
    {
        Observe(ConnectionRefused);

        Assert.True(_detector.IsSuspect("peer"));
        Assert.False(_detector.IsSuspect("other"));
    }

    [Fact]
    public void Node_never_suspects_itself()
    {
        _detector.Observe("self", ConnectionRefused, _time.GetTimestamp());

        Assert.False(_detector.IsSuspect("self"));
    }

    [Fact]
    public void Two_timeouts_in_a_row_make_a_member_suspect()
    {
        Observe(TimedOut);
        Assert.False(_detector.IsSuspect("peer"));
        Observe(Read);
        Observe(TimedOut);
        Assert.False(_detector.IsSuspect("peer"));
        Observe(TimedOut);
        Assert.True(_detector.IsSuspect("peer"));
    }

    [Fact]
    public void Any_response_from_a_suspected_peer_marks_it_as_alive()
    {
        Observe(ConnectionRefused);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(TimeSpan.FromSeconds(3), _detector.GetSuspicionDuration("peer"));

        Observe(Overloaded);

        Assert.False(_detector.IsSuspect("peer"));
        Assert.Null(_detector.GetSuspicionDuration("peer"));
    }

    [Theory]
    [InlineData(PeerFailureKind.Overloaded)]
    [InlineData(PeerFailureKind.Unreachable)]
    public void Unsent_request_does_not_affect_whether_a_peer_is_suspected(PeerFailureKind kind)
    {
        var neverSent = new PeerFailure(kind, "Too many requests wait.") { WasNeverSent = true };
        Observe(TimedOut);
        Observe(neverSent);
        Observe(neverSent);
        Assert.False(_detector.IsSuspect("peer"));

        Observe(TimedOut);
        Assert.True(_detector.IsSuspect("peer"));
        Observe(neverSent);
        Assert.True(_detector.IsSuspect("peer"));
    }

    [Fact]
    public void Failed_request_sent_before_a_peers_last_response_does_not_make_it_suspected()
    {
        var sentAt = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromSeconds(1));
        Observe(Read);
        _detector.Observe("peer", TimedOut, sentAt);
        _detector.Observe("peer", TimedOut, sentAt);
        _detector.Observe("peer", ConnectionRefused, sentAt);

        Assert.False(_detector.IsSuspect("peer"));
    }

    [Fact]
    public void Hedge_delay_follows_the_latency_within_its_limits()
    {
        for (var i = 0; i < 100; i++)
        {
            Observe(Read, durationMs: 1);
        }

        Assert.Equal(TimeSpan.FromMilliseconds(10), _detector.HedgeDelay("peer"));
        for (var i = 0; i < 100; i++)
        {
            Observe(Read, durationMs: 100);
        }

        Assert.InRange(_detector.HedgeDelay("peer").TotalMilliseconds, 100, 200);
        for (var i = 0; i < 100; i++)
        {
            Observe(Read, durationMs: 10_000);
        }

        Assert.Equal(TimeSpan.FromMilliseconds(500), _detector.HedgeDelay("peer"));
    }

    private void Observe(PeerResponse response, int durationMs = 1)
    {
        var sentAt = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromMilliseconds(durationMs));
        _detector.Observe("peer", response, sentAt);
    }
}
