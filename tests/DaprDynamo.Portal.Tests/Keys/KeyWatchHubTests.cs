using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Components;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class KeyWatchHubTests : PortalTestContext
{
    private readonly FakeKeySet _keys = new();
    private readonly FakeWatchStreams _watches = new();
    private Task _lookupGate = Task.CompletedTask;

    public KeyWatchHubTests() => Nodes.Respond = async request =>
    {
        if (FakeWatchStreams.IsWatch(request))
        {
            var stream = _watches.Respond(request);
            stream.Headers.Add(KeyApi.CoordinatorHeader, request.RequestUri!.Host);
            return stream;
        }

        var page = _keys.Respond(request);
        await _lookupGate;
        return page;
    };

    private int LookupCount => Nodes.Requests.Count(request => request.StartsWith("GET /admin/keys", StringComparison.Ordinal));

    [Fact]
    public async Task Fifty_pages_share_one_watch_and_few_lookups_of_a_thousand_changes()
    {
        var names = Enumerable.Range(1000, 1000).Select(number => $"cart/{number}").ToList();
        _keys.All.AddRange(names.Select(name => FakeKeySet.Of(name)));
        var pages = Enumerable.Range(0, 50).Select(page => Subscribe(page == 0 ? "" : "cart/")).ToList();

        await _watches.SendAsync(WatchEventNames.Updated, names);

        foreach (var page in pages)
        {
            Assert.Equal(names, (await CollectAsync(page, changes => changes.Count == names.Count)).Keys.Order(StringComparer.Ordinal));
        }

        Assert.Equal([""], _watches.OpenPrefixes);
        Assert.InRange(LookupCount, 1, 12);
        pages.ForEach(page => page.Dispose());
        await Poll.UntilAsync(
            () => !_watches.OpenPrefixes.Any(),
            () => $"The watch outlives its last page. Prefixes: {string.Join(", ", _watches.OpenPrefixes)}");
    }

    [Fact]
    public async Task Backlog_of_scattered_keys_is_read_in_one_sweep()
    {
        var names = Enumerable.Range(0, 3000).Select(number => $"cart/{number * 1237 % 3000:D4}").ToList();
        _keys.All.AddRange(names.Select(name => FakeKeySet.Of(name)));
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _lookupGate = gate.Task;
        using var page = Subscribe("");
        using var pane = Subscribe("", needsDetails: false);
        await _watches.SendAsync(WatchEventNames.Created, names);
        await CollectAsync(pane, changes => changes.Count == names.Count);

        gate.SetResult();

        await CollectAsync(page, changes => changes.Count == names.Count);

        // Six ranges, and one single key in each round. The last event may be queued only after its range was read.
        Assert.InRange(LookupCount, 6, 10);
    }

    [Fact]
    public async Task Pages_beyond_the_limit_of_prefix_watches_share_a_watch_of_all_keys()
    {
        var pages = Enumerable.Range(0, KeyWatchHub.MaxPrefixWatches + 3).Select(page => Subscribe($"{page}/")).ToList();
        await Poll.UntilAsync(
            () => pages.TrueForAll(page => page.Status.State == WatchState.Live),
            () => $"A watch is not live. {string.Join(", ", pages.Select(page => page.Status))}");
        Assert.Equal(["", "0/", "1/", "2/", "3/"], _watches.OpenPrefixes);
        pages.ForEach(page => page.Dispose());
    }

    [Fact]
    public async Task Lookup_that_a_delete_overtakes_does_not_bring_the_key_back()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _lookupGate = gate.Task;
        _keys.All.Add(FakeKeySet.Of("lock"));
        using var page = Subscribe("");
        using var pane = Subscribe("", needsDetails: false);
        await _watches.SendAsync(WatchEventNames.Created, "lock");
        await Poll.UntilAsync(() => LookupCount == 1, () => $"The key was looked up {LookupCount} times.");

        _keys.All.Clear();
        await _watches.SendAsync(WatchEventNames.Deleted, "lock", "marker");
        await CollectAsync(pane, changes => changes.ContainsKey("marker"));
        gate.SetResult();

        var changes = await CollectAsync(page, changes => changes.ContainsKey("marker") && changes.GetValueOrDefault("lock") is null);
        Assert.Null(changes["lock"]);
    }

    [Fact]
    public async Task Delete_from_before_a_gap_is_not_reported_after_it()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _lookupGate = gate.Task;
        using var page = Subscribe("");
        using var pane = Subscribe("", needsDetails: false);
        await _watches.SendAsync(WatchEventNames.Created, "slow");
        await Poll.UntilAsync(() => LookupCount == 1, () => $"The key was looked up {LookupCount} times.");
        await _watches.SendAsync(WatchEventNames.Deleted, "lock");
        await CollectAsync(pane, changes => changes.ContainsKey("lock"));
        Assert.True(page.Take().HasGap);

        await _watches.SendAsync(WatchEventNames.Gap, "");
        await Poll.UntilAsync(() => page.Take().HasGap, () => page.Status.ToString());
        gate.SetResult();
        await _watches.SendAsync(WatchEventNames.Deleted, "marker");

        Assert.Equal(["marker"], (await CollectAsync(page, changes => changes.ContainsKey("marker"))).Keys);
    }

    [Fact]
    public async Task Lookups_are_behind_while_a_request_hangs()
    {
        _lookupGate = new TaskCompletionSource().Task;
        var time = new FakeTimeProvider();
        var lookups = new KeyLookupQueue("", Services.GetRequiredService<KeyPageReader>(), time, (_, _) => { }, () => { });
        using var stop = new CancellationTokenSource();
        var run = lookups.RunAsync(stop.Token);
        Assert.True(lookups.TryAdd("cart", hasValue: true));
        await Poll.UntilAsync(() => LookupCount > 0, () => "The key was not looked up.");

        time.Advance(TimeSpan.FromSeconds(4));

        Assert.True(lookups.IsBehind);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Many_events_are_behind_from_the_first_lookup_but_many_rechecks_are_not(bool areEvents)
    {
        _lookupGate = new TaskCompletionSource().Task;
        var time = new FakeTimeProvider();
        var lookups = new KeyLookupQueue("", Services.GetRequiredService<KeyPageReader>(), time, (_, _) => { }, () => { });
        foreach (var key in Enumerable.Range(0, LagDetector.BurstChangeCount).Select(number => $"k{number}"))
        {
            if (areEvents)
            {
                Assert.True(lookups.TryAdd(key, hasValue: true));
            }
            else
            {
                lookups.Recheck(key);
            }
        }

        using var stop = new CancellationTokenSource();
        var run = lookups.RunAsync(stop.Token);
        await Poll.UntilAsync(() => LookupCount > 0, () => "No key was looked up.");

        Assert.Equal(areEvents, lookups.IsBehind);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
    }

    [Fact]
    public async Task List_is_told_that_it_is_not_live_when_too_many_keys_wait()
    {
        _lookupGate = new TaskCompletionSource().Task;
        using var page = Subscribe("");
        using var pane = Subscribe("cart", needsDetails: false);
        await _watches.SendAsync(WatchEventNames.Created, Enumerable.Range(0, KeyLookupQueue.MaxKeys + 1).Select(number => $"k{number}"));
        await Poll.UntilAsync(() => page.Status.State == WatchState.Overflowed, () => page.Status.ToString());
        Assert.Equal(WatchState.Live, pane.Status.State);
    }

    [Fact]
    public async Task Watch_moves_on_and_reports_a_gap_when_its_node_stops_responding()
    {
        using var page = Subscribe("");
        using var pane = Subscribe("", needsDetails: false);
        await _watches.SendAsync(WatchEventNames.Deleted, "marker");
        await CollectAsync(pane, changes => changes.Count == 1);
        Assert.True(page.Take().HasGap);

        // The stream stays open, as that of a frozen process does.
        Cluster.Update(_ => ClusterSnapshot.Empty with { Ring = Cluster.Current.Ring });
        await Poll.UntilAsync(() => page.Status.State == WatchState.Interrupted, () => page.Status.ToString());
        Cluster.Update(_ => Live.TestSnapshots.Of(3));

        await Poll.UntilAsync(() => page.Take().HasGap, () => page.Status.ToString());
    }

    private KeySubscription Subscribe(string prefix, bool needsDetails = true) => Services.GetRequiredService<KeyWatchHub>()
        .Subscribe(new(prefix, (key, _) => key.StartsWith(prefix, StringComparison.Ordinal), needsDetails), () => { });

    private static async Task<Dictionary<string, ListedKeyResponse?>> CollectAsync(
        KeySubscription subscription, Func<Dictionary<string, ListedKeyResponse?>, bool> isComplete)
    {
        var changes = new Dictionary<string, ListedKeyResponse?>();
        await Poll.UntilAsync(
            () =>
            {
                subscription.Take().Keys.ToList().ForEach(change => changes[change.Key] = change.Value);
                return isComplete(changes);
            },
            () => $"{changes.Count} changes arrived.");
        return changes;
    }
}
