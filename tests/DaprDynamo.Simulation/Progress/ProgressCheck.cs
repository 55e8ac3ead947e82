using System.Collections.Immutable;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Progress;

/// <summary>
/// Checks that requests succeed, which the other checkers do not: they accept any failure. As in TigerBeetle's liveness mode, it heals a
/// core that holds a majority of each key's replicas, and leaves the other nodes faulty. Healing all nodes would hide a request that waits
/// for a faulty one. Every kind of request must then succeed, on every kind of key, with large values, and while other
/// clients write its keys.
/// <para>
/// Before that, it interrupts a transaction by stopping or blocking any number of nodes. All must then leave their disks idle.
/// </para>
/// </summary>
internal sealed class ProgressCheck(Simulator simulator, SimulatedCluster cluster, FaultInjector faults, RunOptions options, Random random)
{
    internal const int MaxTransactionKeys = 40;

    private const string KeyPrefix = "probe-";
    private const int ProbesPerPhase = 12;
    private const int MaxIdlePeriods = 4;
    private const int ExpiringKeyCount = 200;

    /// <summary>Shorter than a transaction's attempt in many runs, and long enough for the expiries to outlast a request.</summary>
    private const int ExpiryIntervalMs = 28;

    /// <summary>Allows for a node's disk probes, watermarks and leftover repairs. One retry loop exceeds it many times over.</summary>
    private const int MaxIdleChangesPerNode = 30;

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxWaitTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ShortTimeToLive = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan TimeToFirstExpiry = TimeSpan.FromSeconds(1);

    /// <summary>Needs a memory reservation, and is lost on a link that loses large messages.</summary>
    private static readonly byte[] LargeValue = new byte[new CapacityLimits().MaxSmallRecordSizeBytes + 1];

    private readonly ProbeClient _client = new(simulator, options.MaxEvents);
    private readonly List<string> _violations = [];
    private readonly List<Key> _keys = [];
    private readonly HealthyCore _core = new(cluster, ProgressOptions.MessagesOutliveAnAttempt(options));
    private readonly List<CheckVerdict> _verdicts = [];

    // One entry for each probe of the current phase, which is null if the probe was judged.
    private readonly List<string?> _excuses = [];
    private ulong _probeCount;

    private enum KeyKind
    {
        Live,
        Absent,
        Expired,
        Deleted,
        Large,
        Busy,
    }

    internal IReadOnlyList<string> Violations => _violations;

    /// <summary>The verdicts of the phases that the run has reached, and of their probes.</summary>
    internal IReadOnlyList<CheckVerdict> Verdicts => _verdicts;

    /// <summary>The keys that the check has made up so far.</summary>
    internal IEnumerable<Key> Keys => _keys;

    internal int ProbeCount => _client.Sent.Count;

    internal int RetryCount => _client.RetryCount;

    /// <summary>The keys that a probe has asked to delete, each with the time of the request.</summary>
    internal IEnumerable<(Key Key, TimeSpan At)> Deletes => _client.Sent
        .Where(static sent => sent.Probe.Kind is ProbeKind.Delete or ProbeKind.LinearizableDelete)
        .Select(static sent => (sent.Probe.Key, sent.SentAt));

    internal static bool IsProbeKey(Key key) => key.ToString().StartsWith(KeyPrefix, StringComparison.Ordinal);

    /// <summary>Ends the fault phase. The caller must heal all nodes afterwards.</summary>
    /// <param name="usedKeys">The keys of the workload, which may be locked or have proposals in progress.</param>
    internal void RunAfterFaults(IReadOnlyList<Key> usedKeys)
    {
        var interrupted = InterruptTransaction();
        CheckDisksAreIdle();
        ChooseFaultyNodes();
        faults.Heal(_core.Nodes);
        ApplyFaults();
        WaitUntilCoreServes();
        var leftovers = interrupted.Concat(usedKeys).OrderBy(_ => random.Next()).Take(ProbesPerPhase / 2).ToList();
        RunAll(leftovers.Select(key => CreateProbe(random.Pick([ProbeKind.QuorumRead, ProbeKind.AtomicRead]), key)));
        RunAll(Enumerable.Range(0, ProbesPerPhase).SelectMany(_ => PrepareAndProbe(random.Pick(Enum.GetValues<KeyKind>()))));
        EndPhase("after faults");
    }

