using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Watches;

/// <summary>Serves this node's log of changed keys to the watches on all members, including this node.</summary>
/// <param name="log">This node's change log.</param>
/// <param name="earlierFeeds">
/// The log can include entries that were saved before a restart. This lists the last log position of each such earlier process run.
/// </param>
internal sealed class ChangeLogServer(NodeContext node, ChangeLog log, ImmutableArray<FeedPosition> earlierFeeds) : IDisposable
{
    /// <summary>
    /// A special change log position that requests all entries that a member has logged since its process last started. In contrast, the
    /// default position also requests the entries that it saved before restarting.
    /// </summary>
    internal static readonly FeedPosition StartOfCurrentProcessRun = new(FeedId: 0, Number: 1);

    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Ends current and future long polls, so that they do not delay the node's shutdown.</summary>
    internal void CancelLongPolls() => _stopping.Cancel();

    public void Dispose() => _stopping.Dispose();

    internal async Task<PeerResponse> ReadAsync(ReadChanges request, Deadline deadline, CancellationToken cancellationToken)
    {
        var feed = node.Clock.ProcessRunId;
        if (request.AfterEntryNumber == ReadChanges.TailPositionOnly)
        {
            return new ChangesRead(feed, log.LastEntryNumber, default) { UptimeMs = node.Clock.Now.ClockMs };
        }

        var isContinuous = request.FeedId == feed
            || earlierFeeds.Any(end => end.FeedId == request.FeedId && request.AfterEntryNumber <= end.Number);
        var skipped = new FeedPosition(request.FeedId, request.AfterEntryNumber) == StartOfCurrentProcessRun
            ? earlierFeeds.LastOrDefault().Number
            : 0;
        var after = isContinuous ? request.AfterEntryNumber : skipped;
        if (request.WaitMs > 0 && isContinuous && !_stopping.IsCancellationRequested)
        {
            var timeoutMs = Math.Min(request.WaitMs, deadline.Remaining(node.Time).TotalMilliseconds / 2);
            await WaitAsync(after, TimeSpan.FromMilliseconds(timeoutMs), cancellationToken);
        }

        var page = log.Read(after, request.Prefix is { } prefix ? prefix.Utf8.Span : [], node.Options.Watches.PageSizeBytes);
        return new ChangesRead(feed, page.LastScannedEntry, page.Changes)
        {
            WasLogTruncated = page.WasLogTruncated || skipped > 0 || (request.FeedId != 0 && !isContinuous),
            HasMore = page.HasMore,
            UptimeMs = node.Clock.Now.ClockMs,
        };
    }

    private async Task WaitAsync(long after, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
        try
        {
            await log.WaitAsync(after, timeout, linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // End the long poll early, because the node is stopping. The requester still gets the change log entries that exist so far.
        }
    }
}
