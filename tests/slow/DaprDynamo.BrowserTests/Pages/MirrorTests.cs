using System.Collections.Concurrent;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that clients can mirror a key prefix with a listing and a watch, during a rolling restart under write load.</summary>
[Trait("Tier", "Release")]
public sealed class MirrorTests(BrowserFixture browser, ITestOutputHelper output) : IClassFixture<BrowserFixture>
{
    private const string Prefix = "m/";
    private const int MaxAttempts = 20;
    private const int Writers = 2;
    private const int WritesPerPhase = 50;

    // The pause between writes. Unthrottled writers would starve the restarting node of CPU on a small machine.
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(100);

    // A script that keeps a local map from keys to ETags in the browser. It never reads single keys, so the map is correct only if the
    // listing and the watch events are.
    private const string BrowserMirrorScript = """
        prefix => {
            window.mirror = { tags: {}, gaps: 0, messages: 0, connections: 0 };
            async function synchronize() {
                const tags = {};
                let from, after;
                do {
                    const response = await fetch(`/v1?prefix=${prefix}&values=true` + (after ? `&after=${after}` : ''));
                    if (!response.ok) {
                        return setTimeout(synchronize, 1000);
                    }
                    const page = await response.json();
                    page.keys.forEach(entry => tags[entry.key] = entry.etag);
                    from ??= page.changesFrom;
                    after = page.next;
                } while (after);

                mirror.tags = tags;
                const source = new EventSource(`/v1?prefix=${prefix}&from=${from}`);
                const relist = () => { source.close(); mirror.gaps++; synchronize(); };
                for (const type of ['created', 'updated']) {
                    source.addEventListener(type, event => { const { key, etag } = JSON.parse(event.data); tags[key] = etag; });
                }
                for (const type of ['deleted', 'expired']) {
                    source.addEventListener(type, event => delete tags[JSON.parse(event.data).key]);
                }
                source.addEventListener('gap', relist);
                source.onerror = () => source.readyState === EventSource.CLOSED && relist();
                source.onopen = () => mirror.connections++;
                source.onmessage = () => mirror.messages++;
            }
            return synchronize();
        }
        """;

    private int _writes;

