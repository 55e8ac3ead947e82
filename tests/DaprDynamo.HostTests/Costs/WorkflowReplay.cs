using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.StateStore.Workflows;
using Google.Protobuf;
using Xunit;

namespace DaprDynamo.HostTests.Costs;

/// <summary>Makes the calls of Dapr 1.18.3 for one packed workflow, through the state store's classes but without gRPC.</summary>
/// <param name="complete">
/// Runs a call until the nodes are quiet. The meter delays fsyncs, so a read would otherwise often find a replica without the last save.
/// </param>
internal sealed class WorkflowReplay(
    DaprDynamoClient client, RecentMetadata recent, string instanceId, Action<Func<Task>> complete)
{
    // A turn's start, an activity's result and the next activity, as the .NET SDK writes them.
    private static readonly int[] EventSizes = [27, 43, 83];

    private readonly WorkflowId _id = new(new("shop", "default"), instanceId);
    private int _eventCount;
    private ETag? _etag;

    private IEnumerable<string> Names =>
        Enumerable.Range(0, _eventCount).Select(WorkflowKey.HistoryName).Append(WorkflowKey.CustomStatusName);

    internal void Step()
    {
        Save(Set(WorkflowKey.InboxName(0), EventSizes[1]));
        var events = EventSizes.Select((sizeBytes, index) => Set(WorkflowKey.HistoryName(_eventCount + index), sizeBytes));
        Save([Delete(WorkflowKey.InboxName(0)), .. events, Set(WorkflowKey.CustomStatusName, 0)]);
        _eventCount += EventSizes.Length;
    }

    internal void Load() => complete(async () =>
    {
        await WorkflowGets.GetMetadataAsync(client, recent, _id.MetadataKey, default);
        var keys = Names.Append(WorkflowKey.PropagatedHistoryName).Select(name => new GetRequest { Key = _id.KeyPrefix + name });
        var response = await WorkflowGets.GetAsync(client, new() { Items = { keys } }, default);
        Assert.Equal(_eventCount + 1, response.Items.Count(item => item.Etag is not null));
    });

    internal void Purge()
    {
        Load();
        Transact([.. Names.Append(WorkflowKey.MetadataName).Select(Delete)]);
    }

    private void Save(params TransactOperation[] operations)
    {
        var metadata = Set(WorkflowKey.MetadataName, sizeBytes: 4);
        metadata.Set.Etag = _etag;
        Transact([.. operations, metadata]);
        complete(async () => _etag = (await WorkflowGets.GetMetadataAsync(client, recent, _id.MetadataKey, default)).Etag);
    }

    private void Transact(TransactOperation[] operations) => complete(() =>
    {
        var runner = new TransactionRunner(
            client, recent, packsNew: true, writes => StateTransaction.ExecuteAsync(client, writes, deadline: null, default));
        return runner.ExecuteAsync(operations, default);
    });

    private TransactOperation Set(string name, int sizeBytes) =>
        new() { Set = new() { Key = _id.KeyPrefix + name, Value = ByteString.CopyFrom(new byte[sizeBytes]) } };

    private TransactOperation Delete(string name) => new() { Delete = new() { Key = _id.KeyPrefix + name } };
}
