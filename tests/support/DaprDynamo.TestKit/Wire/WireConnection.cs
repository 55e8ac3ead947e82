using System.Buffers;
using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;

namespace DaprDynamo.TestKit.Wire;

/// <summary>
/// A raw HTTP/1.1 connection that sends exactly the given bytes. It serves for requests that an HTTP client would reject or normalize, and
/// as a low-overhead client for benchmarks.
/// </summary>
public sealed class WireConnection : IDisposable
{
    private const int FirstBufferSizeBytes = 16 * 1024;

    private readonly Socket _socket;
    private byte[] _buffer = new byte[FirstBufferSizeBytes];
    private int _start;
    private int _end;

    private WireConnection(Socket socket) => _socket = socket;

    /// <summary>Whether another request can be sent: the last response was delimited, and the server keeps the connection open.</summary>
    public bool IsReusable { get; private set; } = true;

    /// <summary>Connects to the host and port of an address.</summary>
    public static async Task<WireConnection> OpenAsync(Uri address, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(address);
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(new IPEndPoint(IPAddress.Parse(address.Host), address.Port), cancellation);
            return new WireConnection(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Sends the bytes unchanged.</summary>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        while (bytes.Length > 0)
        {
            bytes = bytes[await _socket.SendAsync(bytes, SocketFlags.None, cancellation)..];
        }
    }

    /// <summary>Reads the next response, skipping informational (1xx) ones.</summary>
    /// <param name="isHeadRequest">Whether the request was a HEAD, whose response has no body regardless of its headers.</param>
    /// <exception cref="EndOfStreamException">The server closed the connection before the response was complete.</exception>
    public async Task<WireReply> ReadAsync(bool isHeadRequest, CancellationToken cancellation)
    {
        while (true)
        {
            var head = await TakeThroughAsync("\r\n\r\n"u8.ToArray(), cancellation);
            var (status, length, chunked, closes) = Describe(head);
            if (status is >= 100 and < 200)
            {
                continue; // 100 Continue precedes the final response.
            }

            IsReusable = !closes;
            var hasBody = !isHeadRequest && status is not (204 or 304);
            var body = hasBody ? await TakeBodyAsync(length, chunked, cancellation) : [];
            return new WireReply(status, head, body);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    private static (int Status, int? Length, bool Chunked, bool Closes) Describe(byte[] bytes)
    {
        var head = WireHead.Parse(bytes);
        return (head.Status, head.ContentLength, head.Chunked, head.Closes);
    }

    private Task<byte[]> TakeBodyAsync(int? length, bool isChunked, CancellationToken cancellation)
    {
        if (isChunked)
        {
            return TakeChunksAsync(cancellation);
        }

        return length is { } count ? TakeAsync(count, cancellation) : TakeRestAsync(cancellation);
    }

    private async Task<byte[]> TakeChunksAsync(CancellationToken cancellation)
    {
        var lineEnd = "\r\n"u8.ToArray();
        var body = new ArrayBufferWriter<byte>();
        while (true)
        {
            var size = await TakeThroughAsync(lineEnd, cancellation);
            if (!Utf8Parser.TryParse(size, out int count, out _, 'x'))
            {
                throw new IOException("A chunk of the response has no size.");
            }

            body.Write(await TakeAsync(count, cancellation));
            await TakeAsync(lineEnd.Length, cancellation);
            if (count == 0)
            {
                return body.WrittenSpan.ToArray();
            }
        }
    }

    private async Task<byte[]> TakeRestAsync(CancellationToken cancellation)
    {
        IsReusable = false;
        while (await FillAsync(cancellation))
        {
            // A body without a length or chunks ends when the server closes the connection.
        }

        return Take(_end - _start);
    }

    private async Task<byte[]> TakeThroughAsync(byte[] mark, CancellationToken cancellation)
    {
        while (true)
        {
            var at = _buffer.AsSpan(_start, _end - _start).IndexOf(mark);
            if (at >= 0)
            {
                return Take(at + mark.Length);
            }

            await FillOrThrowAsync(cancellation);
        }
    }

    private async Task<byte[]> TakeAsync(int count, CancellationToken cancellation)
    {
        while (_end - _start < count)
        {
            await FillOrThrowAsync(cancellation);
        }

        return Take(count);
    }

    private byte[] Take(int count)
    {
        var taken = _buffer.AsSpan(_start, count).ToArray();
        _start += count;
        return taken;
    }

    private async Task FillOrThrowAsync(CancellationToken cancellation)
    {
        if (!await FillAsync(cancellation))
        {
            IsReusable = false;
            throw new EndOfStreamException(
                $"The server closed the connection before the response was complete ({_end - _start} bytes are buffered).");
        }
    }

    private async Task<bool> FillAsync(CancellationToken cancellation)
    {
        if (_start == _end)
        {
            _start = 0;
            _end = 0;
        }
        else if (_end == _buffer.Length && _start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        if (_end == _buffer.Length)
        {
            Array.Resize(ref _buffer, _buffer.Length * 2);
        }

        var read = await _socket.ReceiveAsync(_buffer.AsMemory(_end), SocketFlags.None, cancellation);
        _end += read;
        return read > 0;
    }
}
