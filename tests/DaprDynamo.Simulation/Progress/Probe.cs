using System.Collections.Immutable;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Progress;

internal enum ProbeKind
{
    QuorumRead,
    Renewal,
    Create,
    Put,
    Delete,
    StrongRead,
    Overwrite,
    ConditionalWrite,
    LinearizableDelete,
    Batch,
    TransactionOnAnchor,
    TransactionOnOtherKey,
    ConditionalTransaction,
    TransactionWithChecks,
    AtomicRead,
    List,
    Watch,
}

/// <summary>One client request, which its client repeats until it gets a definite response.</summary>
/// <param name="Kind">The request.</param>
/// <param name="Key">Its key.</param>
/// <param name="RequestId">Makes the retries of a linearizable write idempotent; 0 if each is a new write.</param>
internal sealed record Probe(ProbeKind Kind, Key Key, ulong RequestId)
{
    internal static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Depends on the key's value, but holds both before and after that expires.</summary>
    private static readonly Condition HasOtherTag = Condition.None with { IfNoneMatchTags = [default] };

    /// <summary>The TTL of an overwrite, or of a batch's first key; null for none.</summary>
    internal TimeSpan? TimeToLive { get; init; }

    /// <summary>The time between the expiries of a batch's keys.</summary>
    internal long ExpiryIntervalMs { get; init; }

    /// <summary>Several request timeouts, so that one slow attempt is no violation, but a request that keeps failing is.</summary>
    internal TimeSpan RetryTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The requests that other clients repeat until the probe ends.</summary>
    internal ImmutableArray<Probe> Rivals { get; init; } = [];

    /// <summary>The further keys of a batch or a transaction.</summary>
    internal ImmutableArray<Key> OtherKeys { get; init; } = [];

    internal ReadOnlyMemory<byte> Value { get; init; } = BitConverter.GetBytes(RequestId);

    internal bool SetsExpiry => Kind == ProbeKind.Renewal || TimeToLive is not null;

    internal bool IsLinearizable => Kind is >= ProbeKind.StrongRead and not ProbeKind.List;

    private RequestIdentity Identity => RequestId == 0 ? default : new(RequestId, Fingerprint: 1);

    public override string ToString() => $"{Kind} of '{Key}' ({OtherKeys.Length} more keys, {Value.Length} bytes, {Rivals.Length} rivals)";

