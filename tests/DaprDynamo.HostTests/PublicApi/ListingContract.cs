using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests <c>GET /v1</c>, which lists keys, and <c>DELETE /v1</c>, which deletes all keys with a prefix.</summary>
public abstract class ListingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private static readonly string[] UnusualNames =
        ["", " ", "%41", "+", "&limit=1", "a/b//..", "z", "ä", "日本", "\u0001\"\\", "\uFFFD", "😀"];

    [Fact]
    public async Task List_returns_all_keys_with_the_prefix_in_byte_order()
    {
        var prefix = NewKey("list") + "/";
        await Task.WhenAll(UnusualNames.Select(name => CreateEncodedAsync(prefix + name)));

        // Keys are sorted by their UTF-8 bytes, which differs from the ordinal order of .NET strings.
        Assert.Equal(UnusualNames.OrderBy(name => name, Utf8Order).Select(name => prefix + name), await ListAllAsync(prefix, limit: 5));
        Assert.Equal(UnusualNames.Length, (await GetAsync(("prefix", prefix))).Json.GetProperty("keys").GetArrayLength());
    }

    [Fact]
    public async Task List_is_paged_by_limit_and_after()
    {
        var prefix = NewKey("pages");
        foreach (var number in Enumerable.Range(1, 5))
        {
            await CreateKeyAsync($"{prefix}-{number}", "1");
        }

        var first = await GetAsync(("prefix", prefix), ("limit", "2"));
        Assert.Equal([$"{prefix}-1", $"{prefix}-2"], KeysOf(first));
        Assert.Equal($"{prefix}-2", first.Json.GetProperty("next").GetString());
        var last = await GetAsync(("prefix", prefix), ("after", $"{prefix}-3"), ("limit", "1000"));
        Assert.Equal([$"{prefix}-4", $"{prefix}-5"], KeysOf(last));
        Assert.Equal(JsonValueKind.Null, last.Json.GetProperty("next").ValueKind);
    }

    [Theory]
    [InlineData("+", "\uFFFD", false)]
    [InlineData("+", "\uFFFD", true)]
    [InlineData("b", null, true)]
    [InlineData(null, "z", true)]
    [InlineData(null, null, true)]
    [InlineData("z", "z", false)]
    public async Task Range_is_listed_from_start_to_below_end_in_either_direction(string? start, string? end, bool isReversed)
    {
        var prefix = NewKey("range") + "/";
        await Task.WhenAll(UnusualNames.Select(name => CreateEncodedAsync(prefix + name)));
        List<(string, string)> range = [("reverse", isReversed ? "true" : "false")];
        range.AddRange(start is null ? [] : [("start", prefix + start)]);
        range.AddRange(end is null ? [] : [("end", prefix + end)]);

        var expected = UnusualNames.Order(Utf8Order).SkipWhile(name => Utf8Order.Compare(name, start ?? "") < 0)
            .TakeWhile(name => end is null || Utf8Order.Compare(name, end) < 0).Select(name => prefix + name);
        Assert.Equal(isReversed ? expected.Reverse() : expected, await ListAllAsync(prefix, limit: 3, [.. range]));
        var page = await GetAsync([("prefix", prefix), .. range]);
        var applied = page.Json.GetProperty("range").Deserialize(ApiJson.Context.KeyRangeResponse);
        Assert.Equal(new() { Start = KeyOf(start), End = KeyOf(end), Reverse = isReversed }, applied);

        string? KeyOf(string? name) => name is null ? null : prefix + name;
    }

    [Fact]
    public async Task Filter_selects_the_keys_values_folders_and_count_of_a_list()
    {
        var prefix = NewKey("filter") + "-";
        await Task.WhenAll(Enumerable.Range(0, 10)
            .Select(n => CreateKeyAsync($"{prefix}{n}", $$"""{"n":{{n}},"site":"a+b &ü{{n % 2}}"}""")));
        await CreateKeyAsync($"{prefix}text", "\"of another shape\"");
        var filter = ("filter", "@.site == 'a+b &ü1' && @.n > 1");
        string[] expected = [$"{prefix}3", $"{prefix}5", $"{prefix}7", $"{prefix}9"];

        Assert.Equal(expected, await ListAllAsync(prefix, limit: 3, filter));
        Assert.Equal(expected.Reverse(), await ListAllAsync(prefix, limit: 1, filter, ("reverse", "true"), ("consistency", "strong")));
        var entries = (await GetAsync(("prefix", prefix), filter, ("values", "true"))).Json.GetProperty("keys").EnumerateArray();
        Assert.Equal([3, 5, 7, 9], entries.Select(entry => entry.GetProperty("value")[0].GetProperty("n").GetInt32()));
        var folders = (await GetAsync(("prefix", prefix), filter, ("delimiter", "4"))).Json.GetProperty("prefixes");
        Assert.Equal(0, folders.GetArrayLength());
        Assert.Equal(4, (await GetAsync(("prefix", prefix), filter, ("count", "true"))).Json.GetProperty("count").GetInt32());
        Assert.Equal(11, (await GetAsync(("prefix", prefix), ("count", "true"))).Json.GetProperty("count").GetInt32());
        (await Api.SendAsync(HttpMethod.Delete, $"/v1?prefix={Uri.EscapeDataString(prefix)}&filter=@.n")).ShouldBeProblem(400);
    }

    [Fact]
    public async Task Bounds_only_narrow_the_prefix_of_lists_folders_and_deletes()
    {
        var root = NewKey("narrow");
        await Task.WhenAll("a/1 b/1 b/2/x b/3/x b/4 c/1".Split(' ').Select(name => CreateEncodedAsync(root + name)));

        Assert.Equal(4, (await ListAllAsync(root + "b/", 100, ("start", root + "b/"), ("end", root + "b/z"), ("reverse", "true"))).Count);
        Assert.Empty(await ListAllAsync(root + "b/", 100, ("start", root + "b/z")));
        var folders = await GetAsync(("prefix", root + "b/"), ("delimiter", "/"), ("start", root + "b/2/y"));
        Assert.Equal([root + "b/4"], KeysOf(folders));
        Assert.Equal(root + "b/3/", Assert.Single(folders.Json.GetProperty("prefixes").EnumerateArray()).GetString());
        Assert.Equal(2, await DeleteAllAsync(root + "b/", $"&start={root}b/&end={root}b/3/x"));
        Assert.Equal(["a/1", "b/3/x", "b/4", "c/1"], (await ListAllAsync(root, 100)).Select(key => key[root.Length..]));
    }

    [Fact]
    public async Task Plain_list_has_a_watch_position_unless_it_is_declined_and_no_range()
    {
        var plain = (await GetAsync(("prefix", NewKey("none")))).Json;
        var declined = (await GetAsync(("prefix", NewKey("none")), ("changesFrom", "false"))).Json;

        Assert.Equal(["keys", "next", "changesFrom"], plain.EnumerateObject().Select(property => property.Name));
        Assert.Equal(["keys", "next"], declined.EnumerateObject().Select(property => property.Name));
    }

    [Theory]
    [InlineData("GET", "start=", "start")]
    [InlineData("GET", "start=b&end=a&reverse=true", "start")]
    [InlineData("GET", "end=%FF", "end")]
    [InlineData("GET", "reverse=1", "reverse")]
    [InlineData("GET", "reverse=true&delimiter=/", "reverse")]
    [InlineData("GET", "reverse=true&values=true&allReplicas=true", "reverse")]
    [InlineData("GET", "changesFrom=no", "changesFrom")]
    [InlineData("DELETE", "start=", "start")]
    [InlineData("DELETE", "end=", "end")]
    [InlineData("DELETE", "end", "end")]
    [InlineData("DELETE", "start=z&end=a", "start")]
    [InlineData("DELETE", "start=090", "start")]
    [InlineData("DELETE", "end=z", "end")]
    [InlineData("DELETE", "end=y&end=z", "end")]
    [InlineData("DELETE", "reverse=true", "reverse")]
    public async Task Bad_range_gets_400_with_the_name_of_the_parameter_and_deletes_nothing(string method, string query, string name)
    {
        var key = NewKey("kept");
        await CreateKeyAsync(key, "1");

        var problem = (await Api.SendAsync(new HttpMethod(method), $"/v1?prefix={key}&{query}")).ShouldBeProblem(400);

        Assert.Contains($"'{name}'", problem.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Deleted_keys_are_not_listed()
    {
        var prefix = NewKey("gone");
        await CreateKeyAsync(prefix + "-1", "1");
        await CreateKeyAsync(prefix + "-2", "1");
        (await Api.DeleteAsync(prefix + "-1")).ShouldBeJson(200);

        Assert.Equal([prefix + "-2"], await ListAllAsync(prefix, 100));
        Assert.Empty(await ListAllAsync(NewKey("nothing"), 100));
    }

    [Fact]
    public async Task Listed_sizes_include_siblings_and_match_the_keys_outside_of_folders()
    {
        var prefix = NewKey("sizes");
        await CreateKeyAsync(prefix + "-1", "\"abc\"");
        await CreateKeyAsync(prefix + "-2/a", "1");
        await CreateSiblingsAsync(prefix + "-3", "10", "200000");

        var page = await GetAsync(("prefix", prefix), ("sizes", "true"), ("delimiter", "/"));

        Assert.Equal([prefix + "-1", prefix + "-3"], KeysOf(page));
        Assert.Equal("[5,8]", page.Json.GetProperty("sizes").GetRawText());
    }

    [Fact]
    public async Task Listed_values_match_those_of_a_read()
    {
        var prefix = NewKey("values");
        await CreateKeyAsync(prefix + "-1", """{"a": [1.50, "é"]}""");
        await CreateSiblingsAsync(prefix + "-2", "1", "2");
        (await Api.PostAsync(prefix + "-3", "1", "?ttl=1000")).ShouldBeJson(201);

        var entries = (await GetAsync(("prefix", prefix), ("values", "true"))).Json.GetProperty("keys").EnumerateArray().ToList();

        Assert.Equal([prefix + "-1", prefix + "-2", prefix + "-3"], entries.Select(entry => entry.GetProperty("key").GetString()));
        foreach (var entry in entries)
        {
            var read = await Api.GetAsync(entry.GetProperty("key").GetString()!);
            Assert.Equal(read.Json.GetProperty("value").GetRawText(), entry.GetProperty("value").GetRawText());
            Assert.Equal(read.ETag, entry.GetProperty("etag").GetString());
            Assert.Equal(ExpiryOf(read.Json), ExpiryOf(entry));
            (await Api.PutAsync(entry.GetProperty("key").GetString()!, "3", entry.GetProperty("clock").GetString()!)).ShouldBeJson(200);
            (await Api.GetAsync(entry.GetProperty("key").GetString()!)).ShouldHaveValues("3");
        }
    }

    [Fact]
    public async Task Pages_of_large_values_are_at_most_4_MiB()
    {
        var prefix = NewKey("large");
        var value = $"\"{new string('v', 1_000_000)}\"";
        foreach (var number in Enumerable.Range(1, 6))
        {
            await CreateKeyAsync($"{prefix}-{number}", value);
        }

        var keys = new List<string>();
        var next = "";
        var pages = 0;
        for (; next is not null; pages++)
        {
            var page = await GetAsync(("prefix", prefix), ("after", next), ("values", "true"));
            Assert.InRange(page.Body.Length, 0, 4 * 1024 * 1024);
            keys.AddRange(page.Json.GetProperty("keys").EnumerateArray().Select(entry => entry.GetProperty("key").GetString()!));
            next = page.Json.GetProperty("next").GetString();
        }

        Assert.Equal(Enumerable.Range(1, 6).Select(number => $"{prefix}-{number}"), keys);
        Assert.Equal(2, pages);
    }

    [Fact]
    public async Task Listing_returns_an_entry_over_the_page_size_limit_untruncated_on_its_own_page()
    {
        var prefix = NewKey("huge");
        await CreateKeyAsync(prefix + "-1", "1");
        await CreateSiblingsAsync(prefix + "-2", [.. "abcde".Select(letter => $"\"{new string(letter, 1_000_000)}\"")]);
        await CreateKeyAsync(prefix + "-3", "3");

        var first = await GetAsync(("prefix", prefix), ("values", "true"));
        var second = await GetAsync(("prefix", prefix), ("values", "true"), ("after", first.Json.GetProperty("next").GetString()!));

        Assert.Single(first.Json.GetProperty("keys").EnumerateArray());
        var entry = Assert.Single(second.Json.GetProperty("keys").EnumerateArray());
        Assert.Equal((prefix + "-2", 5), (entry.GetProperty("key").GetString(), entry.GetProperty("value").GetArrayLength()));
        Assert.Equal(prefix + "-2", second.Json.GetProperty("next").GetString());
    }

    [Fact]
    public async Task Prefix_delete_returns_the_number_of_deleted_keys()
    {
        var prefix = NewKey("delete") + "/";
        await Task.WhenAll(UnusualNames.Select(name => CreateEncodedAsync(prefix + name)));
        var other = prefix[..^1] + "0";
        await CreateKeyAsync(other, "1");

        Assert.Equal(UnusualNames.Length, await DeleteAllAsync(prefix, "&dryRun=true"));
        Assert.Equal(UnusualNames.Length, (await ListAllAsync(prefix, 100)).Count);
        Assert.Equal(UnusualNames.Length, await DeleteAllAsync(prefix, "&dryRun=false"));
        Assert.Empty(await ListAllAsync(prefix, 100));
        Assert.Equal(0, await DeleteAllAsync(prefix));
        (await Api.GetAsync(other)).ShouldHaveValues("1");
    }

    [Theory]
    [InlineData("limit=0", "'limit' must be a whole number from 1 to 1,000.")]
    [InlineData("limit=1001", "'limit' must be a whole number from 1 to 1,000.")]
    [InlineData("limit=", "'limit' must be a whole number from 1 to 1,000.")]
    [InlineData("limit=-1", "'limit' must be a whole number from 1 to 1,000.")]
    [InlineData("limit=99999999999999999999", "'limit' must be a whole number from 1 to 1,000.")]
    [InlineData("limit=1&limit=2", "'limit' must not be specified more than once.")]
    [InlineData("prefix=a&PREFIX=b", "'PREFIX' must not be specified more than once.")]
    [InlineData("prefix=%FF", "'prefix' must be at most 1,024 bytes of UTF-8, percent-encoded.")]
    [InlineData("after=%C3", "'after' must be at most 1,024 bytes of UTF-8, percent-encoded.")]
    [InlineData("values=yes", "'values' must be 'true' or 'false'.")]
    public async Task List_with_bad_input_returns_400(string query, string detail) =>
        Assert.Equal(
            detail, (await Api.SendAsync(HttpMethod.Get, "/v1?" + query)).ShouldBeProblem(400).Json.GetProperty("detail").GetString());

    [Theory]
    [InlineData("", "Missing parameter 'prefix'. Specify the prefix of the keys to delete.")]
    [InlineData("?prefix=", "Missing parameter 'prefix'. Specify the prefix of the keys to delete.")]
    [InlineData("?prefix=kept&dryRun=1", "'dryRun' must be 'true' or 'false'.")]
    [InlineData("?prefix=kept&prefix=kept", "'prefix' must not be specified more than once.")]
    public async Task Prefix_delete_with_bad_input_returns_400_and_deletes_nothing(string query, string detail)
    {
        var key = NewKey("kept");
        await CreateKeyAsync(key, "1");

        Assert.Equal(
            detail, (await Api.SendAsync(HttpMethod.Delete, "/v1" + query)).ShouldBeProblem(400).Json.GetProperty("detail").GetString());

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Conditional_prefix_delete_and_overlong_list_prefix_both_return_400()
    {
        var key = NewKey("kept");
        await CreateKeyAsync(key, "1");

        (await Api.SendAsync(HttpMethod.Delete, "/v1?prefix=" + key, null, ("If-Match", "*"))).ShouldBeProblem(400);
        (await Api.SendAsync(HttpMethod.Get, $"/v1?prefix={new string('p', 1025)}")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    private static Comparer<string> Utf8Order { get; } =
        Comparer<string>.Create(static (one, other) =>
            Encoding.UTF8.GetBytes(one).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other)));

    private static string? ExpiryOf(JsonElement state) => state.TryGetProperty("expiresAt", out var end) ? end.GetString() : null;

    private static IEnumerable<string> KeysOf(ApiTestResponse page) =>
        page.Json.GetProperty("keys").EnumerateArray().Select(key => key.GetString()!);

    private async Task<ApiTestResponse> GetAsync(params (string Name, string Value)[] query)
    {
        var queryString = string.Join('&', query.Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value)}"));
        return (await Api.SendAsync(HttpMethod.Get, "/v1?" + queryString)).ShouldBeJson(200);
    }

    /// <summary>Creates a key through its base64url path, which no proxy or sidecar alters.</summary>
    private async Task CreateEncodedAsync(string key)
    {
        var path = $"/v1/{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key))}?encoding=base64url";
        (await Api.SendAsync(HttpMethod.Post, path, """{"value":1}""")).ShouldBeJson(201);
    }

    private async Task<List<string>> ListAllAsync(string prefix, int limit, params (string, string)[] range)
    {
        var keys = new List<string>();
        for (var next = ""; next is not null;)
        {
            var page = await GetAsync([("prefix", prefix), ("limit", $"{limit}"), ("after", next), .. range]);
            Assert.InRange(page.Json.GetProperty("keys").GetArrayLength(), 0, limit);
            keys.AddRange(KeysOf(page));
            next = page.Json.GetProperty("next").GetString();
        }

        return keys;
    }

    private async Task<long> DeleteAllAsync(string prefix, string more = "")
    {
        var count = 0L;
        for (var next = ""; next is not null;)
        {
            var path = $"/v1?prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(next)}{more}";
            var response = (await Api.SendAsync(HttpMethod.Delete, path)).ShouldBeJson(200);
            Assert.NotEmpty(response.Json.GetProperty("message").GetString()!);
            count += response.Json.GetProperty("count").GetInt64();
            next = response.Json.GetProperty("next").GetString();
        }

        return count;
    }
}

/// <summary>
/// Checks that malformed percent-encoding in a query is rejected instead of being read as another key. These tests do not run through a
/// sidecar, which re-encodes the query so that the node cannot detect the error.
/// </summary>
public abstract class QueryEncodingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Theory]
    [InlineData("GET", "prefix=%zz", "prefix")]
    [InlineData("GET", "after=a%", "after")]
    [InlineData("DELETE", "prefix=kept%2", "prefix")]
    public async Task Malformed_percent_encoding_in_a_query_returns_400(string method, string query, string name) => Assert.Equal(
        $"'{name}' must be at most 1,024 bytes of UTF-8, percent-encoded.",
        (await Api.SendAsync(new HttpMethod(method), "/v1?" + query)).ShouldBeProblem(400).Json.GetProperty("detail").GetString());
}
