using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Protocol;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Bulk requests, including those beyond the limits of the store's batches.</summary>
[Collection(StateStoreFixture.Collection)]
public sealed class BulkStateTests(StateStoreFixture store)
{
    private readonly FakeSidecar _sidecar = store.Sidecar;
    private readonly string _first = NewKey();
    private readonly string _second = NewKey();

    [Fact]
    public async Task Bulk_get_returns_every_requested_key_in_order_with_its_ETag()
    {
        await _sidecar.SetAsync(_second, "2");

        var items = await _sidecar.BulkGetAsync(_second, _first, _second);

        Assert.Equal(new BulkGetItem { Key = _first }, items[1]);
        Assert.Equal(items[0], items[2]);
        Assert.Equal((_second, "2"), (items[0].Key, items[0].Value.ToStringUtf8()));
        Assert.Equal(await _sidecar.ETagOfAsync(_second), items[0].Etag.Text);
    }

    [Fact]
    public async Task Empty_bulk_requests_succeed()
    {
        await _sidecar.BulkSetAsync();
        await _sidecar.BulkDeleteAsync();
        Assert.Empty(await _sidecar.BulkGetAsync());
    }

    [Fact]
    public async Task ETag_mismatch_rejects_only_its_own_write()
    {
        await _sidecar.BulkSetAsync(Set(_first, "1"), Set(_second, "1"));

        var message = await AssertETagErrorAsync(
            _sidecar.BulkSetAsync(Set(_first, "2", "bad-etag"), Set(_second, "2", await _sidecar.ETagOfAsync(_second))));

        Assert.Contains($"'{_first}' does not have the expected version. 1 of 2 writes", message, StringComparison.Ordinal);
        Assert.Equal(("1", "2"), (await _sidecar.ReadAsync(_first), await _sidecar.ReadAsync(_second)));

        await AssertETagErrorAsync(
            _sidecar.BulkDeleteAsync(Delete(_first, await _sidecar.ETagOfAsync(_first)), Delete(_second, "bad-etag")));

        Assert.Equal((null, "2"), (await _sidecar.ReadAsync(_first), await _sidecar.ReadAsync(_second)));
        await _sidecar.BulkDeleteAsync(Delete(_first), Delete(_second));
        Assert.Null(await _sidecar.ReadAsync(_second));
    }

    [Fact]
    public async Task Invalid_item_rejects_the_whole_request_before_any_write()
    {
        await AssertFailsAsync(_sidecar.BulkSetAsync(Set(_first, "1"), Set(_second, "1", ttl: "soon")), 400, "ttlInSeconds");

        Assert.Null(await _sidecar.ReadAsync(_first));
    }

    [Fact]
    public async Task Writes_to_one_key_take_effect_in_order()
    {
        SetRequest[] creates = [Set(_first, "0", firstWrite: true), Set(_second, "0", firstWrite: true)];
        var overwrites = Enumerable.Range(1, 20).SelectMany(number => new[] { Set(_first, $"{number}"), Set(_second, $"{number % 2}") });

        await _sidecar.BulkSetAsync([.. creates, .. overwrites]);

        Assert.Equal(("20", "0"), (await _sidecar.ReadAsync(_first), await _sidecar.ReadAsync(_second)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Bulk_requests_may_have_more_keys_than_one_batch()
    {
        var keys = Enumerable.Range(0, KeyApi.MaxBatchOperations + 1).Select(number => $"{_first}-{number}").ToList();

        await _sidecar.BulkSetAsync(keys.Select(key => Set(key, key)));

        Assert.Equal(keys, (await _sidecar.BulkGetAsync(keys)).Select(item => item.Value.ToStringUtf8()));
        await _sidecar.BulkDeleteAsync(keys.Select(key => Delete(key)));
        Assert.Empty(await store.ClientOfNode(1).ListAsync(_first).ToListAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Bulk_writes_may_exceed_4_MiB_but_a_bulk_get_names_the_limit()
    {
        var value = new string('v', 1_000_000);
        var keys = Enumerable.Range(0, 5).Select(number => $"{_first}-{number}").ToList();

        await _sidecar.BulkSetAsync(keys.Select(key => Set(key, value)));

        Assert.Equal(4, (await _sidecar.BulkGetAsync(keys.Take(4))).Count(item => item.Value.ToStringUtf8() == value));
        await AssertFailsAsync(_sidecar.BulkGetAsync(keys), 413, "4 MiB");

        // The current values of these keys do not all fit into the response that rejects the writes.
        var message = await AssertETagErrorAsync(_sidecar.BulkSetAsync(keys.Select(key => Set(key, "1", "bad-etag"))));
        Assert.Contains("5 of 5 writes", message, StringComparison.Ordinal);
    }
}
