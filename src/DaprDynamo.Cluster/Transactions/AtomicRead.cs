using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Takes one attempt of a transaction without writes, which locks nothing. It observes all keys twice (<see cref="Observe"/>). If none has
/// changed, the second pass shows them as they were between the two. Expiry is judged once, by the latest time that a proposer has reported
/// in the first pass, so values that expire during the read do not disturb it.
/// </summary>
internal sealed class AtomicRead(NodeContext node, StepClient steps, TransactionRun run)
{
    private readonly TransactionRecords _records = new(node, run);
    private readonly Dictionary<Key, ulong> _firstIds = [];
    private long _nowMs;

    /// <returns>The result or failure; null if another attempt may succeed, usually because a key has changed.</returns>
    internal async Task<TransactionResult?> RunAsync()
    {
        var failure = run.Plan.Others.IsEmpty ? null : await RunFirstPassAsync();
        return failure is null ? await RunSecondPassAsync() : new(failure);
    }

    /// <returns>A failure; null for none.</returns>
    private async Task<OperationResult?> RunFirstPassAsync()
    {
        var sizeBytes = 0L;
        foreach (var chunk in run.Plan.Keys.Chunk(steps.KeysPerRenewal))
        {
            var results = await steps.SendAllAsync(chunk.Select(static key => new Observe(key.Key, [], ExpiredUpToMs: 0)), run.Deadline);
            foreach (var (key, result) in chunk.Zip(results))
            {
                if (result.Step is not Observed reply)
                {
                    return result;
                }

                _firstIds[key.Key] = reply.StateId;
                _nowMs = Math.Max(_nowMs, reply.ProposerTimeMs);
                sizeBytes += key.HasResult ? reply.SizeBytes : 0;
            }

            // Proposers load each value, so stop as soon as the response cannot hold them.
            if (sizeBytes > run.Transaction.MaxReadSizeBytes)
            {
                return OperationResult.NotExecuted(OperationStatus.LeftOut, node.SelfId);
            }
        }

        return null;
    }

    private async Task<TransactionResult?> RunSecondPassAsync()
    {
        OperationResult? atAnchor = null;
        foreach (var chunk in run.Plan.Keys.Chunk(steps.KeysPerRenewal))
        {
            var observations = chunk.Select(key => new Observe(key.Key, key.Operations, _nowMs));
            var results = await steps.SendAllAsync(observations, run.Deadline, run.Transaction.MaxReadSizeBytes, run.Response);
            atAnchor ??= results[0];
            foreach (var (key, result) in chunk.Zip(results))
            {
                if (result.Step is TransactionRejected rejected)
                {
                    // A condition that fails at any moment of the request justifies the rejection.
                    return TransactionRecords.Reject(result, rejected);
                }

                var obstacle = result.Step is null ? result : _records.Add(key, result);
                if (obstacle is not null)
                {
                    return new(obstacle);
                }

                if (!IsUnchanged(key.Key, result.Step))
                {
                    return null;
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

    private bool IsUnchanged(Key key, StepReply? second) =>
        second is Observed { StateId: var id } && id == _firstIds.GetValueOrDefault(key, id);
}
