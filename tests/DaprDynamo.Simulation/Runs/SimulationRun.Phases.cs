using System.Globalization;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

// The phases of a run. Each returns false if the run cannot continue.
internal sealed partial class SimulationRun
{
    /// <summary>Runs the phases in order, up to the first one that fails.</summary>
    private void RunPhases()
    {
        Func<bool>[] phases =
        [
            Start, RunWorkload, () => Converge("after healing"), RunQuietPeriod, () => Converge("after the quiet period"),
            AuditTransactions, WaitUntilIdle, CheckProgressAtRest, Stop,
        ];
        foreach (var phase in phases)
        {
            var hasSucceeded = phase();
            if (!hasSucceeded)
            {
                return;
            }
        }
    }

    private bool Start()
    {
        if (!_cluster.IsBootstrapped)
        {
            return Bootstrap();
        }

        foreach (var (node, error) in _cluster.Nodes.Zip(_options.Clients.Expiry?.ClockSkews ?? []))
        {
            node.WallClock.Skew += error;
        }

        foreach (var node in _cluster.Nodes)
        {
            node.Start();
        }

        return Require(
            _simulator.RunUntil(
                () => _cluster.AllUp && _cluster.Nodes.All(node => node.Engine!.NotServingReason is null),
                MaxStartTime,
                _options.MaxEvents),
            "The cluster did not start.");
    }

    /// <summary>
    /// Starts the nodes at random times on the run's lossy network, and crashes one of them once. They must bootstrap exactly one cluster.
    /// </summary>
    private bool Bootstrap()
    {
        foreach (var node in _cluster.Nodes)
        {
            node.StartAfter(_startupRandom.BetweenMs(0, 4_000));
        }

        var unlucky = _startupRandom.Pick(_cluster.Nodes);
        _simulator.Schedule(_startupRandom.BetweenMs(0, 4_000), null, () =>
        {
            unlucky.Crash();
            unlucky.StartAfter(_startupRandom.BetweenMs(2_000, 3_000));
        });
        _cluster.Network.Conditions.IsUnreliable = _options.Faults.IsNetworkUnreliable;
        _cluster.IsBootstrapped = _simulator.RunUntil(
            () => _cluster.AllUp && _cluster.Nodes.All(node => node.Engine!.ClusterId is not null), MaxFormationTime, _options.MaxEvents);
        _cluster.Network.Conditions.IsUnreliable = false;
        return Require(_cluster.IsBootstrapped, $"Not all nodes found a cluster. {DescribeMembership()}")
            && Require(
                _cluster.Nodes.Select(node => node.Engine!.ClusterId).Distinct().Count() == 1,
                $"The nodes formed several clusters. {DescribeMembership()}")
            && Require(
                _simulator.RunUntil(
                    () => _cluster.IsRingStable && _cluster.Nodes.All(node => node.Engine!.NotServingReason is null),
                    MaxFormationTime,
                    _options.MaxEvents),
                $"Not all nodes joined. {DescribeMembership()}");
    }

    private bool RunWorkload()
    {
        _faults.Start();
        _operator.Start();
        _stepFaults.Start();
        _restores.Start();
        _longPartition.Start();
        _monitors.Start();
        _lister.Start();
        _mirrors.Start();
        _transactions?.Start();
        _backups?.Start();
        foreach (var client in _clients)
        {
            client.Start();
        }

        // Remember one unfinished client, so that the end-of-workload check, which runs after every simulator event, need not scan all
        // clients.
        var working = _clients[0];
        var done = _simulator.RunUntil(
            IsWorkDone,
            MaxWorkTime + (_options.QuietPhases?.Total ?? TimeSpan.Zero),
            _options.MaxEvents);
        _transactions?.AllClients.ForEach(static clients => clients.Stop());
        _backups?.Stop();
        _faults.Stop();
        _operator.StopStartingChanges();
        _stepFaults.End();
        if (done && _options.Progress.AfterFaults)
        {
            _progress.RunAfterFaults([.. _keys, .. _transactions?.Keys ?? []]);
        }

        _faults.HealAll();
        _monitors.OnFaultsHealed();
        _mirrors.OnFaultsHealed();
        _simulator.Trace.Write(_simulator.NowTicks, "run", $"all faults heal");
        return Require(done, "The clients' workload did not complete.");

        bool IsWorkDone()
        {
            if (working.IsDone)
            {
                working = _clients.Find(client => !client.IsDone) ?? working;
            }

            return working.IsDone && _longPartition.IsOver && _restores.IsOver && _transactions?.IsDone != false;
        }
    }

