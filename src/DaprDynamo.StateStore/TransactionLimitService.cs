using System.Runtime.Versioning;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service that reports how many operations a sidecar may accept in one transaction.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class TransactionLimitService(ComponentRegistry components)
    : TransactionalStoreMultiMaxSize.TransactionalStoreMultiMaxSizeBase
{
    // A sidecar would apply a limit to purges too, which can have any size; see WorkflowCleanup. The nodes check the other transactions.
    private const int Unlimited = 0;

    public override Task<TransactionLimit> MultiMaxSize(Empty request, ServerCallContext context)
    {
        var maxOperations = components.IsActorStore(context.ComponentName) ? Unlimited : StateTransaction.MaxOperations;
        return Task.FromResult(new TransactionLimit { MaxOperations = maxOperations });
    }
}
