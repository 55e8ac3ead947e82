using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// The server side of the transport between nodes, with a request handler that the test supplies. Clients connect to it through in-process
/// pipes.
/// </summary>
internal sealed class PeerServer : IPeerRequestHandler, IDisposable
{
    internal const string Cluster = "test/Q16/N3";
    internal const string ClientId = "self";
    internal const string ServerId = "peer";

    internal static readonly MemberRecord Member = new(ServerId, new Uri("http://peer"), "default", MemberState.Ready, 1, 1, []);

    private readonly Func<PeerRequest, CancellationToken, Task<PeerResponse>> _handle;
    private int _handled;

    internal PeerServer(
        Func<PeerRequest, CancellationToken, Task<PeerResponse>> handle,
        TransportOptions? options = null,
        string? token = null,
        Func<LinkTokens?>? readTokens = null)
    {
        _handle = handle;
        Links = new LinkServer(
            this,
            new LinkIdentity(ServerId, Cluster, readTokens ?? (() => TokensOf(token))),
            options ?? new TransportOptions(),
            TimeProvider.System,
            NullLogger<LinkServer>.Instance);
        Carrier = new PipeCarrier(Links);
    }

    /// <summary>Creates a server that returns the same response to every request.</summary>
    internal PeerServer(PeerResponse response, TransportOptions? options = null)
        : this((_, _) => Task.FromResult(response), options)
    {
    }

    internal LinkServer Links { get; }

    internal PipeCarrier Carrier { get; }

    /// <summary>The number of requests received.</summary>
    internal int Handled => Volatile.Read(ref _handled);

    public Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _handled);
        return _handle(request, cancellationToken);
    }

    public void Dispose() => Links.Dispose();

    /// <summary>Creates the client side of the transport, as another node that connects to this server would.</summary>
    internal PeerLinks Client(
        TransportOptions? options = null,
        string cluster = Cluster,
        string? token = null,
        ILogger<PeerLinks>? logger = null,
        ILinkCarrier? carrier = null,
        TimeProvider? time = null,
        Func<LinkTokens?>? readTokens = null) =>
        new(
            carrier ?? Carrier,
            new LinkIdentity(ClientId, cluster, readTokens ?? (() => TokensOf(token))),
            options ?? new TransportOptions(),
            time ?? TimeProvider.System,
            logger ?? NullLogger<PeerLinks>.Instance);

    internal static Deadline InSeconds(double seconds) => Deadline.After(TimeSpan.FromSeconds(seconds), TimeProvider.System);

    private static LinkTokens? TokensOf(string? token) =>
        token is null ? null : new(token, [new(token, static _ => null, CancellationToken.None)], CancellationToken.None);
}

/// <summary>Lets tests send a request to the <see cref="PeerServer"/> without naming the member and deadline each time.</summary>
internal static class PeerLinksExtensions
{
    internal static Task<PeerResponse> RequestAsync(
        this PeerLinks links, PeerRequest request, double seconds = 30, CancellationToken cancellationToken = default) =>
        links.SendAsync(PeerServer.Member, request, PeerServer.InSeconds(seconds), cancellationToken);
}
