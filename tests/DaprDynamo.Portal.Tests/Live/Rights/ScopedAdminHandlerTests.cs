using System.Globalization;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Rights;
using DaprDynamo.TestKit.Fakes;
using Microsoft.AspNetCore.WebUtilities;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Rights;

public sealed class ScopedAdminHandlerTests
{
    private static readonly NodeAddress Node = new("node-1", new Uri("http://n1/behind/proxy"));
    private static readonly string[] Letters = ["a", "b", "+", "\uFFFD", "\U0001F600"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Pages_list_exactly_the_allowed_keys_in_order_and_none_is_empty(bool isReversed)
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            string Text(int length) => string.Concat(random.GetItems(Letters, length));
            var keys = Enumerable.Range(0, 80).Select(_ => Text(random.Next(1, 4))).Distinct().Order(ListingOrder.Of(isReversed)).ToList();
            var granted = Enumerable.Range(0, random.Next(6)).Select(_ => Text(random.Next(1, 3))).ToList();
            var (prefix, limit) = (Text(random.Next(2)), random.Next(1, 9));
            using var api = Create(KeyScope.Of(granted), new StubHandler(request => List(keys, request)));
            Task<KeysResponse> ReadAsync(string after) => isReversed
                ? api.ReadKeysInReverseAsync(Node, prefix, after, limit, default)
                : api.ReadKeysAsync(Node, prefix, after, limit);

            List<KeysResponse> pages = [await ReadAsync("")];
            while (pages[^1].Next is { } after && pages.Count <= keys.Count)
            {
                pages.Add(await ReadAsync(after));
            }

            var expected = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Where(key => granted.Exists(each => key.StartsWith(each, StringComparison.Ordinal)));
            Assert.Equal(expected, pages.SelectMany(page => page.Keys).Select(listed => listed.Key));
            Assert.All(pages.SkipLast(1), page => Assert.Equal((limit, page.Keys[^1].Key), (page.Keys.Count, page.Next)));
        }
    }

    [Fact]
    public async Task Replica_of_another_key_and_an_unlisted_route_are_denied_without_a_request()
    {
        using var node = new StubHandler();
        using var api = Create(KeyScope.Of(["cart/"]), node);

        var replica = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => api.ReadReplicaAsync(Node, "billing/1"));
        var unlisted = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => api.ReadTokensAsync(Node));

        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.Forbidden), (replica.Status, unlisted.Status));
        Assert.Empty(node.Sent);
    }

    private static DaprDynamoAdminClient Create(KeyScope scope, StubHandler node)
    {
        var cluster = new LiveCluster();
        cluster.Update(snapshot => snapshot with { Scope = scope });
        return new(new ScopedAdminHandler(node, cluster), timeout: TestTimeout.Max);
    }

    private static HttpResponseMessage List(List<string> keys, HttpRequestMessage request)
    {
        Assert.Equal("/behind/proxy/admin/keys", request.RequestUri!.AbsolutePath);
        var query = QueryHelpers.ParseQuery(request.RequestUri.Query);
        var limit = int.Parse(query["limit"].ToString(), CultureInfo.InvariantCulture);
        var order = ListingOrder.Of(isReversed: query.ContainsKey("reverse"));
        var rest = keys.FindAll(key =>
            key.StartsWith(query["prefix"].ToString(), StringComparison.Ordinal) && order.Compare(key, query["after"]) > 0);
        var page = new KeysResponse
        {
            Keys = [.. rest.Take(limit).Select(key => new ListedKeyResponse(key, 1, 1, default))],
            Next = rest.Count > limit ? rest[limit - 1] : null,
            MissingPartitions = [],
            IsReversed = order.IsReversed,
        };
        return new() { Content = JsonContent.Create(page) };
    }
}
