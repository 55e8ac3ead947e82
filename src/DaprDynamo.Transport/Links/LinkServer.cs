using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Pipelines;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Protocol;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// Accepts connections from other nodes (links). It runs the handshake on each connection, and then serves the peer's requests.
/// </summary>
/// <param name="handler">Executes the requests.</param>
/// <param name="self">The local node's identity.</param>
/// <param name="options">The transport's limits and timeouts.</param>
/// <param name="time">The clock for deadlines.</param>
/// <param name="logger">Receives warnings about rejected peers.</param>
public sealed class LinkServer(
    IPeerRequestHandler handler, LinkIdentity self, TransportOptions options, TimeProvider time, ILogger<LinkServer> logger) : IDisposable
{
    private readonly ConcurrentDictionary<InboundLink, bool> _links = new();
    private readonly MemoryBudget _requestsInFlight = new(options.MaxReceivedSizeBytes, InboundLink.MaxSmallRequestSizeBytes, time);
    private readonly AlertLog _alerts = new(time, logger);
    private CancellationTokenSource _aborted = new(Timeout.InfiniteTimeSpan, time);
    private volatile bool _isStopping;

    /// <summary>Serves a connection until it ends.</summary>
    /// <param name="pipe">The connection.</param>
    /// <param name="from">The remote address or app ID, for the log.</param>
    /// <param name="closed">Signals that the connection has closed.</param>
    /// <returns>
    /// True if the link ended gracefully. Otherwise the caller must abort the connection, because a hung peer would never read the
    /// remaining data and would keep it open.
    /// </returns>
    public async Task<bool> ServeAsync(IDuplexPipe pipe, string from, CancellationToken closed)
    {
        // Clear the current trace context. A connection lasts for days, so its requests must not become part of the trace that opened it.
        Activity.Current = null;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(closed, Volatile.Read(ref _aborted).Token);
        try
        {
            if (await AcceptAsync(pipe, from, ended.Token).ConfigureAwait(false) is not var (hello, token))
            {
                return true;
            }

            using var use = token?.BeginUse(hello.Sender);
            using var endedOrRevoked = CancellationTokenSource.CreateLinkedTokenSource(ended.Token, token?.Revoked ?? default);
            var link = new InboundLink(handler, hello, pipe, options, _requestsInFlight, time, logger);
            _links[link] = true;
            try
            {
                if (_isStopping)
                {
                    link.SendGoAway();
                }

                await link.RunAsync(endedOrRevoked.Token).ConfigureAwait(false);
                return true;
            }
            finally
            {
                _links.TryRemove(link, out _);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or InvalidDataException)
        {
            // Log at debug level only: the peer crashed, disconnected or is not a DaprDynamo node, and none of these is a fault of this
            // node.
            logger.LogDebug("A connection from {Peer} ended: {Reason}", from, error.Message);
            return false;
        }
    }

    /// <summary>Closes the links, and rejects new ones, because this node is stopping.</summary>
    public void Stop()
    {
        _isStopping = true;
        CloseLinks();
    }

    /// <summary>
    /// Asks all peers to send no new requests on their current links, and to close them after the last response. It aborts the links that
    /// remain after <see cref="TransportOptions.StopTimeoutMs"/>.
    /// </summary>
    public void CloseLinks()
    {
        // The previous source is left to the garbage collector, because its links use it until its timer has fired.
        Interlocked.Exchange(ref _aborted, new(Timeout.InfiniteTimeSpan, time)).CancelAfter(options.StopTimeoutMs);
        foreach (var link in _links.Keys)
        {
            link.SendGoAway();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _aborted.Dispose();

    private async Task<(Hello Hello, LinkToken? Token)?> AcceptAsync(IDuplexPipe pipe, string from, CancellationToken closed)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.HandshakeTimeoutMs), time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, closed);
        var (hello, token, rejection) = await LinkHandshake.AcceptAsync(pipe, self, _isStopping, linked.Token).ConfigureAwait(false);
        switch (rejection?.Reason)
        {
            case null:
                _alerts.Resolve(hello.Sender);
                return (hello, token);
            case Refusal.Types.Reason.Token:
                _alerts.Warn(
                    "token",
                    $"Rejected a connection from {from}: its cluster token is missing or wrong. "
                    + "All nodes need the same Dynamo:ClusterToken.");
                break;
            case Refusal.Types.Reason.Cluster:
                _alerts.Warn(
                    hello.Sender,
                    $"Rejected {hello.Sender}: it belongs to the cluster {hello.Cluster}, but this node belongs to {self.Cluster}. "
                    + "ClusterName, Partitions and Replicas must be the same on all nodes.");
                break;
            case Refusal.Types.Reason.Version:
                _alerts.Warn(hello.Sender, $"Rejected {hello.Sender}: {rejection.Detail}");
                break;
        }

        return null;
    }
}
