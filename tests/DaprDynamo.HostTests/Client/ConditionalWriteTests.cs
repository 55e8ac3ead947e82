using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Conditional writes and strong reads against a real node.</summary>
public sealed class ConditionalWriteTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task Second_create_fails_and_returns_the_first_value()
    {
        var client = store.Client();
        var first = await client.TryCreateAsync("name", "ann");

        var second = await client.TryCreateAsync("name", "bob");

        Assert.Equal((true, false, "ann"), (first.Created, second.Created, second.Current.Value));
        Assert.Equal(first.Current.ETag, second.Current.ETag);
    }

    [Fact]
    public async Task Conditional_replace_succeeds_only_with_the_current_ETag()
    {
        var client = store.Client();
        await client.CreateAsync("stock", 5);
        var read = await client.GetAsync<int>("stock");

        var first = await client.TryReplaceAsync("stock", 4, read.ETag!);
        var second = await client.TryReplaceAsync("stock", 3, read.ETag!);
        var third = await client.TryReplaceAsync("stock", 3, second.Current.ETag!);

        Assert.Equal((true, false, true), (first.Replaced, second.Replaced, third.Replaced));
        Assert.Equal((4, first.Current.ETag), (second.Current.Value, second.Current.ETag));
        Assert.Equal(3, (await client.GetAsync<int>("stock", ReadConsistency.Strong)).Value);
    }

    [Fact]
    public async Task TryReplace_and_TryDelete_fail_for_a_missing_key()
    {
        var client = store.Client();

        var replaced = await client.TryReplaceAsync("nobody", 1, "*");

        Assert.Equal((false, false, null), (replaced.Replaced, replaced.Current.Exists, replaced.Current.ETag));
        Assert.False(await client.TryDeleteAsync("nobody", "*"));
        Assert.False((await client.GetAsync<int>("nobody", ReadConsistency.Strong)).Exists);
    }

    [Fact]
    public async Task Conditional_delete_succeeds_only_with_the_current_ETag()
    {
        var client = store.Client();
        var old = (await client.TryCreateAsync("lock", "me")).Current;
        var now = await client.OverwriteAsync("lock", "you");

        Assert.False(await client.TryDeleteAsync("lock", old.ETag!));
        Assert.True(await client.TryDeleteAsync("lock", now.ETag!));
        Assert.False((await client.GetAsync<string>("lock")).Exists);
    }

    [Fact]
    public async Task Overwrite_creates_a_missing_key_and_replaces_all_siblings()
    {
        var client = store.Client();
        var clock = (await client.OverwriteAsync("cache", 0)).Clock!;
        await client.PutAsync("cache", 1, clock);
        await client.PutAsync("cache", 2, clock);

        var written = await client.OverwriteAsync("cache", 3);

        var read = await client.GetAsync<int>("cache");
        Assert.Equal((3, written.ETag), (read.Value, read.ETag));
    }
}
