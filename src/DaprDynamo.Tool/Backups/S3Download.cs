using System.Globalization;
using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Tool.Backups;

/// <summary>
/// Reads an object once, in ranges, so that a broken connection costs only one of them. The first range also gives the object's size, so a
/// small object needs one request.
/// </summary>
internal sealed class S3Download : AsyncReadStream
{
    private const int RangeSizeBytes = 4 * 1024 * 1024;

    private readonly IAmazonS3 _s3;
    private readonly S3Url _url;
    private byte[] _buffer = [];
    private ReadOnlyMemory<byte> _unread;
    private long _fetchedSizeBytes;
    private long _sizeBytes;

    // A request fails if the object has been replaced since the first.
    private string? _etag;

    private S3Download(IAmazonS3 s3, S3Url url) => (_s3, _url) = (s3, url);

    /// <summary>Fetches the first range.</summary>
    /// <param name="s3">The client, which the caller disposes of.</param>
    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    internal static async Task<Stream> OpenAsync(IAmazonS3 s3, S3Url url, CancellationToken cancellationToken)
    {
        var download = new S3Download(s3, url);
        try
        {
            download._unread = await download.FetchRangeAsync(cancellationToken);
        }
        catch (IOException failure) when (failure.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.NotFound })
        {
            throw new FileNotFoundException(failure.Message, failure);
        }
        catch (IOException failure) when (
            failure.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.RequestedRangeNotSatisfiable })
        {
            // The object is empty.
        }

        return download;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty && _fetchedSizeBytes < _sizeBytes)
        {
            _unread = await FetchRangeAsync(cancellationToken);
        }

        var sizeBytes = Math.Min(buffer.Length, _unread.Length);
        _unread[..sizeBytes].CopyTo(buffer);
        _unread = _unread[sizeBytes..];
        return sizeBytes;
    }

    /// <summary>Reads the object's size from a header such as <c>bytes 0-99/100</c>. A small object may come whole, without one.</summary>
    private static long SizeOf(GetObjectResponse response) => response.ContentRange?.Split('/')[^1] switch
    {
        null or "" when response.ContentLength is >= 0 and <= RangeSizeBytes => response.ContentLength,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var sizeBytes) => sizeBytes,
        _ => throw new IOException("The server does not support requests for ranges."),
    };

    /// <summary>Limits the silence instead of the total time, because concurrent downloads share the bandwidth.</summary>
    private static async Task ReadBodyAsync(Stream body, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            for (var rest = buffer; !rest.IsEmpty;)
            {
                silence.CancelAfter(S3Request.SilenceTimeout);
                rest = rest[await body.ReadAtLeastAsync(rest, minimumBytes: 1, throwOnEndOfStream: true, silence.Token)..];
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException("S3 stopped sending the object.");
        }
    }

    private async Task<ReadOnlyMemory<byte>> FetchRangeAsync(CancellationToken cancellationToken)
    {
        var request = new GetObjectRequest
        {
            BucketName = _url.Bucket,
            Key = _url.Key,
            EtagToMatch = _etag,
            ByteRange = new ByteRange(_fetchedSizeBytes, _fetchedSizeBytes + RangeSizeBytes - 1),
        };
        for (var attempt = 1; ; attempt++)
        {
            using var response = await S3Request.SendAsync(token => _s3.GetObjectAsync(request, token), cancellationToken);
            (_etag, _sizeBytes) = (response.ETag, SizeOf(response));
            var sizeBytes = (int)Math.Min(RangeSizeBytes, _sizeBytes - _fetchedSizeBytes);
            _buffer = _buffer.Length >= sizeBytes ? _buffer : new byte[sizeBytes];
            try
            {
                await ReadBodyAsync(response.ResponseStream, _buffer.AsMemory(0, sizeBytes), cancellationToken);
                _fetchedSizeBytes += sizeBytes;
                return _buffer.AsMemory(0, sizeBytes);
            }
            catch (IOException) when (attempt < S3Request.MaxAttempts)
            {
                // The SDK retries a request, but not a body that breaks off.
            }
        }
    }
}
