using System.Xml;
using Amazon.Runtime;
using DaprDynamo.Client.Errors;

namespace DaprDynamo.Tool.Backups;

/// <summary>
/// Bounds a call of the S3 client, which has no timeout of its own, and reports its failures as I/O exceptions. A call without a response
/// is repeated on another connection, because a single silent one must not stall a follower beyond the time for its last increment.
/// </summary>
internal static class S3Request
{
    internal const int MaxAttempts = 3;

    /// <summary>How long the first attempt may get nothing. Later ones wait longer, which also covers the SDK's own retries.</summary>
    internal static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(15);

    // 0.5 Mbit/s.
    private const double MinBytesPerSecond = 62_500;

    /// <exception cref="IOException">The request failed or timed out.</exception>
    internal static Task<T> SendAsync<T>(Func<CancellationToken, Task<T>> send, CancellationToken cancellationToken) =>
        SendAsync(send, sizeBytes: 0, cancellationToken);

    /// <param name="sizeBytes">The data that the server must receive or process before it responds.</param>
    /// <exception cref="IOException">The request failed or timed out.</exception>
    internal static async Task<T> SendAsync<T>(Func<CancellationToken, Task<T>> send, long sizeBytes, CancellationToken cancellationToken)
    {
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            deadline.CancelAfter((SilenceTimeout * attempt) + TimeSpan.FromSeconds(sizeBytes / MinBytesPerSecond));
            try
            {
                return await send(deadline.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The cancellation has closed the connection.
            }
            catch (AmazonServiceException rejected) when (rejected.StatusCode != default)
            {
                throw new IOException($"S3 responded with {(int)rejected.StatusCode} {rejected.ErrorCode}: {rejected.Message}", rejected);
            }
            catch (Exception failure) when (
                failure is AmazonServiceException or AmazonClientException or HttpRequestException or TimeoutException or XmlException)
            {
                var cause = ConnectionFailures.DescribeTlsFailure(failure) ?? failure.Message;
                throw new IOException($"The request to S3 failed: {cause}", failure);
            }
        }

        throw new IOException($"S3 did not respond to {MaxAttempts} attempts.");
    }
}
