using System.Net;
using DaprDynamo.Client;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Paged lists and deletes by prefix.</summary>
public sealed class ListTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task List_follows_all_pages()
    {
        var client = store.Client();
        List<string> keys = [.. Enumerable.Range(0, 1200).Select(number => $"many/{number:0000}?&+% ä")];
        foreach (var some in keys.Chunk(50))
        {
            await Task.WhenAll(some.Select(key => client.CreateAsync(key, 1)));
        }

        Assert.Equal(keys, await client.ListAsync("many/").ToListAsync());
        Assert.Equal(keys.Skip(1000), await client.ListAsync("many/", after: keys[999]).ToListAsync());
        var values = await client.ListAsync<int>("many/00").ToListAsync();
        Assert.Equal(keys.Take(100), values.Select(pair => pair.Key));
        Assert.All(values, pair => Assert.Equal(1, pair.Value.Value));
        Assert.True((await client.TryReplaceAsync(keys[0], 2, values[0].Value.ETag!)).Replaced);

        var folders = await client.ListFolderAsync("many/", "&+").ToListAsync();
        Assert.Equal(keys.Select(key => new FolderEntry(key[..^3], IsFolder: true)), folders);

        Assert.Equal(1200, await client.DeleteAllAsync("many/", isDryRun: true));
        Assert.Equal(1200, await client.DeleteAllAsync("many/"));
        Assert.Empty(await client.ListAsync("many/").ToListAsync());
    }

    [Fact]
    public async Task Find_and_count_select_by_a_predicate()
    {
        var (client, range, site) = (store.Client(), new KeyRange("found/"), "' || @ || '");
        await Task.WhenAll(Enumerable.Range(0, 8).Select(n => client.CreateAsync($"found/{n}", new Device(n < 6 ? site : "", n % 2 == 0))));
        await client.CreateAsync("found/text", "of another shape");

        var found = await client.FindAsync<Device>(range, d => d.Site == site && !d.IsOnline).ToListAsync();
        var page = await client.FindPageAsync<Device>(range, d => !d.IsOnline, new() { Limit = 2, After = "found/1" });

        Assert.Equal(["found/1", "found/3", "found/5"], found.Select(pair => pair.Key));
        Assert.Equal((2, "found/5"), (page.Items.Count, page.Next));
        Assert.Equal((4L, 9L), (await client.CountAsync<Device>(range, d => !d.IsOnline), await client.CountAsync(range)));
    }

    [Fact]
    public async Task List_retries_a_page_after_a_proxy_error()
    {
        var client = store.Client();
        await client.CreateAsync("lost/1", 1);

        Assert.Equal(["lost/1"], await store.Client(new FirstRequestFailingHandler()).ListAsync("lost/").ToListAsync());
    }

    [Fact]
    public async Task ListFolder_merges_keys_and_folders_in_the_order_of_their_bytes()
    {
        var client = store.Client();
        await Task.WhenAll("a/1 a/2 b \uFFFD/1 😀".Split(' ').Select(name => client.CreateAsync($"tree/{name}", 1)));

        Assert.Equal(
            [new("tree/a/", true), new("tree/b", false), new("tree/\uFFFD/", true), new FolderEntry("tree/😀", false)],
            await client.ListFolderAsync("tree/", "/").ToListAsync());
    }

    [Fact]
    public async Task DeleteAll_with_an_empty_prefix_throws_an_argument_exception() =>
        await Assert.ThrowsAsync<ArgumentException>(() => store.Client().DeleteAllAsync(""));

    [Theory]
    [InlineData(ReadConsistency.Eventual)]
    [InlineData(ReadConsistency.Strong)]
    public async Task Range_is_streamed_up_to_its_limit_with_ETags_and_expiries(ReadConsistency consistency)
    {
        var client = store.Client();
        var range = new KeyRange($"{consistency}/") { End = $"{consistency}/4" };
        var written = await Task.WhenAll(
            Enumerable.Range(0, 6).Select(number => client.OverwriteAsync(range.Prefix + number, number, ttl: TimeSpan.FromHours(1))));
        var options = new ListOptions { IsReversed = true, Limit = 3, Consistency = consistency };

        var entries = await client.ListRangeAsync<int>(range, options).ToListAsync();

        Assert.Equal(
            written[1..4].Reverse().Select(each => (each.Value, each.ETag, each.ExpiresAt)),
            entries.Select(entry => (entry.Value.Value, entry.Value.ETag, entry.Value.ExpiresAt)));
        Assert.Equal(entries.Select(entry => entry.Key), await client.ListRangeAsync(range, options).ToListAsync());
    }

    [Fact]
    public async Task Pages_are_full_although_the_nodes_pages_are_short_and_the_last_has_no_next()
    {
        var client = store.Client();
        var value = new string('v', 900_000);
        foreach (var number in Enumerable.Range(10, 12))
        {
            await client.CreateAsync($"paged/{number}", value);
        }

        var options = new ListOptions { IsReversed = true, Limit = 6 };
        var first = await client.ListRangePageAsync<string>(new("paged/"), options);
        var last = await client.ListRangePageAsync(new("paged/"), options with { After = first.Next });

        Assert.Equal(Enumerable.Range(16, 6).Reverse().Select(number => $"paged/{number}"), first.Items.Select(item => item.Key));
        Assert.Equal(Enumerable.Range(10, 6).Reverse().Select(number => $"paged/{number}"), last.Items);
        Assert.Null(last.Next);
    }

    [Fact]
    public async Task Value_of_another_type_fails_only_its_own_page()
    {
        var client = store.Client();
        await client.CreateAsync("typed/1", 1);
        await client.CreateAsync("typed/2", "text");

        Assert.Equal("typed/1", (await client.ListRangePageAsync<int>(new("typed/"), new() { Limit = 1 })).Next);
    }

    [Theory]
    [InlineData("kept/", "", null)]
    [InlineData("kept/", "kept/a", "")]
    [InlineData("kept/", "kept/z", "kept/a")]
    [InlineData("kept/", null, null)]
    [InlineData("", "a", "z")]
    public async Task DeleteRange_rejects_a_missing_empty_or_inverted_bound(string prefix, string? start, string? end) =>
        await Assert.ThrowsAsync<ArgumentException>(() => store.Client().DeleteRangeAsync(new(prefix) { Start = start, End = end }));

    private sealed class FirstRequestFailingHandler() : DelegatingHandler(new HttpClientHandler())
    {
        private int _sent;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            _sent++ == 0 ? Task.FromResult(new HttpResponseMessage(HttpStatusCode.BadGateway)) : base.SendAsync(request, cancellationToken);
    }

    private sealed record Device(string Site, bool IsOnline);
}
