using System.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Testing.Hosting;

/// <summary>
/// Starts and stops in-memory nodes and moves their clock, one change at a time. A change returns once all running nodes have noticed it,
/// so that a test's next request does not race with it.
/// </summary>
internal sealed class MemoryCluster : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _changeLock = new(1, 1);
    private readonly AdvancingClock _clock = new();
    private readonly InProcessNodeOptions _shared;
    private readonly IndexDefinition[] _indexes;
    private bool _isDisposed;

    /// <param name="nodeCount">The number of nodes.</param>
    /// <param name="settings">The configuration of every node.</param>
    /// <param name="indexes">The indexes that <see cref="AddIndexesAsync"/> adds.</param>
    /// <param name="log">Receives the nodes' log lines; null to discard them.</param>
    /// <param name="configureServices">Adds services to every node.</param>
    internal MemoryCluster(
        int nodeCount, IReadOnlyDictionary<string, string?> settings, IEnumerable<ValueIndex> indexes, Action<string>? log,
        Action<IServiceCollection> configureServices)
    {
        _indexes = [.. indexes.Select(Parse).Distinct()];
        ArgumentOutOfRangeException.ThrowIfGreaterThan(_indexes.Length, IndexCatalog.MaxIndexCount, nameof(indexes));
        Nodes = [.. Enumerable.Range(1, nodeCount).Select(static number => new MemoryNode(FormattableString.Invariant($"node-{number}")))];
        _shared = new InProcessNodeOptions
        {
            IsIsolated = true,
            Settings = settings,
            IsolatedLog = log,
            ConfigureServices = services => configureServices(services.AddSingleton<TimeProvider>(_clock).AddSingleton(DescribeMembership)),
        };
    }

    internal IReadOnlyList<MemoryNode> Nodes { get; }

    internal TimeProvider Time => _clock;

    // A minority can neither confirm the cluster time nor become ready.
    private bool HasMajority => Nodes.Count(static node => node.IsRunning) * 2 > Nodes.Count;

    /// <summary>Starts or restarts all nodes without data. They have missed no writes, so there is no catching up to wait for.</summary>
    /// <exception cref="OptionsValidationException">A setting is unknown or invalid.</exception>
    internal Task CreateAsync(CancellationToken cancellationToken)
    {
        return ChangeAsync(StartAndCheckAsync, awaitsCatchUp: false, cancellationToken);

        async Task StartAndCheckAsync()
        {
            await Task.WhenAll(Nodes.Select(static node => node.EraseAsync())).ConfigureAwait(false);
            await StartTogetherAsync(Nodes, cancellationToken).ConfigureAwait(false);

            // Throw for an invalid client. A node only logs it, and waits for a correction that cannot come in a test.
            if (Nodes[0].TokenErrors is { Count: > 0 } errors)
            {
                throw new OptionsValidationException(Options.DefaultName, typeof(NodeOptions), errors);
            }
        }
    }

    internal async Task AddIndexesAsync()
    {
        foreach (var index in _indexes)
        {
            await Nodes[0].Engine.Indexes.AddAsync(index).ConfigureAwait(false);
        }
    }

    internal Task StartAsync(IEnumerable<MemoryNode> nodes, CancellationToken cancellationToken) =>
        ChangeAsync(() => StartTogetherAsync(nodes, cancellationToken), awaitsCatchUp: true, cancellationToken);

    internal Task StopAsync(IEnumerable<MemoryNode> nodes, CancellationToken cancellationToken) =>
        ChangeAsync(() => Task.WhenAll(nodes.Select(static node => node.StopAsync())), awaitsCatchUp: false, cancellationToken);

    internal Task AdvanceTimeAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        return ChangeAsync(AdvanceAsync, awaitsCatchUp: false, cancellationToken);

        async Task AdvanceAsync()
        {
            await WaitForNodesAsync(FindReasonToKeepTime, cancellationToken).ConfigureAwait(false);
            _clock.Advance(duration);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _changeLock.WaitAsync().ConfigureAwait(false);
        try
        {
            _isDisposed = true;
            await Task.WhenAll(Nodes.Select(static node => node.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
        finally
        {
            _changeLock.Release();
        }
    }

    private static IndexDefinition Parse(ValueIndex index)
    {
        try
        {
            return new(index.Prefix.Length == 0 ? null : Key.FromText(index.Prefix), IndexedPath.Parse(index.Path));
        }
        catch (FormatException failure)
        {
            throw new ArgumentException($"The index of '{index.Path}' is invalid. {failure.Message}", nameof(index), failure);
        }
    }

    // The nodes start with a complete ring, because joining one after another would take seconds.
    private MembershipOptions DescribeMembership(IServiceProvider services)
    {
        var options = services.GetRequiredService<NodeOptions>();
        var settings = services.GetRequiredService<ClusterSettings>();
        return new MembershipOptions
        {
            Settings = settings,
            NodeId = options.NodeId,
            Address = Nodes.Single(node => node.Id == options.NodeId).Address,
            Zone = options.Zone,
            InitialMembers = InitialRing.Of(settings, Nodes.Select(node => (node.Id, node.Address, options.Zone))),
        };
    }

    private Task StartTogetherAsync(IEnumerable<MemoryNode> nodes, CancellationToken cancellationToken) =>
        Task.WhenAll(nodes.Select(node => node.StartAsync(_shared, cancellationToken)));

    private async Task ChangeAsync(Func<Task> change, bool awaitsCatchUp, CancellationToken cancellationToken)
    {
        await _changeLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            await change().ConfigureAwait(false);
            var changedAtMs = _clock.GetUtcNow().ToUnixTimeMilliseconds();
            await WaitForNodesAsync(node => FindWaitReason(node, changedAtMs, awaitsCatchUp), cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _changeLock.Release();
        }
    }

    private async Task WaitForNodesAsync(Func<MemoryNode, string?> findWaitReason, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (Nodes.Where(static node => node.IsRunning).Select(Describe).FirstOrDefault(static text => text is not null) is { } reason)
        {
            if (Stopwatch.GetElapsedTime(startedAt) > SettleTimeout)
            {
                throw new TimeoutException($"The test cluster has not settled within {SettleTimeout.TotalSeconds} seconds. {reason}");
            }

            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }

        string? Describe(MemoryNode node) => findWaitReason(node) is { } text ? $"{node.Id}: {text}" : null;
    }

    /// <returns>Null if watches will get the events of the values that expire in a jump of the time.</returns>
    private string? FindReasonToKeepTime(MemoryNode node) =>
        HasMajority && !node.Engine.Watches.LogsExpiries ? "The node has not begun to log expiries." : null;

    /// <returns>Null if the node has settled.</returns>
    private string? FindWaitReason(MemoryNode node, long changedAtMs, bool awaitsCatchUp)
    {
        var engine = node.Engine;
        if (Nodes.FirstOrDefault(peer => engine.Admin.IsReachable(peer.Id) != peer.IsRunning) is { } misjudged)
        {
            return $"The node has not noticed that {misjudged.Id} has {(misjudged.IsRunning ? "started" : "stopped")}.";
        }

        if (!HasMajority)
        {
            return null;
        }

        if (engine.ExpiredUpToMs is not { } nowMs || nowMs < changedAtMs)
        {
            return "The node is waiting for the others to confirm the time.";
        }

        // A node that catches up waits several seconds for a stopped peer, and serves requests meanwhile.
        return awaitsCatchUp && Nodes.All(static peer => peer.IsRunning) ? engine.NotReadyReason : engine.NotServingReason;
    }
}
