using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Watches;

/// <summary>Long-polls every member's change log while this node has watches, so that they all share one request per member.</summary>
/// <param name="logs">Reads the logs.</param>
/// <param name="hub">Receives their entries.</param>
/// <param name="isServing">Whether this node is a member that serves clients.</param>
internal sealed class ChangeFeedFollower(NodeContext node, ChangeLogClient logs, WatchHub hub, Func<bool> isServing)
{
    /// <summary>
    /// How long a member may hold a poll of its change log before it responds without entries. The time is short, because each response
    /// also proves that the member is reachable and that its log has been fully read.
    /// </summary>
    private const int LongPollMs = 1000;

    private static readonly TimeSpan MemberCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>The pause between polls, which lets entries accumulate into larger pages under load.</summary>
    private static readonly TimeSpan DelayBetweenPolls = TimeSpan.FromMilliseconds(5);

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            if (hub.WatchCount > 0)
            {
                await FollowAllAsync(loop, stopping);
            }

            loop.CompletePass();
            await loop.IdleAsync(hub.WatchAdded.WaitAsync(TimeSpan.FromDays(1), node.Time, stopping));
        }
    }

    private async Task FollowAllAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        using var detached = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var polls = new Dictionary<string, Task>(StringComparer.Ordinal);
        try
        {
            foreach (var (nodeId, tail) in await logs.ReadTailsAsync(stopping))
            {
                hub.SkipToLogTail(nodeId, tail);
            }

            var isDetached = false;
            while (!isDetached)
            {
                var present = node.Members.Current.MemberIds;
                hub.UpdateMembers(present, isServing());
                hub.MarkPollingStarted();
                foreach (var nodeId in present.Where(nodeId => polls.GetValueOrDefault(nodeId) is not { IsCompleted: false }))
                {
                    polls[nodeId] = FollowAsync(nodeId, detached.Token);
                }

                loop.CompletePass();
                await loop.DelayAsync(MemberCheckInterval, stopping);
                isDetached = hub.TryStopPolling();
            }
        }
        finally
        {
            detached.Cancel();
            await Task.WhenAll(polls.Values);
        }
    }

    private async Task FollowAsync(string nodeId, CancellationToken detached)
    {
        try
        {
            while (hub.Feeds.GetValueOrDefault(nodeId) is { } feed)
            {
                var delay = feed.GapFreeSegmentNumber == 0
                    ? await SkipToTailAsync(nodeId, detached)
                    : await PollAsync(nodeId, feed.Position, detached);
                await Task.Delay(delay, node.Time, detached);
            }
        }
        catch (OperationCanceledException) when (detached.IsCancellationRequested)
        {
            // The last watch has ended, or the node is stopping.
        }
    }

    /// <summary>Reads the next page of a member's change log with a long poll, and passes it to this node's watches.</summary>
    /// <returns>The delay before the next request.</returns>
    private async Task<TimeSpan> PollAsync(string nodeId, FeedPosition after, CancellationToken detached)
    {
        var requestedAt = node.Time.GetTimestamp();
        var page = await logs.ReadAsync(nodeId, after, prefix: null, LongPollMs, detached);
        if (page is null)
        {
            hub.OnLogPollFailed(nodeId);
            return RetryDelay;
        }

        if (page.WasLogTruncated)
        {
            return await SkipToTailAsync(nodeId, detached);
        }

        try
        {
            hub.OnChangeLogPage(nodeId, page, requestedAt);
        }
        catch (InvalidDataException malformed)
        {
            node.Logger.LogError(malformed, "Failed to read the change log of {NodeId}", nodeId);
            hub.OnLogPollFailed(nodeId);
            return RetryDelay;
        }

        if (page.HasMore)
        {
            return TimeSpan.Zero;
        }

        // Detect a long poll that returned early without entries, as those to a stopping member do. The next poll is then delayed, to avoid
        // a busy loop.
        var hasNotWaited = page.Changes.IsEmpty && node.Time.GetElapsedTime(requestedAt) < RetryDelay;
        return hasNotWaited ? RetryDelay : DelayBetweenPolls;
    }

    /// <summary>Moves this node's read position in a member's change log to the end of that log, skipping any unread entries.</summary>
    /// <returns>The delay before the next request.</returns>
    private async Task<TimeSpan> SkipToTailAsync(string nodeId, CancellationToken detached)
    {
        if (await logs.ReadTailAsync(nodeId, detached) is not { } tail)
        {
            hub.OnLogPollFailed(nodeId);
            return RetryDelay;
        }

        hub.SkipToLogTail(nodeId, tail);
        return DelayBetweenPolls;
    }
}
