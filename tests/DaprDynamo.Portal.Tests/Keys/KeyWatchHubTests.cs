using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class KeyWatchHubTests : PortalTestContext
{
    private readonly FakeWatchStreams _watches = new();

    public KeyWatchHubTests() => Nodes.Respond = request =>
    {
        var stream = _watches.Respond(request);
        stream.Headers.Add(KeyApi.CoordinatorHeader, request.RequestUri!.Host);
        return Task.FromResult(stream);
    };

    private KeyWatchHub Hub => Services.GetRequiredService<KeyWatchHub>();

    [Fact]
    public async Task Fifty_pages_share_one_watch_and_get_only_the_keys_with_their_prefix()
    {
        var names = Enumerable.Range(1000, 1000).Select(number => $"cart/{number}").ToList();
        var inboxes = Enumerable.Range(0, 50).Select(page => CreateInbox(page == 0 ? "" : "cart/")).ToList();
        var leases = inboxes.Select(Hub.Attach).ToList();

        await _watches.SendAsync(WatchEventNames.Updated, ["user/1", .. names]);

        foreach (var inbox in inboxes.Skip(1))
        {
            Assert.Equal(names, (await CollectUntilAsync(inbox, names[^1])).Order(StringComparer.Ordinal));
        }

        Assert.Equal([""], _watches.OpenPrefixes);
        leases.ForEach(lease => lease.Dispose());
        await Poll.UntilAsync(
            () => !_watches.OpenPrefixes.Any(),
            () => $"The watch outlives its last page. Prefixes: {string.Join(", ", _watches.OpenPrefixes)}");
    }

    [Fact]
    public async Task Pages_beyond_the_limit_of_prefix_watches_share_a_watch_of_all_keys()
    {
        var pages = Enumerable.Range(0, KeyWatchHub.MaxPrefixWatches + 3).Select(page => Hub.Attach(CreateInbox($"{page}/"))).ToList();
        await Poll.UntilAsync(
            () => pages.TrueForAll(page => page.Status.State == WatchState.Live),
            () => $"A watch is not live. {string.Join(", ", pages.Select(page => page.Status))}");
        Assert.Equal(["", "0/", "1/", "2/", "3/"], _watches.OpenPrefixes);
        pages.ForEach(page => page.Dispose());
    }

    [Fact]
    public void Full_inbox_reports_a_gap_and_keeps_collecting()
    {
        var inbox = CreateInbox("");
        foreach (var number in Enumerable.Range(0, ChangeInbox.MaxKeys + 1))
        {
            inbox.ReportChange($"k{number}", hasValue: true);
        }

        inbox.ReportChange("later", hasValue: false);

        var changes = inbox.Take();
        Assert.Equal((true, KeyValuePair.Create("later", false)), (changes.HasGap, Assert.Single(changes.Keys)));
    }

    [Fact]
    public async Task Watch_moves_on_and_reports_a_gap_when_its_node_stops_responding()
    {
        var inbox = CreateInbox("");
        using var page = Hub.Attach(inbox);
        await _watches.SendAsync(WatchEventNames.Deleted, "marker");
        await CollectUntilAsync(inbox, "marker");

        // The stream stays open, as that of a frozen process does.
        Cluster.Update(_ => ClusterSnapshot.Empty with { Ring = Cluster.Current.Ring });
        await Poll.UntilAsync(() => page.Status.State == WatchState.Interrupted, () => page.Status.ToString());
        Cluster.Update(_ => TestSnapshots.Of(3));

        await Poll.UntilAsync(() => inbox.Take().HasGap, () => page.Status.ToString());
    }

    private static ChangeInbox CreateInbox(string prefix) => new(new(prefix, _ => true), () => { });

    private static async Task<HashSet<string>> CollectUntilAsync(ChangeInbox inbox, string lastKey)
    {
        HashSet<string> keys = [];
        await Poll.UntilAsync(
            () =>
            {
                keys.UnionWith(inbox.Take().Keys.Keys);
                return keys.Contains(lastKey);
            },
            () => $"{keys.Count} changes arrived.");
        return keys;
    }
}
