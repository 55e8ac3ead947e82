namespace DaprDynamo.Transport.Configuration;

/// <summary>The limits and timeouts of links between nodes.</summary>
public sealed record TransportOptions
{
    /// <summary>The maximum number of requests in flight on one link. Further requests fail immediately.</summary>
    public int MaxRequestsInFlight { get; init; } = 4096;

    /// <summary>
    /// The maximum total size of the requests in flight on one link, in bytes, so that a hung peer cannot exhaust memory. A larger request
    /// is allowed if it is the only one.
    /// </summary>
    public int MaxSizeBytesInFlight { get; init; } = 64 * 1024 * 1024;

    /// <summary>The size of the requests in progress on all inbound links, in bytes, above which large ones are rejected.</summary>
    public long MaxReceivedSizeBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>The size of unsent responses, in bytes, above which a link stops reading the peer's requests.</summary>
    public int MaxUnsentResponsesSizeBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The maximum size of a request or response, in bytes. It must fit several siblings of 1 MiB each.</summary>
    public int MaxBodySizeBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The timeout for opening a TCP connection, in milliseconds.</summary>
    public int ConnectTimeoutMs { get; init; } = 1000;

    /// <summary>
    /// The timeout for connecting and completing the handshake, in milliseconds. It is long, so that a peer that was paused can resume the
    /// handshake.
    /// </summary>
    public int HandshakeTimeoutMs { get; init; } = 10_000;

    /// <summary>
    /// How long a stopping node waits for its peers to close their links, in milliseconds. A hung peer never closes them.
    /// </summary>
    public int StopTimeoutMs { get; init; } = 2000;

    /// <summary>
    /// The maximum back-off before reconnecting to an unreachable peer, in milliseconds. It is shorter than the default heartbeat interval,
    /// so that the next heartbeat finds a peer that has recovered.
    /// </summary>
    public int MaxRetryDelayMs { get; init; } = 250;

    /// <summary>
    /// If a request times out on a connection that has received nothing for this many milliseconds, new requests use a new connection.
    /// </summary>
    public int UnresponsiveAfterMs { get; init; } = 3000;
}
