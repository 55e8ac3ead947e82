using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Protocol;
using Grpc.Core;

namespace DaprDynamo.StateStore;

/// <summary>The gRPC service that reports how many operations a sidecar may accept in one transaction.</summary>
internal sealed class TransactionLimitService : TransactionalStoreMultiMaxSize.TransactionalStoreMultiMaxSizeBase
{
    // After the sidecar has checked this limit, its outbox adds a marker for each set, which can double the number of operations.
    private const int MaxOperations = KeyApi.MaxTransactionOperations / 2;

    public override Task<TransactionLimit> MultiMaxSize(Empty request, ServerCallContext context) =>
        Task.FromResult(new TransactionLimit { MaxOperations = MaxOperations });
}
