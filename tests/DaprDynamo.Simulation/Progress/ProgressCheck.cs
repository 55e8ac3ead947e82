using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Progress;

/// <summary>
/// Checks that requests succeed, which the other checkers do not: they accept any failure. As in TigerBeetle's liveness mode, it heals a
/// core that holds a majority of each key's replicas, and leaves the other nodes faulty. Healing all nodes would hide a request that waits
/// for a faulty one. Every kind of request must then succeed, on every kind of key.
/// <para>
/// Before that, it interrupts a transaction by stopping any number of nodes. The others must wait without writing to their disks.
/// </para>
/// </summary>
internal sealed class ProgressCheck(Simulator simulator, SimulatedCluster cluster, FaultInjector faults, RunOptions options, Random random)
{
    internal const int MaxTransactionKeys = 40;

    private const string KeyPrefix = "probe-";
    private const int ProbesPerPhase = 12;
    private const int MaxIdlePeriods = 4;

    /// <summary>Allows for a node's disk probes, watermarks and leftover repairs. One retry loop exceeds it many times over.</summary>
    private const int MaxIdleChangesPerNode = 30;

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxWaitTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ShortTimeToLive = TimeSpan.FromMilliseconds(1);

    private readonly ProbeClient _client = new(simulator, options.MaxEvents);
    private readonly List<string> _violations = [];
    private readonly List<Key> _keys = [];
    private readonly Dictionary<SimulatedNode, LastingFault> _faulty = [];
    private ulong _probeCount;

    private enum KeyKind
    {
        Live,
        Absent,
        Expired,
        Deleted,
    }

    internal IReadOnlyList<string> Violations => _violations;

    /// <summary>The keys that the check has made up so far.</summary>
    internal IEnumerable<Key> Keys => _keys;

    internal int ProbeCount => _client.Sent.Count;

    internal int RetryCount => _client.RetryCount;

    /// <summary>The keys that a probe has asked to delete, each with the time of the request.</summary>
    internal IEnumerable<(Key Key, TimeSpan At)> Deletes => _client.Sent
        .Where(static sent => sent.Probe.Kind is ProbeKind.Delete or ProbeKind.LinearizableDelete)
        .Select(static sent => (sent.Probe.Key, sent.SentAt));

    private List<SimulatedNode> Core => [.. cluster.Nodes.Except(_faulty.Keys)];

    // Wrong clocks may leave the cluster time unknown, and requests that depend on it must then fail.
    private bool AreClocksRight => cluster.Nodes.All(static node => node.WallClock.Skew == TimeSpan.Zero);

    internal static bool IsProbeKey(Key key) => key.ToString().StartsWith(KeyPrefix, StringComparison.Ordinal);

    /// <summary>Ends the fault phase. The caller must heal all nodes afterwards.</summary>
    /// <param name="usedKeys">The keys of the workload, which may be locked or have proposals in progress.</param>
    internal void RunAfterFaults(IReadOnlyList<Key> usedKeys)
    {
        var interrupted = InterruptTransaction();
        CheckDisksAreIdle();
        ChooseFaultyNodes();
        faults.Heal(Core);
        ApplyFaults();
        if (!WaitUntilCoreServes())
        {
            return;
        }

        // The workload's values may have a TTL. A corrupt copy is not part of a healthy majority.
        var servable = AreClocksRight ? usedKeys.Where(key => !Core.Exists(node => node.Disk.HasCorruptCopyOf(key))) : [];
        var leftovers = interrupted.Concat(servable).OrderBy(_ => random.Next()).Take(ProbesPerPhase / 2).ToList();
        RunAll(leftovers.Select(key => CreateProbe(random.Pick([ProbeKind.QuorumRead, ProbeKind.AtomicRead]), key)));
        RunAll(Enumerable.Range(0, ProbesPerPhase).SelectMany(_ => PrepareAndProbe(random.Pick(Enum.GetValues<KeyKind>()))));
    }

    /// <summary>Uses keys that have just been reaped. Reaping needs all members, so the cluster is healthy before and after.</summary>
    internal void RunAfterReaping()
    {
        _faulty.Clear();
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
        faults.HealAll();
        Poll(() => cluster.AllUp);

        bool IsStoredNowhere(Key key) => cluster.Nodes.All(node => StoredPages.RecordOf(node.Disk.DurableStore, key) is null);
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
            simulator.Trace.Write(simulator.NowTicks, "progress", $"{node.NodeId} stops");
            node.Crash();
        }

