using DaprDynamo.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Atomic updates while other clients write or delete the same key.</summary>
public sealed class UpdateTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Many_clients_update_one_key_and_all_succeed()
    {
        const int Clients = 16;
        const int Updates = 20;

        await Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
        {
            var client = store.Client();
            for (var i = 0; i < Updates; i++)
            {
                await client.UpdateAsync<int>("counter", values => values.SingleOrDefault() + 1);
            }
        }));

        Assert.Equal(Clients * Updates, (await store.Client().GetAsync<int>("counter")).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Concurrent_updates_through_one_registration_need_one_attempt_each(bool merges)
    {
        const int Callers = 64;
        var services = new ServiceCollection().AddLongConnectTimeout();
        services.AddDaprDynamoClient(options => (options.BaseAddress, options.TimeoutMs) = (store.Address, LongTimeouts.ClientTimeoutMs));
        await using var provider = services.BuildServiceProvider();
        var attempts = 0;

        var results = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => provider.GetRequiredService<IDaprDynamoClient>())
            .Select(client => merges ? client.MergeAsync<int>("queued merge", Increment) : client.UpdateAsync<int>("queued", Increment)));

        Assert.Equal((Callers, Callers), (attempts, results.Max(result => result.Value)));

        int Increment(IReadOnlyList<int> values)
        {
            Interlocked.Increment(ref attempts);
            return values.SingleOrDefault() + 1;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Update_sets_keeps_and_removes_an_expiry(bool merges)
    {
        IDaprDynamoClient client = store.Client();
        var key = $"expiring {merges}";
        var hour = TimeSpan.FromHours(1);
        var later = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds());
        async Task<DateTimeOffset?> WriteAsync(ValueExpiry expiry)
        {
            await (merges ? client.MergeAsync<int>(key, _ => 1, expiry) : client.UpdateAsync<int>(key, _ => 1, expiry));
            return (await client.GetAsync<int>(key)).ExpiresAt;
        }

        var created = await (merges ? client.MergeAsync<int>(key, _ => 1, hour) : client.UpdateAsync<int>(key, _ => 1, hour));

        Assert.NotNull(created.ExpiresAt);
        Assert.Equal(created.ExpiresAt, await WriteAsync(ValueExpiry.Keep));
        Assert.Null(await WriteAsync(ValueExpiry.Never));
        Assert.Null(await WriteAsync(ValueExpiry.Keep));
        Assert.Equal(later, await WriteAsync(ValueExpiry.At(later)));
    }

    [Fact]
    public async Task Update_resolves_siblings_into_one_value()
    {
        var client = store.Client();
        var clock = (await client.CreateAsync("pair", 0)).Current.Clock!;
        await client.PutAsync("pair", 1, clock);
        await client.PutAsync("pair", 10, clock);

        var updated = await client.UpdateAsync<int>("pair", values => values.Sum());

        Assert.Equal(11, updated.Value);
        Assert.Equal(updated, await client.GetAsync<int>("pair"), SameValue);
    }

    [Fact]
    public async Task Update_retries_after_a_concurrent_unconditional_write()
    {
        var other = store.Client();
        var clock = (await other.CreateAsync("pages", 1)).Current.Clock!;
        var client = store.Client(new BeforeRequestHandler(1, HttpMethod.Put, () => other.PutAsync("pages", 10, clock)));

        var updated = await client.UpdateAsync<int>("pages", values => values.Sum() + 1);

        Assert.Equal(11, updated.Value);
        Assert.Equal(updated, await other.GetAsync<int>("pages"), SameValue);
    }

    [Fact]
    public async Task Update_that_always_conflicts_fails_and_writes_nothing()
    {
        var other = store.Client();
        await other.CreateAsync("busy", 0);
        var client = store.Client(new BeforeRequestHandler(int.MaxValue, HttpMethod.Put, () => other.OverwriteAsync("busy", 7)));
        var calls = 0;

        await Assert.ThrowsAsync<DaprDynamoException>(() => client.UpdateAsync<int>("busy", _ => --calls, maxTries: 3));

        Assert.Equal((-3, 7), (calls, (await other.GetAsync<int>("busy")).Value));
    }

    [Fact]
    public async Task Key_deleted_during_an_update_is_not_recreated()
    {
        var other = store.Client();
        await other.CreateAsync("closed", 5);
        var client = store.Client(new BeforeRequestHandler(1, HttpMethod.Put, () => other.DeleteAsync("closed")));

        await Assert.ThrowsAsync<OperationCanceledException>(() => client.UpdateAsync<int>(
            "closed", values => values.Count > 0 ? values[0] + 1 : throw new OperationCanceledException("It is gone.")));

        Assert.False((await other.GetAsync<int>("closed")).Exists);
    }

    [Fact]
    public async Task Update_that_lost_a_create_race_retries_with_the_winning_value()
    {
        var other = store.Client();
        var client = store.Client(new BeforeRequestHandler(1, HttpMethod.Post, () => other.CreateAsync("race", 5)));

        var updated = await client.UpdateAsync<int>("race", values => values.Sum() + 1);

        Assert.Equal(6, updated.Value);
        Assert.Equal(updated, await other.GetAsync<int>("race"), SameValue);
    }

    private static bool SameValue(Versioned<int> one, Versioned<int> other) => (one.Value, one.ETag) == (other.Value, other.ETag);

    /// <summary>Runs an action before each of the first <c>times</c> requests that have the given HTTP method.</summary>
    private sealed class BeforeRequestHandler(int times, HttpMethod method, Func<Task> act) : DelegatingHandler(new SocketsHttpHandler())
    {
        private int _times = times;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Method == method && _times-- > 0)
            {
                await act();
            }

            return await base.SendAsync(request, cancellationToken);
        }
    }
}
