using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>Stores selected traces, and combines them with those in <see cref="TraceLog"/> for queries. Thread-safe.</summary>
internal sealed class TraceArchive : IDisposable
{
    // The number of entries per transaction or query. It bounds how long other users of the database wait.
    private const int PageSize = 250;
    private const int MaxTracesPerTraceId = 1000;

    private static readonly EntryKind[] ErrorKinds = [EntryKind.FailedTrace, EntryKind.RejectedTrace];
    private static readonly EntryKind[] AllKinds = [EntryKind.OrdinaryTrace, .. ErrorKinds];

    private readonly TraceLog _log;
    private readonly LiveCluster _cluster;
    private readonly HistoryDatabase _database;
    private readonly TimeProvider _time;
    private readonly Lock _selectorLock = new();
    private readonly TraceSelector _selector = new();
    private readonly IDisposable _subscription;
    private long _lastOfferedId;

    internal TraceArchive(TraceLog log, LiveCluster cluster, HistoryDatabase database, TimeProvider time)
    {
        _log = log;
        _cluster = cluster;
        _database = database;
        _time = time;

        // Select on arrival, which needs no I/O. By the next write, a burst could have pushed a failure out of the log.
        _subscription = log.Subscribe(OfferNewTraces);
    }

    public void Dispose() => _subscription.Dispose();

    /// <summary>Stores the selected traces. Those that cannot be written are counted as dropped.</summary>
    /// <param name="isFinal">Whether to include the incomplete sampling interval, because the portal is stopping.</param>
    internal async Task SaveAsync(bool isFinal)
    {
        var now = _time.GetUtcNow();
        (IReadOnlyCollection<SelectedTrace> Traces, int Dropped) selected;
        lock (_selectorLock)
        {
            selected = _selector.Take(now, isFinal);
        }

        _database.CountDropped(selected.Dropped);
        foreach (var entries in selected.Traces.Select(ToEntry).Chunk(PageSize))
        {
            // A restarted portal reads the nodes' buffers again, so some of these traces may be stored already.
            var isWritten = await _database.WriteAsync(table => Array.ForEach(entries, entry => table.PutIfNew(entry, now)));
            _database.CountDropped(isWritten ? 0 : entries.Length);
        }
    }

    /// <summary>Returns the newest traces in a time range that match a filter, newest first.</summary>
    internal async Task<IReadOnlyList<RequestTrace>> ReadAsync(
        TimeRange range, bool isErrorsOnly, Func<RequestTrace, bool> filter, int limit, CancellationToken cancellationToken)
    {
        var found = _log.Read(trace => range.Contains(trace.At) && (trace.IsError || !isErrorsOnly) && Matches(trace), limit);
        foreach (var kind in isErrorsOnly ? ErrorKinds : AllKinds)
        {
            // Once the limit is reached, only traces newer than the oldest one found can change the result.
            var remaining = found.Count == limit ? range with { From = found[^1].At } : range;
            var stored = await ScanAsync(kind, remaining, Matches, limit, cancellationToken);
            found = [.. Combine(found, stored).OrderByDescending(trace => trace.At).Take(limit)];
        }

        return [.. found.Select(Restrict)];

        // Hide the keys before filtering, because a filter that saw hidden keys would reveal them through its matches.
        bool Matches(RequestTrace trace) => filter(Restrict(trace));
    }

    /// <inheritdoc cref="PortalHistory.SummarizeStoredTracesAsync"/>
    internal async Task SummarizeStoredAsync()
    {
        // Errors come first, because operators look for their callers, and the summary is bounded.
        foreach (var kind in Enumerable.Reverse(AllKinds))
        {
            var stored = TraceSummary.Empty;
            await ScanAsync(kind, new(DateTimeOffset.MinValue, DateTimeOffset.MaxValue), Include, limit: 1, CancellationToken.None);
            _log.AddToSummary(stored);

            bool Include(RequestTrace trace)
            {
                stored = stored.IncludingOlder([trace.Operation], trace.Caller is { } caller ? [caller] : []);
                return false;
            }
        }
    }

