using Amazon.S3;
using Amazon.S3.Model;

namespace DaprDynamo.Tool.Backups;

/// <summary>
/// Reads an object in ranges. A restore can thus verify it first and then read it again, without a temporary file, and without a response
/// that stays open for as long as a slow cluster takes.
/// </summary>
/// <param name="s3">The client, which the caller disposes of.</param>
/// <param name="url">The object.</param>
/// <param name="length">The object's size, in bytes.</param>
/// <param name="etag">The object's ETag. A request fails if the object has been replaced.</param>
internal sealed class S3Download(IAmazonS3 s3, S3Url url, long length, string etag) : Stream
{
    private const int RangeSizeBytes = 4 * 1024 * 1024;

    // The SDK retries a request, but not a body that breaks off.
    private const int MaxAttemptsPerBody = 3;

    private readonly byte[] _buffer = new byte[Math.Min(RangeSizeBytes, length)];
    private long _rangeStart;
    private int _rangeLength;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (Position >= length)
        {
            return 0;
        }

        if (Position < _rangeStart || Position >= _rangeStart + _rangeLength)
        {
            _rangeStart = Position;
            _rangeLength = 0;
            _rangeLength = await S3Request.SendAsync(FetchRangeAsync, cancellationToken);
        }

        var offset = (int)(Position - _rangeStart);
        var sizeBytes = Math.Min(buffer.Length, _rangeLength - offset);
        _buffer.AsMemory(offset, sizeBytes).CopyTo(buffer);
        Position += sizeBytes;
        return sizeBytes;
    }

    public override long Seek(long offset, SeekOrigin origin) => Position = origin switch
    {
        SeekOrigin.Begin => offset,
        SeekOrigin.Current => Position + offset,
        _ => length + offset,
    };

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <returns>The number of bytes in the buffer.</returns>
    private async Task<int> FetchRangeAsync(CancellationToken cancellationToken)
    {
        var sizeBytes = (int)Math.Min(_buffer.Length, length - _rangeStart);
        var request = new GetObjectRequest
        {
            BucketName = url.Bucket,
            Key = url.Key,
            EtagToMatch = etag,
            ByteRange = new ByteRange(_rangeStart, _rangeStart + sizeBytes - 1),
        };
        for (var attempt = 1; ; attempt++)
        {
            using var response = await s3.GetObjectAsync(request, cancellationToken);
            try
            {
                await response.ResponseStream.ReadExactlyAsync(_buffer.AsMemory(0, sizeBytes), cancellationToken);
                return sizeBytes;
            }
            catch (IOException) when (attempt < MaxAttemptsPerBody)
            {
                // Request the range again.
            }
        }
    }
}