    /// <summary>Sends the request once, with a majority as its quorum.</summary>
    /// <returns>Why it failed; null if the response was definite.</returns>
    internal async Task<string?> SendAsync(StorageNode node, TimeProvider clock)
    {
        // An explicit quorum applies to both rings of a change, and the larger ring's majority can be all replicas of the smaller one.
        var view = node.Membership.Current;
        var quorum = new[] { view.Ring.OldRing, view.Ring.NewRing }
            .Min(ring => Majority.Of(ring.PreferenceListOf(view.Settings.Space.PartitionOf(Key)).ReplicaIds.Length));
        var deadline = Deadline.After(RequestTimeout, clock);
        if (SetsExpiry && node.ClusterTimeMs is null)
        {
            return "no cluster time";
        }

        var expiresAtMs = SetsExpiry ? node.ClusterTimeMs!.Value + (long)(TimeToLive ?? TimeSpan.FromSeconds(1)).TotalMilliseconds : 0;
        return Kind switch
        {
            ProbeKind.QuorumRead => await ExecuteAsync(new ReadKey(Key, quorum)),
            ProbeKind.Renewal => await ExecuteAsync(new ReadKey(Key, quorum) { ExtendExpiryToMs = expiresAtMs }),
            ProbeKind.Create => await ExecuteAsync(WriteKey.Create(Key, quorum, Value)),
            ProbeKind.Put => await ExecuteAsync(WriteKey.Put(Key, quorum, Value, VersionVector.Empty)),
            ProbeKind.Delete => await ExecuteAsync(WriteKey.Delete(Key, quorum, seen: null)),
            ProbeKind.StrongRead => await ExecuteAsync(new ReadKey(Key, quorum) { IsLinearizable = true }),
            ProbeKind.Overwrite => await ExecuteAsync(WriteOf(Key, Condition.None) with { ExpiresAtMs = expiresAtMs }),
            ProbeKind.ConditionalWrite => await ExecuteAsync(WriteOf(Key, Condition.NoValue)),
            ProbeKind.LinearizableDelete => await ExecuteAsync(WriteOf(Key, Condition.AnyValue) with { Value = null }),
            ProbeKind.Batch => await ExecuteBatchAsync(),
            ProbeKind.TransactionOnAnchor => await TransactAsync([PutOf(Key), .. OtherKeys.Select(PutOf)]),
            ProbeKind.TransactionOnOtherKey => await TransactAsync([.. OtherKeys.Select(PutOf), PutOf(Key)]),
            ProbeKind.ConditionalTransaction =>
                await TransactAsync([new(Key, TransactionVerb.Check, Condition.NoValue), .. OtherKeys.Select(PutOf)]),
            ProbeKind.TransactionWithChecks => await TransactAsync([PutOf(Key), .. OtherKeys.Select(CheckOf)]),
            ProbeKind.AtomicRead => await TransactAsync([GetOf(Key), .. OtherKeys.Select(GetOf)]),
            ProbeKind.List => await ListAsync(),
            _ => await WatchAsync(),
        };

        long ExpiryOf(int index) => expiresAtMs + (index * ExpiryIntervalMs);

        WriteKey WriteOf(Key key, Condition expected) =>
            WriteKey.Linearizable(key, quorum, Value, expected) with { IdempotencyIdentity = Identity };

        async Task<string?> ExecuteAsync(KeyOperation operation) =>
            FailureOf(await node.Keys.ExecuteAsync(operation, deadline, CancellationToken.None));

        async Task<string?> ExecuteBatchAsync()
        {
            var writes = OtherKeys.Add(Key)
                .Select(KeyOperation (key, index) => WriteOf(key, Condition.None) with { ExpiresAtMs = ExpiryOf(index) }).ToList();
            var results = await node.Keys.ExecuteAllAsync(writes, long.MaxValue, deadline, CancellationToken.None);
            return results.Select(FailureOf).FirstOrDefault(static failure => failure is not null);
        }

        async Task<string?> TransactAsync(ImmutableArray<TransactionOperation> operations)
        {
            var transaction = new Transaction(operations) { IdempotencyIdentity = Identity, Quorum = quorum };
            return FailureOf((await node.Keys.TransactAsync(transaction, response: null, deadline)).Outcome);
        }

        async Task<string?> ListAsync()
        {
            var page = await node.Keys.ListKeysAsync(
                new(Key), limit: 10, ScanEffort.Thorough, new ListConsistency(quorum, false), deadline, CancellationToken.None);
            return page.PartitionsBelowReadQuorum.IsEmpty ? null : "partitions without a quorum";
        }

        async Task<string?> WatchAsync()
        {
            using var timeout = new CancellationTokenSource(RequestTimeout * 2, clock);
            try
            {
                var position = await node.Watches.ReadChangePositionAsync(timeout.Token);

                // Each attempt needs a new change, which a replayed write would not make.
                var failure = await ExecuteAsync(WriteOf(Key, Condition.None) with { IdempotencyIdentity = default });
                var isReported = failure is null && await IsReportedAsync(node, position, timeout.Token);
                return isReported ? null : failure ?? "the stream ended";
            }
            catch (OperationCanceledException)
            {
                return "no event";
            }
        }
    }

    private static string? FailureOf(OperationResult result) =>
        result.HasWritten || result.Status is OperationStatus.Found or OperationStatus.NotFound or OperationStatus.AlreadyExists
            or OperationStatus.ConditionFailed or OperationStatus.TooManySiblings
            ? null
            : $"{result.Status} at {result.Coordinator}";

    private static TransactionOperation GetOf(Key key) => new(key, TransactionVerb.Get, Condition.None);

    private static TransactionOperation CheckOf(Key key) => new(key, TransactionVerb.Check, HasOtherTag);

    private TransactionOperation PutOf(Key key) => new(key, TransactionVerb.Put, Condition.None) { Value = Value };

    private async Task<bool> IsReportedAsync(StorageNode node, ChangePosition position, CancellationToken cancellationToken)
    {
        await foreach (var batch in node.Watches.ReadChangesAsync(Key, position, cancellationToken))
        {
            if (batch.Changes.Any(change => change.Key == Key))
            {
                return true;
            }
        }

        return false;
    }
}
