using System.Collections.Immutable;
using System.Text;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Core.Recovery;

/// <summary>
/// The persistent progress of partition transfers, so that they resume after a restart. A task either copies the partitions that the node
/// gains in a ring change, or is a refill, which copies all of the node's partitions after its disk was lost or rolled back.
/// </summary>
/// <param name="Number">Identifies the task within this process, even among tasks with the same name.</param>
/// <param name="Name">Identifies the ring change or the refill; empty if there is nothing to copy.</param>
/// <param name="CopiedPartitions">The partitions that have been copied.</param>
/// <param name="SizeBytesDone">The total size of the copied partitions, in bytes.</param>
/// <param name="IncompleteCopies">
/// The partitions that this or an earlier task copied from too few previous owners to be sure of having every committed write. Partitions
/// that the node no longer owns are included, because a peer that copies one must learn that the copy is incomplete.
/// </param>
public sealed record TransferTask(
    long Number, string Name, ImmutableHashSet<int> CopiedPartitions, long SizeBytesDone,
    ImmutableSortedDictionary<int, CopySources> IncompleteCopies)
{
    /// <summary>The progress of a node that has never copied anything.</summary>
    public static readonly TransferTask None = new(0, "", [], 0, ImmutableSortedDictionary<int, CopySources>.Empty);

    private const string RefillName = "refill";

    /// <summary>Whether the task copies all of the node's partitions, because its disk was lost or rolled back.</summary>
    public bool IsRefill => Name == RefillName;

    /// <summary>Reads the result of <see cref="Encode"/>, in this or an earlier release.</summary>
    public static TransferTask Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes), Encoding.UTF8);
        var name = reader.ReadString();
        var done = ImmutableHashSet.CreateBuilder<int>();
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            done.Add(reader.Read7BitEncodedInt());
        }

        // Earlier releases did not write the remaining fields.
        var sizeBytes = reader.BaseStream.Position < bytes.Length ? reader.ReadInt64() : 0;
        var incomplete = None.IncompleteCopies.ToBuilder();
        while (reader.BaseStream.Position < bytes.Length)
        {
            incomplete.Add(reader.Read7BitEncodedInt(), ReadSources(reader));
        }

        return new(0, name, done.ToImmutable(), sizeBytes, incomplete.ToImmutable());
    }

    /// <summary>Returns the stored form.</summary>
    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(Name);
        writer.Write7BitEncodedInt(CopiedPartitions.Count);
        foreach (var partition in CopiedPartitions.Order())
        {
            writer.Write7BitEncodedInt(partition);
        }

        writer.Write(SizeBytesDone);
        foreach (var (partition, sources) in IncompleteCopies)
        {
            writer.Write7BitEncodedInt(partition);
            Write(writer, sources);
        }

        writer.Flush();
        return bytes.ToArray();
    }

    /// <summary>Starts a refill, and discards the progress of this task even if it is a refill too.</summary>
    public TransferTask WithNewRefill() => Next(RefillName);

    /// <summary>Starts or resumes the task of a ring change. A refill continues instead, because it covers the gained partitions.</summary>
    /// <param name="changing">The members that have a ring change in progress.</param>
    public TransferTask WithRingChange(ImmutableArray<MemberRecord> changing) =>
        IsRefill || Name == NameOf(changing) ? this : Next(NameOf(changing));

    /// <summary>Records that a task has copied a partition, unless another task has replaced it.</summary>
    public TransferTask WithCopied(long taskNumber, int partition, long sizeBytesDone) =>
        Number == taskNumber ? this with { CopiedPartitions = CopiedPartitions.Add(partition), SizeBytesDone = sizeBytesDone } : this;

    /// <summary>Records from which previous owners a partition has been copied, and so whether the copy is complete.</summary>
    public TransferTask WithSources(int partition, CopySources sources) => this with
    {
        IncompleteCopies = sources is { HasEnoughCompletedTransfers: false }
            ? IncompleteCopies.SetItem(partition, sources)
            : IncompleteCopies.Remove(partition),
    };

    /// <summary>Ends a task, unless another task has replaced it.</summary>
    public TransferTask WithFinished(long taskNumber) => Number == taskNumber ? Next(name: "") : this;

    /// <summary>Returns whether the node has copied a partition for the ring change that is in progress.</summary>
    public bool HasCopiedForRingChange(ImmutableArray<MemberRecord> changing, int partition) =>
        Name == NameOf(changing) && CopiedPartitions.Contains(partition);

    /// <summary>The incarnation and the step count distinguish two ring changes of the same member.</summary>
    private static string NameOf(ImmutableArray<MemberRecord> changing) => string.Join(
        '+',
        changing
            .Where(record => record.RingChangePhase == ChangePhase.Copying)
            .Select(record => $"{record.NodeId}/{record.Incarnation}/{record.RingChangeStepCount}"));

    private TransferTask Next(string name) => new(Number + 1, name, [], SizeBytesDone: 0, IncompleteCopies);

    private static void Write(BinaryWriter writer, CopySources sources)
    {
        writer.Write7BitEncodedInt(sources.RequiredTransferCount);
        writer.Write7BitEncodedInt(sources.Sources.Length);
        foreach (var source in sources.Sources)
        {
            writer.Write(source.NodeId);
            writer.Write(source.DiskGeneration);
            writer.Write(source.IsTransferComplete);
        }
    }

    private static CopySources ReadSources(BinaryReader reader)
    {
        var needed = reader.Read7BitEncodedInt();
        var sources = ImmutableArray.CreateBuilder<CopySource>();
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            sources.Add(new CopySource(reader.ReadString(), reader.ReadUInt64(), reader.ReadBoolean()));
        }

        return new(needed, sources.ToImmutable());
    }
}
