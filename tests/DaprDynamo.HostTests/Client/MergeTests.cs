using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Tests <c>MergeAsync</c>.</summary>
public sealed class MergeTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string _key = Guid.NewGuid().ToString("N");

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
        var client = store.Client(new InterceptingHandler(async (request, forward) =>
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
        var client = store.Client(new InterceptingHandler(async (request, forward) =>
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
        var client = store.Client(new InterceptingHandler(async (request, forward) =>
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
        var client = store.Client(new InterceptingHandler(async (request, forward) =>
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
        var client = store.Client(new InterceptingHandler(async (_, forward) =>
        {
            await other.PutAsync(_key, 1, clock);
            return await forward();
        }));

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(() => client.MergeAsync<int>(_key, _ => 7, maxTries: 2));

        Assert.Equal(OperationOutcome.Applied, failure.Outcome);
        Assert.Contains(7, (await other.GetAsync<int>(_key)).Siblings);
    }
}
