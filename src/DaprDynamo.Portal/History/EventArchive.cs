using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>Stores cluster events, and combines them with those in <see cref="EventLog"/> for queries. Saves must not overlap.</summary>
internal sealed class EventArchive(EventLog log, HistoryDatabase database, TimeProvider time)
{
    // Progress reports are frequent and supersede each other, so they are deleted before any change of a member's state or health.
    private const int ProgressRankOffset = 1000;

    private readonly MinuteRanker<Type> _ranker = new();
    private readonly DecodedEntryCache<ClusterEvent> _cache = new(maxEncodedBytes: 1024 * 1024);
    private long _lastSavedId;

    /// <summary>Stores the new events. If the write fails, the next call tries again with those that the log still holds.</summary>
    internal async Task SaveAsync()
    {
        var events = log.Current.Where(clusterEvent => clusterEvent.Id > _lastSavedId).ToList();
        if (events.Count == 0)
        {
            return;
        }

        var now = time.GetUtcNow();
        var entries = events.ConvertAll(clusterEvent => ToEntry(clusterEvent, now));
        var isWritten = await database.WriteAsync(table => entries.ForEach(entry => table.PutIfNew(entry, now)));
        if (isWritten)
        {
            database.CountDropped(events[0].Id - _lastSavedId - 1);
            _lastSavedId = events[^1].Id;
        }
    }

    /// <summary>Returns the newest events in a time range, oldest first. Stored events have negative IDs.</summary>
    internal async Task<IReadOnlyList<ClusterEvent>> ReadAsync(TimeRange range, int limit, CancellationToken cancellationToken)
    {
        var recent = log.Current.Where(clusterEvent => range.Contains(clusterEvent.Payload.At));
        var entries = await database.ReadAsync(table => table.Read(EntryKind.Event, range.From, range.To, limit), cancellationToken) ?? [];
        var stored =
            from entry in entries.AsEnumerable().Reverse()
            let clusterEvent = _cache.Decode(entry)
            where clusterEvent is not null
            select clusterEvent with { Id = -entry.Id };
        var events = recent.Concat(stored)
            .DistinctBy(clusterEvent => clusterEvent.StepId ?? (object)(clusterEvent.NodeId, clusterEvent.Payload));
        return [.. events.OrderBy(clusterEvent => clusterEvent.Payload.At).TakeLast(limit)];
    }

    private static long IdentityOf(ClusterEvent clusterEvent) => clusterEvent.StepId is var (changeId, stage)
        ? HistoryJson.Hash($"change {changeId} {stage}")
        : HistoryJson.Hash($"event {clusterEvent.NodeId} {clusterEvent.Payload.Sequence} {clusterEvent.Payload.At.UtcTicks}");

    private NewEntry ToEntry(ClusterEvent clusterEvent, DateTimeOffset now)
    {
        var payload = clusterEvent.Payload;
        return new NewEntry(EntryKind.Event, payload.At, HistoryJson.Encode(clusterEvent))
        {
            Rank = _ranker.NextRank(payload.GetType(), now) + (payload is HintsEvent or TransferEvent ? ProgressRankOffset : 0),
            Identities = [IdentityOf(clusterEvent)],
        };
    }
}
