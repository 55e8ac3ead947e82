using System.Runtime.Versioning;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Configuration;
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
        var component = components.Of(context);
        if (component.IsEncrypted && request.Operations.Any(IsSetOfStateApi))
        {
            throw StateErrors.InvalidRequest(
                $"Dapr corrupts the values of a transaction if a component has '{ClusterSettings.EncryptionKeyName}'. Save them without "
                + $"a transaction, or use a component with another name and no encryption.{StateTransaction.NoEffect}");
        }

        var (client, outbox, packsWorkflows) = component;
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

    /// <summary>Dapr does not encrypt the state of actors and workflows, so their transactions are intact.</summary>
    private static bool IsSetOfStateApi(TransactOperation operation) =>
        operation.Set is { } set && DaprKey.Parse(set.Key) is null or ApplicationKey;
}
