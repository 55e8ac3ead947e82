using System.Buffers.Binary;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Allocates the epochs of this node's actors (see <see cref="Actor"/>), and the dot counters of its linearizable writes. The numbers are
/// reserved on disk in blocks before they are used, so that none is reused after a crash, and an allocation needs no I/O.
/// </summary>
internal sealed class ActorEpochAllocator(IRecordStore store, CapacityLimits limits, ulong reserved)
{
    private const string MetadataName = "epochs-reserved";

    private readonly Lock _lock = new();
    private ulong _lastAllocatedEpoch = reserved;
    private ulong _highestReservedEpoch = reserved;
    private Task _pendingReservation = Task.CompletedTask;

    internal static async Task<ActorEpochAllocator> OpenAsync(
        IRecordStore store, CapacityLimits limits, CancellationToken cancellationToken)
    {
        var saved = await store.ReadMetadataAsync(MetadataName, cancellationToken);
        var source = new ActorEpochAllocator(store, limits, saved is null ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(saved));
        try
        {
            await source.EnsureEpochsReservedAsync();
        }
        catch (StoreFullException)
        {
            // Start despite the full disk, because the node can still serve reads. The next write retries the reservation of actor epochs,
            // and fails if the disk is still full.
        }

        return source;
    }

    /// <summary>
    /// Completes when enough actor epochs (numbers that keep this node's write IDs unique) are reserved on disk for all writes that can be
    /// in flight. Await it before calling <see cref="Allocate"/>.
    /// </summary>
    internal Task EnsureEpochsReservedAsync()
    {
        lock (_lock)
        {
            return HasSpare(count: 0) ? Task.CompletedTask : JoinReservation();
        }
    }

    /// <summary>Allocates consecutive dot counters, which are higher than all earlier ones.</summary>
    /// <returns>The number before the first of them.</returns>
    internal async ValueTask<ulong> AllocateCountersAsync(ulong count)
    {
        while (true)
        {
            Task reservation;
            lock (_lock)
            {
                if (HasSpare(count))
                {
                    _lastAllocatedEpoch += count;
                    return _lastAllocatedEpoch - count;
                }

                reservation = JoinReservation();
            }

            await reservation;
        }
    }

    /// <summary>
    /// Returns the next actor epoch (a number that keeps this node's write IDs unique) from the range already reserved on disk. It does no
    /// I/O, so it can run inside a store transaction.
    /// </summary>
    internal ulong Allocate()
    {
        lock (_lock)
        {
            if (_lastAllocatedEpoch >= _highestReservedEpoch)
            {
                throw new InvalidOperationException("No epochs are reserved.");
            }

            _lastAllocatedEpoch++;
            return _lastAllocatedEpoch;
        }
    }

    private bool HasSpare(ulong count) => _highestReservedEpoch - _lastAllocatedEpoch > limits.MinSpareActorEpochs + count;

    private Task JoinReservation()
    {
        if (_pendingReservation.IsCompleted)
        {
            _pendingReservation = ReserveAsync();
        }

        return _pendingReservation;
    }

    private async Task ReserveAsync()
    {
        ulong target;
        lock (_lock)
        {
            target = _highestReservedEpoch + limits.ActorEpochsPerBlock;
        }

        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, target);
        await store.WriteMetadataAsync(MetadataName, bytes, CancellationToken.None);
        lock (_lock)
        {
            _highestReservedEpoch = target;
        }
    }
}
