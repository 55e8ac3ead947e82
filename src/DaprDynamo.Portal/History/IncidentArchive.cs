using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.History;

/// <summary>Stores incidents, and combines them with the recent ones for queries. Saves must not overlap.</summary>
internal sealed class IncidentArchive(HistoryDatabase database)
{
    private IReadOnlyList<Incident> _saved = [];

    /// <summary>Reads the stored incidents, which then count as saved, so that passing them back does not extend their life.</summary>
    internal async Task<IReadOnlyList<Incident>> LoadAsync(DateTimeOffset from, CancellationToken cancellationToken)
    {
        _saved = await ReadAsync(from, recent: [], cancellationToken);
        return _saved;
    }

    /// <summary>Stores the new and changed incidents.</summary>
    internal async Task SaveAsync(IReadOnlyList<Incident> recent, DateTimeOffset now)
    {
        var entries = recent.Except(_saved).Select(ToEntry).ToList();
        if (entries.Count == 0)
        {
            return;
        }

        var isWritten = await database.WriteAsync(table => entries.ForEach(entry => table.Put(entry, now)));
        _saved = isWritten ? recent : _saved;
    }

    /// <summary>Returns the stored and the recent incidents that ended at or after a time, oldest first.</summary>
    internal async Task<IReadOnlyList<Incident>> ReadAsync(
        DateTimeOffset from, IReadOnlyList<Incident> recent, CancellationToken cancellationToken)
    {
        var entries = await database.ReadAsync(table => table.Read(EntryKind.Incident, from, DateTimeOffset.MaxValue), cancellationToken);
        var stored = (entries ?? []).Select(entry => HistoryJson.Decode<Incident>(entry.Body)).OfType<Incident>();
        return
        [
            .. recent.Where(incident => incident.End >= from).Concat(stored)
                .DistinctBy(incident => (incident.Kind, incident.Start)).OrderBy(incident => incident.Start),
        ];
    }

    // An ongoing incident is read from its entry only after the portal has stopped, so it is stored as interrupted.
    private static NewEntry ToEntry(Incident incident)
    {
        var stored = incident.State == IncidentState.Ongoing ? incident with { State = IncidentState.Interrupted } : incident;
        return new(EntryKind.Incident, incident.End, HistoryJson.Encode(stored))
        {
            Identities = [HistoryJson.Hash($"incident {incident.Kind} {incident.Start.UtcTicks}")],
        };
    }
}
