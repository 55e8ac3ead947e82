using System.Net.Sockets;

namespace DaprDynamo.Client.Errors;

/// <summary>Classifies the exceptions of HTTP handlers.</summary>
internal static class ConnectionFailures
{
    /// <summary>Whether the exception reports a connection that could not be established, or was lost.</summary>
    internal static bool Includes(Exception failure) => failure is HttpRequestException or IOException or SocketException;

    /// <summary>Returns why a TLS handshake has failed, which only the innermost exception says; null for any other failure.</summary>
    internal static string? DescribeTlsFailure(Exception failure) =>
        failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            ? $"The TLS handshake failed: {failure.GetBaseException().Message.TrimEnd('.')}."
            : null;

    /// <summary>Whether the exception shows that no connection was established, so that the request cannot have reached a node.</summary>
    internal static bool OccurredBeforeSending(Exception? failure) => failure switch
    {
        HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError,
        } => true,

        // This combination of exceptions means that SocketsHttpHandler.ConnectTimeout has elapsed, so no connection was established.
        OperationCanceledException { InnerException: TimeoutException } => true,

        // SocketsHttpHandler does not wrap this. It fails to read the peer's address if a dying node has just reset the new connection.
        SocketException { SocketErrorCode: SocketError.NotConnected } => true,
        _ => false,
    };
}
