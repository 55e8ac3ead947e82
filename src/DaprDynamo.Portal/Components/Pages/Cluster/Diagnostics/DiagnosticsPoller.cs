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
        var reports = await Task.WhenAll(cluster.Current.Nodes.Values.Select(node => ReadAsync(node, cancellationToken)));
        var next = _current.With(reports);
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
            try
            {
                await PollAsync(stoppingToken);
            }
#pragma warning disable CA1031 // Logged and retried, so that an unexpected response cannot stop the portal.
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                logger.LogError(failure, "Failed to process the nodes' diagnostics; retrying");
            }
#pragma warning restore CA1031

            await Task.Delay(_current.Reports.Count == 0 ? IntervalWithoutNodes : PollInterval, time, stoppingToken);
        }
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
