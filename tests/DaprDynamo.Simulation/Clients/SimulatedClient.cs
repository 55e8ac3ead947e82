using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>A client that sends random operations sequentially to random nodes, until the run's workload is used up.</summary>
internal sealed class SimulatedClient(
    string name,
    Simulator simulator,
    ClientTransport transport,
    SimulatedCluster cluster,
    RunOptions run,
    IReadOnlyList<Key> keys,
    WorkloadBudget work,
    Random random)
{
    private const double BatchProbability = 0.7;

    private readonly ClientMemory _memory = new();

    private ClientOptions Options => run.Clients;

    private int MaxRetries => Options.Linearizable?.MaxRetries ?? 0;

    internal bool IsDone { get; private set; }

    /// <summary>The strategy with which the client contends for a lock; null if it sends random operations.</summary>
    internal LockContender? Contender { get; init; }

    internal void Start() => simulator.Schedule(
        work.RemainingPause + (Contender?.NextDelay(simulator.Now) ?? random.Exponential(Options.ThinkTimeMean)), null, SendNextOperation);

    private void SendNextOperation()
    {
        if (!work.TryTakeOperation())
        {
            IsDone = true;
            return;
        }

        var node = PickNode();
        var timeout = random.Between(Options.MinTimeout, Options.MaxTimeout);
        if (Contender is not null)
        {
            ContendForLock(Contender, node, timeout);
            return;
        }

        if (Options.MaxBatch > 1 && random.Chance(BatchProbability))
        {
            SendBatch(node, timeout, random.Next(2, Options.MaxBatch + 1));
            return;
        }

        TimeSpan? abandonAfter = random.Chance(Options.AbandonProbability) ? random.Between(TimeSpan.Zero, timeout) : null;
        transport.Send(
            name,
            node,
            WithExpiry(PickOperation(), node),
            timeout,
            abandonAfter,
            entry => RetryOrContinue(entry, retriesLeft: abandonAfter is null ? MaxRetries : 0));
    }

    private void ContendForLock(LockContender contender, SimulatedNode node, TimeSpan timeout)
    {
        // Send no operation while the node does not know the cluster time, because it would reject the lock's TTL.
        if (node.Engine?.ClusterTimeMs is not { } nowMs)
        {
            Start();
            return;
        }

        var operation = contender.NextOperation(HistoryEntry.ValueOf(transport.History.NextNumber), nowMs);
        var sent = transport.Send(name, node, operation, timeout, abandonAfter: null, entry => RetryOrContinue(entry, MaxRetries));
        sent.LeaseTtl = sent.RequestedExpiryMs == 0 ? null : TimeSpan.FromMilliseconds(sent.RequestedExpiryMs - nowMs);
    }

    private void SendBatch(SimulatedNode node, TimeSpan timeout, int maxOperations)
    {
        var left = 0;
        transport.SendBatch(name, node, Operations(), timeout, entry =>
        {
            _memory.RecordResult(entry);
            left--;
            if (left == 0)
            {
                Start();
            }
        });

        IEnumerable<KeyOperation> Operations()
        {
            do
            {
                left++;
                yield return WithExpiry(PickOperation(), node);
            }
            while (left < maxOperations && work.TryTakeOperation());
        }
    }

    /// <summary>
    /// Retries the operation if it is an idempotent write with an unknown outcome and retries remain. Otherwise starts the next operation.
    /// </summary>
    private void RetryOrContinue(HistoryEntry entry, int retriesLeft)
    {
        if (retriesLeft > 0 && entry is { IsInDoubt: true, Operation: WriteKey { IdempotencyIdentity.IsIdempotent: true } })
        {
            var wait = random.Exponential(Options.ThinkTimeMean);
            if (IsWithinIdempotencyWindow(entry, until: simulator.Now + wait + entry.Timeout))
            {
                simulator.Schedule(wait, null, () => transport.Retry(entry, PickNode(), again => RetryOrContinue(again, retriesLeft - 1)));
                return;
            }
        }

        _memory.RecordResult(entry);
        Contender?.RecordResult(entry);
        Start();
    }

    /// <summary>Whether a retry that ends at the given time is still within the idempotency window.</summary>
    private bool IsWithinIdempotencyWindow(HistoryEntry entry, TimeSpan until) =>
        (until - entry.InvokedAt).TotalMilliseconds < run.Engine.Paxos.ReceiptRetentionMs;

    /// <summary>Picks a running node, but occasionally any node, as a client with stale health information would.</summary>
    private SimulatedNode PickNode()
    {
        var up = cluster.Nodes.Where(node => node.IsUp).ToList();
        return random.Pick(up.Count > 0 && !random.Chance(0.02) ? up : cluster.Nodes);
    }

    private KeyOperation PickOperation()
    {
        var index = random.Next(keys.Count);
        var key = keys[index];
        var value = HistoryEntry.ValueOf(transport.History.NextNumber);
        if (Options.Linearizable is { } linearizable && index < linearizable.KeyShare * keys.Count && random.Chance(linearizable.Share))
        {
            return PickLinearizableOperation(linearizable, key, value);
        }

        var kind = random.NextDouble();
        kind -= Options.GetShare;
        if (kind < 0)
        {
            return new ReadKey(key, PickQuorum(1));
        }

        kind -= Options.CreateShare;
        if (kind < 0)
        {
            return WriteKey.Create(key, PickQuorum(Options.MinWriteQuorum), value);
        }

        if (kind - Options.DeleteShare < 0)
        {
            return WriteKey.Delete(key, PickQuorum(Options.MinWriteQuorum), random.Chance(0.6) ? PickContext(key) : null);
        }

        // Choose the causal context for the put: empty for a blind write, or else one that the client has received. If it has received
        // none, it reads the key instead.
        var context = random.Chance(Options.BlindWriteProbability) ? VersionVector.Empty : PickContext(key);
        return context is null ? new ReadKey(key, PickQuorum(1)) : WriteKey.Put(key, PickQuorum(Options.MinWriteQuorum), value, context);
    }

    /// <summary>At random, gives a write a TTL or makes a read extend the TTL. Expiry times are based on the node's cluster time.</summary>
    private KeyOperation WithExpiry(KeyOperation operation, SimulatedNode node)
    {
        if (Options.Expiry is not { } expiry || node.Engine?.ClusterTimeMs is not { } nowMs)
        {
            return operation;
        }

        var expiresAtMs = nowMs + (long)random.Between(expiry.MinTtl, expiry.MaxTtl).TotalMilliseconds;
        return operation switch
        {
            ReadKey { IsLinearizable: true } read when random.Chance(expiry.RenewalShare) && TagFor(read.Key) is { } tag =>
                read with { ExtendExpiryToMs = expiresAtMs, RenewalCondition = Condition.AnyValue with { IfMatchTags = [tag] } },
            ReadKey read => random.Chance(expiry.ExtendShare) ? read with { ExtendExpiryToMs = expiresAtMs } : read,
            WriteKey { Verb: Verb.Put } put when random.Chance(expiry.KeepShare) =>
                put with { KeepsExpiry = true, Expected = put.Expected == Condition.None ? Condition.AnyValue : put.Expected },
            WriteKey { Value: not null } write when random.Chance(expiry.Share) => write with { ExpiresAtMs = expiresAtMs },
            _ => operation,
        };
    }

    private KeyOperation PickLinearizableOperation(LinearizableOptions linearizable, Key key, ReadOnlyMemory<byte> value)
    {
        if (random.Chance(Options.GetShare))
        {
            return StrongRead(key);
        }

        var requestId = random.Chance(linearizable.RetryProbability) ? (ulong)random.NextInt64(1, long.MaxValue) : 0;
        if (random.Chance(linearizable.OverwriteShare))
        {
            return random.Chance(Options.DeleteShare) ? Decide(null, Condition.AnyValue) : Decide(value, Condition.None);
        }

        // Use an ETag that the client has seen for If-Match. Only one write can succeed with it; the other clients learn the current ETag
        // from their failure responses.
        var tag = TagFor(key);
        if (tag is null || _memory.IsWithoutValue(key) || random.Chance(Options.CreateShare))
        {
            return Decide(value, Condition.NoValue);
        }

        var ifMatch = Condition.AnyValue with { IfMatchTags = [tag.Value] };
        return random.Chance(Options.DeleteShare) ? Decide(null, ifMatch) : Decide(value, ifMatch);

        WriteKey Decide(ReadOnlyMemory<byte>? written, Condition expected) => WriteKey.Linearizable(
            key, PickQuorum(Options.MinWriteQuorum), written, expected) with
        {
            IdempotencyIdentity = requestId == 0 ? default : new(requestId, Fingerprint: 1),
        };
    }

    private RecordTag? TagFor(Key key) =>
        random.Chance(Options.StaleContextProbability) ? _memory.StaleTagOf(key, random) : _memory.NewestTagOf(key);

    private ReadKey StrongRead(Key key) => new(key, PickQuorum(1)) { IsLinearizable = true };

    private VersionVector? PickContext(Key key) =>
        random.Chance(Options.StaleContextProbability) ? _memory.StaleContextOf(key, random) : _memory.NewestContextOf(key);

    private int? PickQuorum(int min) => random.Chance(Options.QuorumOverrideProbability) ? random.Next(min, run.Quorum.Replicas + 2) : null;
}
