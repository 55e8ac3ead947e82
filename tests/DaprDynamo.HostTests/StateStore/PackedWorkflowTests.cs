using System.Net;
using System.Runtime.Versioning;
using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Values;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Two components of one cluster, of which only one packs new workflows. Neither knows what the other has read.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(StateStoreFixture.Collection)]
public sealed class PackedWorkflowTests(StateStoreFixture cluster)
{
    private static readonly string Large = new('x', 3000);

    private readonly WorkflowId _workflow = new(new("shop", "default"), $"{Guid.NewGuid():N}||1");

    private FakeSidecar Packing => cluster.PackingSidecar;

    private FakeSidecar Plain => cluster.Sidecar;

    private DaprDynamoClient Client => cluster.ClientOfNode(1);

    private string Metadata => _workflow.MetadataKey;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Instance_keeps_the_layout_of_its_creation_until_it_is_purged(bool isPacked)
    {
        var (creator, other) = isPacked ? (Packing, Plain) : (Plain, Packing);
        Assert.Null(await other.ReadAsync(Metadata));
        await creator.TransactAsync(Set(History(0), "a"), Set(Metadata, "1"));

        await other.TransactAsync(Set(History(1), "b"), Set(KeyOf("customStatus"), ""), Set(Metadata, "2"));

        Assert.Equal(["a", "b", null, "", "2"], await ReadAsync(History(0), History(1), History(2), KeyOf("customStatus"), Metadata));
        Assert.Equal("b", await other.ReadAsync(History(1)));
        Assert.Equal(isPacked ? 1 : 4, (await ListAsync()).Count);

        await other.TransactAsync(Delete(History(0)), Delete(History(1)), Delete(KeyOf("customStatus")), Delete(Metadata));
        await other.TransactAsync(Delete(Metadata));
        Assert.Empty(await ListAsync());
        await other.TransactAsync(Set(History(0), "c"), Set(Metadata, "1"));
        Assert.Equal(isPacked ? 2 : 1, (await ListAsync()).Count);
    }

    [Fact]
    public async Task Of_two_saves_with_one_ETag_exactly_one_applies_and_a_purge_leaves_no_segment()
    {
        FakeSidecar[] sidecars = [Packing, Plain];
        await Packing.TransactAsync(Set(Metadata, "0"));
        for (var index = 0; index < 6; index++)
        {
            var etags = await Task.WhenAll(sidecars.Select(sidecar => sidecar.ETagOfAsync(Metadata)));
            string[] values = index % 2 == 0 ? ["small", Large] : [Large, Large + Large];

            Task[] saves =
                [.. sidecars.Select((it, at) => it.TransactAsync(Set(History(index), values[at]), Set(Metadata, "1", etags[at])))];

            await AssertETagErrorAsync(Task.WhenAll(saves));
            var winner = Assert.Single(saves.Index(), save => save.Item.IsCompletedSuccessfully).Index;
            Assert.Equal([values[winner]], await ReadAsync(History(index)));
        }

        // The purge starts from a guess that lacks the last segment.
        await Packing.GetAsync(Metadata);
        await Plain.TransactAsync(Set(History(6), Large), Set(Metadata, "2"));
        await Packing.TransactAsync(Delete(Metadata));
        Assert.Empty(await ListAsync());
    }

    [Fact]
    public async Task Outdated_guess_neither_rejects_a_current_ETag_nor_spares_a_new_instance()
    {
        await Packing.GetAsync(Metadata);
        await Plain.GetAsync(Metadata);
        await Packing.TransactAsync(Set(History(0), Large), Set(Metadata, "1", firstWrite: true));
        await AssertETagErrorAsync(Packing.TransactAsync(Set(Metadata, "2", firstWrite: true)));
        await Packing.GetAsync(Metadata);

        await Plain.TransactAsync(Delete(Metadata));
        Assert.Empty(await ListAsync());

        await Plain.TransactAsync(Set(Metadata, "3"));
        await Packing.TransactAsync(Set(Metadata, "4", await Plain.ETagOfAsync(Metadata)));
        Assert.Equal("4", await Plain.ReadAsync(Metadata));
    }

    [Fact]
    public async Task Unknown_name_keeps_its_own_key_and_an_unknown_call_changes_nothing()
    {
        await Packing.TransactAsync(Set(History(0), "a"), Set(KeyOf("future"), "b"), Set(Metadata, "1"));

        Task[] calls =
        [
            Packing.SetAsync(Metadata, "2"),
            Packing.BulkDeleteAsync(Delete(KeyOf("future")), Delete(History(0))),
            Packing.TransactAsync(Set(History(0), "c")),
            Packing.TransactAsync(Set(History(0), "c", ttl: "5"), Set(Metadata, "2")),
            Packing.TransactAsync(Set(History(0), "c", "etag"), Set(Metadata, "2")),
            Packing.TransactAsync(Set(History(0), "c"), Delete(Metadata)),
            Packing.TransactAsync(Set(Metadata, "2"), Set(KeyOf("nested||metadata"), "2")),
        ];

        await Task.WhenAll(calls.Select(call => AssertFailsAsync(call, 400, "is packed")));
        Assert.Equal(["a", "b", "1"], await ReadAsync(History(0), KeyOf("future"), Metadata));
        Assert.Equal([KeyOf("future"), Metadata], await ListAsync());
    }

