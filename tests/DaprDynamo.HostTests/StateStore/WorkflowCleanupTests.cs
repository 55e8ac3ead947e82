using System.Net;
using System.Runtime.Versioning;
using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.StateStore.Workflows;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Google.Protobuf;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Purges and restarts of workflows whose history has more keys than a transaction can hold.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(StateStoreFixture.Collection)]
public sealed class WorkflowCleanupTests(StateStoreFixture cluster)
{
    private const int LongHistory = 30_000;

    private readonly WorkflowId _workflow = new(new("shop", "default"), Guid.NewGuid().ToString("N"));

    private DaprDynamoClient Client => cluster.ClientOfNode(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public async Task Next_read_finishes_an_interrupted_purge_or_restart(bool isPurge)
    {
        var isInterrupting = true;
        using var folder = new TempFolder();
        await using var store = await TestStateStore.StartAsync(folder.Path, new InterceptingHandler(async (request, send) =>
        {
            var isCleanup = request.Content is { } body && (await body.ReadAsStringAsync()).Contains("\"check\"", StringComparison.Ordinal);
            return isCleanup && isInterrupting ? new(HttpStatusCode.BadRequest) : await send();
        }));
        using var sidecar = store.Connect();
        await sidecar.InitAsync(cluster.NodeAddress);
        var nested = KeyOf("nested||history-000000");
        await sidecar.TransactAsync(
            Set(History(0), "1"), Set(History(LongHistory - 1), "2"), Set(nested, "3"), Set(KeyOf("metadata"), "4"));

        var transaction = isPurge
            ? sidecar.TransactAsync([.. DeleteHistory(0, LongHistory), Delete(_workflow.MetadataKey)])
            : sidecar.TransactAsync([Set(History(0), "5"), .. DeleteHistory(1, LongHistory - 1), Set(_workflow.MetadataKey, "6")]);
        await AssertFailsAsync(transaction, 504, "took effect");
        await AssertFailsAsync(sidecar.GetAsync(_workflow.MetadataKey), 503, "not yet deleted");
        isInterrupting = false;

        Assert.Equal(isPurge ? null : "6", await sidecar.ReadAsync(_workflow.MetadataKey));
        string[] remaining = isPurge ? [nested] : [History(0), _workflow.MetadataKey, nested];
        Assert.Equal(remaining, await Client.ListAsync(_workflow.KeyPrefix).ToListAsync());
    }

    [Fact]
    public async Task Restart_of_a_long_workflow_keeps_only_the_new_history_unless_its_ETag_is_stale()
    {
        const int Length = StateTransaction.MaxOperations;
        var sidecar = cluster.Sidecar;
        await sidecar.TransactAsync(Set(History(0), "1"), Set(History(1), "2"), Set(History(Length - 1), "3"), Set(KeyOf("metadata"), "4"));

        await AssertETagErrorAsync(RestartAsync("stale"));
        Assert.Equal(4, await Client.ListAsync(_workflow.KeyPrefix).CountAsync());
        await RestartAsync(await sidecar.ETagOfAsync(_workflow.MetadataKey));

        Assert.Equal([History(0), _workflow.MetadataKey], await Client.ListAsync(_workflow.KeyPrefix).ToListAsync());
        Assert.Equal(("5", "6"), (await sidecar.ReadAsync(History(0)), await sidecar.ReadAsync(_workflow.MetadataKey)));

        Task RestartAsync(string etag) =>
            sidecar.TransactAsync([Set(History(0), "5"), .. DeleteHistory(1, Length - 1), Set(_workflow.MetadataKey, "6", etag)]);
    }

    [Fact]
    public async Task Late_cleanup_deletes_nothing_of_a_new_workflow_with_the_same_ID()
    {
        await cluster.Sidecar.TransactAsync(Set(History(0), "1"), Set(_workflow.MetadataKey, "2"));
        var staleRead = new GetResponse { Etag = new() { Text = "stale" } };

        await WorkflowCleanup.RunAsync(Client, _workflow);
        await WorkflowCleanup.ResumeAsync(Client, _workflow.MetadataKey, staleRead);

        Assert.Equal(2, await Client.ListAsync(_workflow.KeyPrefix).CountAsync());
    }

    [Fact]
    public void Mark_of_all_lists_is_an_unknown_protobuf_field_that_leaves_the_rest_readable()
    {
        var message = new GetRequest { Key = "metadata" };
        string[] lists = ["history-", "inbox-", "signature-", "sigcert-", "ext-sigcert-"];
        Slot[] stale = [.. lists.Select(static list => Slot.Parse($"{list}999999")!.Value)];

        var marked = CleanupMark.Write(message.ToByteString(), stale);

        Assert.Equal(message.Key, GetRequest.Parser.ParseFrom(marked).Key);
        Assert.Equal(stale, CleanupMark.Read(marked)!.FirstStale);
        Assert.Equal(message.ToByteString(), CleanupMark.Read(marked)!.Metadata);
    }

    [Theory]
    [InlineData("customStatus")]
    [InlineData("history-000000")]
    [InlineData("nested||metadata")]
    public void Transaction_that_Dapr_would_not_send_is_no_save_and_so_stays_whole(string lastName)
    {
        List<DeleteRequest> deletes = [.. DeleteHistory(0, LongHistory), Delete(KeyOf(lastName))];
        var operations = deletes.ConvertAll(static delete => new TransactOperation { Delete = delete });

        Assert.Null(WorkflowSave.Recognize(operations));
    }

    private string KeyOf(string name) => _workflow.KeyPrefix + name;

    private string History(int index) => KeyOf(WorkflowKey.HistoryName(index));

    private IEnumerable<DeleteRequest> DeleteHistory(int first, int count) =>
        Enumerable.Range(first, count).Select(index => Delete(History(index)));
}
