using System.Runtime.Versioning;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using DaprDynamo.StateStore.Workflows;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service for the transactions of Dapr's state API, actors, workflows and outbox.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class TransactionService(
    ComponentRegistry components, WriteSettlement settlement, LargeCallGate gate, RecentMetadata recent)
    : TransactionalStateStore.TransactionalStateStoreBase
{
    public override async Task<Empty> Transact(TransactRequest request, ServerCallContext context)
    {
        var (client, outbox, packsWorkflows) = components.Of(context);
        var operations = outbox.Move(request).Operations;
        var (deadline, cancelled) = (context.Deadline, context.CancellationToken);
        var runner = new TransactionRunner(client, recent, packsWorkflows, SendAsync);
        WorkflowId? needsCleanup = null;
        await gate.RunAsync(request.CalculateSize(), ExecuteAsync, cancelled);
        if (needsCleanup is { } workflow)
        {
            // The cleanup continues if the caller gives up, because a caller may never repeat its purge.
            await WorkflowCleanup.RunAsync(client, workflow).WaitAsync(cancelled);
        }

        return new();

        async Task ExecuteAsync() => needsCleanup = await runner.ExecuteAsync(operations, cancelled);

        Task SendAsync(List<StateWrite> writes) =>
            settlement.RunAsync(writes, deadline, end => StateTransaction.ExecuteAsync(client, writes, end, cancelled), cancelled);
    }
}
