using Amazon.S3;
using DaprDynamo.Backup.Archives;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.HostTests.Tool.Options;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Tests backups in S3 against SeaweedFS.</summary>
[Trait("Tier", "Release")]
public sealed class S3Tests(SeaweedServer s3, RecordingNode node) : IClassFixture<SeaweedServer>, IClassFixture<RecordingNode>
{
    // The prefix of both the test's keys and its objects.
    private readonly string _prefix = NewPrefix();

    private string Url => $"s3://{SeaweedServer.Bucket}/{_prefix.TrimEnd('/')}";

    [Fact]
    public async Task Backups_are_encrypted_pruned_and_restored_from_the_newest()
    {
        using var tool = await CreateToolAsync();
        tool.Environment["AWS_ENDPOINT_URL"] = "not a URL";
        tool.Environment[S3Settings.AddressingVariable] = "no style";
        string[] endpoint = ["--s3-endpoint", s3.Endpoint, "--s3-addressing", "path"];
        var files = new List<string>();
        foreach (var number in Enumerable.Range(1, 3))
        {
            await node.Client.OverwriteAsync($"{_prefix}a", number);
            var backup = await tool.RunAsync(
                ["backup", Url, "--prefix", _prefix, "--keep", "2", "--s3-encryption", "AES256", "--json", .. endpoint]);
            files.Add(backup.ShouldSucceed().Json.GetProperty("file").GetString()!);
        }

        await node.Client.DeleteAsync($"{_prefix}a");
        (await tool.RunAsync(["restore", Url, .. endpoint])).ShouldSucceed();
        Assert.Equal(3, (await node.Client.GetAsync<int>($"{_prefix}a")).Value);
        (await tool.RunAsync(["restore", files[1], "--delete-extra", "--yes", .. endpoint])).ShouldSucceed();
        Assert.Equal(2, (await node.Client.GetAsync<int>($"{_prefix}a")).Value);
        (await tool.RunAsync(["verify", files[0], .. endpoint])).ShouldEndWith(ExitCodes.BadArguments);

        var keys = await s3.ListAsync(_prefix);
        var summarized = keys.Select(key => BackupSummary.Parse(key[_prefix.Length..])).OfType<BackupSummary>();
        Assert.Equal(files[1..], summarized.Select(summary => $"{Url}/{summary.Name}"));
        Assert.Equal(files[1..], (await s3.ListBackupsAsync(_prefix)).Select(key => $"s3://{SeaweedServer.Bucket}/{key}"));
        foreach (var key in keys)
        {
            var stored = await s3.Client.GetObjectMetadataAsync(SeaweedServer.Bucket, key);
            Assert.Equal(ServerSideEncryptionMethod.AES256, stored.ServerSideEncryptionMethod);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(S3Upload.PartSizeBytes)]
    [InlineData(S3Upload.PartSizeBytes + 1)]
    public async Task Object_appears_only_when_committed_and_is_read_whole(int sizeBytes)
    {
        using var store = await CreateStoreAsync();
        var content = new byte[sizeBytes];
        new Random(1).NextBytes(content);

        await using var upload = await store.CreateAsync("a b+ü", CancellationToken.None);
        await upload.Stream.WriteAsync(content);
        Assert.Empty(await store.ListAsync(prefix: "", CancellationToken.None));
        await upload.CommitAsync();

        Assert.Equal([new("a b+ü", sizeBytes)], await store.ListAsync(prefix: "", CancellationToken.None));
        await using var download = await store.OpenAsync("a b+ü", CancellationToken.None);
        using var read = new MemoryStream();
        await download.CopyToAsync(read);
        Assert.True(content.AsSpan().SequenceEqual(read.ToArray()));
    }

    [Fact]
    public async Task Pruning_aborts_an_abandoned_upload_but_not_that_of_a_slower_job()
    {
        using var store = await CreateStoreAsync();
        await using var killed = await store.CreateAsync($"{NameOf(daysAgo: 8)}", CancellationToken.None);
        var slower = NameOf(daysAgo: 2);
        await using var running = await store.CreateAsync($"{slower}", CancellationToken.None);
        await (await store.CreateAsync($"{NameOf(daysAgo: 1)}", CancellationToken.None)).DisposeAsync();
        var added = new BackupSummary(NameOf(daysAgo: 0), KeyCount: 1, SizeBytes: 1, BackupQuality.Complete);

        await new BackupPruner(store, message => throw new InvalidOperationException(message)).PruneAsync(added, keep: 1, default);

        var remaining = await s3.Client.ListMultipartUploadsAsync(SeaweedServer.Bucket, _prefix);
        Assert.Equal([$"{_prefix}{slower}"], (remaining.MultipartUploads ?? []).Select(upload => upload.Key));
        await running.Stream.WriteAsync(new byte[1]);
        await running.CommitAsync();

        static BackupName NameOf(int daysAgo) => BackupName.Of(new(DateTimeOffset.UtcNow.AddDays(-daysAgo), "", "cluster"));
    }

    [Theory]
    [InlineData("backup", "AWS_SECRET_ACCESS_KEY", "wrong", ExitCodes.Failed, "S3 responded with 403")]
    [InlineData("verify", "AWS_SECRET_ACCESS_KEY", "wrong", ExitCodes.Failed, "S3 responded with 403")]
    [InlineData("backup", "AWS_SECRET_ACCESS_KEY", "", ExitCodes.BadArguments, "Set both")]
    [InlineData("backup", "AWS_ENDPOINT_URL", "127.0.0.1", ExitCodes.BadArguments, "is not an http or https URL")]
    [InlineData("backup", "DAPRDYNAMO_S3_ADDRESSING", "host", ExitCodes.BadArguments, "must be path or virtual")]
    [InlineData("verify", "DAPRDYNAMO_S3_ADDRESSING", "virtual", ExitCodes.BadArguments, "IP address")]
    public async Task Wrong_setting_is_named(string command, string variable, string value, int exitCode, string cause)
    {
        using var tool = await CreateToolAsync();
        tool.Environment[variable] = value;

        var result = await tool.RunAsync(command, Url);

        Assert.Contains(cause, result.ShouldEndWith(exitCode).Messages, StringComparison.Ordinal);
    }

    private async Task<ToolRun> CreateToolAsync()
    {
        await s3.EnsureStartedAsync();
        var variables = s3.Variables.Select(pair => (pair.Key, pair.Value));
        return new ToolRun(variables.Append((ClusterConnectionSettings.AddressVariable, node.Address.ToString())));
    }

    private async Task<S3Store> CreateStoreAsync()
    {
        await s3.EnsureStartedAsync();
        return new S3Store(S3Url.Parse(Url)!, new S3Settings(s3.Variables.GetValueOrDefault));
    }
}
