using System.Net.Http.Headers;
using DaprDynamo.Client;

namespace DaprDynamo.Backup.Transfer;

/// <summary>Deletes keys in batches. The deletes are linearizable, so they are ordered with the conditional writes of locks.</summary>
internal sealed class KeyDeleter(IDaprDynamoClient client, TransferOptions options)
{
    /// <exception cref="DaprDynamoException">A delete failed permanently, or kept failing until the retry timeout.</exception>
    internal async Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var retries = new RetryWindow(options);
        for (var remaining = keys; remaining.Count > 0;)
        {
            var failed = await AttemptAsync(remaining, cancellationToken);
            if (failed.Count < remaining.Count)
            {
                retries.Restart();
            }

            remaining = failed.ConvertAll(static each => each.Key);
            if (failed is [var (_, failure), ..])
            {
                if (!RetryWindow.IsTransient(failure, hasReachedCluster: true) || retries.IsClosed)
                {
                    throw failure;
                }

                await retries.WaitAsync(failure.Message, cancellationToken);
            }
        }
    }

    private async Task<List<(string Key, DaprDynamoException Failure)>> AttemptAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var batch = new KeyBatch { RetriesRejectedOperations = true, ChecksEachOperation = true };
        var deletes = keys.Select(key => (Key: key, Operation: batch.TryDelete(key, EntityTagHeaderValue.Any.Tag))).ToList();
        DaprDynamoException? batchFailure = null;
        try
        {
            await client.BatchAsync(batch, cancellationToken);
        }
        catch (DaprDynamoException failure)
        {
            batchFailure = failure;
        }

        var failed = deletes.FindAll(static each => !each.Operation.Succeeded);
        return failed.ConvertAll(each => (each.Key, batchFailure ?? each.Operation.Failure!));
    }
}
