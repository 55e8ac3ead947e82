using System.Collections.Concurrent;
using System.IO.Pipelines;
using DaprDynamo.Transport.Links;
using DaprDynamo.Transport.Protocol;
using Grpc.Core;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// Opens node-to-node connections (links) as bidirectional gRPC streams through Dapr sidecars. A peer's app ID is its node ID.
/// </summary>
/// <param name="createInvoker">Creates the call invoker for an app ID.</param>
public sealed class GrpcCarrier(Func<string, CallInvoker> createInvoker) : ILinkCarrier
{
    // The header that tells the Dapr sidecar that a call is a long-lived stream. The sidecar would otherwise apply its timeouts and retries
    // to the whole stream, and disconnect it.
    private static readonly Metadata.Entry DaprStreamingHeader = new("dapr-stream", "true");

    private readonly ConcurrentDictionary<string, CallInvoker> _invokers = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public Task<ICarrierConnection> ConnectAsync(string peerId, Uri address, CancellationToken cancellationToken)
    {
        var client = new Protocol.PeerLinks.PeerLinksClient(_invokers.GetOrAdd(address.Host, createInvoker));
        return Task.FromResult<ICarrierConnection>(
            new StreamLink(client.Open([DaprStreamingHeader], cancellationToken: CancellationToken.None)));
    }

    /// <inheritdoc/>
    public LinkRejectedException? TranslateFailure(string peerId, Exception failure) =>
        failure is RpcException status ? StreamFailure.ToRejection(peerId, status) : null;

    private sealed class StreamLink : ICarrierConnection
    {
        private readonly AsyncDuplexStreamingCall<Chunk, Chunk> _call;
        private readonly ChunkReader _reader;
        private readonly ChunkWriter _writer;
        private readonly CancellationTokenSource _disposed = new();
        private readonly Task _reading;

        internal StreamLink(AsyncDuplexStreamingCall<Chunk, Chunk> call)
        {
            _call = call;
            _reader = new ChunkReader(call.ResponseStream);
            _writer = new ChunkWriter(call.RequestStream, call.RequestStream.CompleteAsync);
            _reading = _reader.RunAsync(_disposed.Token);
        }

        public PipeReader Input => _reader.Input;

        public PipeWriter Output => _writer;

        public async ValueTask DisposeAsync()
        {
            await _disposed.CancelAsync().ConfigureAwait(false);
            _call.Dispose();
            await _reading.ConfigureAwait(false);
            _disposed.Dispose();
            _writer.Dispose();
        }
    }
}
