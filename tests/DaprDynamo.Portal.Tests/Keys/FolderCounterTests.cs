using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class FolderCounterTests : IDisposable
{
    private readonly FakeKeySet _keys = new("a/1", "a/b/2", "c/1");
    private readonly FakeNodes _handler = new();
    private readonly FakeTimeProvider _time = new();
    private readonly DaprDynamoAdminClient _nodes;
    private readonly FolderCounter _counter;

    public FolderCounterTests()
    {
        _handler.Respond = request => Task.FromResult(_keys.Respond(request));
        var cluster = new LiveCluster();
        cluster.Update(_ => TestSnapshots.Of(3));
        _nodes = new DaprDynamoAdminClient(_handler, timeout: TestTimeout.Max);
        _counter = new FolderCounter(new KeyPageReader(_nodes, cluster), _time);
    }

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public async Task Count_stops_at_its_limit_and_only_a_delete_makes_it_stale()
    {
        _keys.All.AddRange(Enumerable.Range(0, 5000).Select(number => FakeKeySet.Of($"c/x{number}")));

        await CountAsync("c/");

        Assert.Equal((new FolderCount(FolderCounter.MaxKeys, IsExact: false), 2), (_counter.Find("c/"), _handler.Requests.Count));
        Change("c/1", hasValue: true);
        Assert.False(_counter.NeedsCount("c/"));
        Change("c/1", hasValue: false);
        Assert.True(_counter.NeedsCount("c/"));
    }

    [Fact]
    public async Task Scan_among_tombstones_is_bounded_and_its_count_is_not_exact()
    {
        _keys.All.AddRange(Enumerable.Range(0, 5000).Select(number => FakeKeySet.Of($"c/x{number}", siblings: 0)));

        await CountAsync("c/");

        Assert.Equal(new FolderCount(1, IsExact: false), _counter.Find("c/"));
        Assert.Equal(FolderCounter.MaxRequestsPerFolder, _handler.Requests.Count);
    }

    [Fact]
    public async Task Only_the_changed_folder_is_counted_again_and_only_after_the_interval()
    {
        await CountAsync("a/", "c/");
        _keys.All.Add(FakeKeySet.Of("a/b/3"));
        Change("a/b/3", hasValue: true);

        await CountAsync("a/", "c/");
        Assert.Equal(2, _handler.Requests.Count);

        _time.Advance(FolderCounter.RecountInterval);
        await CountAsync("a/", "c/");
        Assert.Equal((new FolderCount(3, IsExact: true), 3), (_counter.Find("a/"), _handler.Requests.Count));
    }

    [Fact]
    public async Task Change_during_a_scan_leaves_the_count_stale()
    {
        var response = new TaskCompletionSource<HttpResponseMessage>();
        _handler.Respond = _ => response.Task;
        var counting = CountAsync("a/");

        Change("a/1", hasValue: true);
        response.SetResult(FakeNodes.Json(new KeysResponse { Keys = [], MissingPartitions = [] }));
        await counting;

        Assert.True(_counter.NeedsCount("a/"));
    }

    [Fact]
    public async Task Call_scans_a_limited_number_of_folders_and_drops_the_hidden_ones()
    {
        await CountAsync("a/");

        await CountAsync([.. Enumerable.Range(0, 100).Select(number => $"{number}/")]);

        Assert.Equal(1 + FolderCounter.MaxFoldersPerCall, _handler.Requests.Count);
        Assert.Null(_counter.Find("a/"));
    }

    [Fact]
    public async Task Failed_and_incomplete_scans_are_repeated()
    {
        _handler.Respond = _ => throw new HttpRequestException("The node is unreachable.");
        await CountAsync("a/");
        Assert.Null(_counter.Find("a/"));

        _handler.Respond = _ => Task.FromResult(FakeNodes.Json(new KeysResponse { Keys = [_keys.All[0]], MissingPartitions = [7] }));
        _time.Advance(FolderCounter.RecountInterval);
        await CountAsync("a/");

        Assert.Equal(new FolderCount(1, IsExact: false), _counter.Find("a/"));
        Assert.True(_counter.NeedsCount("a/"));
    }

    private Task CountAsync(params string[] visible) => _counter.CountAsync(visible, CancellationToken.None);

    private void Change(string key, bool hasValue) =>
        _counter.Invalidate(new(HasGap: false, new Dictionary<string, bool> { [key] = hasValue }));
}
