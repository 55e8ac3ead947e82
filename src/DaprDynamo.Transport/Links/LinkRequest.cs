using System.Buffers;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Transport.Frames;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// A request to a peer, from when it is queued until its response arrives. To save allocations, one object serves as both the
/// <see cref="TaskCompletionSource{TResult}"/> for the response and the frame in the send queue. Continuations run asynchronously, so that
/// they do not block the loop that receives responses.
/// </summary>
internal sealed class LinkRequest(EncodedMessage message, RequestPriority urgency, Deadline deadline, TimeProvider time)
    : TaskCompletionSource<PeerResponse>(TaskCreationOptions.RunContinuationsAsynchronously), IOutgoingFrame
{
    private const int StateQueued = 0;
    private const int StateSent = 1;
    private const int StateWithdrawn = 2;

    private EncodedMessage _message = message;
    private CancellationTokenRegistration _cancellation;
    private int _state;

    /// <inheritdoc/>
    public int SizeBytes { get; } = FrameCodec.SizeOf(message);

    internal Deadline Deadline => deadline;

    /// <summary>The request's ID, unique within its link.</summary>
    internal uint Id { get; set; }

    /// <summary>The connection to which the request is assigned; null while it waits for one.</summary>
    internal LinkConnection? Connection { get; set; }

    /// <inheritdoc/>
    public FrameContent WriteTo(IBufferWriter<byte> output)
    {
        if (Task.IsCompleted || Interlocked.CompareExchange(ref _state, StateSent, StateQueued) != StateQueued)
        {
            return FrameContent.None;
        }

        // Tell the peer how much time remains. If the deadline has already passed, the timeout is 0, and the local deadline timer is about
        // to fail the request.
        var timeoutMs = (uint)Math.Min(Math.Ceiling(deadline.Remaining(time).TotalMilliseconds), uint.MaxValue);
        FrameCodec.Write(output, FrameKind.Request, Id, timeoutMs, _message);
        return urgency == RequestPriority.Client ? FrameContent.ReplicaRequest : FrameContent.Request;
    }

    /// <summary>Prevents the request from being sent. Returns false if it was already written, so the peer may have received it.</summary>
    internal bool TryWithdraw()
    {
        var previous = Interlocked.CompareExchange(ref _state, StateWithdrawn, StateQueued);
        if (previous == StateQueued)
        {
            // The request stays in the send queue for as long as the peer does not read, but no longer counts towards the link's limit.
            _message = default;
        }

        return previous != StateSent;
    }

    /// <summary>Registers a callback that cancels the request on its link when the token is cancelled.</summary>
    internal void RegisterCancellation(OutboundLink link, CancellationToken cancellationToken)
    {
        if (!cancellationToken.CanBeCanceled)
        {
            return;
        }

        _cancellation = cancellationToken.UnsafeRegister(
            static (state, token) =>
            {
                var (link, request) = ((OutboundLink, LinkRequest))state!;
                link.Cancel(request, token);
            },
            (link, this));
        if (Task.IsCompleted)
        {
            _cancellation.Unregister();
        }
    }

    internal void Complete(PeerResponse response)
    {
        _cancellation.Unregister();
        TrySetResult(response);
    }
}
