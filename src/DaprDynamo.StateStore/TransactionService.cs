using System.Runtime.Versioning;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service for the transactions of Dapr's state API, actors, workflows and outbox.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class TransactionService(ComponentRegistry components, AbandonedWrites abandoned)
    : TransactionalStateStore.TransactionalStateStoreBase
{
    public override async Task<Empty> Transact(TransactRequest request, ServerCallContext context)
    {
        var (client, outbox) = components.Of(context);
        List<StateWrite> writes = [.. outbox.Move(request).Operations.Select(StateWrite.From)];
        await abandoned.RunAsync(
            writes,
            context.Deadline,
            (limit, stop) => StateTransaction.ExecuteAsync(client, writes, limit, stop),
            context.CancellationToken);
        return new();
    }
}
