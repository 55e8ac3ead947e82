using DaprDynamo.HostTests.Backups;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Tool.Clients;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.IntegrationTests.Backups;

/// <summary>Tests which requests the tool sends to SeaweedFS, and what it does if they fail.</summary>
[Trait("Tier", "Release")]
public sealed class S3RequestTests(SeaweedServer s3, InterruptionTests.OneNode node)
    : IClassFixture<SeaweedServer>, IClassFixture<InterruptionTests.OneNode>, IAsyncDisposable
{
    // The prefix of both the test's keys and its objects.
    private readonly string _prefix = NewPrefix();
    private readonly ToolRun _tool = new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));
    private S3Proxy? _proxy;

    private string Url => $"s3://{SeaweedServer.Bucket}/{_prefix.TrimEnd('/')}";

    [Fact]
    public async Task Rights_to_one_prefix_suffice_to_restore_what_they_have_backed_up()
    {
        var proxy = await StartAsync();
        proxy.Admit = (call, _) => Task.FromResult(call.Key.StartsWith(_prefix, StringComparison.Ordinal));
        await node.Client.CreateAsync($"{_prefix}a", 1);
        (await _tool.RunAsync("backup", Url, "--prefix", _prefix)).ShouldSucceed();
        await node.Client.DeleteAsync($"{_prefix}a");
        proxy.Calls.Clear();

        (await _tool.RunAsync("restore", Url)).ShouldSucceed();

        Assert.Single(await ReadClusterAsync(node.Client, _prefix));
        Assert.Single(proxy.Calls, static call => !call.IsListing);
    }

    [Fact]
    public async Task Object_with_any_name_is_restored()
    {
        await StartAsync();
        var full = await new ChainFolder(_tool.Folder, _prefix).AddFullAsync(0, [EntryOf($"{_prefix}a", Value("1"))]);
        await UploadAsync(full.Path, "download.gz");

        (await _tool.RunAsync("restore", $"{Url}/download.gz")).ShouldSucceed();

        Assert.Single(await ReadClusterAsync(node.Client, _prefix));
    }

    [Fact]
    public async Task Restore_fetches_each_file_of_a_chain_once_and_several_at_a_time()
    {
        const int Increments = 40;
        var proxy = await StartAsync();
        var folder = new ChainFolder(_tool.Folder, _prefix);
        var link = await folder.AddFullAsync(0, [EntryOf($"{_prefix}n", Value("0"))]);
        await UploadAsync(link.Path);
        foreach (var number in Enumerable.Range(1, Increments))
        {
            link = await folder.AppendAsync(link, number, EntryOf($"{_prefix}n", Value($"{number}")));
            await UploadAsync(link.Path);
        }

        // The first increments are served only once four have been requested.
        var areConcurrent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.Admit = async (call, aborted) =>
        {
            _ = proxy.Calls.Where(IsIncrement).Distinct().Count() >= 4 && areConcurrent.TrySetResult();
            await (IsIncrement(call) ? areConcurrent.Task.WaitAsync(aborted) : Task.CompletedTask);
            return true;
        };

        (await _tool.RunAsync("restore", Url).WithTimeoutAsync()).ShouldSucceed();

        Assert.Equal(Increments, (await node.Client.GetAsync<int>($"{_prefix}n")).Value);
        Assert.Equal(Increments + 1, proxy.Calls.Count(static call => !call.IsListing));

        static bool IsIncrement(S3Call call) => call.Key.EndsWith(".changes", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Idle_follower_downloads_no_file()
    {
        var proxy = await StartAsync();

        await FollowAsync(() =>
        {
            proxy.Calls.Clear();
            return Task.CompletedTask;
        });

        Assert.All(proxy.Calls, static call => Assert.True(call.IsListing, call.ToString()));
    }

    [Fact]
    public async Task Follower_saves_its_last_changes_despite_a_silent_connection()
    {
        var proxy = await StartAsync();
        var uploadCount = 0;

        await FollowAsync(() =>
        {
            proxy.Admit = async (call, aborted) =>
            {
                var isSilent = call.Method == "POST" && Interlocked.Increment(ref uploadCount) == 1;
                await (isSilent ? new TaskCompletionSource().Task.WaitAsync(aborted) : Task.CompletedTask);
                return true;
            };
            return node.Client.OverwriteAsync($"{_prefix}a", 1);
        });

        Assert.Equal(1, (await _tool.RunAsync("verify", Url, "--json")).ShouldSucceed().Json.GetProperty("keys").GetInt32());
    }

    [Fact]
    public async Task Increment_that_could_not_be_read_back_stays_in_the_chain()
    {
        var proxy = await StartAsync();
        var readCount = 0;
        proxy.Admit = (call, _) => Task.FromResult(
            call.Method != "GET" || !call.Key.EndsWith(".changes", StringComparison.Ordinal) || Interlocked.Increment(ref readCount) > 1);

        await FollowAsync(() => node.Client.OverwriteAsync($"{_prefix}a", 1));

        var verified = (await _tool.RunAsync("verify", Url, "--json")).ShouldSucceed().Json;
        var files = (await s3.ListAsync(_prefix)).Count(key => key[_prefix.Length] != '.');
        Assert.Equal((1, files), (verified.GetProperty("keys").GetInt32(), verified.GetProperty("moments").GetArrayLength()));
    }

    public async ValueTask DisposeAsync()
    {
        await (_proxy?.DisposeAsync() ?? ValueTask.CompletedTask);
        _tool.Dispose();
    }

    private async Task<S3Proxy> StartAsync()
    {
        await s3.EnsureStartedAsync();
        _proxy = await S3Proxy.StartAsync(s3.Endpoint);
        foreach (var (name, value) in s3.Variables)
        {
            _tool.Environment[name] = name == "AWS_ENDPOINT_URL" ? _proxy.Url : value;
        }

        return _proxy;
    }

    private async Task UploadAsync(string path, string? name = null) => await s3.Client.PutObjectAsync(new()
    {
        BucketName = SeaweedServer.Bucket,
        Key = _prefix + (name ?? Path.GetFileName(path)),
        FilePath = path,
        UseChunkEncoding = false,
    });

    /// <summary>Runs the follower until it has saved its full backup, and stops it.</summary>
    private async Task FollowAsync(Func<Task> beforeStop)
    {
        using var stop = new CancellationTokenSource();
        var following = _tool.RunAsync("", ["backup", Url, "--follow", "--prefix", _prefix], stop.Token);
        try
        {
            await Poll.UntilAsync(() => following.IsCompleted || _tool.HasPrinted, static () => "Nothing was saved.");
            await beforeStop();
        }
        finally
        {
            await stop.CancelAsync();
        }

        (await following).ShouldSucceed();
    }
}
