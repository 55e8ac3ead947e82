using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Configuration;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Executes a transaction's sets and deletes in order, so that all or none take effect. A sidecar reports every failure of a transaction as
/// status 500, so only the error's text distinguishes a conflict from an unknown outcome. That text is the same as for a single write.
/// </summary>
internal static class StateTransaction
{
    /// <summary>The most operations that fit into a transaction even if the outbox adds a marker for each.</summary>
    internal const int MaxOperations = KeyApi.MaxTransactionOperations / 2;

    internal const string NoEffect = " No operation of the transaction took effect.";

    private const string OutboxAdvice =
        $"The outbox's keys have no prefix: set '{ClusterSettings.OutboxKeyPrefixName}' to a prefix that the token may write. ";

    /// <exception cref="RpcException">A condition is false, or the transaction failed.</exception>
    internal static async Task ExecuteAsync(
        DaprDynamoClient client, List<StateWrite> writes, DateTimeOffset? deadline, CancellationToken cancellationToken)
    {
        if (writes is [{ NeedsTransaction: false }])
        {
            // Many actor turns write one key. As a single write, it can share a batch with the turns of other actors.
            await StateWriter.WriteAsync(client, writes, deadline, cancellationToken);
            return;
        }

        var transaction = new KeyTransaction { Deadline = deadline };
        writes.ForEach(write => write.AddTo(transaction));
        TransactionResult result;
        try
        {
            result = await client.TransactAsync(transaction, cancellationToken);
        }
        catch (DaprDynamoException failure)
        {
            var context = failure.Outcome == OperationOutcome.Unknown
                ? "The transaction applies to all of its keys or to none. "
                : "No operation of the transaction took effect. ";
            var mayLackOutboxRight = failure.ProblemType == ProblemTypes.MissingRight
                && writes.Exists(static write => OutboxMarkers.IsMarker(write.Key));
            throw StateErrors.From(failure, mayLackOutboxRight ? context + OutboxAdvice : context);
        }

        if (result.RejectedKey is { } key)
        {
            throw StateErrors.ETagMismatch(key, NoEffect);
        }
    }
}
