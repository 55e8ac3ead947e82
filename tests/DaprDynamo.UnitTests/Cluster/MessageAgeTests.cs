using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class MessageAgeTests
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MaxClockAge = TimeSpan.FromSeconds(30);

    private readonly ManualTime _receiverTime = new();
    private readonly ManualTime _senderTime = new();
    private readonly NodeClock _receiver;
    private readonly PeerStatusTable _sender;

    public MessageAgeTests()
    {
        _receiver = new(_receiverTime, session: 7, Lifetime);
        _sender = new(_senderTime);
    }

    [Fact]
    public void Replicated_record_is_accepted_up_to_the_maximum_message_age()
    {
        AdvanceSeconds(1);
        ReceiveHeartbeat(_receiver.Now);
        var echo = _sender.EstimatePeerClockAt("peer", _senderTime.GetTimestamp(), MaxClockAge)!.Value;

        AdvanceSeconds(60);
        Assert.True(_receiver.IsFresh(echo));
        AdvanceSeconds(1);
        Assert.False(_receiver.IsFresh(echo));
    }

    [Fact]
    public void Message_age_is_measured_from_when_the_sender_read_the_record()
    {
        AdvanceSeconds(100);
        var read = _senderTime.GetTimestamp();
        AdvanceSeconds(40);
        ReceiveHeartbeat(_receiver.Now);
        var echo = _sender.EstimatePeerClockAt("peer", read, MaxClockAge)!.Value;

        AdvanceSeconds(20);
        Assert.True(_receiver.IsFresh(echo));
        AdvanceSeconds(1);
        Assert.False(_receiver.IsFresh(echo));
    }

    [Fact]
    public void Record_read_before_its_sender_paused_for_an_hour_is_rejected_as_too_old()
    {
        AdvanceSeconds(1);
        ReceiveHeartbeat(_receiver.Now);
        var read = _senderTime.GetTimestamp();
        AdvanceSeconds(3600);
        ReceiveHeartbeat(_receiver.Now);

        Assert.False(_receiver.IsFresh(_sender.EstimatePeerClockAt("peer", read, MaxClockAge)!.Value));
    }

    [Fact]
    public void Late_response_to_an_earlier_heartbeat_does_not_overwrite_newer_status()
    {
        var sentAt = _senderTime.GetTimestamp();
        var earlier = _receiver.Now;
        AdvanceSeconds(1);
        ReceiveHeartbeat(_receiver.Now, oldestActiveEpoch: 7);
        _sender.Record("peer", CreatePong(earlier, oldestActiveEpoch: 6), sentAt);

        Assert.Equal(7ul, _sender["peer"]!.OldestActiveEpoch);
        Assert.Equal(_receiver.Now, _sender.EstimatePeerClockAt("peer", _senderTime.GetTimestamp(), MaxClockAge));
    }

    [Fact]
    public void Record_read_by_its_sender_before_the_receiver_restarted_counts_as_too_old()
    {
        var read = _senderTime.GetTimestamp();
        AdvanceSeconds(1);
        var restarted = new NodeClock(_receiverTime, session: 8, Lifetime);
        AdvanceSeconds(0.5);
        ReceiveHeartbeat(restarted.Now);

        Assert.False(restarted.IsFresh(_sender.EstimatePeerClockAt("peer", read, MaxClockAge)!.Value));
        Assert.True(restarted.IsFresh(_sender.EstimatePeerClockAt("peer", _senderTime.GetTimestamp(), MaxClockAge)!.Value));
        Assert.False(restarted.IsFresh(_receiver.Now));
    }

    [Fact]
    public void Message_age_is_unknown_without_a_recent_clock_reading_from_the_peer()
    {
        Assert.Null(_sender.EstimatePeerClockAt("peer", _senderTime.GetTimestamp(), MaxClockAge));
        ReceiveHeartbeat(_receiver.Now);
        AdvanceSeconds(31);
        Assert.Null(_sender.EstimatePeerClockAt("peer", _senderTime.GetTimestamp(), MaxClockAge));
    }

    private void ReceiveHeartbeat(ClockEcho clock, ulong oldestActiveEpoch = 0) =>
        _sender.Record("peer", CreatePong(clock, oldestActiveEpoch), _senderTime.GetTimestamp());

    private static Pong CreatePong(ClockEcho clock, ulong oldestActiveEpoch) =>
        new(clock, new MemberStatus(0, oldestActiveEpoch, 0, 0, TransferProgress.None));

    private void AdvanceSeconds(double seconds)
    {
        _receiverTime.Advance(TimeSpan.FromSeconds(seconds));
        _senderTime.Advance(TimeSpan.FromSeconds(seconds));
    }
}