    /// <summary>Returns the traces that have a W3C trace ID, oldest first.</summary>
    internal async Task<IReadOnlyList<RequestTrace>> FindAsync(string traceId, CancellationToken cancellationToken)
    {
        var recent = _log.Find(traceId);
        var entries = await _database.ReadAsync(table => table.FindByTraceId(traceId, MaxTracesPerTraceId), cancellationToken) ?? [];
        return [.. Combine(recent, Decode(entries)).Select(Restrict).OrderBy(trace => trace.At)];
    }

    private static NewEntry ToEntry(SelectedTrace selected)
    {
        var trace = selected.Trace;
        var kind = trace switch
        {
            { IsFailure: true } => EntryKind.FailedTrace,
            { IsRejected: true } => EntryKind.RejectedTrace,
            _ => EntryKind.OrdinaryTrace,
        };
        return new NewEntry(kind, trace.At, HistoryJson.Encode(trace.NodeReports))
        {
            Rank = selected.Rank,
            TraceId = trace.TraceId,
            Identities =
            [
                .. trace.NodeReports.Select(IdentityOf)
                    .Select(report => HistoryJson.Hash($"trace {report.NodeId} {report.Sequence} {report.Ticks} {report.TraceId}")),
            ],
        };
    }

    // The sequence number alone is not unique, because it starts again at 1 when the node restarts.
    private static (string NodeId, long Sequence, long Ticks, string? TraceId) IdentityOf(TracePart report) =>
        (report.NodeId, report.Request.Sequence, report.Request.At.UtcTicks, report.Request.TraceId);

    // Stored traces get negative IDs, which cannot collide with those that the log assigns.
    private static IEnumerable<RequestTrace> Decode(IEnumerable<StoredEntry> entries) =>
        from entry in entries
        let reports = HistoryJson.Decode<TracePart[]>(entry.Body)
        where reports is { Length: > 0 }
        select new RequestTrace { Id = -entry.Id, NodeReports = [.. reports] };

    /// <summary>Combines two sets of traces. If both have a request, the stored version is used only if it has more reports.</summary>
    private static List<RequestTrace> Combine(IReadOnlyList<RequestTrace> known, IEnumerable<RequestTrace> stored)
    {
        var knownByReport = known.SelectMany(trace => trace.NodeReports, (trace, report) => (Trace: trace, Report: IdentityOf(report)))
            .ToLookup(pair => pair.Report, pair => pair.Trace);
        var combined = known.ToList();
        foreach (var trace in stored)
        {
            var versions = trace.NodeReports.SelectMany(report => knownByReport[IdentityOf(report)]).ToList();
            if (versions.TrueForAll(version => version.NodeReports.Length < trace.NodeReports.Length))
            {
                versions.ForEach(version => combined.Remove(version));
                combined.Add(trace);
            }
        }

        return combined;
    }

    private RequestTrace Restrict(RequestTrace trace) => _cluster.Current.Scope.Restrict(trace);

    private async Task<List<RequestTrace>> ScanAsync(
        EntryKind kind, TimeRange range, Func<RequestTrace, bool> filter, int limit, CancellationToken cancellationToken)
    {
        var matches = new List<RequestTrace>();
        (DateTimeOffset At, long Id) position = (range.To, 0);
        while (true)
        {
            // Decode while holding the database, so that any number of searching pages together use one core at most, and take turns.
            var (before, belowId) = position;
            var page = await _database.ReadAsync(
                table =>
                {
                    var entries = table.Read(kind, range.From, before, PageSize, belowId);
                    return new DecodedPage(entries, [.. Decode(entries)]);
                },
                cancellationToken);

            // Apply the filter in the caller's context, because it may use the state of a page.
            matches.AddRange(page?.Traces.Where(filter).Take(limit - matches.Count) ?? []);
            if (page is not { Entries: { Count: PageSize } read } || matches.Count == limit)
            {
                return matches;
            }

            position = (read[^1].At, read[^1].Id);

            // Let the calling page handle input, which may cancel this search.
            await Task.Yield();
        }
    }

    private void OfferNewTraces()
    {
        lock (_selectorLock)
        {
            var (traces, lastId, missed) = _log.ReadSince(_lastOfferedId, int.MaxValue);
            _lastOfferedId = lastId;
            _database.CountDropped(missed);
            var now = _time.GetUtcNow();
            foreach (var trace in traces)
            {
                _selector.Offer(trace, now);
            }
        }
    }

    private sealed record DecodedPage(List<StoredEntry> Entries, List<RequestTrace> Traces);
}
