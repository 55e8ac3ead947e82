using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>A call that has ended while a paused node held its request does not take effect after the client's next call.</summary>
public sealed class LateCallTests(RunningStore store) : IClassFixture<RunningStore>, IDisposable
{
    private static readonly TimeSpan AttemptTime = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    private static readonly Dictionary<string, Func<DaprDynamoClient, string, CancellationToken, Task>> Calls = new()
    {
        ["overwrite"] = (client, key, stop) => client.OverwriteAsync(key, "old", cancellationToken: stop),
        ["replace any"] = (client, key, stop) => client.TryReplaceAsync(key, "old", "*", cancellationToken: stop),
        ["delete"] = (client, key, stop) => client.DeleteAsync(key, cancellationToken: stop),
        ["renew"] = (client, key, stop) => client.RenewAsync<string>(key, Year, cancellationToken: stop),
        ["delete by prefix"] = (client, key, stop) => client.DeleteAllAsync(key[..^1], cancellationToken: stop),
        ["batch"] = (client, key, stop) =>
        {
            var batch = new KeyBatch();
            batch.Create(key + "-other", 1);
            batch.Delete(key);
            return client.BatchAsync(batch, stop);
        },
        ["transaction"] = (client, key, stop) =>
        {
            var transaction = new KeyTransaction();
            transaction.Overwrite(key + "-other", 1);
            transaction.Overwrite(key, "old");
            return client.TransactAsync(transaction, stop);
        },
    };

    private readonly PausedNodeHandler _node = new();
    private readonly FakeTimeProvider _time = new();
    private readonly string _key = Guid.NewGuid().ToString("N");

    public static TheoryData<string> CallNames => [.. Calls.Keys];

    [Theory]
    [MemberData(nameof(CallNames))]
    public async Task Cancelled_call_does_not_change_the_next_value(string call)
    {
        var client = Connect();
        await client.OverwriteAsync(_key, "first", ttl: Hour);
        await CancelAtPausedNodeAsync(stop => Calls[call](client, _key, stop));

        var written = await RunNextCallAndWakeAsync(client.OverwriteAsync(_key, "new", ttl: Hour));

        var stored = await client.GetAsync<string>(_key, ReadConsistency.Strong);
        Assert.Equal(["new"], stored.Siblings);
        Assert.Equal(written.ExpiresAt, stored.ExpiresAt);
    }

    [Fact]
    public async Task Cancelled_create_does_not_bring_a_deleted_key_back()
    {
        var client = Connect();
        await CancelAtPausedNodeAsync(stop => client.CreateAsync(_key, "old", cancellationToken: stop));

        await RunNextCallAndWakeAsync(client.DeleteAsync(_key));

        Assert.False((await client.GetAsync<string>(_key, ReadConsistency.Strong)).Exists);
    }

    [Fact]
    public async Task Removed_cache_entry_stays_removed()
    {
        using var cache = new DaprDynamoCache(Connect(), "cache/", TimeProvider.System);
        await CancelAtPausedNodeAsync(stop => cache.SetAsync(_key, [1], new(), stop));

        await RunNextCallAndWakeAsync(RemoveAsync());

        Assert.Null(await cache.GetAsync(_key));

        async Task<bool> RemoveAsync()
        {
            await cache.RemoveAsync(_key);
            return true;
        }
    }

    [Fact]
    public async Task Renewal_whose_hedge_has_won_does_not_extend_the_next_value()
    {
        // A hedge that missed its limit would be repeated with the whole timeout, for which the next call would then wait.
        _node.LimitsPassedWrites = false;
        var client = Connect(alias: new UriBuilder(store.Address) { Host = "localhost" }.Uri);
        await client.OverwriteAsync(_key, "first", ttl: Hour);
        _node.HoldsWrites = true;
        var renewal = client.RenewAsync<string>(_key, Year);
        await Poll.UntilAsync(() => _node.Held.Count > 0, () => "The renewal was not sent.");
        _node.HoldsWrites = false;
        await AdvanceUntilAsync(renewal);

        var written = await RunNextCallAndWakeAsync(client.OverwriteAsync(_key, "new", ttl: Hour));

        Assert.Equal(written.ExpiresAt, (await client.GetAsync<string>(_key, ReadConsistency.Strong)).ExpiresAt);
    }

    [Theory]
    [MemberData(nameof(CallNames))]
    public async Task Call_succeeds_on_a_cluster_that_is_slower_than_the_limit_of_an_attempt(string call)
    {
        var before = await store.Client().OverwriteAsync(_key, "first", ttl: Hour);

        // The first attempt's limit has passed when it arrives, however fast the machine is.
        await Calls[call](Connect(attemptTime: -Hour), _key, CancellationToken.None);

        var after = await store.Client().GetAsync<string>(_key, ReadConsistency.Strong);
        Assert.Equal(2, _node.PassedWriteCount);
        Assert.NotEqual((before.ETag, before.ExpiresAt), (after.ETag, after.ExpiresAt));
    }

    public void Dispose() => _node.Dispose();

    /// <summary>The client's hedges and its waits for abandoned calls follow the fake clock, and the limits the node's.</summary>
    /// <param name="alias">A second address of the node, which stands for another one.</param>
    /// <param name="attemptTime">The limit of an attempt.</param>
    private DaprDynamoClient Connect(Uri? alias = null, TimeSpan? attemptTime = null)
    {
        var http = new HttpClient(_node, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };
        var options = alias is null
            ? LongTimeouts.Client with { BaseAddress = store.Address }
            : LongTimeouts.Client with { Nodes = [store.Address.AbsoluteUri, alias.AbsoluteUri], ConfiguredNodesOnly = true };
        var router = new ClusterRouter(() => http, options, _time, logger: null)
        {
            AbandonedWrites = new(_time) { AttemptTime = attemptTime ?? AttemptTime },
        };
        return new(http, options, router, _time);
    }

    private async Task CancelAtPausedNodeAsync(Func<CancellationToken, Task> call)
    {
        _node.HoldsWrites = true;
        using var cancellation = new CancellationTokenSource();
        var running = call(cancellation.Token);
        await Poll.UntilAsync(() => _node.Held.Count > 0, () => "The request was not sent.");
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.WithTimeoutAsync());
        _node.HoldsWrites = false;
    }

    private async Task<T> RunNextCallAndWakeAsync<T>(Task<T> next)
    {
        await _node.WaitUntilLimitsHavePassedAsync();
        await AdvanceUntilAsync(next);
        var responses = await _node.WakeAsync();
        Assert.All(responses, static body => Assert.Contains(ProblemTypes.TooLate, body, StringComparison.Ordinal));
        return await next;
    }

    private Task AdvanceUntilAsync(Task call) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(AttemptTime / 2);
            return call.IsCompleted;
        },
        () => "The call still waits.");
}
