using System.Globalization;
using System.Threading.Channels;

namespace DaprDynamo.Portal.Audit;

/// <summary>
/// Writes audit entries for TTL renewals (reads that extend a key's expiry) in the background. A cache renews on every read, so these
/// entries are summarized by <see cref="AuditSummarizer"/>, go to their own file, and never make a request wait for the disk.
/// </summary>
internal sealed class RenewalAudit(AuditLog audit, TimeProvider time) : BackgroundService
{
    /// <summary>How many entries can wait for the disk. Further entries are dropped and counted.</summary>
    internal const int MaxQueuedEntries = 1000;

    // The summarizer for TTL renewals. It is separate from the one for writes, because a summarizer tracks a limited number of client
    // addresses, and renewals from many clients would leave none for writes.
    private readonly AuditSummarizer _summarizer = new(audit, time);
    private readonly Channel<AuditEntry> _queue = Channel.CreateBounded<AuditEntry>(MaxQueuedEntries);
    private long _droppedEntryCount;

    /// <summary>Records one TTL renewal. The parameters are those of <see cref="AuditSummarizer.WriteAsync"/>.</summary>
    internal void Record(string who, string? from, string kind, string what, string outcome, params IReadOnlyList<string> keys)
    {
        var entry = _summarizer.CountAndCreateEntryIfDue(who, from, kind, what, outcome, keys);
        if (entry is null)
        {
            return;
        }

        var isQueued = _queue.Writer.TryWrite(entry);
        if (!isQueued)
        {
            Interlocked.Increment(ref _droppedEntryCount);
        }
    }

    /// <summary>Writes the remaining entries before the portal exits.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await WriteQueuedAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (await _queue.Reader.WaitToReadAsync(stoppingToken))
        {
            await WriteQueuedAsync(stoppingToken);
        }
    }

    private async Task WriteQueuedAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested && _queue.Reader.TryRead(out var entry))
        {
            await audit.WriteAsync(entry with { IsRenewal = true });
            var dropped = Interlocked.Exchange(ref _droppedEntryCount, 0);
            if (dropped > 0)
            {
                var outcome = string.Create(CultureInfo.InvariantCulture, $"{dropped:N0} entries dropped because the disk was too slow");
                await audit.WriteAsync(new AuditEntry(time.GetUtcNow(), "portal", "record renewals", outcome) { IsRenewal = true });
            }
        }
    }
}