        return keys;
    }

    private void CheckDisksAreIdle()
    {
        // Lost, late and rejected messages cause retries, which are progress rather than waiting.
        cluster.Network.Conditions.MakeLinksUniform();
        simulator.RunFor(SettleTime, options.MaxEvents);
        var maxChanges = MaxIdleChangesPerNode * cluster.Nodes.Count;

        // Slow disks may still be working through a backlog, but that ends, and a retry loop does not.
        var changes = int.MaxValue;
        for (var period = 0; period < MaxIdlePeriods && changes > maxChanges; period++)
        {
            changes = CountIdleChanges();
        }

        if (changes > maxChanges)
        {
            Report($"the nodes changed {changes} registers in {IdleTime.TotalSeconds} s without client requests.");
        }
    }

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
            _faulty[node] = random.Pick(Enum.GetValues<LastingFault>());
            if (!HasMajorities(static (_, _) => true))
            {
                _faulty.Remove(node);
            }
        }
    }

    private void ApplyFaults()
    {
        foreach (var (node, fault) in _faulty)
        {
            simulator.Trace.Write(simulator.NowTicks, "progress", $"{node.NodeId} stays faulty: {fault}");
            if (fault != LastingFault.Down)
            {
                node.Start();
            }

            fault.Apply(node, cluster);
        }
    }

    private bool WaitUntilCoreServes()
    {
        var isServing = Poll(IsCoreHealthy);

        // A node that has lost data, or has yet to receive it, may need a faulty node to become a healthy replica.
        var mayLackData = cluster.IsDiskDestroyed || options.Restore is not null || options.Changes.Kinds.Count > 0;
        if (!isServing && !mayLackData)
        {
            Report("the healed nodes did not begin to serve.");
        }

        return isServing;
    }

    private bool IsCoreHealthy() =>
        HasMajorities(static (node, partition) => IsServing(node) && node.Engine!.Admin.HasCompleteCopy(partition));

    private static bool IsServing(SimulatedNode node) => node.Engine is { NotServingReason: null };

    /// <summary>Returns whether the healthy core nodes are a majority of the members, and of each partition's replicas.</summary>
    private bool HasMajorities(Func<SimulatedNode, int, bool> isHealthy)
    {
        var core = Core.ToDictionary(static node => node.NodeId, StringComparer.Ordinal);

        // A ring change continues for the core if only a faulty node knows that it was aborted.
        var rings = core.Values.Select(static node => node.Engine?.Membership.Current.Ring).OfType<RingTransition>()
            .Where(static ring => ring.IsChanging)
            .Append(cluster.View.Ring);
        return Majority.IsReachedBy([cluster.View.MemberIds], core.ContainsKey) && rings.All(ring =>
            Enumerable.Range(0, options.Partitions).All(partition => Majority.IsReachedBy(
                [ring.OldRing.PreferenceListOf(partition).ReplicaIds, ring.NewRing.PreferenceListOf(partition).ReplicaIds],
                nodeId => core.TryGetValue(nodeId, out var node) && isHealthy(node, partition))));
    }

    private IEnumerable<Probe> PrepareAndProbe(KeyKind kind)
    {
        var key = NewKey();
        return [.. Prepare(key, kind), CreateProbe(PickKind(), key)];
    }

    private IEnumerable<Probe> Prepare(Key key, KeyKind kind)
    {
        var write = CreateProbe(random.Pick([ProbeKind.Put, ProbeKind.Overwrite, ProbeKind.TransactionOnAnchor]), key);
        return kind switch
        {
            KeyKind.Live => [write],
            KeyKind.Absent => [],
            KeyKind.Expired when AreClocksRight => [CreateProbe(ProbeKind.Overwrite, key) with { TimeToLive = ShortTimeToLive }],
            _ => [write, CreateProbe(random.Pick([ProbeKind.Delete, ProbeKind.LinearizableDelete]), key)],
        };
    }

    private ProbeKind PickKind() =>
        random.Pick([.. Enum.GetValues<ProbeKind>().Where(kind => kind != ProbeKind.Renewal || AreClocksRight)]);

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
        foreach (var probe in probes)
        {
            var serving = Core.FindAll(IsServing);
            if (_violations.Count > 0 || simulator.HasFailed || serving.Count == 0)
            {
                return;
            }

            // A ring change that was running may have moved a majority to the faulty nodes, or taken the node out of the cluster.
            var node = random.Pick(serving);
            var failure = _client.Run(probe, node);
            if (failure is not null && IsCoreHealthy() && IsServing(node))
            {
                Report(failure);
            }
        }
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

    private void Report(string violation) => _violations.Add(
        $"{nameof(ProgressCheck)}: {violation} Faulty: [{string.Join(", ", _faulty.Select(pair => $"{pair.Key.NodeId} {pair.Value}"))}].");
}
