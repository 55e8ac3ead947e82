using DaprDynamo.StateStore.Protocol;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service that reports how many operations a sidecar may accept in one transaction.</summary>
internal sealed class TransactionLimitService : TransactionalStoreMultiMaxSize.TransactionalStoreMultiMaxSizeBase
{
    // A sidecar would apply a limit to purges too, which can have any size; see WorkflowCleanup. The nodes check the other transactions.
    private const int Unlimited = 0;

    public override Task<TransactionLimit> MultiMaxSize(Empty request, ServerCallContext context) =>
        Task.FromResult(new TransactionLimit { MaxOperations = Unlimited });
}
