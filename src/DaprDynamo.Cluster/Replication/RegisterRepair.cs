using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Repairs registers that this node's disk has damaged, from those of all other replicas. Until then the node has no say in what is decided for
/// the key: it may have accepted what one other replica alone remembers.
/// <para>
/// What it had accepted may also be on its way to the others still, with a proposer that counts the lost word. So these first promise to
/// accept no more of that: what they know then is all that can have been decided.
/// </para>
/// </summary>
internal sealed class RegisterRepair(NodeContext node, LocalRecords records, Registers registers, ReplicaClient replicas)
{
    /// <summary>Repairs a key's register if it is damaged.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="key">The key.</param>
    /// <param name="deadline">By when.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>Whether it can be read now; false when one of the other replicas does not answer.</returns>
    internal async Task<bool> TryRepairAsync(ClusterView view, Key key, Deadline deadline, CancellationToken stopping)
    {
        if (!await IsDamagedAsync(key, stopping))
        {
            return true;
        }

        if (!view.IsReplica(node.SelfId, key))
        {
            // It says that something is missing here to whoever copies from this node, and goes with what the node keeps no longer.
            return true;
        }

        if (await FetchAsync(view, key, deadline, stopping) is not { } restored)
        {
            return false;
        }

        await records.ChangeWithRegisterAsync(key, held =>
            held.Register is { } stored && Registers.TryDecode(stored) is null ? held with { Register = Registers.ToStore(restored) } : held);

        // Changes nothing on disk, and has a proposal looked after that came with it.
        await registers.JoinAsync(key, restored);
        node.Logger.LogWarning(
            "{NodeId} found corrupt Paxos state for key {KeyHash} on its disk, and restored it from the other replicas",
            node.SelfId, key.HashText);
        return true;
    }

    private async Task<bool> IsDamagedAsync(Key key, CancellationToken stopping)
    {
        try
        {
            await registers.ReadAsync(key, stopping);
            return false;
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            return true;
        }
    }

    /// <summary>What all other replicas know together, when no ballot that any of them has heard of can go on; null when one of them does not say.</summary>
    private async Task<Register?> FetchAsync(ClusterView view, Key key, Deadline deadline, CancellationToken stopping)
    {
        var others = Confirmations.Voters(view).Where(nodeId => nodeId != node.SelfId && view.IsReplica(nodeId, key)).ToList();
        if (view.Placement.Members.IsEmpty || others.Exists(replicas.Detector.IsSuspect) || await AskAsync(Ballot.None) is not { } heard)
        {
            return null;
        }

        var known = heard.Aggregate(Register.AfterDrop(registers.DroppedUpTo), static (all, register) => all.Join(register));
        return await AskAsync(Ballot.Last(known.Promised.Number)) is { } closed ? closed.Aggregate(known, static (all, register) => all.Join(register)).Close() : null;

        async Task<IReadOnlyList<Register>?> AskAsync(Ballot ballot)
        {
            var answers = await Task.WhenAll(others.Select(nodeId => replicas.AskAsync(view, nodeId, new AskRegister(key, ballot), deadline, stopping)));
            return others.Zip(answers).All(pair => pair.Second is RegisterAnswer { IsGranted: true } answer && (answer.IsComplete || IsTakingOver(view, pair.First, key)))
                ? [.. answers.Select(static answer => ((RegisterAnswer)answer).Register)]
                : null;
        }
    }

    /// <summary>Whether a replica still copies what the others hold, who are asked as well.</summary>
    private static bool IsTakingOver(ClusterView view, string nodeId, Key key) => view.Ring.IsTakenOverBy(nodeId, view.Settings.Space.PartitionOf(key));
}
