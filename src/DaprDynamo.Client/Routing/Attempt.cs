namespace DaprDynamo.Client.Routing;

/// <summary>
/// Sends a request to the attempt's node. It is called concurrently for different nodes, and returns as soon as the attempt is cancelled.
/// </summary>
internal delegate Task<SendResult> SendToNode(Attempt attempt);

/// <summary>One request in flight to one node, or in the client's queue for that node.</summary>
internal sealed class Attempt : IDisposable
{
    private readonly CancellationTokenSource _cancellation;
    private readonly TimeProvider _time;
    private volatile TaskCompletionSource? _sent;

    /// <summary>Starts the request.</summary>
    internal Attempt(NodeAddress node, bool isLast, SendToNode send, TimeProvider time, CancellationToken cancellationToken)
    {
        Node = node;
        IsLast = isLast;
        StartedAt = time.GetTimestamp();
        _time = time;
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Cancelled = _cancellation.Token;
        Completion = send(this);
    }

    internal NodeAddress Node { get; }

    /// <summary>Whether no other node remains to be tried.</summary>
    internal bool IsLast { get; }

    internal CancellationToken Cancelled { get; }

    /// <summary>When the request was sent, as a <see cref="TimeProvider"/> timestamp. Time in the queue does not count.</summary>
    internal long StartedAt { get; private set; }

    /// <summary>Completes when the request leaves the client's queue to be sent; null if it has not had to wait.</summary>
    internal Task? Sent => _sent?.Task;

    /// <summary>Whether the request waits in the client's queue, or has ended there.</summary>
    internal bool IsQueued => Sent is { IsCompleted: false };

    /// <summary>Completes with the result, even if the request fails or is cancelled.</summary>
    internal Task<SendResult> Completion { get; }

    /// <summary>Records that the request may have to wait in the client's queue, unless it has left that queue before.</summary>
    internal void OnQueued() => _sent ??= new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal void OnSent()
    {
        StartedAt = _time.GetTimestamp();
        _sent?.TrySetResult();
    }

    /// <summary>Releases an attempt that has completed.</summary>
    public void Dispose() => _cancellation.Dispose();

    /// <summary>Cancels an attempt whose result is not needed, and disposes a response that still arrives.</summary>
    internal void Abandon()
    {
        _cancellation.Cancel();
        _ = Completion.ContinueWith(
            completed =>
            {
                // Dispose the late response unless the attempt threw. Reading Exception also keeps a failure from being reported as an
                // unobserved task exception.
                if (completed.Exception is null)
                {
                    completed.Result.Response?.Dispose();
                }

                Dispose();
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }
}
