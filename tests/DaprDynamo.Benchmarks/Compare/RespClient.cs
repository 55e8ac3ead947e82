using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>A client of a store that speaks the Redis protocol.</summary>
internal sealed class RespClient(int port, int number, int keys, string value) : ICounterClient
{
    private readonly Socket _socket = Connect(port);
    private readonly byte[] _buffer = new byte[value.Length + 64];
    private readonly byte[] _found = Encoding.ASCII.GetBytes($"${value.Length}\r\n{value}\r\n");
    private int _next;

    /// <inheritdoc/>
    public async Task CreateKeysAsync()
    {
        for (var key = 0; key < keys; key++)
        {
            if (await PutAsync() != 200)
            {
                throw new InvalidOperationException("A key was not written.");
            }
        }
    }

    /// <inheritdoc/>
    public Task<int> PutAsync() => SendAsync("+OK\r\n"u8.ToArray(), "SET", NextKey(), value);

    /// <inheritdoc/>
    public Task<int> GetAsync() => SendAsync(_found, "GET", NextKey());

    /// <inheritdoc/>
    public Task<int> IncrementAsync() => SendAsync(":"u8.ToArray(), "INCR", "counter");

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    private static Socket Connect(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private string NextKey() => $"load/{number}/{_next++ % keys}";

    private async Task<int> SendAsync(byte[] expected, params string[] words)
    {
        var request = new StringBuilder().Append(CultureInfo.InvariantCulture, $"*{words.Length}\r\n");
        foreach (var word in words)
        {
            request.Append(CultureInfo.InvariantCulture, $"${word.Length}\r\n{word}\r\n");
        }

        await _socket.SendAsync(Encoding.ASCII.GetBytes(request.ToString()));
        var received = 0;
        while (received < expected.Length || _buffer[received - 1] != '\n')
        {
            var more = await _socket.ReceiveAsync(_buffer.AsMemory(received));
            received += more;
            if (more == 0 || !_buffer.AsSpan(0, received).StartsWith(expected.AsSpan(0, Math.Min(received, expected.Length))))
            {
                return RequestStatistics.NoResponseStatus;
            }
        }

        return 200;
    }
}