    [Theory]
    [InlineData("siblings")]
    [InlineData("later release")]
    public async Task Unreadable_head_is_an_error_and_is_never_overwritten(string cause)
    {
        await Packing.TransactAsync(Set(Metadata, "1"));
        var old = await Client.GetAsync<RawJson>(Metadata, ReadConsistency.Strong);
        await Packing.TransactAsync(Set(History(0), "a"), Set(Metadata, "2"));
        await Client.GetAsync<RawJson>(Metadata, ReadConsistency.Strong);
        await (cause == "siblings"
            ? (Task)Client.PutAsync(Metadata, 1, old.Clock!, quorum: 3)
            : Client.OverwriteAsync(Metadata, StateValue.Encode(new byte[] { 7, 2 })));

        await AssertFailsAsync(Packing.TransactAsync(Set(Metadata, "3")), 503, cause);
        await AssertFailsAsync(Packing.GetAsync(Metadata), 503, cause);
        await AssertFailsAsync(Packing.BulkGetAsync(History(0)), 503, cause);
    }

    [Fact]
    public async Task Change_within_a_segment_keeps_its_other_entries_and_fails_if_it_is_lost()
    {
        await Packing.TransactAsync(Set(History(0), Large), Set(History(1), "a"), Set(History(2), "b"), Set(Metadata, "1"));
        await Packing.TransactAsync(Set(History(1), "c"), Set(Metadata, "2"));
        Assert.Equal([Large, "c", "b"], await ReadAsync(History(0), History(1), History(2)));

        await Client.TryDeleteAsync(History(0), "*");

        await AssertFailsAsync(Packing.TransactAsync(Set(History(1), "d"), Set(Metadata, "3")), 503, "missing");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Largest_value_is_stored_and_a_larger_history_names_the_way_out()
    {
        var largest = new string('x', StateWrite.MaxValueSizeBytes);
        await AssertFailsAsync(Packing.TransactAsync(Set(History(0), largest + "x"), Set(Metadata, "1")), 400, "at most");
        await Packing.TransactAsync(Set(History(0), largest), Set(History(1), Large), Set(Metadata, "1"));

        var items = await Packing.BulkGetAsync(History(0), History(2));

        Assert.Equal(largest.Length, items[0].Value.Length);
        Assert.All(items, item => Assert.Equal(StateReader.SizeOf(item), LoadLimit.SizeOf(item.Key, item.Value.Length, item.Etag?.Text)));
        await AssertFailsAsync(Packing.BulkGetAsync(History(0), History(1)), 413, "--too-large");
        await AssertFailsAsync(Packing.BulkGetAsync(History(0), History(0)), 413, "--too-large");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Save_with_an_unknown_outcome_is_not_planned_again()
    {
        var writeIds = new HashSet<string>();
        using var folder = new TempFolder();
        var handler = new InterceptingHandler(async (request, send) =>
        {
            var response = await send();
            if (request.Method != HttpMethod.Get)
            {
                writeIds.Add(request.Headers.GetValues(KeyApi.IdempotencyKeyHeader).Single());
                response.Dispose();
                return new(HttpStatusCode.GatewayTimeout);
            }

            return response;
        });

        // Skip the wait for the limit of the last attempt, which after one slow attempt is the whole timeout.
        await using var store = await TestStateStore.StartAsync(folder.Path, handler, new AbandonedWrites(new SkippingClock()));
        using var sidecar = store.Connect();
        await sidecar.InitForWorkflowsAsync(cluster.NodeAddress, "packed");

        await AssertFailsAsync(sidecar.TransactAsync(Set(History(0), "a"), Set(Metadata, "1")), 504, "may have taken effect");

        Assert.Single(writeIds);
    }

    [Fact]
    public async Task Layout_survives_a_restart_and_a_sidecar_without_workflows()
    {
        using var folder = new TempFolder();
        await using (var first = await TestStateStore.StartAsync(folder.Path))
        {
            using var earlier = first.Connect();
            await earlier.InitForWorkflowsAsync(cluster.NodeAddress, "packed");
            await earlier.InitAsync(cluster.NodeAddress);
        }

        await using var store = await TestStateStore.StartAsync(folder.Path);
        using var sidecar = store.Connect();
        await sidecar.TransactAsync(Set(History(0), "a"), Set(Metadata, "1"));
        Assert.Single(await ListAsync());

        await sidecar.InitForWorkflowsAsync(cluster.NodeAddress, "unpacked");
        await sidecar.TransactAsync(Set(KeyOf("next||history-000000"), "a"), Set(KeyOf("next||metadata"), "1"));
        Assert.Equal(3, (await ListAsync()).Count);
    }

    [Fact]
    public async Task Query_says_that_the_store_has_none()
    {
        var queries = new QueriableStateStore.QueriableStateStoreClient(Plain.Channel);

        var failure = await Assert.ThrowsAsync<RpcException>(async () => await queries.QueryAsync(new()));

        Assert.Contains("no queries", failure.Status.Detail, StringComparison.Ordinal);
    }

    private string KeyOf(string name) => _workflow.KeyPrefix + name;

    private string History(int index) => KeyOf(WorkflowKey.HistoryName(index));

    private ValueTask<List<string>> ListAsync() => Client.ListAsync(_workflow.KeyPrefix).ToListAsync();

    private async Task<IEnumerable<string?>> ReadAsync(params string[] keys) =>
        (await Plain.BulkGetAsync(keys)).Select(item => item.Etag is null ? null : item.Value.ToStringUtf8());
}
