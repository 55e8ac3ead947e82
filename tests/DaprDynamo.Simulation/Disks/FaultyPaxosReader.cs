using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Disks;

/// <summary>
/// Reads Paxos registers and receipts (stored outcomes of idempotent writes) from a simulated disk. It falsifies the results if the run
/// injects the bug that reuses dots or the one that forgets receipts.
/// </summary>
internal sealed class FaultyPaxosReader(SimulatedDisk disk, InjectedBug bug)
{
    private const int MaxReceiptsPerKey = 20;

    /// <summary>
    /// Reads a key's Paxos state. If <see cref="InjectedBug.ReusesDotsAfterEviction"/> is injected, the ballot number of an uncommitted
    /// promise is reported one too low. The proposer then picks the same ballot again. Because write IDs (dots) are derived from the
    /// ballot, it may reuse one, unless its in-memory state or the committed record shows that the ID is taken.
    /// </summary>
    internal async ValueTask<StoredRegister?> ReadRegisterAsync(Key key)
    {
        var stored = await disk.DurableStore.ReadRegisterAsync(key, CancellationToken.None);
        if (bug != InjectedBug.ReusesDotsAfterEviction || stored is not { Bytes.IsEmpty: false })
        {
            return stored;
        }

        var register = RegisterCodec.Decode(stored.Bytes);
        var promised = register.PromisedBallot;
        return promised.Number == 0 || promised == register.LastCommittedProposalId.Ballot
            ? stored
            : new(RegisterCodec.Encode(register with { PromisedBallot = promised with { Number = promised.Number - 1 } }));
    }

    /// <summary>
    /// Looks up the receipts (stored outcomes of idempotent writes) of the given requests. With
    /// <see cref="InjectedBug.ForgetsNewestReceipts"/>, it finds only the key's oldest receipts.
    /// </summary>
    internal async ValueTask<ReceiptLookup> FindReceiptsAsync(Key key, ImmutableArray<ulong> requestIds)
    {
        var receipts = disk.DurableStore.Receipts;
        if (bug == InjectedBug.ForgetsNewestReceipts)
        {
            var all =
                await receipts.ReadPageAsync(new(key.RingPosition, RequestId: 0), key.RingPosition, int.MaxValue, CancellationToken.None);
            var oldest = all.OrderBy(stored => stored.StoredAtMs).Take(MaxReceiptsPerKey).Select(stored => stored.Receipt.RequestId);
            requestIds = [.. requestIds.Intersect(oldest)];
        }

        return await receipts.FindAsync(key, requestIds, CancellationToken.None);
    }
}
