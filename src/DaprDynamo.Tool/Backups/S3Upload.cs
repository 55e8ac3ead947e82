using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Tool.Backups;

/// <summary>A multipart upload that holds one part in memory. S3 shows the object only when the upload is completed.</summary>
/// <param name="s3">The client, which the caller disposes of.</param>
/// <param name="url">The object.</param>
/// <param name="uploadId">The ID of the upload, which has been started.</param>
/// <param name="stopping">Cancels all requests. The compressor passes no token with its last writes.</param>
internal sealed class S3Upload(IAmazonS3 s3, S3Url url, string uploadId, CancellationToken stopping) : SequentialStream, IPendingFile
{
    /// <summary>The size of each part but the last. With S3's limit of 10,000 parts, an object holds 156 GiB.</summary>
    internal const int PartSizeBytes = 16 * 1024 * 1024;

    private const int MaxParts = 10_000;

    // Short, so that Ctrl-C ends the command promptly. An upload that remains is aborted by a later pruning.
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(2);

    private readonly byte[] _part = new byte[PartSizeBytes];
    private readonly List<PartETag> _uploadedParts = [];
    private int _partLength;
    private long _length;
    private bool _hasFailed;
    private bool _isClosed;

    Stream IPendingFile.Stream => this;

    public override bool CanWrite => true;

    public override long Length => _length;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (var rest = buffer; !rest.IsEmpty;)
        {
            if (_partLength == PartSizeBytes)
            {
                await UploadPartAsync();
            }

            var sizeBytes = Math.Min(rest.Length, PartSizeBytes - _partLength);
            rest[..sizeBytes].CopyTo(_part.AsMemory(_partLength));
            _partLength += sizeBytes;
            _length += sizeBytes;
            rest = rest[sizeBytes..];
        }
    }

    public async Task CommitAsync()
    {
        await UploadPartAsync();
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = url.Bucket,
            Key = url.Key,
            UploadId = uploadId,
            PartETags = _uploadedParts,
        };

        // The server may take minutes to assemble a large object.
        await S3Request.SendAsync(token => s3.CompleteMultipartUploadAsync(request, token), Math.Min(_length, PartSizeBytes), stopping);
        _isClosed = true;
    }

    public override async ValueTask DisposeAsync()
    {
        if (!_isClosed)
        {
            _isClosed = true;
            using var timeout = new CancellationTokenSource(AbortTimeout);
            Task abort = S3Request.SendAsync(token => s3.AbortMultipartUploadAsync(url.Bucket, url.Key, uploadId, token), timeout.Token);

            // Keep the exception that interrupted the upload, which is the real cause.
            await abort.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await base.DisposeAsync();
    }

    private async Task UploadPartAsync()
    {
        // After a failure, the compressor still writes its last bytes. They must not wait for S3 again.
        if (_hasFailed)
        {
            throw new IOException("An earlier part could not be uploaded.");
        }

        if (_uploadedParts.Count == MaxParts)
        {
            throw new IOException("The backup exceeds 156 GiB, the limit for S3. Back up prefixes separately.");
        }

        _hasFailed = true;
        var uploaded = await S3Request.SendAsync(SendPartAsync, _partLength, stopping);
        _hasFailed = false;
        _uploadedParts.Add(new PartETag(_uploadedParts.Count + 1, uploaded.ETag));
        _partLength = 0;
    }

    private async Task<UploadPartResponse> SendPartAsync(CancellationToken cancellationToken)
    {
        using var content = new MemoryStream(_part, 0, _partLength, writable: false);
        var request = new UploadPartRequest
        {
            BucketName = url.Bucket,
            Key = url.Key,
            UploadId = uploadId,
            PartNumber = _uploadedParts.Count + 1,
            InputStream = content,
            MD5Digest = Convert.ToBase64String(MD5.HashData(_part.AsSpan(0, _partLength))),
            UseChunkEncoding = false,
        };
        return await s3.UploadPartAsync(request, cancellationToken);
    }
}
