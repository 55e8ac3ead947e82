using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Writing with an absolute expiry, keeping an expiry and removing it.</summary>
public sealed class ValueExpiryTests(RunningStore store) : IClassFixture<RunningStore>
{
    private static readonly DateTimeOffset Tomorrow =
        DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeMilliseconds()).ToOffset(TimeSpan.FromHours(2));

    private readonly DaprDynamoClient _client = store.Client();
    private readonly string _key = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task Every_write_stores_exactly_the_given_time()
    {
        var created = (await _client.CreateAsync(_key, 1, ValueExpiry.At(Tomorrow))).Current;
        await _client.PutAsync(_key, 2, created.Clock!, ValueExpiry.At(Tomorrow.AddHours(-1)));
        var put = await _client.GetAsync<int>(_key);
        var replaced = (await _client.TryReplaceAsync(_key, 3, put.ETag!, ValueExpiry.At(Tomorrow.AddHours(-2)))).Current;
        var overwritten = await _client.OverwriteAsync(_key, 4, ValueExpiry.At(Tomorrow.AddHours(-3)));
        var batch = new KeyBatch();
        var copy = batch.TryCreate(_key + "-copy", 5, ValueExpiry.At(Tomorrow.AddHours(-4)));
        await _client.BatchAsync(batch);

        Assert.Equal(
            Enumerable.Range(0, 5).Select(hours => (DateTimeOffset?)Tomorrow.AddHours(-hours)),
            new[] { created, put, replaced, overwritten, copy.Result.Current }.Select(written => written.ExpiresAt));
    }

    [Fact]
    public async Task Expiry_is_removed_only_if_the_ETag_matches()
    {
        var created = await _client.OverwriteAsync(_key, 1, ValueExpiry.At(Tomorrow));

        var rejected = await _client.TryReplaceAsync(_key, 1, "\"other\"", ValueExpiry.Never);
        var replaced = await _client.TryReplaceAsync(_key, 1, created.ETag!, ValueExpiry.Never);

        Assert.Equal((false, Tomorrow, true), (rejected.Replaced, rejected.Current.ExpiresAt, replaced.Replaced));
        Assert.Null((await _client.GetAsync<int>(_key)).ExpiresAt);
    }

    [Fact]
    public async Task Keeping_the_expiry_keeps_a_renewal_that_followed_the_read()
    {
        var read = await _client.OverwriteAsync(_key, 1, ValueExpiry.After(TimeSpan.FromMinutes(1)));
        var renewed = await _client.RenewAsync<int>(_key, TimeSpan.FromHours(1));

        var replaced = await _client.TryReplaceAsync(_key, 2, read.ETag!, ValueExpiry.Keep);

        Assert.Equal((true, renewed.ExpiresAt), (replaced.Replaced, replaced.Current.ExpiresAt));
    }

    [Fact]
    public async Task Write_whose_time_has_just_passed_succeeds_and_leaves_no_value()
    {
        var passed = ValueExpiry.At(DateTimeOffset.UtcNow.AddMinutes(-1));

        Assert.True((await _client.TryCreateAsync(_key, 1, passed)).Created);
        Assert.True((await _client.CreateAsync(_key, 2, passed)).Created);

        Assert.False((await _client.GetAsync<int>(_key, ReadConsistency.Strong)).Exists);
    }

    [Fact]
    public Task Create_cannot_keep_an_expiry() =>
        Assert.ThrowsAsync<ArgumentException>("ttl", () => _client.TryCreateAsync(_key, 1, ValueExpiry.Keep));
}
