using System.Collections.Immutable;
using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Persists the progress of partition transfers, so that they resume after a restart: the current task, the partitions that it has copied,
/// and the copies that are incomplete. A task either copies the partitions that the node gains in a ring change, or is a refill, which
/// copies all of the node's partitions after its disk was lost or rolled back.
/// </summary>
internal sealed class TransferLedger
{
    /// <summary>
    /// The name of a refill task, which copies all of the node's partitions again after its disk was lost or rolled back.
    /// </summary>
    private const string RefillName = "refill";
    private const string MetadataName = "transfer";

    private readonly IRecordStore _store;
    private readonly AsyncSerializer _serializer = new();
    private volatile TransferTask _currentTransferTask;
    private long _lastTaskNumber;

    private TransferLedger(IRecordStore store, TransferTask task)
    {
        _store = store;
        _currentTransferTask = task;
    }

    /// <summary>The partition transfer that this node is currently carrying out. If there is none, the task's name is empty.</summary>
    internal TransferTask CurrentTransfer => _currentTransferTask;

    /// <summary>Whether the node has lost data that it is responsible for, and is still copying it from the other replicas.</summary>
    internal bool IsRefillingAfterDataLoss => _currentTransferTask.IsRefill;

    /// <summary>
    /// The partitions that may lack committed writes, because this node has copied them from too few of their previous owners. Each entry
    /// says which owners have been copied from, and which remain. Partitions that this node no longer owns are included, because a peer
    /// that copies one from this node must learn that the copy is incomplete.
    /// </summary>
    internal ImmutableSortedDictionary<int, CopySources> IncompleteCopies => _currentTransferTask.IncompleteCopies;

    /// <summary>
    /// Returns the partitions that this node replicates in a view, but has copied from too few previous owners to be sure of having every
    /// committed write.
    /// </summary>
    internal IReadOnlyList<KeyValuePair<int, CopySources>> GetIncompleteCopies(ClusterView view, string selfId) =>
        [.. IncompleteCopies.Where(copy => view.IsReplica(selfId, copy.Key))];

