using System.IO.Pipelines;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Links;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// A connection's buffers come from a process-wide pool. A buffer must not be returned while a frame is being written into it, or that
/// write would corrupt the data of the next user.
/// </summary>
public class BufferReturnTests
{
    private static readonly ReadReplica SomeRead = new(Key.FromText("key"));

    [Fact]
    public async Task Outbound_link_releases_its_buffers_only_after_its_pending_write_completes()
    {
        using var server = new PeerServer(ReplicaMerged.Instance);
        var carrier = new WatchedCarrier(server.Carrier);
        using var client = server.Client(carrier: carrier);
        Assert.IsType<ReplicaMerged>(await client.RequestAsync(SomeRead));
        var output = carrier.Link!.Watched;

        output.HoldNextWrite();
        _ = client.RequestAsync(SomeRead);
        await output.Held;
        server.Carrier.BreakAll();

        Assert.False(await carrier.Link.WasWritingWhenDisposed);
    }

    [Fact]
    public async Task Inbound_link_returns_buffers_only_after_its_last_write()
    {
        // Respond asynchronously. A synchronous response is written on the reading thread, which then could not notice the broken
        // connection until the write had finished.
        var response = new TaskCompletionSource<PeerResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var server = new PeerServer((_, _) => response.Task);
        using var broken = new CancellationTokenSource();
        var toServer = new Pipe();
        var toClient = new Pipe();
        var input = new WatchedReader(toServer.Reader, () => server.Handled > 0);
        var output = new WatchedWriter(toClient.Writer);
        var served = server.Links.ServeAsync(new DuplexPipe(input, output), "a test", broken.Token);
        var client = new DuplexPipe(toClient.Reader, toServer.Writer);
        await LinkHandshake.OpenAsync(
            client, new LinkIdentity(PeerServer.ClientId, PeerServer.Cluster, null), PeerServer.ServerId, CancellationToken.None);

        output.HoldNextWrite();
        FrameCodec.Write(client.Output, FrameKind.Request, id: 1, timeoutMs: 60_000, SomeRead.Encode());
        await client.Output.FlushAsync();
        await input.ReadAgain;
        // Complete the response on another thread, because the completing thread may run the write and block in it.
        _ = Task.Run(() => response.SetResult(ReplicaMerged.Instance));
        await output.Held;
        await broken.CancelAsync();
        await served;

        Assert.False(output.IsBeingWrittenTo);
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class WatchedCarrier(ILinkCarrier inner) : ILinkCarrier
    {
        internal WatchedLink? Link { get; private set; }

        public async Task<ICarrierConnection> ConnectAsync(string peerId, Uri address, CancellationToken cancellationToken)
        {
            Link = new WatchedLink(await inner.ConnectAsync(peerId, address, cancellationToken));
            return Link;
        }
    }

    private sealed class WatchedLink(ICarrierConnection inner) : ICarrierConnection
    {
        private readonly TaskCompletionSource<bool> _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public PipeReader Input => inner.Input;

        public PipeWriter Output => Watched;

        internal WatchedWriter Watched { get; } = new(inner.Output);

        internal Task<bool> WasWritingWhenDisposed => _disposed.Task;

        public ValueTask DisposeAsync()
        {
            _disposed.TrySetResult(Watched.IsBeingWrittenTo);
            Watched.Release();
            return inner.DisposeAsync();
        }
    }

    /// <summary>Signals when the server has received a request and has started to read the next one.</summary>
    private sealed class WatchedReader(PipeReader inner, Func<bool> hasReceivedRequest) : PipeReader
    {
        private readonly TaskCompletionSource _readAgain = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task ReadAgain => _readAgain.Task;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            if (hasReceivedRequest())
            {
                _readAgain.TrySetResult();
            }

            return inner.ReadAsync(cancellationToken);
        }

        public override bool TryRead(out ReadResult result) => inner.TryRead(out result);

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }

    /// <summary>
    /// A pipe writer that a test can make block in the middle of a write, between <c>GetSpan</c> and <c>Advance</c>, until the pending
    /// flush is cancelled.
    /// </summary>
    private sealed class WatchedWriter(PipeWriter inner) : PipeWriter
    {
        private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private volatile bool _isHolding;

        internal Task Held => _held.Task;

        internal bool IsBeingWrittenTo { get; private set; }

        public override void Advance(int bytes)
        {
            inner.Advance(bytes);
            IsBeingWrittenTo = false;
        }

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0)
        {
            IsBeingWrittenTo = true;
            if (_isHolding)
            {
                _held.TrySetResult();
                SpinWait.SpinUntil(() => !_isHolding, TestTimeout.Max);
            }

            return inner.GetSpan(sizeHint);
        }

        public override void CancelPendingFlush()
        {
            inner.CancelPendingFlush();
            Release();
        }

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            inner.FlushAsync(cancellationToken);

        internal void HoldNextWrite() => _isHolding = true;

        internal void Release() => _isHolding = false;
    }
}
