using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Persists the change log across a graceful restart, so that watches miss no changes during a rolling restart. The saved copy is cleared
/// at startup: if it were loaded again after a later crash, the log would look complete although its newer entries were lost. Log positions
/// include the ID of the process run, so a log from a restored backup cannot be mistaken for the latest one.
/// </summary>
internal sealed class ChangeLogStore(NodeContext node, IRecordStore store, ChangeRecorder recorder, SavedChangeLog? restored)
{
    private const string MetadataName = "change-log";
    private const int MaxSavedProcessRuns = 16;
    private static readonly TimeSpan MaxWaitForPendingWrites = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private bool _mustDeleteSavedLog = restored is not null;
    private long? _lastSavedEntryNumber;

    /// <summary>
    /// For each earlier process run whose entries were restored into this change log, that run's ID and the number of its last entry.
    /// </summary>
    internal ImmutableArray<FeedPosition> EarlierRunEndPositions { get; } = restored?.Feeds ?? [];

    /// <summary>
    /// The time up to which all expired values had been written to the change log before this process started, in milliseconds since 1970;
    /// 0 if it is unknown.
    /// </summary>
    internal long ExpiriesLoggedUpToMs { get; } = restored?.ExpiriesLoggedUpToMs ?? 0;

    /// <summary>Restores the log. Call it before any record changes.</summary>
    /// <exception cref="StoreException">The store failed for another reason than a full disk.</exception>
    internal static async Task<ChangeLogStore> OpenAsync(
        NodeContext node, IRecordStore store, ChangeRecorder recorder, CancellationToken cancellationToken)
    {
        var saved = await ReadAsync(store, cancellationToken);
        if (saved is not null)
        {
            recorder.Log.Restore(saved.PrecedingEntryNumber, saved.Entries.Span);
        }
        else if (node.Members.WasMemberBeforeStartup)
        {
            // The node has been a member before, but did not save its change log when it stopped. Mark the earlier entries as lost, so that
            // even a watch that reads the log from the beginning learns that some are missing.
            recorder.Log.MarkEntriesLost();
        }

        var opened = new ChangeLogStore(node, store, recorder, saved);
        await opened.ClearAsync(cancellationToken);
        return opened;
    }

    /// <summary>Keeps trying to delete the change log that the previous run saved, if a full disk prevented that at startup.</summary>
    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (_mustDeleteSavedLog)
        {
            await loop.DelayAsync(RetryInterval, stopping);
            await ClearAsync(stopping);
            loop.CompletePass();
        }
    }

    /// <summary>
    /// Saves the change log to disk during shutdown, after the last write to the store. If saving fails, the node tells watches after its
    /// restart that log entries were lost, as it does after a crash.
    /// </summary>
    /// <param name="pendingWrites">Completes when all work that could still write to the store has finished.</param>
    internal async Task SaveAfterAsync(Task pendingWrites)
    {
        try
        {
            await pendingWrites.WaitAsync(MaxWaitForPendingWrites, node.Time, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            // The background work has not finished in time, because it is waiting for an unresponsive peer. Save the change log now, in
            // case the process is killed, and again when that work finishes. If the process is killed in between, the later entries are
            // lost unnoticed. That is acceptable: all client requests have already completed, so no client's write depends on those
            // entries.
            await SaveAsync();
            await pendingWrites;
        }

        await SaveAsync();
    }

    private async Task SaveAsync()
    {
        var last = recorder.Log.LastEntryNumber;
        if (_lastSavedEntryNumber == last)
        {
            return;
        }

        _lastSavedEntryNumber = last;
        var expiriesUpToMs = Math.Max(ExpiriesLoggedUpToMs, recorder.Expiries.LoggedUpToMs);
        var (after, entries) = recorder.Log.ReadNewestEntries(node.Options.Watches.MaxSavedChangeLogSizeBytes);
        var feeds = EarlierRunEndPositions.Append(new(node.Clock.ProcessRunId, last)).TakeLast(MaxSavedProcessRuns);
        var saved = new SavedChangeLog([.. feeds], expiriesUpToMs, after, entries);
        try
        {
            await store.WriteMetadataAsync(MetadataName, saved.Encode(), CancellationToken.None)
                .AsTask().WaitAsync(SaveTimeout, node.Time, CancellationToken.None);
        }
        catch (Exception failure) when (failure is StoreException or TimeoutException)
        {
            node.Logger.LogWarning("Failed to save the change log, so watches may report a gap: {Reason}", failure.Message);
        }
    }

    private static async Task<SavedChangeLog?> ReadAsync(IRecordStore store, CancellationToken cancellationToken)
    {
        try
        {
            return SavedChangeLog.Decode(await store.ReadMetadataAsync(MetadataName, cancellationToken));
        }
        catch (StoreCorruptException)
        {
            // A corrupt saved log must not prevent the node from starting. It is treated as lost.
            return null;
        }
    }

    private async Task ClearAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_mustDeleteSavedLog)
            {
                await store.WriteMetadataAsync(MetadataName, ReadOnlyMemory<byte>.Empty, cancellationToken);
                _mustDeleteSavedLog = false;
            }
        }
        catch (StoreFullException)
        {
            // Ignore the failure to delete the saved change log; RunAsync retries it. The saved log stays accurate until then, because no
            // record can change on a full disk.
        }
    }
}
