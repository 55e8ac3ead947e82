using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Takes one attempt of a transaction without writes, which locks nothing. It observes all keys twice (<see cref="Observe"/>). If none has
/// changed, the second pass shows them as they were between the two. Expiry is judged once, by the cluster time at that moment, so values
/// that expire during the read do not disturb it.
/// </summary>
internal sealed class AtomicRead(NodeContext node, StepClient steps, TransactionRun run)
{
    private readonly TransactionRecords _records = new(node, run);

    /// <returns>The result or failure; null if a key has changed, or the cluster time is unknown.</returns>
    internal async Task<TransactionResult?> RunAsync()
    {
        List<KeyOperations> keys = [.. run.Plan.Keys];
        var first = keys.Count == 1 ? null : await steps.SendAllAsync(keys.Select(static key => new Observe(key.Key, [], 0)), run.Deadline);
        if (first?.FirstOrDefault(static result => result.Step is null) is { } failure)
        {
            return new(failure);
        }

        if (node.ClusterTime.Read() is not { IsKnown: true } now)
        {
            return null;
        }

        OperationResult? atAnchor = null;
        foreach (var chunk in keys.Index().Chunk(steps.KeysPerRenewal))
        {
            var observations = chunk.Select(each => new Observe(each.Item.Key, each.Item.Operations, now.UnixTimeMs));
            var second = await steps.SendAllAsync(observations, run.Deadline, run.Transaction.MaxReadSizeBytes, run.Response);
            atAnchor ??= second[0];
            foreach (var ((index, key), result) in chunk.Zip(second))
            {
                if (result.Step?.Outcome == StepOutcome.Rejected)
                {
                    // A condition that fails at any moment of the request justifies the rejection.
                    return TransactionRecords.Reject(result);
                }

                var obstacle = result.Step is null ? result : _records.Add(key, result);
                if (obstacle is not null || (first is not null && first[index].Step!.Id != result.Step!.Id))
                {
                    return obstacle is null ? null : new(obstacle);
                }
            }

            var noMemory = await _records.ReserveAsync();
            if (noMemory is not null)
            {
                return new(noMemory);
            }
        }

        return _records.Succeed(atAnchor!);
    }
}
