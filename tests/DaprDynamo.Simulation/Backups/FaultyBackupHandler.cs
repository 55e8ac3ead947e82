using System.Buffers;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Backups;

/// <summary>Injects an <see cref="InjectedBug"/> by altering a node's part in the backups that its peers coordinate.</summary>
internal sealed class FaultyBackupHandler(IPeerRequestHandler node, InjectedBug bug) : IPeerRequestHandler
{
    private static readonly WritesPaused AtRest = new(ProcessRunId: 1, Mark: 1);
    private static readonly Key UnusedKey = Key.FromText("unused");

    public async Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        var handling = node.HandleAsync(request, deadline, cancellationToken);
        if (bug == InjectedBug.SkipsDrainInPause && request is PauseWrites)
        {
            return AtRest;
        }

        var response = await handling;
        if (bug == InjectedBug.OverlooksEndOfPause && request is PauseWrites pause)
        {
            await node.HandleAsync(new ResumeWrites(pause.Id), deadline, cancellationToken);
            return AtRest;
        }

        return (bug, response) switch
        {
            (InjectedBug.HidesDeletesFromBackups, ChangesRead page) => Hide(page, static traits => !traits.HasFlag(ChangeTraits.HasValue)),
            (InjectedBug.HidesRenewalsFromBackups, ChangesRead page) => Hide(page, static traits => traits.HasFlag(ChangeTraits.IsRenewal)),
            (InjectedBug.HidesGapsFromBackups, ChangesRead page) => page with { WasLogTruncated = false },
            _ => response,
        };
    }

    /// <summary>Replaces the keys of some entries, so that the others keep their numbers.</summary>
    private static ChangesRead Hide(ChangesRead page, Func<ChangeTraits, bool> isHidden)
    {
        var bytes = new ArrayBufferWriter<byte>();
        for (var rest = page.Changes.Span; PackedChange.TryRead(ref rest, out var change);)
        {
            var key = isHidden(change.Flags) ? UnusedKey : Key.FromUtf8(change.Key);
            PackedChange.Write(bytes.GetSpan(PackedChange.SizeOf(key)), key, change.RecordDigestOrExpiryMs, change.Flags);
            bytes.Advance(PackedChange.SizeOf(key));
        }

        return page with { Changes = bytes.WrittenMemory };
    }
}
