using System.Net;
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
    public async Task DeleteAll_with_an_empty_prefix_throws_an_argument_exception() =>
        await Assert.ThrowsAsync<ArgumentException>(() => store.Client().DeleteAllAsync(""));

    private sealed class FirstRequestFailingHandler() : DelegatingHandler(new HttpClientHandler())
    {
        private int _sent;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            _sent++ == 0 ? Task.FromResult(new HttpResponseMessage(HttpStatusCode.BadGateway)) : base.SendAsync(request, cancellationToken);
    }
}
