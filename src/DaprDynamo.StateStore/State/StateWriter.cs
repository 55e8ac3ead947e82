using DaprDynamo.Client;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>Executes sets and deletes. The writes of a bulk request succeed or fail independently, and in order for each key.</summary>
internal static class StateWriter
{
    // The client's timeout applies to each batch. A batch of the store's maximum size could exceed it on a busy cluster.
    private const int WritesPerBatch = 100;

    /// <summary>Executes the writes. After a conflict the remaining writes continue, but after any other failure they may not.</summary>
    /// <exception cref="RpcException">At least one write failed. An unknown outcome takes precedence, and conflicts come last.</exception>
    internal static async Task WriteAsync(
        DaprDynamoClient client, IReadOnlyList<StateWrite> writes, DateTimeOffset? deadline, CancellationToken cancellationToken)
    {
        var conflicts = new List<StateWrite>();
        foreach (var batch in SplitIntoRounds(writes).SelectMany(static round => round.Chunk(WritesPerBatch)))
        {
            var results = await SendAsync(client, batch, deadline, cancellationToken);
            conflicts.AddRange(results.Where(static result => result.IsConflict).Select(static result => result.Write));

            // Stop at a failure, because a write with an unknown outcome could take effect after the next write to its key.
            var failures = Array.FindAll(results, static result => result is { IsConflict: false, Failure: not null });
            if (failures.Length > 0)
            {
                var worst = failures.MaxBy(static result => result.Failure!.Outcome == OperationOutcome.Unknown);
                var context = writes.Count == 1
                    ? ""
                    : $"The bulk request failed at '{worst.Write.Key}', and may be partly applied. For that key only: ";
                throw StateErrors.From(worst.Failure!, context);
            }
        }

        if (conflicts is [var first, ..])
        {
            var context = writes.Count == 1 ? "" : $" {conflicts.Count} of {writes.Count} writes were rejected, and the others succeeded.";
            throw StateErrors.ETagMismatch(first.Key, context);
        }
    }

    /// <summary>Puts the nth write of each key into the nth round, because rejected writes are retried concurrently.</summary>
    private static List<List<StateWrite>> SplitIntoRounds(IReadOnlyList<StateWrite> writes)
    {
        var rounds = new List<List<StateWrite>>();
        var writesPerKey = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var write in writes)
        {
            var index = writesPerKey.GetValueOrDefault(write.Key);
            writesPerKey[write.Key] = index + 1;
            if (index == rounds.Count)
            {
                rounds.Add([]);
            }

            rounds[index].Add(write);
        }

        return rounds;
    }

    /// <summary>Sends writes to different keys. The client splits a batch that exceeds the store's size limit.</summary>
    private static async Task<WriteResult[]> SendAsync(
        DaprDynamoClient client, StateWrite[] writes, DateTimeOffset? deadline, CancellationToken cancellationToken)
    {
        var batch = new KeyBatch { RetriesRejectedOperations = true, ChecksEachOperation = true, Deadline = deadline };
        var results = Array.ConvertAll(writes, write => new WriteResult(write, write.AddTo(batch)));
        try
        {
            // A single request goes to a replica of its key, and can share a batch with concurrent requests.
            await (writes.Length == 1
                ? client.SendIndividuallyAsync(batch, cancellationToken)
                : client.BatchAsync(batch, cancellationToken));
        }
        catch (DaprDynamoException)
        {
            // The client has recorded the failure in each operation of the failed request, and the caller reports it from there.
        }

        return results;
    }

    private readonly record struct WriteResult(StateWrite Write, BatchOperation Operation)
    {
        internal bool IsConflict => Write.IsConflict(Operation);

        internal DaprDynamoException? Failure => Operation.Failure;
    }
}