    /// <summary>Uses keys that have just been reaped. Reaping needs all members, so the cluster is healthy before and after.</summary>
    internal void RunAfterReaping()
    {
        _core.Faulty.Clear();
        cluster.Network.Conditions.HasStragglers = false;
        var keys = Enumerable.Range(0, ProbesPerPhase).Select(_ => NewKey()).ToList();
        RunAll(keys.SelectMany(key => Prepare(key, random.Pick([KeyKind.Expired, KeyKind.Deleted]))));
        var isReaped = Poll(() => keys.TrueForAll(IsStoredNowhere));
        if (isReaped && random.Chance(0.5))
        {
            ChooseFaultyNodes();
            ApplyFaults();
        }

        RunAll(keys.Select(key => CreateProbe(PickKind(), key)));
        EndPhase("after reaping");
        faults.HealAll();
        Poll(() => cluster.AllUp);

        bool IsStoredNowhere(Key key) => cluster.Nodes.All(node => StoredPages.RecordOf(node.Disk.DurableStore, key) is null);
    }

    /// <summary>
    /// Reads and checks many keys that expire one after another, together with a key that another client keeps changing. A transaction
    /// that starts over at each expiry would starve. The cluster is healthy, so the probes get the time of only one request.
    /// </summary>
    internal void RunOnExpiringKeys()
    {
        _core.Faulty.Clear();
        cluster.Network.Conditions.HasStragglers = false;
        WaitUntilCoreServes();
        ImmutableArray<Key> keys = [.. Enumerable.Range(0, ExpiringKeyCount).Select(_ => NewKey())];
        var write = CreateProbe(ProbeKind.Batch, NewKey()) with { OtherKeys = keys };
        RunAll([write with { TimeToLive = TimeToFirstExpiry, ExpiryIntervalMs = ExpiryIntervalMs }]);
        simulator.RunFor(TimeToFirstExpiry, options.MaxEvents);
        var busyKey = NewKey();
        var kinds = new[] { ProbeKind.AtomicRead, ProbeKind.TransactionWithChecks }.OrderBy(_ => random.Next());
        RunAll(kinds.Select(kind => CreateProbe(kind, busyKey) with
        {
            OtherKeys = keys,
            Rivals = [new(ProbeKind.Overwrite, busyKey, RequestId: 0)],
            RetryTime = Probe.RequestTimeout / 2,
        }));
        EndPhase("on expiring keys");
    }

    private List<Key> InterruptTransaction()
    {
        var running = cluster.Nodes.Where(static node => node is { IsUp: true, Process.IsPaused: false }).ToList();
        if (running.Count == 0)
        {
            return [];
        }

        // The other checks allow a fixed time for the recovery of all proposals.
        var largeKeyCount = Math.Min(MaxTransactionKeys, options.Engine.Paxos.MaxConcurrentRecoveries * 5);
        var keys = Enumerable.Range(0, random.Pick([3, largeKeyCount])).Select(_ => NewKey()).ToList();
        _client.SendOnce(CreateProbe(ProbeKind.TransactionOnAnchor, keys[0]) with { OtherKeys = [.. keys.Skip(1)] }, random.Pick(running));
        var roundTime = (options.Network.MaxDelay * 2) + options.Disks.MaxSyncDelay;
        simulator.RunFor(random.Between(TimeSpan.Zero, roundTime * 6), options.MaxEvents);
        foreach (var node in cluster.Nodes.Where(_ => random.Chance(0.35)))
        {
            var fault = random.Pick([LastingFault.Down, LastingFault.Down, LastingFault.CannotSend, LastingFault.CannotReceive]);
            simulator.Trace.Write(simulator.NowTicks, "progress", $"{node.NodeId} is interrupted: {fault}");
            fault.Apply(node, cluster);
        }

        return keys;
    }

    private void CheckDisksAreIdle()
    {
        faults.EndPartialMessageLoss();
        simulator.RunFor(SettleTime, options.MaxEvents);
        var maxChanges = MaxIdleChangesPerNode * cluster.Nodes.Count;
        var changes = WaitForIdleDisks(maxChanges);
        if (changes > maxChanges && TryLetCommitsArriveInTime())
        {
            changes = WaitForIdleDisks(maxChanges);
        }

        if (changes > maxChanges)
        {
            Report($"the nodes changed {changes} registers in {IdleTime.TotalSeconds} s without client requests.");
        }
    }

