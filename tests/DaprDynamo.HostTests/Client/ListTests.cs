using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Paged lists and deletes by prefix.</summary>
public sealed class ListTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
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
    public async Task ListFolder_throws_if_the_node_ignores_the_delimiter()
    {
        var client = store.Client(new DelimiterDroppingHandler());

        var failure = await Assert.ThrowsAsync<DaprDynamoException>(async () => await client.ListFolderAsync("old/", "/").ToListAsync());

        Assert.Equal(ProblemTypes.NotSupportedYet, failure.ProblemType);
    }

    [Fact]
    public async Task DeleteAll_with_an_empty_prefix_throws_an_argument_exception() =>
        await Assert.ThrowsAsync<ArgumentException>(() => store.Client().DeleteAllAsync(""));

    /// <summary>Makes the node respond like one of a release before 0.4.0, to which the parameter is unknown.</summary>
    private sealed class DelimiterDroppingHandler() : DelegatingHandler(new HttpClientHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = new(request.RequestUri!.AbsoluteUri.Replace("delimiter=", "unknown=", StringComparison.Ordinal));
            return base.SendAsync(request, cancellationToken);
        }
    }

    private sealed class FirstRequestFailingHandler() : DelegatingHandler(new HttpClientHandler())
    {
        private int _sent;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            _sent++ == 0 ? Task.FromResult(new HttpResponseMessage(HttpStatusCode.BadGateway)) : base.SendAsync(request, cancellationToken);
    }
}
