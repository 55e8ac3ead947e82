using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>What <see cref="ProposalRecovery"/> needs for a transaction's proposal, which a healthy proposer may hold for long.</summary>
internal interface ITransactionRecovery
{
    /// <summary>Asks the anchor whether an intent is left over, because its attempt is aborted or finished.</summary>
    /// <returns>Also false if the anchor does not respond.</returns>
    Task<bool> HasEndedAsync(Intent intent, Deadline deadline);

    /// <summary>Waits at the key's current proposer until the key is unlocked, which resolves an abandoned transaction.</summary>
    Task<bool> UnlockAsync(Key key, Deadline deadline);
}
