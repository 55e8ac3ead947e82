using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.ServiceDefaults.Guard;

/// <summary>
/// Limits an endpoint's connections to a share of the process's file descriptors, so that some remain for files and outbound connections. A
/// client over the limit gets a 503 response and can try another node.
/// </summary>
public sealed class ConnectionLimit
{
    // Each listening endpoint may have as many connections as the process's open file limit divided by this number. A host has up to three
    // endpoints, so at least a quarter of the limit remains for files and outbound connections.
    private const int OpenFileLimitDivisor = 4;

    // Without an open file limit, memory is what connections exhaust. Each endpoint may have one for this much of the heap's limit.
    private const int HeapBytesPerConnection = 128 * 1024;

    // A rejected connection is closed after this time, even if the client keeps sending.
    private static readonly TimeSpan RejectionTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private static readonly byte[] RejectionResponse = BuildResponse(
        """{"type":"urn:daprdynamo:problem:overloaded","title":"Service Unavailable","status":503,"detail":"""
        + "\"Too many connections are open. Nothing was changed; try again shortly, or use another node.\"}");

    private readonly int _maxConnections;
    private readonly TimeProvider _time;
    private readonly ILogger<ConnectionLimit> _logger;
    private int _openConnections;
    private long _lastWarningTimestamp;

    private ConnectionLimit(int max, TimeProvider time, ILogger<ConnectionLimit> logger)
    {
        _maxConnections = max;
        _time = time;
        _logger = logger;
    }

    /// <summary>Adds the connection limit to an endpoint.</summary>
    /// <param name="listen">The endpoint.</param>
    /// <param name="max">
    /// The maximum number of connections; null for a quarter of the open file limit, or else a limit that follows the memory.
    /// </param>
    public static void AddTo(ListenOptions listen, int? max = null)
    {
        var bound = max ?? (ProcessLimits.MaxOpenFiles / OpenFileLimitDivisor);
        bound ??= (int)(ProcessLimits.MemorySizeBytes / HeapBytesPerConnection);
        var time = listen.ApplicationServices.GetService<TimeProvider>() ?? TimeProvider.System;
        var limit = new ConnectionLimit(bound.Value, time, listen.ApplicationServices.GetRequiredService<ILogger<ConnectionLimit>>());
        listen.Use(next => connection => limit.ServeAsync(connection, next));
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            var open = Interlocked.Increment(ref _openConnections);
            if (open <= _maxConnections)
            {
                await next(connection);
                return;
            }

            LogLimitReached(connection);
            // Respond with 503 only while the connection count is at most 25% over the limit. Beyond that, close connections without a
            // response, because each one holds a file descriptor while its 503 is sent.
            if (open <= _maxConnections + (_maxConnections / 4))
            {
                await RejectAsync(connection);
            }

            connection.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref _openConnections);
        }
    }

    /// <summary>Responds with 503 if the client speaks plain HTTP/1.x. Connections with other protocols get no response.</summary>
    private async Task RejectAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(RejectionTimeout, _time);
        try
        {
            var read = await connection.Transport.Input.ReadAsync(timeout.Token);
            var isHttp = IsHttp1Request(read.Buffer);
            connection.Transport.Input.AdvanceTo(read.Buffer.End);
            if (isHttp)
            {
                await connection.Transport.Output.WriteAsync(RejectionResponse, timeout.Token);
                // Wait for the client to close the connection. Closing first could reset it and discard the response.
                read = await connection.Transport.Input.ReadAsync(timeout.Token);
                while (!read.IsCompleted)
                {
                    connection.Transport.Input.AdvanceTo(read.Buffer.End);
                    read = await connection.Transport.Input.ReadAsync(timeout.Token);
                }
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // The client disconnected, or the timeout expired.
        }
    }

    private static bool IsHttp1Request(ReadOnlySequence<byte> start)
    {
        Span<byte> verb = stackalloc byte[3];
        if (start.Length < verb.Length)
        {
            return false;
        }

        start.Slice(0, verb.Length).CopyTo(verb);
        return !verb.ContainsAnyExceptInRange((byte)'A', (byte)'Z') && !verb.SequenceEqual("PRI"u8);
    }

    private void LogLimitReached(ConnectionContext connection)
    {
        var warnedAt = Interlocked.Read(ref _lastWarningTimestamp);
        if (warnedAt != 0 && _time.GetElapsedTime(warnedAt) <= WarningInterval)
        {
            return;
        }

        // If several connections are rejected concurrently, only one of them logs.
        var isFirst = Interlocked.CompareExchange(ref _lastWarningTimestamp, _time.GetTimestamp(), warnedAt) == warnedAt;
        if (isFirst)
        {
            var remedy = ProcessLimits.MaxOpenFiles is null
                ? "give the process more memory"
                : "raise the process's open file limit (ulimit -n). The connection limit is a quarter of the open file limit";
            _logger.LogWarning(
                "Rejecting connections at {Address}: the limit of {Max} open connections was reached. To allow more, {Remedy}",
                connection.LocalEndPoint, _maxConnections, remedy);
        }
    }

    private static byte[] BuildResponse(string problem) => Encoding.ASCII.GetBytes(
        $"HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\nContent-Length: {problem.Length}\r\n"
        + $"Retry-After: 1\r\nConnection: close\r\n\r\n{problem}");
}
