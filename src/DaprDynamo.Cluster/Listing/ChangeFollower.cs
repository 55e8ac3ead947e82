using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Follows what changes at all members while somebody at this node watches keys: one question is under way for each member, which it answers
/// as soon as there is something.
/// </summary>
internal sealed class ChangeFollower(NodeContext node, ReplicaClient replicas, ChangeSource own, ChangeWatchers watchers)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstAnswerTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerTimeout = ChangeSource.MaxWait * 3;
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(500);

    /// <summary>Between two answers: where much is written, many changes come with each.</summary>
    private static readonly TimeSpan RestAfterAnswer = TimeSpan.FromMilliseconds(5);

    /// <summary>How often a stream on which nothing happens says where it is: before anything on the way takes it for dead.</summary>
    private static readonly TimeSpan RefreshEvery = TimeSpan.FromSeconds(10);

    internal async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            if (watchers.IsWanted)
            {
                await FollowAllAsync(stopping);
            }

            await watchers.Wanted.WaitAsync(TimeSpan.FromDays(1), node.Time, stopping);
        }
    }

    /// <summary>Asks a member, or this node itself.</summary>
    internal Task<PeerAnswer> AskAsync(ClusterView view, string nodeId, ReadChanges question, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(timeout, node.Time);
        return nodeId == node.SelfId ? own.ReadAsync(question, deadline, cancellationToken) : replicas.AskAsync(view, nodeId, question, deadline, cancellationToken);
    }

    /// <summary>Where the members are now; of those that do not answer nothing is there. Suspects are not waited for.</summary>
    internal async Task<IReadOnlyList<(string NodeId, ChangesRead At)>> AskForEndsAsync(CancellationToken cancellationToken)
    {
        var view = node.Members.Current;
        var answers = await Task.WhenAll(view.Present.Where(nodeId => nodeId == node.SelfId || !replicas.Detector.IsSuspect(nodeId)).Select(async nodeId =>
            (nodeId, Answer: await AskAsync(view, nodeId, new ReadChanges(0, ReadChanges.End, null, 0), FirstAnswerTimeout, cancellationToken))));
        return [.. answers.Where(static answer => answer.Answer is ChangesRead).Select(static answer => (answer.nodeId, (ChangesRead)answer.Answer))];
    }

    private async Task FollowAllAsync(CancellationToken stopping)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var followed = new Dictionary<string, Task>(StringComparer.Ordinal);
        try
        {
            var began = new Dictionary<string, FeedPosition>(StringComparer.Ordinal);
            foreach (var (nodeId, end) in await AskForEndsAsync(stopping))
            {
                began.Add(nodeId, watchers.Take(nodeId, end));
            }

            watchers.Attach();
            var refreshedAt = node.Time.GetTimestamp();
            do
            {
                var present = node.Members.Current.Present;
                foreach (var nodeId in present.Where(nodeId => !followed.TryGetValue(nodeId, out var loop) || loop.IsCompleted))
                {
                    followed[nodeId] = FollowAsync(nodeId, began.Remove(nodeId, out var at) ? at : null, over.Token);
                }

                watchers.Settle(present);
                if (node.Time.GetElapsedTime(refreshedAt) >= RefreshEvery)
                {
                    refreshedAt = node.Time.GetTimestamp();
                    watchers.Refresh();
                }

                await Task.Delay(LookEvery, node.Time, stopping);
            }
            while (watchers.IsWanted || !watchers.TryDetach());
        }
        finally
        {
            over.Cancel();
            await Task.WhenAll(followed.Values);
        }
    }

    private async Task FollowAsync(string nodeId, FeedPosition? at, CancellationToken over)
    {
        try
        {
            while (node.Members.Current is var view && view.Present.Contains(nodeId))
            {
                var question = at is { } known
                    ? new ReadChanges(known.Feed, known.Number, null, (int)ChangeSource.MaxWait.TotalMilliseconds)
                    // It was silent when the others were asked where they are, or has come since: who knows what it alone can tell.
                    : new ReadChanges(0, 0, null, 0);
                var askedAt = node.Time.GetTimestamp();
                if (await AskAsync(view, nodeId, question, AnswerTimeout, over) is not ChangesRead read)
                {
                    watchers.Miss(nodeId);
                    await Task.Delay(RestAfterFailure, node.Time, over);
                    continue;
                }

                var isEarly = at is not null && read.Changes.IsEmpty && !read.HasMore && node.Time.GetElapsedTime(askedAt) < RestAfterFailure;
                try
                {
                    at = watchers.Take(nodeId, read);
                }
                catch (InvalidDataException malformed)
                {
                    node.Logger.LogError(malformed, "Failed to read the change feed of {NodeId}", nodeId);
                    (at, isEarly) = (new(read.Feed, read.UpTo), true);
                }

                if (!read.HasMore || isEarly)
                {
                    // A member that stops lets nobody wait.
                    await Task.Delay(isEarly ? RestAfterFailure : RestAfterAnswer, node.Time, over);
                }
            }
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            // Nobody watches any more, or the node stops.
        }
    }
}
