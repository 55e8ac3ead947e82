using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.TestKit.Processes;
using Google.Protobuf;
using Grpc.Core;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Transactions, as Dapr's state API, actors, workflows and outbox send them.</summary>
[Collection(StateStoreFixture.Collection)]
public sealed class StateTransactionTests(StateStoreFixture cluster)
{
    private readonly FakeSidecar _sidecar = cluster.Sidecar;
    private readonly string _a = NewKey();
    private readonly string _b = NewKey();
    private readonly string _c = NewKey();

    [Fact]
    public async Task Sets_and_deletes_take_effect_and_a_missing_key_can_be_deleted()
    {
        await _sidecar.TransactAsync(Set(_a, "1"), Set(_b, "plain text"), Delete(_c));
        Assert.Equal(("1", "plain text", null), await ReadAllAsync());

        await _sidecar.TransactAsync(Delete(_a), Set(_c, """{ "spaced": true }"""));
        Assert.Equal((null, "plain text", """{ "spaced": true }"""), await ReadAllAsync());
    }

    [Fact]
    public async Task Transaction_that_changes_nothing_succeeds()
    {
        await _sidecar.TransactAsync();
        await _sidecar.TransactAsync(Delete(_a));
        await _sidecar.TransactAsync(Delete(_a), Delete(_b));

        Assert.Equal((null, null, null), await ReadAllAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Component_with_an_encryption_key_takes_only_transactions_that_Dapr_leaves_intact()
    {
        using var folder = new TempFolder();
        var entries = new Dictionary<string, string> { ["nodes"] = cluster.NodeAddress.ToString(), ["primaryEncryptionKey"] = "key" };
        await using (var first = await TestStateStore.StartAsync(folder.Path))
        {
            using var initializing = first.Connect();
            await initializing.Grpc.InitAsync(new() { Metadata = new() { Entries = { entries } } });
        }

        // A sidecar does not repeat Init after the state store has restarted.
        await using var store = await TestStateStore.StartAsync(folder.Path);
        using var sidecar = store.Connect();
        await _sidecar.SetAsync(_c, "0");

        await AssertFailsAsync(sidecar.TransactAsync(Delete(_c), Set(_a, "1")), 400, "primaryEncryptionKey");
        Assert.Equal((null, null, "0"), await ReadAllAsync());

        await sidecar.TransactAsync(Delete(_c), Set($"{_a}||ann||cart", "1"));
        Assert.Equal((null, "1"), (await _sidecar.ReadAsync(_c), await _sidecar.ReadAsync($"{_a}||ann||cart")));
    }

    [Fact]
    public async Task Operations_on_one_key_apply_in_order()
    {
        await _sidecar.SetAsync(_a, "0");

        await _sidecar.TransactAsync(Delete(_a), Set(_b, "1"), Delete(_b), Set(_c, "2"), Set(_a, "3", firstWrite: true), Set(_c, "4"));

        Assert.Equal(("3", null, "4"), await ReadAllAsync());
    }

    [Fact]
    public async Task Transaction_with_current_ETags_commits_and_changes_them()
    {
        await _sidecar.TransactAsync(Set(_a, "1"), Set(_b, "1"));
        var (a, b) = (await _sidecar.ETagOfAsync(_a), await _sidecar.ETagOfAsync(_b));

        await _sidecar.TransactAsync(Set(_c, "2", firstWrite: true), Set(_a, "2", a, firstWrite: true), Delete(_b, b));

        Assert.Equal(("2", null, "2"), await ReadAllAsync());
        await AssertETagErrorAsync(_sidecar.TransactAsync(Set(_a, "3", a)));
    }

    [Fact]
    public async Task False_condition_rejects_all_operations_and_names_its_key()
    {
        await _sidecar.TransactAsync(Set(_a, "1"), Set(_b, "1"));
        var missing = NewKey();
        (string Key, IMessage Operation)[] conflicts =
        [
            (_b, Set(_b, "2", "stale")), (_b, Set(_b, "2", "*")), (_b, Set(_b, "2", firstWrite: true)), (_b, Delete(_b, "stale")),
            (missing, Set(missing, "2", "stale")), (missing, Delete(missing, "stale")),
        ];

        foreach (var (key, conflict) in conflicts)
        {
            var message = await AssertETagErrorAsync(_sidecar.TransactAsync(Delete(_a), conflict, Set(_c, "2")));

            Assert.StartsWith($"The key '{key}' does not have the expected version.", message, StringComparison.Ordinal);
            Assert.Equal(("1", "1", null), await ReadAllAsync());
        }
    }

    [Fact]
    public async Task Invalid_operation_rejects_all_operations()
    {
        await AssertFailsAsync(_sidecar.TransactAsync(Set(_a, "1"), Set(_b, "1", ttl: "soon")), 400, "ttlInSeconds");
        await AssertFailsAsync(_sidecar.TransactAsync(Set(_a, "1"), Delete("")), 400, "key");
        await AssertFailsAsync(_sidecar.TransactAsync(Set(_a, "1"), new Empty()), 400, "only sets and deletes");
        await AssertETagErrorAsync(_sidecar.TransactAsync(Set(_a, "1"), Delete(_b, "not an ETag")), StatusCode.InvalidArgument);

        Assert.Null(await _sidecar.ReadAsync(_a));
    }

    // A workflow's purge skips its custom status, which is often empty, unless that key has an ETag.
    [Fact]
    public async Task Empty_value_has_an_ETag_and_a_missing_key_has_none()
    {
        await _sidecar.TransactAsync(Set(_a, ""), Delete(_b));

        var items = await _sidecar.BulkGetAsync(_a, _b);

        Assert.Equal([(0, true), (0, false)], items.Select(item => (item.Value.Length, item.Etag is not null)));
    }

    [Fact]
    public async Task Each_set_replaces_the_expiry_of_its_own_key()
    {
        await _sidecar.TransactAsync(Set(_a, "1", ttl: "3600"), Set(_b, "1", ttl: "3600"), Set(_c, "1"));
        Assert.Equal([true, true, false], await HaveExpiriesAsync());

        await _sidecar.TransactAsync(Set(_a, "2", await _sidecar.ETagOfAsync(_a)), Set(_b, "2", ttl: "-1"), Set(_c, "2", ttl: "3600"));
        Assert.Equal([false, false, true], await HaveExpiriesAsync());

        async Task<IEnumerable<bool>> HaveExpiriesAsync() =>
            (await _sidecar.BulkGetAsync(_a, _b, _c)).Select(item => item.Metadata.ContainsKey("ttlExpireTime"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Largest_values_fit_and_both_size_limits_are_named()
    {
        await _sidecar.TransactAsync(Binary(_a, extraBytes: -3_000_000), Binary(_b));
        Assert.Equal(Binary(_b).Value, (await _sidecar.GetAsync(_b)).Value);

        await AssertFailsAsync(_sidecar.TransactAsync(Delete(_a), Binary(_c, extraBytes: 1)), 400, $"The value of '{_c}'");
        await AssertFailsAsync(_sidecar.TransactAsync(Binary(_a), Binary(_c)), 400, "the limit is 8 MiB");
        Assert.Null(await _sidecar.ReadAsync(_c));

        static SetRequest Binary(string key, int extraBytes = 0) =>
            new() { Key = key, Value = ByteString.CopyFrom(new byte[StateWrite.MaxValueSizeBytes + extraBytes]) };
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Transaction_can_have_10000_operations()
    {
        // Few keys keep the test fast. The limit counts operations.
        var sets = Enumerable.Range(1, 5000).SelectMany(number => new[] { Set(_a, $"{number}"), Set(_b, "\"0\"") }).ToList();

        await AssertFailsAsync(_sidecar.TransactAsync([.. sets, Set(_c, "1")]), 400, "at most 10,000 operations");
        await _sidecar.TransactAsync(sets);

        Assert.Equal(("5000", "\"0\"", null), await ReadAllAsync());
    }

    private async Task<(string?, string?, string?)> ReadAllAsync() =>
        (await _sidecar.ReadAsync(_a), await _sidecar.ReadAsync(_b), await _sidecar.ReadAsync(_c));
}
