using System.Net.Sockets;
using System.Security.Authentication;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Links;
using DaprDynamo.Transport.Protocol;
using Google.Protobuf;

namespace DaprDynamo.Transport.Carriers;

/// <summary>Finds out whether TLS would admit a new link to a peer. It disconnects before the nodes identify themselves.</summary>
public static class TlsProbe
{
    private static readonly byte[] AnonymousHello =
        new Hello { MinVersion = LinkHandshake.MinVersion, MaxVersion = LinkHandshake.MaxVersion }.ToByteArray();

    /// <summary>Connects to a peer with the current certificates and CAs.</summary>
    /// <param name="timeout">Ends the probe without a finding.</param>
    /// <returns>Why TLS prevents a link; null if it does not, or if the peer is unreachable for another reason.</returns>
    public static async Task<string?> FindFailureAsync(TcpCarrier carrier, string peerId, Uri address, CancellationToken timeout)
    {
        // A peer that is just exiting also closes the connection, so only a repeated failure counts.
        var first = await ProbeOnceAsync(carrier, peerId, address, timeout).ConfigureAwait(false);
        return first is null ? null : await ProbeOnceAsync(carrier, peerId, address, timeout).ConfigureAwait(false);
    }

    private static async Task<string?> ProbeOnceAsync(TcpCarrier carrier, string peerId, Uri address, CancellationToken timeout)
    {
        try
        {
            var connection = await carrier.ConnectAsync(peerId, address, timeout).ConfigureAwait(false);
            await using (connection.ConfigureAwait(false))
            {
                var isAdmitted = connection is not TlsLink link || await RespondsAsync(link, timeout).ConfigureAwait(false);
                return isAdmitted ? null : $"{peerId} closes the connection, as it does if the client certificate is missing or invalid.";
            }
        }
        catch (LinkRejectedException rejection) when (rejection.InnerException is AuthenticationException)
        {
            return rejection.Message;
        }
        catch (Exception failure) when (failure is IOException or SocketException or HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    // A server validates the client's certificate after the client has completed its handshake, so only a response proves acceptance.
    private static async Task<bool> RespondsAsync(TlsLink link, CancellationToken timeout)
    {
        try
        {
            FrameCodec.Write(link.Output, FrameKind.Hello, message: new EncodedMessage(AnonymousHello));
            await link.Output.FlushAsync(timeout).ConfigureAwait(false);
            var response = await link.Input.ReadAsync(timeout).ConfigureAwait(false);
            return !response.Buffer.IsEmpty;
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