    /// <summary>Slow disks may still be working through a backlog, but that ends, and a retry loop does not.</summary>
    /// <returns>The changes in the last period.</returns>
    private int WaitForIdleDisks(int maxChanges)
    {
        var changes = int.MaxValue;
        for (var period = 0; period < MaxIdlePeriods && changes > maxChanges; period++)
        {
            changes = CountIdleChanges();
        }

        return changes;
    }

    /// <summary>
    /// A disk on which a recovery outlasts the run's message lifetime rejects each commit as too old, so the recovery repeats. The
    /// product's lifetime is far longer than a recovery's timeout. This speeds up such a disk, but only if it has missed a commit.
    /// </summary>
    /// <returns>Whether any disk was that slow.</returns>
    private bool TryLetCommitsArriveInTime()
    {
        // Each of the three rounds can wait for a sync in progress, and then for its own.
        var maxLatency = TimeSpan.FromMilliseconds(options.Engine.MessageLifetimeMs / 6.0);
        var slow = cluster.Nodes.Where(node => node.Disk.ExtraLatency > maxLatency && HasMissedCommit(node)).ToList();
        slow.ForEach(node => node.Disk.ExtraLatency = maxLatency / 2);
        return slow.Count > 0;
    }

    /// <summary>Returns whether a node still holds a proposal although another has committed that or a later one.</summary>
    private bool HasMissedCommit(SimulatedNode node) => (
        from partition in Enumerable.Range(0, options.Partitions)
        from stored in StoredPages.RegistersOf(node.Disk.DurableStore, partition)
        let accepted = StoredPages.RegisterOf(node.Disk.DurableStore, stored.Key).Accepted
        where accepted is not null
        from other in cluster.Nodes
        where StoredPages.RegisterOf(other.Disk.DurableStore, stored.Key).LastCommittedProposalId >= accepted.Id
        select stored.Key).Any();

    private int CountIdleChanges()
    {
        simulator.Trace.Write(simulator.NowTicks, "progress", $"the disks must be idle");
        var changes = 0;
        var nodes = cluster.Nodes.ToList();
        nodes.ForEach(node => node.Disk.RegisterChanged += Count);
        simulator.RunFor(IdleTime, options.MaxEvents);
        nodes.ForEach(node => node.Disk.RegisterChanged -= Count);
        return changes;

        void Count(Key key, StoredKey before, StoredKey after) => changes += ReferenceEquals(before.Register, after.Register) ? 0 : 1;
    }

    /// <summary>Picks as many nodes as leave each key a majority, and prefers those that are down already.</summary>
    private void ChooseFaultyNodes()
    {
        foreach (var node in cluster.Nodes.OrderBy(_ => random.Next()).OrderBy(static node => node.IsUp).ToList())
        {
            _core.Faulty[node] = random.Pick(Enum.GetValues<LastingFault>());
            if (!_core.HasAllMajorities)
            {
                _core.Faulty.Remove(node);
            }
        }
    }

    private void ApplyFaults()
    {
        foreach (var (node, fault) in _core.Faulty)
        {
            simulator.Trace.Write(simulator.NowTicks, "progress", $"{node.NodeId} stays faulty: {fault}");
            if (fault != LastingFault.Down)
            {
                node.Start();
            }

            fault.Apply(node, cluster);
        }
    }

    private void WaitUntilCoreServes()
    {
        Poll(() => _core.HasRecovered || HasTooManyFaultyNodes());
        while (HasTooManyFaultyNodes())
        {
            _core.Faulty.Remove(_core.Faulty.Keys.Last());
            faults.Heal(_core.Nodes);
            ApplyFaults();
            Poll(() => _core.HasRecovered || HasTooManyFaultyNodes());
        }

        if (_core.FindStuckNodes().FirstOrDefault() is { } stuck)
        {
            Report($"the healed {stuck.NodeId} did not begin to serve. {stuck.Engine?.NotServingReason}");
        }
    }

    /// <summary>The healed nodes may reveal or continue a ring change that moves a majority to the faulty ones.</summary>
    private bool HasTooManyFaultyNodes() => _core.Faulty.Count > 0 && !_core.HasAllMajorities;

    private IEnumerable<Probe> PrepareAndProbe(KeyKind kind)
    {
        var key = NewKey();
        var preparation = Prepare(key, kind);
        var probe = CreateProbe(PickKind(), key);
        return preparation.Append(kind switch
        {
            KeyKind.Large => probe with { Value = LargeValue },
            KeyKind.Busy => probe with { Rivals = [CreateRivalOf(probe), CreateRivalOf(probe)] },
            _ => probe,
        });
    }

