using System.Text.Json;
using Amazon.S3;
using DaprDynamo.Backup.Archives;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Backups;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>SeaweedFS as an S3 server on loopback, with one bucket. It starts on first use, so that its absence skips a test.</summary>
public sealed class SeaweedServer : IAsyncDisposable
{
    internal const string Bucket = "backups";

    private const string AccessKey = "test-access-key";
    private const string SecretKey = "test-secret-key";
    private const string NoMetadataVariable = "AWS_EC2_METADATA_DISABLED";
    private static readonly string[] Services = ["master", "volume", "filer", "s3"];

    private readonly TempFolder _folder = new();
    private ChildProcess? _process;
    private Task? _starting;

    internal string Endpoint { get; private set; } = "";

    /// <summary>The variables of a client. They leave the SDK no reason to look for keys, a region or a server elsewhere.</summary>
    internal Dictionary<string, string> Variables => new(StringComparer.Ordinal)
    {
        ["AWS_ACCESS_KEY_ID"] = AccessKey,
        ["AWS_SECRET_ACCESS_KEY"] = SecretKey,
        ["AWS_REGION"] = "us-east-1",
        ["AWS_ENDPOINT_URL"] = Endpoint,
        [NoMetadataVariable] = "true",
    };

    internal AmazonS3Client Client { get; private set; } = null!;

    public async ValueTask DisposeAsync()
    {
        await (_process?.DisposeAsync() ?? ValueTask.CompletedTask);
        Client?.Dispose();
        _folder.Dispose();
    }

    internal Task EnsureStartedAsync() => _starting ??= StartAsync();

    internal async Task<List<string>> ListAsync(string prefix)
    {
        var page = await Client.ListObjectsV2Async(new() { BucketName = Bucket, Prefix = prefix });
        return (page.S3Objects ?? []).ConvertAll(each => each.Key);
    }

    internal async Task<List<string>> ListBackupsAsync(string prefix) =>
        (await ListAsync(prefix)).FindAll(key => key.EndsWith(BackupName.Extension, StringComparison.Ordinal));

    /// <summary>Returns the number of parts of each upload that is neither completed nor aborted.</summary>
    internal async Task<List<int>> CountPartsOfUploadsAsync(string prefix)
    {
        var counts = new List<int>();
        var page = await Client.ListMultipartUploadsAsync(Bucket, prefix);
        foreach (var upload in page.MultipartUploads ?? [])
        {
            counts.Add((await Client.ListPartsAsync(Bucket, upload.Key, upload.UploadId)).Parts?.Count ?? 0);
        }

        return counts;
    }

    private async Task StartAsync()
    {
        var weed = Needs.Program("weed");
        Environment.SetEnvironmentVariable(NoMetadataVariable, "true");
        var firstPort = LoopbackPorts.FindFreeRange(2 * Services.Length);
        Endpoint = $"http://127.0.0.1:{firstPort + (2 * Array.IndexOf(Services, "s3"))}";
        var identities = Path.Combine(_folder.Path, "identities.json");
        string[] actions = ["Admin", "Read", "List", "Write"];
        var identity = new { name = "test", credentials = new[] { new { accessKey = AccessKey, secretKey = SecretKey } }, actions };
        await File.WriteAllTextAsync(identities, JsonSerializer.Serialize(new { identities = new[] { identity } }));
        string[] arguments =
        [
            "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none", $"-dir={_folder.Path}",
            "-master.volumeSizeLimitMB=256", "-volume.max=32", "-volume.minFreeSpace=0", "-s3", $"-s3.config={identities}",
            "-s3.port.iceberg=0", $"-filer.localSocket={_folder.Path}/filer.sock", $"-s3.localSocket={_folder.Path}/s3.sock",
            .. Services.SelectMany((name, index) =>
                new[] { $"-{name}.port={firstPort + (2 * index)}", $"-{name}.port.grpc={firstPort + (2 * index) + 1}" }),
        ];
        _process = ChildProcess.StartProgram("SeaweedFS", weed, arguments, _folder.Path, Variables);
        await Poll.UntilAsync(() => _process.Output.Contains("Start Seaweed S3 API Server"), _process.Output.ToString);
        Client = new S3Settings(Variables.GetValueOrDefault).CreateClient();
        await Client.PutBucketAsync(Bucket);
    }
}
