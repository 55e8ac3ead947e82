using System.Runtime.Versioning;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service for the transactions of Dapr's state API, actors, workflows and outbox.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class TransactionService(ComponentRegistry components, AbandonedWrites abandoned, LargeCallGate gate)
    : TransactionalStateStore.TransactionalStateStoreBase
{
    public override async Task<Empty> Transact(TransactRequest request, ServerCallContext context)
    {
        var (client, outbox) = components.Of(context);
        var (atomic, workflow) = WorkflowCleanup.Split(outbox.Move(request).Operations);
        var (deadline, cancelled) = (context.Deadline, context.CancellationToken);
        await gate.RunAsync(request.CalculateSize(), SendAsync, cancelled);
        if (workflow is not null)
        {
            // The cleanup continues if the caller gives up, because a caller may never repeat its purge.
            await WorkflowCleanup.RunAsync(client, workflow).WaitAsync(cancelled);
        }

        return new();

        Task SendAsync()
        {
            List<StateWrite> writes = [.. atomic.Select(StateWrite.From)];
            return abandoned.RunAsync(
                writes, deadline, (limit, stop) => StateTransaction.ExecuteAsync(client, writes, limit, stop), cancelled);
        }
    }
}
