using System.Buffers.Binary;
using System.Globalization;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The ballots that this node's acceptor has promised for whole partitions. A key's effective promise is the higher of its register's and
/// its partition's. Thread-safe.
/// <para>
/// A promise is enforced at once. It is confirmed, and may be reported, when it is durable and every vote that began before it has ended.
/// A plain read of a key then shows all that the key will ever accept under a lower ballot, just as a prepare of that key would.
/// </para>
/// </summary>
internal sealed class PartitionPromises
{
    /// <summary>The start of the names of the metadata items. Each item holds the ballots of a block of partitions.</summary>
    internal const string MetadataPrefix = "promises-";

    private const int PartitionsPerBlock = 256;
    private const int BallotSizeBytes = 2 * sizeof(ulong);

    private readonly IRecordStore _store;
    private readonly Action _onChanged;
    private readonly Lock _lock = new();
    private readonly AsyncSerializer _saveLock = new();
    private readonly OperationBarrier _votes = new();

    // Blocks are replaced and never modified, so readers need no lock.
    private readonly Ballot[][] _enforced;
    private readonly Ballot[][] _confirmed;

    private PartitionPromises(IRecordStore store, Action onChanged, Ballot[][] blocks)
    {
        _store = store;
        _onChanged = onChanged;
        _enforced = blocks;
        _confirmed = [.. blocks];
    }

    internal static async Task<PartitionPromises> OpenAsync(
        IRecordStore store, Action onChanged, int partitionCount, CancellationToken cancellationToken)
    {
        var blocks = new Ballot[Math.Max(1, partitionCount / PartitionsPerBlock)][];
        for (var block = 0; block < blocks.Length; block++)
        {
            var saved = await store.ReadMetadataAsync(NameOf(block), cancellationToken);
            blocks[block] = saved is null ? new Ballot[Math.Min(partitionCount, PartitionsPerBlock)] : Decode(saved);
        }

        return new(store, onChanged, blocks);
    }

    /// <summary>Returns the promise that a vote must respect. Call <see cref="BeginVote"/> first.</summary>
    internal Ballot EnforcedFor(int partition) => BallotIn(_enforced, partition);

    /// <summary>Returns the promise that a plain read may report. Call it before the read.</summary>
    internal Ballot ConfirmedFor(int partition) => BallotIn(_confirmed, partition);

    /// <summary>Begins a change of a register that depends on its promise. Dispose of the result when the change is durable.</summary>
    internal OperationBarrier.Ticket BeginVote() => _votes.Enter();

    /// <summary>Raises a partition's promise to at least this ballot, and completes when that is confirmed.</summary>
    internal Task RaiseAsync(int partition, Ballot ballot) =>
        ballot <= ConfirmedFor(partition) ? Task.CompletedTask : EnforceAndConfirmAsync(partition, ballot);

    private static Ballot BallotIn(Ballot[][] blocks, int partition) =>
        Volatile.Read(ref blocks[partition / PartitionsPerBlock])[partition % PartitionsPerBlock];

    private static string NameOf(int block) => string.Create(CultureInfo.InvariantCulture, $"{MetadataPrefix}{block}");

    private static Ballot[] Decode(byte[] bytes) => [.. bytes.Chunk(BallotSizeBytes).Select(static ballot => new Ballot(
        BinaryPrimitives.ReadUInt64LittleEndian(ballot), BinaryPrimitives.ReadUInt64LittleEndian(ballot.AsSpan(sizeof(ulong)))))];

    private static byte[] Encode(Ballot[] ballots)
    {
        var bytes = new byte[ballots.Length * BallotSizeBytes];
        foreach (var (index, ballot) in ballots.Index())
        {
            var destination = bytes.AsSpan(index * BallotSizeBytes);
            BinaryPrimitives.WriteUInt64LittleEndian(destination, ballot.Number);
            BinaryPrimitives.WriteUInt64LittleEndian(destination[sizeof(ulong)..], ballot.ProposerId);
        }

        return bytes;
    }

    private Task<bool> EnforceAndConfirmAsync(int partition, Ballot ballot)
    {
        lock (_lock)
        {
            if (ballot > EnforcedFor(partition))
            {
                Ballot[] raised = [.. _enforced[partition / PartitionsPerBlock]];
                raised[partition % PartitionsPerBlock] = ballot;
                Volatile.Write(ref _enforced[partition / PartitionsPerBlock], raised);
            }
        }

        return _saveLock.RunAsync(() => ConfirmAsync(partition, ballot));
    }

    /// <returns>False if an earlier call has confirmed this promise together with its own.</returns>
    private async Task<bool> ConfirmAsync(int partition, Ballot ballot)
    {
        if (ballot <= ConfirmedFor(partition))
        {
            return false;
        }

        var block = partition / PartitionsPerBlock;
        var ballots = Volatile.Read(ref _enforced[block]);
        await _votes.WaitForEarlierAsync();
        await _store.WriteMetadataAsync(NameOf(block), Encode(ballots), CancellationToken.None);
        _onChanged();
        Volatile.Write(ref _confirmed[block], ballots);
        return true;
    }
}