    private Probe CreateRivalOf(Probe probe)
    {
        var kind = random.Pick([ProbeKind.Overwrite, ProbeKind.TransactionOnAnchor, ProbeKind.TransactionOnOtherKey]);
        var rival = CreateProbe(kind, probe.Key) with { RequestId = 0 };

        // If every lock must be prepared twice, three transactions on the same keys can take longer than a request's timeout.
        return probe.OtherKeys.IsEmpty || !ProgressOptions.MessagesOutliveAnAttempt(options)
            ? rival
            : rival with { OtherKeys = probe.OtherKeys };
    }

    private IEnumerable<Probe> Prepare(Key key, KeyKind kind)
    {
        var write = CreateProbe(random.Pick([ProbeKind.Put, ProbeKind.Overwrite, ProbeKind.TransactionOnAnchor]), key);
        return kind switch
        {
            KeyKind.Live or KeyKind.Busy => [write],
            KeyKind.Large => [write with { Value = LargeValue }],
            KeyKind.Absent => [],
            KeyKind.Expired when _core.MustKnowTime => [CreateProbe(ProbeKind.Overwrite, key) with { TimeToLive = ShortTimeToLive }],
            _ => [write, CreateProbe(random.Pick([ProbeKind.Delete, ProbeKind.LinearizableDelete]), key)],
        };
    }

    private ProbeKind PickKind() => random.Pick(Enum.GetValues<ProbeKind>());

    private Key NewKey()
    {
        _keys.Add(Key.FromText($"{KeyPrefix}{_keys.Count + 1}"));
        return _keys[^1];
    }

    private Probe CreateProbe(ProbeKind kind, Key key)
    {
        _probeCount++;
        var hasOtherKeys = kind is >= ProbeKind.Batch and <= ProbeKind.AtomicRead;
        return new(kind, key, _probeCount) { OtherKeys = hasOtherKeys ? [NewKey(), NewKey()] : [] };
    }

    private void RunAll(IEnumerable<Probe> probes)
    {
        foreach (var probe in probes.TakeWhile(_ => _violations.Count == 0 && !simulator.HasFailed))
        {
            var excuse = _core.ExcuseFor(probe) ?? Run(probe);
            _excuses.Add(excuse);
        }
    }

    /// <returns>Why the probe's failure is no violation; null if the probe was judged.</returns>
    private string? Run(Probe probe)
    {
        var serving = _core.Nodes.FindAll(HealthyCore.IsServing);
        if (serving.Count == 0)
        {
            Report($"no healed node serves {probe}.");
            return null;
        }

        var node = random.Pick(serving);
        var failure = _client.Run(probe, node, () => random.Pick(serving));
        if (failure is null)
        {
            return null;
        }

        // A ring change that was running may have moved a majority to the faulty nodes, or taken the node out of the cluster.
        var excuse = cluster.View.MemberIds.Contains(node.NodeId) ? _core.ExcuseFor(probe) : "the node has left";
        if (excuse is null)
        {
            Report(failure);
        }

        return excuse;
    }

    /// <summary>Counts a phase as judged unless most of its probes were excused.</summary>
    private void EndPhase(string name)
    {
        var excused = _excuses.OfType<string>().ToList();
        var mainExcuse = excused.Count * 2 > _excuses.Count ? excused.CountBy(excuse => excuse).MaxBy(count => count.Value).Key : null;
        _verdicts.Add(new($"{nameof(ProgressCheck)} {name}", mainExcuse));
        _verdicts.AddRange(_excuses.Select(static excuse => new CheckVerdict($"{nameof(ProgressCheck)}, single probes", excuse)));
        _excuses.Clear();
    }

    private bool Poll(Func<bool> condition)
    {
        var endsAt = simulator.Now + MaxWaitTime;
        while (!condition() && simulator.Now < endsAt && !simulator.HasFailed)
        {
            simulator.RunFor(TimeSpan.FromMilliseconds(250), options.MaxEvents);
        }

        return condition();
    }

    private void Report(string violation)
    {
        var faulty = string.Join(", ", _core.Faulty.Select(pair => $"{pair.Key.NodeId} {pair.Value}"));
        _violations.Add($"{nameof(ProgressCheck)}: {violation} Faulty: [{faulty}].");
    }
}
