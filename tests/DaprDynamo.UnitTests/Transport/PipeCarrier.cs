using System.Collections.Concurrent;
using System.IO.Pipelines;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Carries links over in-process pipes. A test can reject or break connections, and inspect or corrupt their bytes.</summary>
internal sealed class PipeCarrier(LinkServer server) : ILinkCarrier
{
    private readonly ConcurrentBag<PipeLink> _links = [];
    private long _sentBytes;
    private long _receivedBytes;

    /// <summary>If set, every connection attempt throws this exception.</summary>
    internal Exception? ConnectFailure { get; set; }

    /// <summary>Intercepts the bytes that the client sends to the server.</summary>
    internal Func<byte[], byte[]> InterceptSent { get; set; } = bytes => bytes;

    /// <summary>Intercepts the bytes that the server sends to the client.</summary>
    internal Func<byte[], byte[]> InterceptReceived { get; set; } = bytes => bytes;

    internal long SentBytes => Interlocked.Read(ref _sentBytes);

    internal long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    /// <summary>The number of connection attempts, including rejected ones.</summary>
    internal int Attempts { get; private set; }

    public Task<ICarrierConnection> ConnectAsync(string peerId, Uri address, CancellationToken cancellationToken)
    {
        Attempts++;
        if (ConnectFailure is not null)
        {
            throw ConnectFailure;
        }

        var link = new PipeLink(this);
        _links.Add(link);
        return Task.FromResult<ICarrierConnection>(link);
    }

    /// <summary>Breaks all open connections.</summary>
    internal void BreakAll()
    {
        foreach (var link in _links)
        {
            link.Break();
        }
    }

    private sealed class PipeLink : ICarrierConnection
    {
        private readonly Pipe _clientOutput = new();
        private readonly Pipe _serverInput = new();
        private readonly Pipe _serverOutput = new();
        private readonly Pipe _clientInput = new();
        private readonly CancellationTokenSource _broken = new();

        internal PipeLink(PipeCarrier carrier)
        {
            _ = ForwardAsync(_clientOutput.Reader, _serverInput.Writer, bytes =>
            {
                Interlocked.Add(ref carrier._sentBytes, bytes.Length);
                return carrier.InterceptSent(bytes);
            });
            _ = ForwardAsync(_serverOutput.Reader, _clientInput.Writer, bytes =>
            {
                Interlocked.Add(ref carrier._receivedBytes, bytes.Length);
                return carrier.InterceptReceived(bytes);
            });
            _ = ServeAsync(carrier.Server);
        }

        public PipeReader Input => _clientInput.Reader;

        public PipeWriter Output => _clientOutput.Writer;

        public ValueTask DisposeAsync()
        {
            Break();
            return default;
        }

        internal void Break() => _broken.Cancel();

        private async Task ServeAsync(LinkServer server)
        {
            await server.ServeAsync(new DuplexPipe(_serverInput.Reader, _serverOutput.Writer), "a test", _broken.Token);
            await _serverOutput.Writer.CompleteAsync();
            await _serverInput.Reader.CompleteAsync();
        }

        private async Task ForwardAsync(PipeReader from, PipeWriter to, Func<byte[], byte[]> change)
        {
            try
            {
                while (true)
                {
                    var read = await from.ReadAsync(_broken.Token);
                    var bytes = new byte[read.Buffer.Length];
                    System.Buffers.BuffersExtensions.CopyTo(read.Buffer, bytes);
                    from.AdvanceTo(read.Buffer.End);
                    await to.WriteAsync(change(bytes), _broken.Token);
                    if (read.IsCompleted)
                    {
                        await to.CompleteAsync();
                        return;
                    }
                }
            }
            catch (Exception) when (_broken.IsCancellationRequested)
            {
                await to.CompleteAsync(new IOException("The connection is broken."));
                await from.CompleteAsync(new IOException("The connection is broken."));
            }
        }

        private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
    }

    private LinkServer Server => server;
}
