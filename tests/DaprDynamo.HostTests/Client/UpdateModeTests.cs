using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>
/// Tests <c>MergeAsync</c>, and how <c>UpdateAsync</c> falls back to merging while a cluster is being upgraded. An HTTP handler in front of
/// a real node imitates the older release.
/// </summary>
public sealed class UpdateModeTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly FakeLogger<DaprDynamoClient> _logger = new();
    private readonly string _key = Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData(nameof(OldNode))]
    [InlineData(nameof(MixedCluster))]
    public async Task Update_falls_back_to_merging_and_warns_once_while_a_node_runs_an_old_release(string cluster)
    {
        var client = Client(cluster == nameof(OldNode) ? OldNode() : MixedCluster());

        await client.UpdateAsync<int>(_key, values => values.Sum() + 1);
        var updated = await client.UpdateAsync<int>(_key, values => values.Sum() + 1);

        Assert.Equal((2, 2), (updated.Value, (await store.Client().GetAsync<int>(_key)).Value));
        Assert.Contains("not atomic", Assert.Single(_logger.Warnings()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(nameof(OldNode))]
    [InlineData(nameof(MixedCluster))]
    public async Task Update_in_atomic_mode_throws_instead_of_falling_back_to_merging(string cluster)
    {
        var client = Client(cluster == nameof(OldNode) ? OldNode() : MixedCluster(), UpdateMode.Atomic);

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => client.UpdateAsync<int>(_key, _ => 1));

        Assert.Equal((ProblemTypes.NotSupportedYet, OperationOutcome.NotApplied), (failure.ProblemType, failure.Outcome));
        Assert.False((await store.Client().GetAsync<int>(_key)).Exists);
    }

    [Fact]
    public async Task Update_does_not_fall_back_to_merging_after_a_write_with_an_unknown_outcome()
    {
        await store.Client().CreateAsync(_key, 0);
        var writes = 0;
        var client = Client(new InterceptingHandler(async (request, forward) =>
        {
            if (request.Method == HttpMethod.Get || request.Headers.IfMatch.Count == 0)
            {
                return await forward();
            }

            if (++writes > 1)
            {
                return NotSupportedYet();
            }

            (await forward()).Dispose();
            return ScriptedNodes.LoseResponse();
        }));

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => client.UpdateAsync<int>(_key, values => values.Sum() + 1));

        Assert.Equal((OperationOutcome.Unknown, 1), (failure.Outcome, (await store.Client().GetAsync<int>(_key)).Value));
    }

    [Fact]
    public async Task Concurrent_MergeAsync_calls_lose_no_update()
    {
        var client = store.Client();

        await Task.WhenAll(
            Enumerable.Range(0, 12).Select(item => client.MergeAsync<HashSet<int>>(_key, sets => [.. sets.SelectMany(set => set), item])));

        Assert.Equal(Enumerable.Range(0, 12), (await client.GetAsync<int[]>(_key)).Siblings.SelectMany(set => set).Distinct().Order());
    }

    [Fact]
    public async Task Merge_resolves_the_sibling_of_a_concurrent_write_and_keeps_the_expiry()
    {
        var other = store.Client();
        var created = (await other.CreateAsync<int[]>(_key, [1], TimeSpan.FromHours(1))).Current;
        var puts = 0;
        var client = Client(new InterceptingHandler(async (request, forward) =>
        {
            if (request.Method == HttpMethod.Put && ++puts == 1)
            {
                await other.PutAsync<int[]>(_key, [1, 2], created.Clock!, TimeSpan.FromMinutes(1));
            }

            return await forward();
        }));

        var merged = await client.MergeAsync<int[]>(_key, sets => [.. sets.SelectMany(set => set).Append(3).Distinct().Order()]);

        Assert.Equal([1, 2, 3], merged.Value);
        Assert.NotNull(merged.ExpiresAt);
    }

    [Fact]
    public async Task Merge_does_not_bring_back_a_value_that_was_deleted_after_its_read()
    {
        var other = store.Client();
        await other.CreateAsync<int[]>(_key, [1]);
        var client = Client(new InterceptingHandler(async (request, forward) =>
        {
            if (request.Method == HttpMethod.Put)
            {
                await other.DeleteAsync(_key);
            }

            return await forward();
        }));

        var merged = await client.MergeAsync<int[]>(_key, sets => [.. sets.SelectMany(set => set), 2]);

        Assert.Equal([2], merged.Value);
    }

    [Theory]
    [InlineData(503, ProblemTypes.NoMajority, false)]
    [InlineData(504, ProblemTypes.QuorumNotReached, false)]
    [InlineData(504, ProblemTypes.QuorumNotReached, true)]
    public async Task Merge_writes_with_its_clock_if_the_conditional_write_fails(int status, string type, bool isApplied)
    {
        await store.Client().CreateAsync<int[]>(_key, [1]);
        var client = Client(new InterceptingHandler(async (request, forward) =>
        {
            if (request.Headers.IfMatch.Count == 0)
            {
                return await forward();
            }

            using var applied = isApplied ? await forward() : null;
            return ScriptedNodes.Problem(status, type);
        }));

        var merged = await client.MergeAsync<int[]>(_key, sets => [.. sets.SelectMany(set => set).Append(2).Distinct()]);

        Assert.Equal([1, 2], merged.Value);
    }

    [Fact]
    public async Task MergeAsync_succeeds_even_if_the_read_after_its_write_fails()
    {
        var isWritten = false;
        var client = Client(new InterceptingHandler(async (request, forward) =>
        {
            var response = isWritten ? ScriptedNodes.Rejection() : await forward();
            isWritten |= request.Method == HttpMethod.Post;
            return response;
        }));

        Assert.Equal(7, (await client.MergeAsync<int>(_key, _ => 7)).Value);
    }

    [Fact]
    public async Task Merge_throws_but_reports_its_write_as_applied_when_siblings_keep_appearing()
    {
        var other = store.Client();
        var clock = (await other.CreateAsync(_key, 0)).Current.Clock!;
        var client = Client(new InterceptingHandler(async (_, forward) =>
        {
            await other.PutAsync(_key, 1, clock);
            return await forward();
        }));

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => client.MergeAsync<int>(_key, _ => 7, maxTries: 2));

        Assert.Equal(OperationOutcome.Applied, failure.Outcome);
        Assert.Contains(7, (await other.GetAsync<int>(_key)).Siblings);
    }

    /// <summary>Creates a handler that imitates a node of release 0.1.0, which rejects <c>If-Match</c> and sends no ETag.</summary>
    private static InterceptingHandler OldNode() => new(async (request, forward) =>
    {
        var response = request.Headers.IfMatch.Count > 0 ? ScriptedNodes.Problem(400, ProblemTypes.UnknownPrecondition) : await forward();
        response.Headers.ETag = null;
        return response;
    });

    /// <summary>
    /// Creates a handler that imitates a current node with a peer of an older release. It rejects strong reads and conditional writes,
    /// which it recognizes by their idempotency key.
    /// </summary>
    private static InterceptingHandler MixedCluster() => new(async (request, forward) =>
        request.Headers.Contains(KeyApi.IdempotencyKeyHeader)
            || request.RequestUri!.Query.Contains(KeyApi.StrongConsistency, StringComparison.Ordinal)
            ? NotSupportedYet()
            : await forward());

    private static HttpResponseMessage NotSupportedYet()
    {
        var response = ScriptedNodes.Problem(503, ProblemTypes.NotSupportedYet);
        response.Headers.RetryAfter = new(TimeSpan.FromSeconds(10));
        return response;
    }

    private DaprDynamoClient Client(HttpMessageHandler handler, UpdateMode mode = UpdateMode.PreferAtomic) =>
        new(new HttpClient(handler), new() { BaseAddress = store.Address, UpdateMode = mode }, time: null, _logger);
}
