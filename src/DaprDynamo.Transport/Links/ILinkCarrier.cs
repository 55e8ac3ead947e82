using System.IO.Pipelines;

namespace DaprDynamo.Transport.Links;

/// <summary>Opens the byte streams for node-to-node connections (links): TCP connections, or gRPC streams through Dapr.</summary>
public interface ILinkCarrier
{
    /// <summary>Opens a connection to a peer.</summary>
    /// <param name="peerId">The peer's node ID, or the seed's name if the ID is not known yet.</param>
    /// <param name="address">The peer's advertised address.</param>
    /// <exception cref="LinkRejectedException">The connection was rejected for a known reason.</exception>
    /// <exception cref="IOException">The connection failed. Any other exception means the same.</exception>
    Task<ICarrierConnection> ConnectAsync(string peerId, Uri address, CancellationToken cancellationToken);

    /// <summary>
    /// Converts a transport-specific exception from the handshake, such as a gRPC status, into a <see cref="LinkRejectedException"/> that
    /// explains it; null if the exception is not recognized.
    /// </summary>
    LinkRejectedException? TranslateFailure(string peerId, Exception failure) => null;
}

/// <summary>A connection opened by an <see cref="ILinkCarrier"/>. Disposing of it closes it.</summary>
public interface ICarrierConnection : IDuplexPipe, IAsyncDisposable;
