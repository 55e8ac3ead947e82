using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Writing and renewing values with a TTL.</summary>
public sealed class TimeToLiveTests(RunningStore store) : IClassFixture<RunningStore>
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Expired_key_can_be_created_again_without_an_expiry()
    {
        var client = store.Client();
        Assert.True((await client.TryCreateAsync("lock", "ann", ttl: TimeSpan.FromSeconds(1))).Created);

        await Poll.UntilAsync(async () => (await client.TryCreateAsync("lock", "bob")).Created, () => "The key does not expire.");

        Assert.Null((await client.GetAsync<string>("lock")).ExpiresAt);
    }

    [Fact]
    public async Task Every_write_can_have_a_time_to_live()
    {
        var client = store.Client();
        var created = (await client.CreateAsync("a", 1, ttl: Hour)).Current;
        var clock = await client.PutAsync("a", 2, created.Clock!, ttl: Hour * 2);
        var put = await client.GetAsync<int>("a");
        var replaced = (await client.TryReplaceAsync("a", 3, put.ETag!, ttl: Hour * 3)).Current;
        var overwritten = await client.OverwriteAsync("a", 4, ttl: Hour * 4);

        Assert.NotNull(clock);
        Assert.True(created.ExpiresAt < put.ExpiresAt && put.ExpiresAt < replaced.ExpiresAt && replaced.ExpiresAt < overwritten.ExpiresAt);
    }

    [Fact]
    public async Task Update_and_replacement_keep_the_expiry()
    {
        var client = store.Client();
        var created = (await client.CreateAsync("session", 1, ttl: Hour)).Current;

        var updated = await client.UpdateAsync<int>("session", values => values[0] + 1);
        var replaced = (await client.TryReplaceAsync("session", 3, updated.ETag!)).Current;

        Assert.Equal((created.ExpiresAt, created.ExpiresAt), (updated.ExpiresAt, replaced.ExpiresAt));
        Assert.Equal(created.ExpiresAt, (await client.GetAsync<int>("session")).ExpiresAt);
    }

    [Fact]
    public async Task Renewal_extends_the_expiry_and_keeps_the_ETag()
    {
        var client = store.Client();
        var created = (await client.CreateAsync("sliding", "x", ttl: TimeSpan.FromMinutes(1))).Current;

        var renewed = await client.RenewAsync<string>("sliding", Hour);

        Assert.Equal(("x", created.ETag), (renewed.Value, renewed.ETag));
        Assert.True(renewed.ExpiresAt > created.ExpiresAt!.Value.AddMinutes(50));
        Assert.False((await client.RenewAsync<string>("nobody", Hour)).Exists);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-5)]
    [InlineData(4_000_000_000)]
    public async Task Time_to_live_out_of_range_is_rejected(double seconds) =>
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => store.Client().OverwriteAsync("b", 1, ttl: TimeSpan.FromSeconds(seconds)));
}
