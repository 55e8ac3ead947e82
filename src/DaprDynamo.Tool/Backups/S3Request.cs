using System.Xml;
using Amazon.Runtime;

namespace DaprDynamo.Tool.Backups;

/// <summary>Bounds a call of the S3 client, which has no timeout of its own, and reports its failures as I/O exceptions.</summary>
internal static class S3Request
{
    // Covers the SDK's retries, and a part of an upload at 0.5 Mbit/s.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <exception cref="IOException">The request failed or timed out.</exception>
    internal static async Task<T> SendAsync<T>(Func<CancellationToken, Task<T>> send, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(Timeout);
        try
        {
            return await send(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"S3 did not respond within {Timeout.TotalMinutes} minutes.");
        }
        catch (AmazonServiceException rejected) when (rejected.StatusCode != default)
        {
            throw new IOException($"S3 responded with {(int)rejected.StatusCode} {rejected.ErrorCode}: {rejected.Message}", rejected);
        }
        catch (Exception failure) when (
            failure is AmazonServiceException or AmazonClientException or HttpRequestException or TimeoutException or XmlException)
        {
            throw new IOException($"The request to S3 failed: {failure.Message}", failure);
        }
    }
}
