using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>Sends the steps of transactions to their keys' proposers, which may include this node.</summary>
internal sealed class StepClient(OperationRouter router, BatchExecutor batches)
{
    internal Task<OperationResult> SendAsync(TransactionStep step, Deadline deadline, MemoryLease? response = null) =>
        router.ExecuteAsync(step, response, deadline, CancellationToken.None);

    /// <summary>Sends steps on different keys concurrently; see <see cref="BatchExecutor"/>.</summary>
    internal Task<IReadOnlyList<OperationResult>> SendAllAsync(
        IEnumerable<TransactionStep> steps, Deadline deadline, long maxSizeBytes = long.MaxValue, MemoryLease? response = null) =>
        batches.ExecuteAsync([.. steps], maxSizeBytes, response, deadline, CancellationToken.None);

    /// <summary>Commits the intents of a chosen decision, and then the decision itself. Any number of nodes may do so at once.</summary>
    /// <returns>Whether a majority of each key's replicas stores its write.</returns>
    internal async Task<bool> FinishAsync(Key anchor, Decision decision, Deadline deadline)
    {
        var areCommitted = await CommitIntentsAsync(decision, deadline);
        if (!areCommitted)
        {
            return false;
        }

        var result = await SendAsync(new Resolve(anchor, decision.AttemptId, IntentId: 0, IsCommitted: true), deadline);
        return result.Step is not null;
    }

    /// <returns>Whether all intents are committed, so that the decision is no longer needed.</returns>
    internal async Task<bool> CommitIntentsAsync(Decision decision, Deadline deadline)
    {
        var commits = decision.Intents.Select(intent => new Resolve(intent.Key, decision.AttemptId, intent.Id, IsCommitted: true));
        var results = await SendAllAsync(commits, deadline);
        return results.All(static result => result.Step is not null);
    }

    /// <summary>Waits until no transaction locks a key, which also resolves one whose coordinator has failed.</summary>
    internal async Task<bool> AwaitUnlockedAsync(Key key, Deadline deadline) =>
        await SendAsync(new ConfirmWrite(key), deadline) is { Step: not null };
}
