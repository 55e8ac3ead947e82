using System.Collections.Concurrent;
using System.Diagnostics;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Frames;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// Sends requests to peers. It keeps two links (multiplexed connections) to each peer, one for background transfers and one for everything
/// else, so that the transfers do not delay client requests and heartbeats.
/// </summary>
/// <param name="carrier">Opens the connections.</param>
/// <param name="self">The local node's identity.</param>
/// <param name="options">The transport's limits and timeouts.</param>
/// <param name="time">The clock for deadlines.</param>
/// <param name="logger">Receives warnings when a peer rejects this node.</param>
/// <param name="notReadyReason">Supplies <see cref="NotReadyReason"/>. Omit it if the carrier is always ready.</param>
/// <param name="outageReason">Supplies <see cref="OutageReason"/>. Omit it if the carrier needs no other process.</param>
public sealed class PeerLinks(
    ILinkCarrier carrier,
    LinkIdentity self,
    TransportOptions options,
    TimeProvider time,
    ILogger<PeerLinks> logger,
    Func<string?>? notReadyReason = null,
    Func<string?>? outageReason = null) : IReplicaTransport, IDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<LinkKey, OutboundLink> _links = new();
    private readonly RejectionLog _rejectionLog = new(new AlertLog(time, logger));

    /// <inheritdoc/>
    public string? NotReadyReason => notReadyReason?.Invoke();

    /// <inheritdoc/>
    public string? OutageReason => outageReason?.Invoke();

    /// <summary>The counters of sent requests.</summary>
    public PeerTraffic Traffic { get; } = new();

    /// <inheritdoc/>
    public Task<PeerResponse> SendAsync(MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<PeerResponse>(cancellationToken);
        }

        if (NotReadyReason is { } reason)
        {
            return Task.FromResult<PeerResponse>(new PeerFailure(PeerFailureKind.Unreachable, reason) { WasNeverSent = true });
        }

        if (request is CoordinateOperation && Activity.Current is { IdFormat: ActivityIdFormat.W3C, Id: { } id })
        {
            // Attach the trace context to a forwarded client operation. Other requests omit it, because the peer creates no span for them.
            request = request with { TraceParent = id };
        }

        var pending = new LinkRequest(request.Encode(), request.Priority, deadline, time);
        var link = LinkTo(target, request.Priority == RequestPriority.Background);
        var failure = link.Send(pending);
        if (failure is not null)
        {
            return Task.FromResult<PeerResponse>(failure);
        }

        pending.RegisterCancellation(link, cancellationToken);
        return pending.Task;
    }

    /// <summary>Closes the connections after their requests in flight. Later requests open new ones.</summary>
    public void CloseLinks()
    {
        foreach (var link in _links.Values)
        {
            link.Drain();
        }
    }

    /// <summary>Closes the connections. Requests in flight fail.</summary>
    public void Dispose()
    {
        foreach (var link in _links.Values)
        {
            link.Dispose();
        }
    }

    private OutboundLink LinkTo(MemberRecord target, bool isForBackground) =>
        _links.TryGetValue(new(target.NodeId, target.Address, isForBackground), out var link)
            ? link
            : AddLink(target.NodeId, target.Address, isForBackground);

    private OutboundLink AddLink(string nodeId, Uri address, bool isForBackground)
    {
        // Evict idle links whenever one is added, so that links to departed or moved members do not accumulate.
        foreach (var (key, old) in _links.Where(pair => pair.Value.IsIdleFor(IdleTimeout)))
        {
            _links.TryRemove(key, out _);
            old.Dispose();
        }

        return _links.GetOrAdd(
            new(nodeId, address, isForBackground),
            key => new OutboundLink(nodeId, options, time, cancellationToken => ConnectAsync(nodeId, address, cancellationToken)));
    }

    private async Task<LinkConnection> ConnectAsync(string nodeId, Uri address, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.HandshakeTimeoutMs), time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        ICarrierConnection? connection = null;
        try
        {
            connection = await carrier.ConnectAsync(nodeId, address, linked.Token).ConfigureAwait(false);
            var (features, tokenReplaced) = await LinkHandshake.OpenAsync(connection, self, nodeId, linked.Token).ConfigureAwait(false);
            _rejectionLog.OnConnected(nodeId);
            return new LinkConnection(connection, features, options, Traffic, time) { TokenReplaced = tokenReplaced };
        }
        catch (Exception failure)
        {
            if (connection is not null)
            {
                await connection.DisposeAsync().ConfigureAwait(false);
            }

            if ((failure as LinkRejectedException ?? carrier.TranslateFailure(nodeId, failure)) is { } rejection)
            {
                throw LogRejection(nodeId, rejection);
            }

            if (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                throw new IOException($"The handshake timed out after {options.HandshakeTimeoutMs} ms.", failure);
            }

            throw;
        }
    }

    private LinkRejectedException LogRejection(string nodeId, LinkRejectedException rejection)
    {
        if (rejection.IsUnexpectedPeer)
        {
            _rejectionLog.LogUnexpectedPeer(nodeId, rejection.Message);
        }
        else if (rejection.Failure.Kind == PeerFailureKind.Refused)
        {
            _rejectionLog.LogRejection(nodeId, rejection.Message);
            return new LinkRejectedException(rejection.Failure with { IsLogged = true }, rejection.Message, inner: rejection);
        }

        return rejection;
    }

    private readonly record struct LinkKey(string NodeId, Uri Address, bool IsForBackground)
    {
        // Leave out the address, because every request looks up its link, and hashing a URI is slow. A node rarely has two addresses.
        public override int GetHashCode() => HashCode.Combine(NodeId, IsForBackground);
    }
}