    /// <summary>
    /// Returns the previous owners from which this node must still copy, because some of its partitions were copied from too few owners to
    /// be sure of having every committed write.
    /// </summary>
    internal ImmutableArray<string> GetOwnersStillToCopyFrom(ClusterView view, string selfId) =>
    [
        .. GetIncompleteCopies(view, selfId)
            .SelectMany(copy => copy.Value.PendingSourceIds(view.Members))
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal),
    ];

    internal static async Task<TransferLedger> OpenAsync(IRecordStore store, CancellationToken cancellationToken)
    {
        if (await store.ReadMetadataAsync(MetadataName, cancellationToken) is not { } saved)
        {
            return new(store, TransferTask.None);
        }

        using var reader = new BinaryReader(new MemoryStream(saved), Encoding.UTF8);
        var name = reader.ReadString();
        var done = ImmutableHashSet.CreateBuilder<int>();
        for (var remaining = reader.Read7BitEncodedInt(); remaining > 0; remaining--)
        {
            done.Add(reader.Read7BitEncodedInt());
        }

        // Read the remaining fields only if they are present, because earlier releases did not write them.
        var sizeBytes = reader.BaseStream.Position < saved.Length ? reader.ReadInt64() : 0;
        var incomplete = TransferTask.None.IncompleteCopies.ToBuilder();
        while (reader.BaseStream.Position < saved.Length)
        {
            incomplete.Add(reader.Read7BitEncodedInt(), ReadSources(reader));
        }

        return new(store, new(0, name, done.ToImmutable(), sizeBytes, incomplete.ToImmutable()));
    }

    /// <summary>
    /// Returns whether this node lost a partition with its disk, or by a rollback, and has not copied it again yet. The local copy cannot
    /// be trusted until then.
    /// </summary>
    internal bool NeedsRefillAfterDataLoss(int partition) =>
        _currentTransferTask is { IsRefill: true } task && !task.CopiedPartitions.Contains(partition);

    /// <summary>
    /// Returns whether the local copy of a partition holds every write that a majority of its replicas has chosen. Only then may the node
    /// vote in Paxos for the partition's keys.
    /// </summary>
    internal bool HasCompleteCopy(ClusterView view, string selfId, int partition) =>
        view.IsReplica(selfId, partition)
        && !NeedsRefillAfterDataLoss(partition)
        && !IncompleteCopies.ContainsKey(partition)
        && (!view.Ring.IsBeingAcquiredBy(selfId, partition) || HasCopiedPartition(view, partition));

    internal Task BeginRefillAsync() => SaveAsync(task => task.IsRefill ? task : NewTask(task, RefillName));

    /// <summary>
    /// Starts to copy all of the node's partitions again (a refill), and discards the progress of any current transfer task.
    /// </summary>
    internal Task RestartRefillAsync() => SaveAsync(task => NewTask(task, RefillName));

    /// <summary>Returns whether the node has copied a partition for the ring change that is in progress in a view.</summary>
    internal bool HasCopiedPartition(ClusterView view, int partition)
    {
        var task = _currentTransferTask;
        return task.Name == GetTransferTaskName(view) && task.CopiedPartitions.Contains(partition);
    }

    /// <summary>Marks a task as finished. Does nothing if another task has replaced it.</summary>
    internal Task FinishAsync(TransferTask finished) => SaveAsync(task => task.Number == finished.Number ? NewTask(task, name: "") : task);

    /// <summary>
    /// Starts or resumes the task that copies the partitions that this node gains in the view's ring change. If the node is already copying
    /// all its partitions again after losing its disk, that task continues instead.
    /// </summary>
    /// <returns>The task that the node must work on now.</returns>
    internal Task<TransferTask> BeginAsync(ClusterView view)
    {
        var name = GetTransferTaskName(view);
        return SaveAsync(task => task.IsRefill || task.Name == name ? task : NewTask(task, name));
    }

    /// <summary>Records that a task has copied a partition. Does nothing if another task has replaced that task.</summary>
    /// <param name="copyingTask">The task that copied the partition.</param>
    /// <param name="sizeBytesDone">The total number of bytes that the task has copied.</param>
    /// <param name="wasEmpty">
    /// Whether the partition was empty. If so, the progress is not persisted, because repeating the copy is cheaper than the disk write.
    /// </param>
    internal Task MarkCopiedAsync(TransferTask copyingTask, int partition, long sizeBytesDone, bool wasEmpty) => SaveAsync(
        task => task.Number == copyingTask.Number
            ? task with { CopiedPartitions = task.CopiedPartitions.Add(partition), SizeBytesDone = sizeBytesDone }
            : task,
        persist: !wasEmpty);

    /// <summary>
    /// Persists from which previous owners a partition has been copied so far. Once they suffice for a complete copy, the partition's entry
    /// is removed instead.
    /// </summary>
    internal Task SaveCopySourcesAsync(int partition, CopySources sources) => SaveAsync(task => task with
    {
        IncompleteCopies = sources.HasEnoughCompletedTransfers
            ? task.IncompleteCopies.Remove(partition)
            : task.IncompleteCopies.SetItem(partition, sources),
    });

    // Builds the name that identifies the current ring change's data transfer. It consists of the ID, incarnation number and ring change
    // step count of the member that is joining, leaving or rebalancing, so two ring changes of the same member get different names.
    private static string GetTransferTaskName(ClusterView view) => string.Join(
        '+',
        view.ChangingMembers
            .Where(record => record.RingChangePhase == ChangePhase.Copying)
            .Select(record => $"{record.NodeId}/{record.Incarnation}/{record.RingChangeStepCount}"));

    private TransferTask NewTask(TransferTask before, string name) =>
        new(++_lastTaskNumber, name, [], SizeBytesDone: 0, before.IncompleteCopies);

    private Task<TransferTask> SaveAsync(Func<TransferTask, TransferTask> change, bool persist = true) => _serializer.RunAsync(async () =>
    {
        var changed = change(_currentTransferTask);
        if (changed != _currentTransferTask)
        {
            if (persist)
            {
                await _store.WriteMetadataAsync(MetadataName, Encode(changed), CancellationToken.None);
            }

            _currentTransferTask = changed;
        }

        return changed;
    });

    private static byte[] Encode(TransferTask task)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(task.Name);
        writer.Write7BitEncodedInt(task.CopiedPartitions.Count);
        foreach (var partition in task.CopiedPartitions.Order())
        {
            writer.Write7BitEncodedInt(partition);
        }

        writer.Write(task.SizeBytesDone);
        foreach (var (partition, sources) in task.IncompleteCopies)
        {
            writer.Write7BitEncodedInt(partition);
            Write(writer, sources);
        }

        writer.Flush();
        return bytes.ToArray();
    }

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

    /// <summary>A set of partitions to copy, and the progress so far.</summary>
    /// <param name="Number">Identifies the task within this process, even among tasks with the same name.</param>
    /// <param name="Name">Identifies the ring change, or says that all partitions are being copied again after a disk loss; empty if there
    /// is nothing to copy.</param>
    /// <param name="CopiedPartitions">The partitions that have been copied.</param>
    /// <param name="SizeBytesDone">The total size of the copied partitions, in bytes.</param>
    /// <param name="IncompleteCopies">
    /// The partitions that this or an earlier task copied from too few previous owners to be sure of having every committed write; see
    /// <see cref="TransferLedger.IncompleteCopies"/>.
    /// </param>
    internal sealed record TransferTask(
        long Number, string Name, ImmutableHashSet<int> CopiedPartitions, long SizeBytesDone,
        ImmutableSortedDictionary<int, CopySources> IncompleteCopies)
    {
        internal static readonly TransferTask None = new(0, "", [], 0, ImmutableSortedDictionary<int, CopySources>.Empty);

        /// <summary>Whether the task copies all of the node's partitions, because its disk was lost or rolled back.</summary>
        internal bool IsRefill => Name == RefillName;
    }
}
