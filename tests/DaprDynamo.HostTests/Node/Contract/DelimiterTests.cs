using System.Text.Json.Nodes;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Lists that group keys into folders.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class DelimiterTests(ContractNodes nodes)
{
    private readonly string _prefix = ContractNodes.NewPrefix();

    [Theory]
    [InlineData("", "a c d- | b/ d/")]
    [InlineData("&quorum=1&consistency=strong", "a c d- | b/ d/")]
    [InlineData("&values=true", "a c d- | b/ d/")]
    [InlineData("&after=PREFIXb/", "c d- | d/")]
    [InlineData("&after=PREFIXb/1", "c d- | b/ d/")]
    [InlineData("&limit=2", "a | b/")]
    public async Task Keys_with_the_delimiter_are_grouped_into_folders(string query, string expected)
    {
        await CreateAsync("1", "a", "b/1", "b/2/x", "c", "d-", "d/");

        Assert.Equal(expected, EntriesOf(await ListAsync(query.Replace("PREFIX", _prefix, StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("&values=true")]
    public async Task Folder_with_only_deleted_or_expired_keys_is_not_listed(string query)
    {
        await CreateAsync("1", "deleted/1", "live/1", "live/2");
        await nodes.Healthy.CallAsync($"DELETE /v1/{_prefix}deleted/1");
        await nodes.Healthy.CallAsync($"DELETE /v1/{_prefix}live/1");
        var past = DateTime.UtcNow.AddMinutes(-1);
        Assert.Equal(201, (await nodes.Healthy.CallAsync($"POST /v1/{_prefix}expired/1?ttl={past:O}", """{"value":1}""")).Status);

        Assert.Equal(" | live/", EntriesOf(await ListAsync(query)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Page_that_large_values_shorten_leaves_later_folders_to_the_next()
    {
        await CreateAsync($"\"{new string('x', 1_000_000)}\"", "a", "c", "e", "g", "i");
        await CreateAsync("1", "b/1", "h/1", "j/1");

        var first = await ListAsync("&values=true");
        var second = await ListAsync($"&values=true&after={first["next"]}");

        Assert.Equal(("a c e g | b/", "i | h/ j/"), (EntriesOf(first), EntriesOf(second)));
    }

    [Fact]
    public async Task Prefixes_are_present_exactly_if_a_delimiter_was_applied()
    {
        Assert.Empty((await ListAsync("")).Json["prefixes"]!.AsArray());
        Assert.Null((await nodes.Healthy.CallAsync($"GET /v1?prefix={_prefix}&delimiter=")).Json["prefixes"]);
    }

    [Fact]
    public async Task Folders_are_not_listed_without_a_quorum() =>
        Assert.Equal(504, (await nodes.Degraded.CallAsync("GET /v1?delimiter=/&quorum=2")).Status);

    private Task<Reply> ListAsync(string query) => nodes.Healthy.CallAsync($"GET /v1?prefix={_prefix}&delimiter=/{query}");

    private async Task CreateAsync(string value, params string[] names)
    {
        foreach (var name in names)
        {
            Assert.Equal(201, (await nodes.Healthy.CallAsync($"POST /v1/{_prefix}{name}", $$"""{"value":{{value}}}""")).Status);
        }
    }

    private string EntriesOf(Reply page)
    {
        var keys = page.Json["keys"]!.AsArray().Select(key => key is JsonObject entry ? entry["key"] : key);
        return $"{string.Join(' ', keys)} | {string.Join(' ', page.Json["prefixes"]!.AsArray())}"
            .Replace(_prefix, "", StringComparison.Ordinal);
    }
}
