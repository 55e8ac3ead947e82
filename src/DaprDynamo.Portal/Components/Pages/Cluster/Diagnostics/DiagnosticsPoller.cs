using System.Collections.Concurrent;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>Reads the diagnostics of all nodes every few seconds, and notifies the open pages of material changes.</summary>
public sealed class DiagnosticsPoller(LiveCluster cluster, DaprDynamoAdminClient api, TimeProvider time, ILogger<DiagnosticsPoller> logger)
    : BackgroundService, IChangeSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IntervalWithoutNodes = TimeSpan.FromSeconds(1);

    private readonly ChangeNotifier _subscribers = new();

    // The nodes that have no diagnostics. Each is polled again only after a restart or an upgrade, because it logs every 404.
    private readonly ConcurrentDictionary<string, (DateTimeOffset FeedSince, string? Version)> _oldNodes = new(StringComparer.Ordinal);
    private volatile ClusterDiagnostics _current = ClusterDiagnostics.Empty;

    /// <summary>The latest diagnostics.</summary>
    public ClusterDiagnostics Current => _current;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Polls all nodes once. Calls must not overlap.</summary>
    internal async Task PollAsync(CancellationToken cancellationToken)
    {
        var next = await ReadAllAsync(cancellationToken);
        if (!ReferenceEquals(next, _current))
        {
            _current = next;
            _subscribers.Notify();
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var hasNodes = !cluster.Current.Nodes.IsEmpty;
            await PollAsync(stoppingToken);
            await Task.Delay(hasNodes ? PollInterval : IntervalWithoutNodes, time, stoppingToken);
        }
    }

    /// <summary>Returns the next snapshot. It is empty after an unexpected failure, so that pages do not show old figures as new.</summary>
    private async Task<ClusterDiagnostics> ReadAllAsync(CancellationToken cancellationToken)
    {
        try
        {
            return _current.With(await Task.WhenAll(cluster.Current.Nodes.Values.Select(node => ReadAsync(node, cancellationToken))));
        }
#pragma warning disable CA1031 // Logged and retried, so that an unexpected response cannot stop the portal.
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogError(failure, "Failed to process the nodes' diagnostics; retrying");
            return ClusterDiagnostics.Empty;
        }
#pragma warning restore CA1031
    }

    private async Task<NodeReport> ReadAsync(NodeSnapshot node, CancellationToken cancellationToken)
    {
        var nodeId = node.Address.Name;
        var session = (node.FeedSince, node.Stats?.Version);
        if (_oldNodes.TryGetValue(nodeId, out var oldSession) && oldSession == session)
        {
            return new NodeReport(nodeId, Diagnostics: null, ReportFailure.Unsupported);
        }

        try
        {
            return new NodeReport(nodeId, await api.ReadDiagnosticsAsync(node.Address, cancellationToken));
        }
        catch (DaprDynamoException failure) when (failure.Status == HttpStatusCode.NotFound)
        {
            _oldNodes[nodeId] = session;
            return new NodeReport(nodeId, Diagnostics: null, ReportFailure.Unsupported);
        }
        catch (DaprDynamoException failure)
        {
            return new NodeReport(nodeId, Diagnostics: null, ReportFailures.Classify(failure), failure.Message);
        }
    }
}
