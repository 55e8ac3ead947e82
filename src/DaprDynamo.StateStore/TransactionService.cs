using System.Runtime.Versioning;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.StateStore.Workflows;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service for the transactions of Dapr's state API, actors, workflows and outbox.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class TransactionService(ComponentRegistry components, AbandonedWrites abandoned, LargeCallGate gate, RecentMetadata recent)
    : TransactionalStateStore.TransactionalStateStoreBase
{
    public override async Task<Empty> Transact(TransactRequest request, ServerCallContext context)
    {
        var (client, outbox, packsWorkflows) = components.Of(context);
        var operations = outbox.Move(request).Operations;
        var (deadline, cancelled) = (context.Deadline, context.CancellationToken);
        var writer = new WorkflowWriter(client, recent, packsWorkflows, SendAsync);
        await gate.RunAsync(request.CalculateSize(), () => writer.ExecuteAsync(operations, cancelled), cancelled);
        if (writer.NeedsCleanup is { } workflow)
        {
            // The cleanup continues if the caller gives up, because a caller may never repeat its purge.
            await WorkflowCleanup.RunAsync(client, workflow).WaitAsync(cancelled);
        }

        return new();

        Task SendAsync(List<StateWrite> writes) =>
            abandoned.RunAsync(writes, deadline, (limit, stop) => StateTransaction.ExecuteAsync(client, writes, limit, stop), cancelled);
    }
}
