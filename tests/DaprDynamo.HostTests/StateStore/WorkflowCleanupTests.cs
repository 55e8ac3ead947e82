using System.Net;
using System.Runtime.Versioning;
using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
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

    [Fact]
    public async Task Interrupted_purge_hides_the_workflow_and_the_next_read_finishes_it()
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

        await AssertFailsAsync(
            sidecar.TransactAsync([.. DeleteHistory(0, LongHistory), Delete(_workflow.MetadataKey)]), 504, "took effect");
        await AssertFailsAsync(sidecar.GetAsync(_workflow.MetadataKey), 503, "is purged");
        isInterrupting = false;

        Assert.Null(await sidecar.ReadAsync(_workflow.MetadataKey));
        Assert.Equal([nested], await Client.ListAsync(_workflow.KeyPrefix).ToListAsync());
    }

    [Fact]
    public async Task Restart_of_a_long_workflow_keeps_only_the_new_history_unless_its_ETag_is_stale()
    {
        const int Length = WorkflowCleanup.MaxOperations;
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

        await new WorkflowCleanup(_workflow, ByteString.Empty, [History(0)]).RunAsync(Client);
        await WorkflowCleanup.FinishPurgeAsync(Client, _workflow.MetadataKey, staleRead);

        Assert.Equal(2, await Client.ListAsync(_workflow.KeyPrefix).CountAsync());
    }

    [Theory]
    [InlineData("customStatus")]
    [InlineData("history-000000")]
    [InlineData("nested||metadata")]
    public void Transaction_that_Dapr_would_not_send_stays_whole(string lastName)
    {
        List<DeleteRequest> deletes = [.. DeleteHistory(0, LongHistory), Delete(KeyOf(lastName))];
        var operations = deletes.ConvertAll(static delete => new TransactOperation { Delete = delete });

        Assert.Equal((operations, null), WorkflowCleanup.Split(operations));
    }

    private string KeyOf(string name) => _workflow.KeyPrefix + name;

    private string History(int index) => KeyOf(WorkflowKey.HistoryName(index));

    private IEnumerable<DeleteRequest> DeleteHistory(int first, int count) =>
        Enumerable.Range(first, count).Select(index => Delete(History(index)));
}
