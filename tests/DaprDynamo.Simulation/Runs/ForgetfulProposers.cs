using DaprDynamo.Cluster.Configuration;

namespace DaprDynamo.Simulation.Runs;

internal static class ForgetfulProposers
{
    /// <summary>Makes a proposer forget everything, even the ballot, of all but a number of idle keys.</summary>
    internal static StorageNodeOptions RememberingIdleKeys(this StorageNodeOptions engine, int count) => engine with
    {
        Paxos = engine.Paxos with { MaxIdleQueues = count },
        Capacity = engine.Capacity with { IdleBallotsSizeBytes = 0 },
    };
}
