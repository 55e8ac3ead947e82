using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Connections;
using DaprDynamo.Core.Ring;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Links;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// Opens node-to-node connections (links) directly over TCP. Members know only each other's public HTTP addresses, so this class first asks
/// the peer over HTTP which TCP port to use. It asks before every connection, because the port may change when the peer restarts.
/// </summary>
/// <param name="createHandler">Creates the handler of one HTTP request for a peer port.</param>
/// <param name="options">The transport's limits and timeouts.</param>
/// <param name="tls">The TLS settings for peers whose port uses TLS.</param>
public sealed partial class TcpCarrier(Func<SocketsHttpHandler> createHandler, TransportOptions options, PeerTls tls)
    : ILinkCarrier, IDisposable
{
    private const int MaxResponseSizeBytes = 4 * 1024;
    private const int MaxErrorDetailLength = 500;

    private readonly SocketConnectionContextFactory _connectionFactory = new(
        // Run continuations inline on the socket's I/O thread. That is safe, because the loop that receives responses only completes tasks
        // and never blocks.
        new SocketConnectionFactoryOptions { UnsafePreferInlineScheduling = true }, NullLogger.Instance);

    private volatile bool _hasUsedTls;

    /// <summary>Whether this node requires TLS, or has tried to connect to a peer that uses it.</summary>
    public bool UsesTls => tls.IsTlsRequired || _hasUsedTls;

    /// <inheritdoc/>
    public async Task<ICarrierConnection> ConnectAsync(string peerId, Uri address, CancellationToken cancellationToken)
    {
        var peer = await GetPeerPortAsync(peerId, address, cancellationToken).ConfigureAwait(false);
        if (NodeId.IsValid(peerId) && peer.NodeId != peerId)
        {
            throw new LinkRejectedException(
                new PeerFailure(PeerFailureKind.Unreachable, $"{address} belongs to {peer.NodeId}, not to {peerId}."));
        }

        if (tls.IsTlsRequired && !peer.HasTls)
        {
            throw CreateTlsRejection(new($"{peerId} does not use TLS, but this node requires it (Dynamo:PeerTlsOnly)."));
        }

        var socket = await ConnectAsync(address.DnsSafeHost, peer.Port, cancellationToken).ConfigureAwait(false);
        return peer.HasTls
            ? await AuthenticateAsync(peerId, HostNameOf(address), socket, cancellationToken).ConfigureAwait(false)
            : new TcpLink(_connectionFactory.Create(socket));
    }

    /// <inheritdoc/>
    public void Dispose() => _connectionFactory.Dispose();

    /// <summary>Creates the rejection for any failure of TLS. <see cref="TlsProbe"/> recognizes it by its inner exception.</summary>
    private static LinkRejectedException CreateTlsRejection(AuthenticationException cause) =>
        new(new PeerFailure(PeerFailureKind.Unreachable, cause.Message), isUnexpectedPeer: true, inner: cause);

    private static LinkRejectedException RejectCertificate(string peerId, string host, Exception cause) =>
        CreateTlsRejection(new($"The TLS certificate of {peerId} at {host} was rejected: {cause.GetBaseException().Message}", cause));

    private async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellationToken)
    {
        Socket? socket = null;
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(options.ConnectTimeoutMs);
            socket = await HappyEyeballs.Default.ConnectAsync(new DnsEndPoint(host, port), timeout.Token).ConfigureAwait(false);
            LinkSocket.EnableKeepAlive(socket);
            return socket;
        }
        catch (Exception failure)
        {
            socket?.Dispose();
            if (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                throw new IOException($"The connection timed out after {options.ConnectTimeoutMs} ms.", failure);
            }

            throw;
        }
    }

    private async Task<ICarrierConnection> AuthenticateAsync(string peerId, string host, Socket socket, CancellationToken cancellationToken)
    {
        _hasUsedTls = true;
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await stream.AuthenticateAsClientAsync(tls.ClientOptionsForHost(host), cancellationToken).ConfigureAwait(false);
            return new TlsLink(stream);
        }
        catch (Exception failure)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            if (failure is AuthenticationException)
            {
                throw RejectCertificate(peerId, host, failure);
            }

            throw;
        }
    }

    private async Task<PeerPort> GetPeerPortAsync(string peerId, Uri address, CancellationToken cancellationToken)
    {
        if (address.Scheme == Uri.UriSchemeHttps)
        {
            _hasUsedTls = true;
        }

        // The certificate of the client port usually has the same CA as that of the peer port. A handler cannot change its CAs after its
        // first request, so each request has its own.
        using var handler = createHandler();
        handler.SslOptions = new() { CertificateChainPolicy = tls.NewChainPolicy(), AllowTlsResume = false };
        using var http = new HttpMessageInvoker(handler, disposeHandler: false);
        try
        {
            return await RequestPeerPortAsync(http, peerId, address, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException failure) when (failure.InnerException is AuthenticationException cause)
        {
            throw RejectCertificate(peerId, $"{HostNameOf(address)}:{address.Port}", cause);
        }
    }

    private static async Task<PeerPort> RequestPeerPortAsync(
        HttpMessageInvoker http, string peerId, Uri address, CancellationToken cancellationToken)
    {
        // Do not reuse connections: a firewall may have expired an idle one and would then drop its packets silently.
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(address, PeerPort.Path))
        {
            Headers = { ConnectionClose = true, Host = address.UserInfo.Length > 0 ? $"{HostNameOf(address)}:{address.Port}" : null },
        };
        using var response = await http.SendAsync(request, cancellationToken).ConfigureAwait(false);
        var body = await ReadBodyUpToLimitAsync(response.Content, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode == HttpStatusCode.OK
            && ParseJsonOrNull(body, PeerPortJson.Default.PeerPort) is { Port: > 0 and <= IPEndPoint.MaxPort } peer)
        {
            return peer;
        }

        // Include the response's "detail" text in the error message only if it is short and has no control characters, because the
        // responder is untrusted.
        var detail = ParseJsonOrNull(body, PeerPortJson.Default.ProblemBody)?.Detail;
        var reason = detail is { Length: > 0 and <= MaxErrorDetailLength } && !detail.Any(char.IsControl) ? $" Details: {detail}" : "";
        throw new LinkRejectedException(
            new PeerFailure(PeerFailureKind.Unreachable,
                $"Expected {peerId} at {address}, but the response (HTTP {(int)response.StatusCode}) does not appear to come from a "
                + $"DaprDynamo node.{reason}")
            {
                // Conclude that the address belongs to another service only for status 404 or 405. Any other status may come from a proxy
                // in front of a real node.
                IsFromNonNodeService = response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed,
            },
            isUnexpectedPeer: true);
    }

    /// <summary>
    /// Returns the host name for the Host header and for certificate validation. When discovery resolves a seed's DNS name to an IP
    /// address, it keeps the name in the URI's user info (<c>http://name@ip</c>). That name is returned if present, and otherwise the URI's
    /// host.
    /// </summary>
    private static string HostNameOf(Uri address) => address.UserInfo is { Length: > 0 } name ? name : address.DnsSafeHost;

    /// <summary>Reads a bounded prefix of the body, because a service that is not a node may send an endless response.</summary>
    private static async Task<ReadOnlyMemory<byte>> ReadBodyUpToLimitAsync(HttpContent content, CancellationToken cancellationToken)
    {
        var start = new byte[MaxResponseSizeBytes];
        var stream = await content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            var sizeBytes = await stream.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false);
            return start.AsMemory(0, sizeBytes);
        }
    }

    /// <summary>Parses a JSON response; null if it is malformed.</summary>
    private static T? ParseJsonOrNull<T>(ReadOnlyMemory<byte> json, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json.Span, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The problem details (RFC 9457) with which a node rejects the request for its peer port.</summary>
    private sealed record ProblemBody(string? Detail);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(PeerPort))]
    [JsonSerializable(typeof(ProblemBody))]
    private sealed partial class PeerPortJson : JsonSerializerContext;

    private sealed class TcpLink(ConnectionContext connection) : ICarrierConnection
    {
        public PipeReader Input => connection.Transport.Input;

        public PipeWriter Output => connection.Transport.Output;

        public ValueTask DisposeAsync()
        {
            connection.Abort();
            return connection.DisposeAsync();
        }
    }
}
