using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Disks;

/// <summary>Reads registers and receipts as a store with one of two injected bugs would, and unchanged otherwise.</summary>
internal sealed class ForgetfulPaxosReads(SimulatedDisk disk, PlantedMistake mistake)
{
    private const int MaxReceiptsPerKey = 20;

    /// <summary>
    /// A proposer derives its range of dots from the promise that it reads here. If an uncommitted promise reads one lower, it picks the
    /// same ballot number again, so that only its memory and the committed record keep it from reusing a dot.
    /// </summary>
    internal async ValueTask<StoredRegister?> ReadRegisterAsync(Key key)
    {
        var stored = await disk.Durable.ReadRegisterAsync(key, CancellationToken.None);
        if (mistake != PlantedMistake.ReusesDotsAfterEviction || stored is not { Bytes.IsEmpty: false })
        {
            return stored;
        }

        var register = RegisterCodec.Decode(stored.Bytes);
        var promised = register.Promised;
        return promised.Number == 0 || promised == register.Committed.Ballot
            ? stored
            : new(RegisterCodec.Encode(register with { Promised = promised with { Number = promised.Number - 1 } }));
    }

    /// <summary>With <see cref="PlantedMistake.ForgetsNewestReceipts"/>, finds only the oldest receipts of a key.</summary>
    internal async ValueTask<ReceiptLookup> FindReceiptsAsync(Key key, ImmutableArray<ulong> requestIds)
    {
        var receipts = disk.Durable.Receipts;
        if (mistake == PlantedMistake.ForgetsNewestReceipts)
        {
            var all = await receipts.ReadPageAsync(new(key.Position, RequestId: 0), key.Position, int.MaxValue, CancellationToken.None);
            var oldest = all.OrderBy(stored => stored.StoredAtMs).Take(MaxReceiptsPerKey).Select(stored => stored.Receipt.RequestId);
            requestIds = [.. requestIds.Intersect(oldest)];
        }

        return await receipts.FindAsync(key, requestIds, CancellationToken.None);
    }
}
