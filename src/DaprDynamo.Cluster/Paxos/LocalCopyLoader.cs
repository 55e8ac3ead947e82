using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Gets all that an attempt needs from this node's store, so that a <see cref="KeyProposer"/> waits for it only once.</summary>
internal sealed class LocalCopyLoader(
    NodeContext node, LocalRecords records, RegisterStore registers, ActorEpochAllocator counters, Acceptor acceptor)
{
    /// <exception cref="StoreException">The store has failed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    internal async ValueTask<LocalCopy> LoadAsync(LoadRequest request)
    {
        var key = request.Key;
        var register = request.IncludesRegister ? await registers.ReadAsync(key, CancellationToken.None) : null;
        var record = await records.ReadAsync(key, CancellationToken.None);
        var receipts = request.RequestIds.IsEmpty
            ? []
            : (await registers.Receipts.FindAsync(key, request.RequestIds, CancellationToken.None)).Matches;
        var lastDotCounter = request.DotCount == 0 ? 0 : await counters.AllocateCountersAsync((ulong)request.DotCount);
        var isDiskFull = await acceptor.IsDiskFullAsync();
        var actor = new Actor(node.SelfId, records.StorageGeneration, Actor.PaxosEpoch);
        return new(record?.Versions ?? DottedVersionVectorSet.Empty, register, receipts, actor, lastDotCounter, isDiskFull)
        {
            LacksSpaceForReceipts = request.DotCount > 0 && !registers.Receipts.HasSpaceFor(key),
        };
    }
}