    [Fact]
    public async Task Client_side_copies_of_a_prefix_match_the_store_after_a_rolling_restart()
    {
        Needs.Chromium();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes);
        var nodes = cluster.Nodes.Select(node => node.Address.GetLeftPart(UriPartial.Authority)).ToList();
        var store = new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { Nodes = nodes });
        using var stopWriting = new CancellationTokenSource();
        using var stopMirrors = new CancellationTokenSource();
        try
        {
            var load = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => WriteAsync(store, writer, stopWriting.Token)));
            await WaitForWritesAsync(cluster);
            var direct = new Mirror(new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { Nodes = nodes }), stopMirrors.Token);
            var proxied = new Mirror(
                new DaprDynamoClient(cluster.Http, LongTimeouts.Client with { BaseAddress = portal.Address }), stopMirrors.Token);
            await using var tab = await browser.OpenAsync(portal.Address);
            await tab.Page.GotoAsync("/healthz/live");
            await tab.Page.EvaluateAsync(BrowserMirrorScript, Prefix);
            await Poll.UntilAsync(
                async () => direct.Tags.Count > 0 && proxied.Tags.Count > 0 && await tab.Page.EvaluateAsync<int>("mirror.connections") > 0,
                () => $"The mirrors do not start. Keys: {direct.Tags.Count} direct, {proxied.Tags.Count} proxied.");

            foreach (var node in cluster.Nodes)
            {
                Assert.Equal(0, await node.StopAsync());
                await WaitForWritesAsync(cluster);
                await node.RestartAsync();
            }

            await WaitForWritesAsync(cluster);
            await stopWriting.CancelAsync();
            await load;

            var page = new PageMirror([], 0, 0, 0);
            var stored = new Dictionary<string, string>();
            var differences = Array.Empty<string>();
            await Poll.UntilAsync(
                async () =>
                {
                    // List the store again on each attempt, because a write with an unknown outcome may take effect late.
                    stored = await ListAsync(store, CancellationToken.None);
                    var json = await tab.Page.EvaluateAsync<string>("JSON.stringify(mirror)");
                    page = JsonSerializer.Deserialize<PageMirror>(json, JsonSerializerOptions.Web)!;
                    differences =
                    [
                        .. Differences("direct", direct.Tags, stored), .. Differences("proxied", proxied.Tags, stored),
                        .. Differences("browser", page.Tags, stored),
                    ];
                    return differences.Length == 0;
                },
                () => $"{differences.Length} differences: {string.Join(", ", differences.Take(20))}\n{cluster.Output(20)}");

            output.WriteLine($"{_writes} writes, {stored.Count} keys, {page.Connections} connections of the browser");
            Assert.Equal((0, 0, 0), (direct.Gaps, proxied.Gaps, page.Gaps));
            Assert.Equal(0, page.Messages);
            Assert.True(page.Connections > 1, "The browser never had to reconnect.");
        }
        finally
        {
            await stopWriting.CancelAsync();
            await stopMirrors.CancelAsync();
        }
    }

    private static IEnumerable<string> Differences(
        string name, IReadOnlyDictionary<string, string> mirror, Dictionary<string, string> stored) =>
        mirror.Keys.Union(stored.Keys)
            .Where(key => mirror.GetValueOrDefault(key) != stored.GetValueOrDefault(key))
            .Select(key => $"{name} has {key}={mirror.GetValueOrDefault(key)} instead of {stored.GetValueOrDefault(key)}");

    private static Task<Dictionary<string, string>> ListAsync(DaprDynamoClient client, CancellationToken cancellationToken) =>
        RetryAsync(() => client.ListAsync<int>(Prefix, cancellationToken: cancellationToken)
            .ToDictionaryAsync(entry => entry.Key, entry => entry.Value.ETag!, cancellationToken: cancellationToken).AsTask());

    /// <summary>Retries a request, which can fail while a node restarts or time out on a busy machine.</summary>
    private static async Task<T> RetryAsync<T>(Func<Task<T>> request)
    {
        for (var attempts = 1; ; attempts++)
        {
            try
            {
                return await request();
            }
            catch (DaprDynamoException) when (attempts < MaxAttempts)
            {
                // Retry immediately: the client has already waited for its timeout or backed off.
            }
        }
    }

    private Task WaitForWritesAsync(NodeCluster cluster)
    {
        var goal = Volatile.Read(ref _writes) + WritesPerPhase;
        return Poll.UntilAsync(
            () => Volatile.Read(ref _writes) >= goal,
            () => $"Writes do not succeed.\n{cluster.Output(20)}",
            progress: () => Volatile.Read(ref _writes));
    }

    /// <summary>Generates the write load. Each key is changed at most twice, so that later writes do not hide a missed event.</summary>
    private async Task WriteAsync(DaprDynamoClient store, int writer, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(WriteInterval);
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            await pace.WaitForNextTickAsync(CancellationToken.None);
            var earlier = $"{Prefix}{writer}/{number - 10}";
            await CountIfSuccessfulAsync(store.CreateAsync($"{Prefix}{writer}/{number}", 1, cancellationToken: CancellationToken.None));
            if (number % 3 == 1)
            {
                await CountIfSuccessfulAsync(store.OverwriteAsync(earlier, 2, cancellationToken: CancellationToken.None));
            }
            else if (number % 3 == 2)
            {
                await CountIfSuccessfulAsync(store.DeleteAsync(earlier, cancellationToken: CancellationToken.None));
            }
        }
    }

    private async Task CountIfSuccessfulAsync(Task write)
    {
        try
        {
            await write;
            Interlocked.Increment(ref _writes);
        }
        catch (DaprDynamoException failure)
        {
            // Only log the failure: a write that is in flight when its node stops may fail. Whether it took effect or not, the clients'
            // mirrored copies must match the store.
            output.WriteLine(failure.Message);
        }
    }

    private sealed record PageMirror(Dictionary<string, string> Tags, int Gaps, int Messages, int Connections);

    private sealed class Mirror
    {
        private readonly Task _running;
        private volatile ConcurrentDictionary<string, string> _tags = [];
        private int _gaps;

        internal Mirror(DaprDynamoClient client, CancellationToken stop) => _running = RunAsync(client, stop);

        /// <summary>The ETag of each key. Throws if the mirror has failed.</summary>
        internal IReadOnlyDictionary<string, string> Tags => _running.Exception is { } failure ? throw failure : _tags;

        internal int Gaps => Volatile.Read(ref _gaps);

        private async Task RunAsync(DaprDynamoClient client, CancellationToken stop)
        {
            while (true)
            {
                var position = await RetryAsync(() => client.GetWatchPositionAsync(stop));
                _tags = new(await ListAsync(client, stop));
                try
                {
                    await foreach (var change in client.WatchAsync(Prefix, position, stop))
                    {
                        if (change.ETag is { } tag)
                        {
                            _tags[change.Key] = tag;
                        }
                        else
                        {
                            _tags.TryRemove(change.Key, out _);
                        }
                    }
                }
                catch (ChangesForgottenException)
                {
                    Interlocked.Increment(ref _gaps);
                }
            }
        }
    }
}
