using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// How a change of the ring begins: every member that answers must predict the same ring from it, and promise to agree to no
/// other for a while (see <see cref="ChangeLeases"/>). What could not end is not begun.
/// </summary>
internal sealed class ChangeProposals(NodeContext node, ReplicaClient replicas, Confirmations confirmations, ChangeLeases leases)
{
    /// <summary>How long a member may take to agree.</summary>
    internal static readonly TimeSpan PrepareTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Asks everybody, and begins when all agree.</summary>
    /// <param name="view">The cluster without the change.</param>
    /// <param name="proposed">The record by which it begins.</param>
    /// <param name="isForced">Whether to go ahead although most members are silent, or the one that is taken out answers.</param>
    /// <returns>Why it has not begun, in a sentence; null when it has.</returns>
    internal async Task<string?> BeginAsync(ClusterView view, MemberRecord proposed, bool isForced)
    {
        var started = node.Time.GetTimestamp();
        var planned = view.With([proposed]);
        if (proposed is { State: MemberState.Leaving, IsRemoved: false }
            && (confirmations.TooFewStay(planned, proposed.NodeId) ?? NeededBy(view, proposed.NodeId)) is { } awaited)
        {
            return awaited;
        }

        if (!proposed.IsRemoved && planned.Ring.Moves.Gainers.FirstOrDefault(confirmations.IsDown) is { } downId)
        {
            // It would be given up at once, and begun again, and no other change would ever get its turn.
            return $"{downId} is down, but this change would move data to it. Start or remove that node first.";
        }

        if (!isForced && confirmations.KeepersOutOfReach(planned) is { } silent)
        {
            return silent;
        }

        var request = new PrepareChange(proposed, planned.Ring.To.Digest, isForced) { SenderId = node.SelfId, Epoch = view.Epoch };
        if (leases.Answer(request).Reason is { } own)
        {
            return own;
        }

        var asked = Confirmations.Voters(planned).Where(nodeId => nodeId != node.SelfId && !confirmations.IsDown(nodeId)).ToList();
        var answers = await Task.WhenAll(asked.Select(nodeId => replicas.AskAsync(view, nodeId, request, Deadline.After(PrepareTimeout, node.Time), CancellationToken.None)));
        if (ReasonIn(planned, asked, answers, isForced, started) is { } reason)
        {
            // Two that want to begin at once would hold each other up until their promises are over.
            leases.Withdraw(node.SelfId);
            await Task.WhenAll(asked.Select(nodeId =>
                replicas.AskAsync(view, nodeId, WithdrawChange.Instance, Deadline.After(PrepareTimeout, node.Time), CancellationToken.None)));
            return reason;
        }

        var begun = await node.Members.ChangeAsync(now =>
            isForced || (now.Epoch == view.Epoch && now.Changing.All(record => record.NodeId == proposed.NodeId)) ? [proposed] : []);
        if (begun)
        {
            node.Logger.LogInformation(
                "{Member}: {Change} started; moving {Moves} partition replicas",
                proposed.NodeId, Describe(proposed), node.Members.Current.Ring.Moves.MovedReplicas);
        }

        return begun ? null : "The ring changed while this change was being prepared.";
    }

    /// <summary>
    /// Who still has to copy from a member before it may leave, in a sentence: what the member has promised and accepted nobody else may know. Null when
    /// nobody has.
    /// </summary>
    private string? NeededBy(ClusterView view, string leaverId) => Confirmations.Voters(view).FirstOrDefault(nodeId => nodeId != leaverId
        && !confirmations.IsDown(nodeId) && (!confirmations.HasSettled(nodeId, view.Epoch) || replicas.Statuses[nodeId]!.AwaitedOwners.Contains(leaverId))) is { } waiting
            ? $"{leaverId} cannot leave yet, because {waiting} must first copy data from it."
            : null;

    private string? ReasonIn(ClusterView planned, List<string> asked, PeerAnswer[] answers, bool isForced, long started)
    {
        foreach (var (nodeId, answer) in asked.Zip(answers))
        {
            if (answer is ChangePrepared { Reason: { } reason })
            {
                return reason;
            }

            if (answer is not ChangePrepared && !isForced)
            {
                return $"{nodeId} is not responding. The ring change cannot start until that node responds or has been unresponsive for "
                    + "Dynamo:DownAfterSeconds.";
            }
        }

        return !isForced && !Confirmations.AreMost(planned, nodeId => nodeId == node.SelfId || asked.Contains(nodeId)) ? Confirmations.MostAreDown
            : node.Time.GetElapsedTime(started) > ChangeLeases.Duration / 2 ? "The members took too long to approve the ring change."
            : null;
    }

    private static string Describe(MemberRecord record) => record switch
    {
        { IsRemoved: true } => "removal",
        { State: MemberState.Pending, Replaces: { } dead } => $"replacement of {dead}",
        { State: MemberState.Pending } => "join",
        { State: MemberState.Leaving } => "leave",
        _ => "rebalancing",
    };
}
