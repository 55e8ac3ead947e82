using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Groups the read, prepare, accept and commit steps of <see cref="Proposer"/>. The steps keep all state in the <see cref="PaxosSession"/>
/// that they are given, so all keys share one instance.
/// </summary>
internal sealed class PaxosPhases
{
    internal PaxosPhases(NodeContext node, RegisterStore registers, AcceptorClient acceptors)
    {
        ProposerIds = new ProposerIds(node.Clock.Now.Session);
        Read = new ReadPhase(node, registers, acceptors, ProposerIds);
        Accept = new AcceptPhase(acceptors);
        Commit = new CommitPhase(node, acceptors);
        Prepare = new PreparePhase(node, registers, acceptors, ProposerIds, Read, Accept, Commit);
    }

    internal ProposerIds ProposerIds { get; }

    internal ReadPhase Read { get; }

    internal PreparePhase Prepare { get; }

    internal AcceptPhase Accept { get; }

    internal CommitPhase Commit { get; }
}
