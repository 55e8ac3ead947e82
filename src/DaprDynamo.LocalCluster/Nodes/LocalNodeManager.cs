using System.Collections.Immutable;
using System.Globalization;
using DaprDynamo.Client;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>Hosts the local cluster's nodes in this process, and adds, stops and removes them one at a time.</summary>
internal sealed class LocalNodeManager(LocalClusterOptions options) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _changeLock = new(1, 1);
    private volatile ImmutableList<LocalNode> _running = [];
    private volatile ImmutableList<NodeEntry> _stopped = [];
    private ClusterFolder? _folder;
    private volatile bool _isReady;
    private long _readyAt;

    /// <summary>The running nodes, oldest first.</summary>
    internal IReadOnlyList<LocalNode> Running => _running;

    /// <summary>The nodes that were stopped and are still members.</summary>
    internal IReadOnlyList<NodeEntry> Stopped => _stopped;

    /// <summary>The number of nodes in the data folder; 0 until it is open.</summary>
    internal int Count => _folder?.Nodes.Count ?? 0;

    /// <summary>The time since <see cref="StartAsync"/> completed; null until then.</summary>
    internal TimeSpan? ReadyFor => _isReady ? TimeProvider.System.GetElapsedTime(_readyAt) : null;

    /// <summary>The lowest unused node number; null if the cluster has the maximum number of nodes.</summary>
    internal int? NextFreeNodeNumber
    {
        get
        {
            var taken = (_folder?.Nodes ?? []).Select(node => node.Number);
            return Enumerable.Range(1, LocalControl.MaxNodes).Except(taken).Cast<int?>().FirstOrDefault();
        }
    }

    /// <summary>Starts the nodes listed in the data folder, or those of a new cluster, and waits until they are ready.</summary>
    /// <param name="progress">Decides when to show progress, and when the start has stalled.</param>
    /// <param name="show">Displays a line of progress. It is called periodically during a slow start.</param>
    /// <exception cref="StartupFailureException">Startup failed for a reason that the user can fix, such as a port in use.</exception>
    internal async Task StartAsync(StartProgress progress, Action<string> show, CancellationToken cancellationToken)
    {
        using var turn = await WaitForTurnAsync(cancellationToken);
        var folder = ClusterFolder.Open(options);
        _folder = folder;
        var first = folder.Nodes[0];

        // Choose the seed nodes. In a new cluster, the first node is the only seed, and bootstraps the cluster. In an existing cluster,
        // every node is a seed, because the ports may have changed since the last run. The first node is then started last, so that it
        // finds the others instead of bootstrapping a second cluster if it has lost its data.
        var seeds = folder.IsNew ? [first] : folder.Nodes;
        var others = folder.Nodes.Skip(1);
        foreach (var entry in folder.IsNew ? [first, .. others] : others.Append(first))
        {
            if (progress.TryClaimProgressReport())
            {
                show($"{_running.Count} of {folder.Nodes.Count} nodes have started.");
            }

            _running = _running.Add(await LocalNode.StartAsync(options, entry, seeds, cancellationToken));
        }

        _running = [.. _running.OrderBy(node => folder.Nodes.Index().First(known => known.Item == node.Entry).Index)];
        await WhenReadyAsync(progress, show, cancellationToken);
        _readyAt = TimeProvider.System.GetTimestamp();
        _isReady = true;
    }

    /// <summary>Starts an additional node, which then joins automatically.</summary>
    /// <exception cref="DaprDynamoException">The node could not be started.</exception>
    internal async Task<LocalNode> AddAsync(string? zone, CancellationToken cancellationToken)
    {
        using var turn = await BeginChangeAsync(cancellationToken);
        var before = _folder!.Nodes;
        var number = NextFreeNodeNumber
            ?? throw new DaprDynamoException($"A local cluster can have at most {LocalControl.MaxNodes} nodes.");
        try
        {
            // Persist the new node's entry before starting the node, so that a crash cannot leave a member that is missing from the saved
            // node list.
            var entry = new NodeEntry(number, zone);
            _folder.Write([.. before, entry]);
            try
            {
                var node = await LocalNode.StartAsync(options, entry, before, cancellationToken);
                _running = _running.Add(node);
                return node;
            }
            catch
            {
                _folder.Write(before);
                throw;
            }
        }
        catch (Exception failure) when (failure is StartupFailureException or IOException or UnauthorizedAccessException)
        {
            throw new DaprDynamoException(failure.Message);
        }
    }

    /// <summary>Asks a node to leave the cluster. <see cref="DepartedNodeMonitor"/> stops it once it has left.</summary>
    /// <exception cref="DaprDynamoException">The node cannot leave.</exception>
    internal async Task LeaveAsync(string id, bool isForced, CancellationToken cancellationToken)
    {
        using var turn = await BeginChangeAsync(cancellationToken);
        var leaver = _running.Find(node => node.Id == id)
            ?? throw new UnknownNodeException($"Unknown node {id}. Running: {string.Join(", ", _running.Select(node => node.Id))}.");
        var reports = await ReadNodeReportsAsync(cancellationToken);
        if (reports.All(report => report.Node == leaver || report.IsLeaveRequested))
        {
            throw new DaprDynamoException("The last node cannot leave.");
        }

        // A removed node has no partitions to transfer, and is stopped anyway.
        if (!reports.Any(report => report.Node == leaver && report.State == LocalNodeStates.Removed))
        {
            await leaver.LeaveAsync(isForced, cancellationToken);
        }
    }

    /// <summary>Stops a node without removing it from the ring, to simulate an outage. Fallback nodes take its writes.</summary>
    /// <exception cref="DaprDynamoException">The node is not running, or is the last one.</exception>
    internal async Task StopAsync(string id, CancellationToken cancellationToken)
    {
        using var turn = await BeginChangeAsync(cancellationToken);
        var node = _running.Find(node => node.Id == id) ?? throw new UnknownNodeException($"{id} is not running.");
        if (_running.Count == 1)
        {
            throw new DaprDynamoException("The last node cannot be stopped.");
        }

        _running = _running.Remove(node);
        _stopped = _stopped.Add(node.Entry);
        await node.DisposeAsync();
    }

    /// <summary>Restarts a stopped node with its existing data folder.</summary>
    /// <exception cref="DaprDynamoException">The node is not stopped, or could not be started.</exception>
    internal async Task RestartAsync(string id, CancellationToken cancellationToken)
    {
        using var turn = await BeginChangeAsync(cancellationToken);
        var entry = _stopped.Find(stopped => stopped.Id == id) ?? throw new UnknownNodeException($"There is no stopped node named {id}.");
        try
        {
            // List the restarted node last among its seeds. Only the first seed may bootstrap a cluster, so this node cannot create a
            // second one.
            var seeds = _folder!.Nodes.Where(known => known != entry).Append(entry);
            _running = _running.Add(await LocalNode.StartAsync(options, entry, seeds, cancellationToken));
            _stopped = _stopped.Remove(entry);
        }
        catch (StartupFailureException failure)
        {
            throw new DaprDynamoException(failure.Message);
        }
    }

    /// <summary>Stops a node that is no longer a member, removes it from the persisted list, and deletes its data.</summary>
    /// <exception cref="IOException">A file or folder cannot be written or deleted.</exception>
    /// <exception cref="UnauthorizedAccessException">The process may not write or delete a file or folder.</exception>
    internal async Task DeleteAsync(LocalNode node, CancellationToken cancellationToken)
    {
        using var turn = await WaitForTurnAsync(cancellationToken);
        try
        {
            await node.DisposeAsync();
            _folder!.Write([.. _folder.Nodes.Where(known => known.Number != node.Entry.Number)]);
            if (node.Folder is { } folder && Directory.Exists(folder))
            {
                Directory.Delete(folder, recursive: true);
            }
        }
        finally
        {
            // Remove the node from the running nodes only now, because the 'leave' command returns as soon as the node is no longer listed,
            // and its data must be deleted by then.
            _running = _running.Remove(node);
        }
    }

    /// <summary>
    /// Stops a removed node if it runs, and takes it off the persisted list. Its data is only moved out of the way of the next node with
    /// its number, because after a forced removal it may be the last copy of some writes.
    /// </summary>
    /// <returns>The folder that now has the data; null if there is none.</returns>
    /// <exception cref="IOException">A file or folder cannot be written or moved.</exception>
    /// <exception cref="UnauthorizedAccessException">The process may not write or move a file or folder.</exception>
    internal async Task<string?> ForgetRemovedAsync(NodeEntry entry, CancellationToken cancellationToken)
    {
        using var turn = await WaitForTurnAsync(cancellationToken);
        _stopped = _stopped.Remove(entry);
        if (_running.Find(running => running.Entry == entry) is { } node)
        {
            _running = _running.Remove(node);
            await node.DisposeAsync();
        }

        // Move the data first. If that fails, the number stays taken, so that no new node starts with the removed one's data.
        var keptIn = options.FolderOf(entry.Number) is { } folder && Directory.Exists(folder) ? MoveAside(folder) : null;
        _folder!.Write([.. _folder.Nodes.Where(known => known.Number != entry.Number)]);
        return keptIn;
    }

    /// <summary>Reads the member list from every running node, and records which nodes have been members.</summary>
    internal async Task<IReadOnlyList<NodeReport>> ReadNodeReportsAsync(CancellationToken cancellationToken)
    {
        var reports = await Task.WhenAll(
            _running.Select(async node => new NodeReport(node, await node.ReadMembersAsync(cancellationToken))));
        foreach (var report in reports.Where(report => report.State is LocalNodeStates.Ready or LocalNodeStates.Leaving))
        {
            report.Node.HasBeenMemberSinceStart = true;
        }

        return reports;
    }

    /// <summary>Returns the running nodes without those that are leaving or being removed, unless that would be all of them.</summary>
    internal async Task<IReadOnlyList<LocalNode>> ListStayingAsync(CancellationToken cancellationToken)
    {
        var reports = await ReadNodeReportsAsync(cancellationToken);
        List<LocalNode> staying = [.. reports.Where(static report => !IsDeparting(report)).Select(static report => report.Node)];
        return staying.Count > 0 ? staying : Running;
    }

    public async ValueTask DisposeAsync()
    {
        _isReady = false;
        await _changeLock.WaitAsync();
        await Task.WhenAll(_running.Select(node => node.DisposeAsync().AsTask()));
        _running = [];
        _changeLock.Dispose();
    }

    private async Task WhenReadyAsync(StartProgress progress, Action<string> show, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Do not wait for nodes that are resuming a leave or were removed. They never become ready.
            var reports = await ReadNodeReportsAsync(cancellationToken);
            var waiting = reports
                .Where(report => !IsDeparting(report))
                .Where(report => !report.IsReady || reports.Any(report.SuspectsReadyNode))
                .ToList();
            if (progress.TryClaimProgressReport())
            {
                show($"{reports.Count - waiting.Count} of {reports.Count} nodes are ready.");
            }

            if (waiting.Count == 0)
            {
                return;
            }

            // Show each node's reason only if the start stalls. In a normal start, the reasons repeat each other and need no action.
            var status = string.Join(' ', waiting.Select(report => $"{report.Node.Id} is {report.State}. {report.WaitReason}".TrimEnd()));
            if (progress.IsStalled($"{status} {string.Join(' ', reports.Select(report => report.Progress))}"))
            {
                throw new StartupFailureException(
                    $"The cluster did not become ready: no progress for {StartProgress.StallTimeout.TotalSeconds:0} s. {status}");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    private static string MoveAside(string folder)
    {
        var target = string.Create(CultureInfo.InvariantCulture, $"{folder}-removed-{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}");
        Directory.Move(folder, target);
        return target;
    }

    private static bool IsDeparting(NodeReport report) =>
        report is { State: LocalNodeStates.Leaving or LocalNodeStates.Removed }
            or { State: LocalNodeStates.Left, Node.HasBeenMemberSinceStart: true };

    /// <summary>Lets one change run at a time, and none before the cluster has started.</summary>
    private Task<Turn> BeginChangeAsync(CancellationToken cancellationToken) => _isReady
        ? WaitForTurnAsync(cancellationToken)
        : throw new DaprDynamoException("The cluster is still starting. Try again when it is ready.");

    private async Task<Turn> WaitForTurnAsync(CancellationToken cancellationToken)
    {
        await _changeLock.WaitAsync(cancellationToken);
        return new(_changeLock);
    }

    /// <summary>Holds the lock for changes until it is disposed.</summary>
    private readonly struct Turn(SemaphoreSlim changeLock) : IDisposable
    {
        public void Dispose() => changeLock.Release();
    }
}