    /// <summary>Runs until all replicas are equal and all hints are delivered, and then reads every key through every node.</summary>
    private bool Converge(string moment)
    {
        var isRingStable = false;
        var converged = false;
        Look();
        // First wait, with a separate time limit, until all queued ring changes are complete. The replicas cannot converge before that.
        _simulator.RunUntil(() => isRingStable, MaxRingChangesTime, _options.MaxEvents);
        _simulator.RunUntil(() => converged, _options.MaxConvergenceTime, _options.MaxEvents);
        _monitors.OnRingChangesCompleted();
        _lister.End();
        var gaveUp = !converged;
        if (_simulator.HasFailed)
        {
            return false;
        }

        if (gaveUp)
        {
            var down = string.Join(", ", _cluster.Nodes.Where(node => !node.IsUp).Select(node => node.NodeId));
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"The cluster did not converge {moment} within {_options.MaxConvergenceTime.TotalSeconds} s. Down: "
                    + $"[{down}]. {DescribeMembership()} {Differences(moment).FirstOrDefault()}"));
        }

        _snapshots.Add(_auditor.SnapshotDisks(moment));
        _auditor.ReadAllKeys(_cluster.Nodes);
        return Require(
            _simulator.RunUntil(() => _auditor.ReadsInFlight == 0, MaxStartTime, _options.MaxEvents),
            $"The reads {moment} did not complete.") && !gaveUp;

        void Look()
        {
            isRingStable = _cluster.IsRingStable && _operator.IsDone;

            // A restored node can hold the right records before it has finished copying them.
            var isRefilling = _cluster.Nodes.Any(node => node.Engine?.Admin.GetHealth(node.NodeId) is { IsRefilling: true });
            converged = isRingStable && !isRefilling && _auditor.ReadsInFlight == 0 && Differences(moment).Count == 0
                && !HasProposalOnAllReplicas() && _transactions?.RequestsInFlight is null or 0;
            if (!converged)
            {
                _simulator.Schedule(PollInterval, null, Look);
            }
        }
    }

    /// <summary>Returns whether an acknowledged write may still be in no record, although the records are equal.</summary>
    private bool HasProposalOnAllReplicas() => Enumerable.Range(0, _options.Partitions).Any(partition =>
    {
        var replicaIds = _cluster.View.ReadPlacement.PreferenceListOf(partition).ReplicaIds;
        var stores = _cluster.Nodes.Where(node => replicaIds.Contains(node.NodeId)).Select(node => node.Disk.DurableStore).ToList();
        return stores is [var first, ..] && StoredPages.RegistersOf(first, partition)
            .Any(pair => stores.TrueForAll(store => StoredPages.RegisterOf(store, pair.Key).Accepted is not null));
    });

    /// <summary>
    /// Runs the cluster without client requests for longer than the maximum message delay and the tombstone grace period.
    /// </summary>
    private bool RunQuietPeriod()
    {
        _simulator.Trace.Write(_simulator.NowTicks, "run", $"the quiet period begins");
        _monitors.OnQuietPeriodStarted(_mirrors.StoreCount);
        _mirrors.OnReplicasConverged();
        _simulator.RunFor(
            _options.Network.MessageLifetime
                + TimeSpan.FromMilliseconds(_options.Engine.MessageLifetimeMs + (2 * _options.Engine.TombstoneGraceMs)) + IdleTime,
            _options.MaxEvents);
        _monitors.OnQuietPeriodEnded();
        _mirrors.AwaitCatchUpAndDisconnect();
        _quietSince = _simulator.Now;
        return !_simulator.HasFailed;
    }

    private bool AuditTransactions() => _transactions?.AllClients.TrueForAll(Audit) ?? true;

    private bool Audit(TransactionClients clients)
    {
        // As in the progress check, a request must succeed in time only on a network that delays no message by seconds.
        var conditions = _cluster.Network.Conditions;
        var hadStragglers = conditions.HasStragglers;
        conditions.HasStragglers = false;

        // The preceding reads of all keys may still occupy the few background tasks that a seed allows, and a busy node rejects requests.
        var busyIds = TrackBusyNodes();
        _simulator.RunUntil(() => busyIds.Count == 0, IdleTime, _options.MaxEvents);
        clients.StartAudit();
        var hasEnded = _simulator.RunUntil(() => clients.RequestsInFlight == 0, MaxStartTime, _options.MaxEvents);
        conditions.HasStragglers = hadStragglers;
        return Require(hasEnded, "The read of the transactions' keys did not complete.");
    }

    /// <summary>Runs the simulation until the nodes should be idle, and records any work that they still have pending.</summary>
    private bool WaitUntilIdle()
    {
        var busyIds = TrackBusyNodes();
        _simulator.RunFor(IdleTime, _options.MaxEvents);
        _idleNodes =
        [
            .. _cluster.Nodes.Select(
                node => new IdleNode(node.NodeId, node.Process?.PendingEvents ?? 0, HasBackgroundWork: busyIds.Contains(node.NodeId))),
        ];
        return !_simulator.HasFailed;
    }

    private bool CheckProgressAtRest()
    {
        _monitors.Registers.End();
        if (_options.Progress.OnExpiringKeys)
        {
            _progress.RunOnExpiringKeys();
        }

        if (_options.Progress.AfterReaping)
        {
            _progress.RunAfterReaping();
        }

        return Require(_cluster.AllUp, "The nodes did not restart.") && !_simulator.HasFailed;
    }

    /// <summary>Returns a set of all node IDs, from which each node is removed once its background work has ended.</summary>
    private HashSet<string> TrackBusyNodes()
    {
        var busyIds = _cluster.Nodes.Select(node => node.NodeId).ToHashSet();
        foreach (var node in _cluster.Nodes)
        {
            _simulator.Schedule(TimeSpan.Zero, node.Process, () => _ = WaitUntilIdleAsync(node));
        }

        return busyIds;

        async Task WaitUntilIdleAsync(SimulatedNode node)
        {
            await node.Engine!.WhenIdleAsync();
            busyIds.Remove(node.NodeId);
        }
    }

    /// <summary>
    /// Stops all nodes gracefully, and records how many simulator events, such as timers, each node still has scheduled afterwards.
    /// </summary>
    /// <returns>False if the nodes did not stop in time.</returns>
    private bool Stop()
    {
        _simulator.Trace.Write(_simulator.NowTicks, "run", $"all nodes stop");
        var stopped = 0;
        foreach (var node in _cluster.Nodes)
        {
            _simulator.Schedule(TimeSpan.Zero, node.Process, () => _ = StopAsync(node));
        }

        var done = Require(
            _simulator.RunUntil(() => stopped == _cluster.Nodes.Count, MaxStartTime, _options.MaxEvents), "The nodes did not stop.");
        _simulator.RunFor(IdleTime, _options.MaxEvents);
        _stoppedNodes =
            [.. _cluster.Nodes.Select(node => new IdleNode(node.NodeId, node.Process?.PendingEvents ?? 0, HasBackgroundWork: false))];
        return done;

        async Task StopAsync(SimulatedNode node)
        {
            await EngineUnderTest.StopAsync(node.Engine!);
            stopped++;
        }
    }
}
