using Amazon.S3;
using Amazon.S3.Model;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Tool.Backups;

/// <summary>Keeps backups below a prefix of an S3 bucket.</summary>
internal sealed class S3Store(S3Url folder, S3Settings settings) : IBackupStore
{
    private readonly AmazonS3Client _s3 = settings.CreateClient();
    private readonly string _prefix = folder.Append("").Key;

    public string LocationOf(string name) => folder.Append(name).ToString();

    public async Task<IPendingFile> CreateAsync(string name, CancellationToken cancellationToken)
    {
        var request = new InitiateMultipartUploadRequest
        {
            BucketName = folder.Bucket,
            Key = _prefix + name,
            ContentType = "application/octet-stream",
            ServerSideEncryptionMethod = settings.Encryption is { } method ? new ServerSideEncryptionMethod(method) : null,
            ServerSideEncryptionKeyManagementServiceKeyId = settings.KmsKeyId,
        };
        var started = await S3Request.SendAsync(token => _s3.InitiateMultipartUploadAsync(request, token), cancellationToken);
        return new S3Upload(_s3, folder.Append(name), started.UploadId, cancellationToken);
    }

    public Task<Stream> OpenAsync(string name, CancellationToken cancellationToken) => OpenAsync(folder.Append(name), cancellationToken);

    public async Task<List<StoredFile>> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = folder.Bucket, Prefix = _prefix + prefix, Delimiter = "/" };
        var files = new List<StoredFile>();
        do
        {
            var page = await S3Request.SendAsync(token => _s3.ListObjectsV2Async(request, token), cancellationToken);
            files.AddRange((page.S3Objects ?? []).Select(each => new StoredFile(each.Key[_prefix.Length..], each.Size ?? 0)));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
        return files;
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        S3Request.SendAsync(token => _s3.DeleteObjectAsync(folder.Bucket, _prefix + name, token), cancellationToken);

    /// <summary>Lists uploads, whose parts are invisible but billed. Any beyond the first page of 1,000 wait for the next call.</summary>
    public async Task<List<UnfinishedFile>> ListUnfinishedAsync(CancellationToken cancellationToken)
    {
        var request = new ListMultipartUploadsRequest { BucketName = folder.Bucket, Prefix = _prefix };
        var page = await S3Request.SendAsync(token => _s3.ListMultipartUploadsAsync(request, token), cancellationToken);
        var uploads = (page.MultipartUploads ?? []).Where(each => each.Key.StartsWith(_prefix, StringComparison.Ordinal));
        return [.. uploads.Select(each => new UnfinishedFile(each.Key[_prefix.Length..], each.UploadId))];
    }

    public Task DeleteUnfinishedAsync(UnfinishedFile file, CancellationToken cancellationToken) =>
        S3Request.SendAsync(token => _s3.AbortMultipartUploadAsync(folder.Bucket, _prefix + file.Name, file.Id, token), cancellationToken);

    public void Dispose() => _s3.Dispose();

    /// <summary>Opens any object, also outside the prefix.</summary>
    internal Task<Stream> OpenAsync(S3Url url, CancellationToken cancellationToken) => S3Download.OpenAsync(_s3, url, cancellationToken);
}
