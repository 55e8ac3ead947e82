using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Reads the diagnostics of all nodes every few seconds, and notifies the open pages of material changes. The nodes are read in rounds,
/// because the rules compare reports of the same age. A round waits only briefly for a late node, whose request continues on its own.
/// </summary>
public sealed class DiagnosticsPoller(LiveCluster cluster, DaprDynamoAdminClient api, TimeProvider time, ILogger<DiagnosticsPoller> logger)
    : BackgroundService, IChangeSource
{
    /// <summary>The time between two rounds. A node that has not responded by the end of a round counts as timed out.</summary>
    internal static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>How long a late node can delay the reports of the other nodes.</summary>
    internal static readonly TimeSpan MaxDelayByLateNode = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan IntervalWithoutNodes = TimeSpan.FromSeconds(1);

    private readonly ChangeNotifier _subscribers = new();
    private Dictionary<string, Read> _latestReads = new(StringComparer.Ordinal);
    private volatile ClusterDiagnostics _current = ClusterDiagnostics.Empty;

    /// <summary>The latest diagnostics.</summary>
    public ClusterDiagnostics Current => _current;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Runs one round, which takes <see cref="PollInterval"/> at most. Calls must not overlap.</summary>
    internal async Task PollAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RunRoundAsync(cancellationToken);
        }
#pragma warning disable CA1031 // Logged and retried, so that an unexpected response cannot stop the portal.
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // Discard the reports, so that pages do not show old figures as new.
            logger.LogError(failure, "Failed to process the nodes' diagnostics; retrying");
            Publish(ClusterDiagnostics.Empty);
        }
#pragma warning restore CA1031
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var nextRound = Task.Delay(cluster.Current.Nodes.IsEmpty ? IntervalWithoutNodes : PollInterval, time, stoppingToken);
            await PollAsync(stoppingToken);
            await nextRound;
        }
    }

    private async Task RunRoundAsync(CancellationToken cancellationToken)
    {
        var earlyDeadline = Task.Delay(MaxDelayByLateNode, time, cancellationToken);
        var roundDeadline = Task.Delay(PollInterval, time, cancellationToken);
        _latestReads = cluster.Current.Nodes.ToDictionary(
            node => node.Key, node => StartOrContinueRead(node.Value, cancellationToken), StringComparer.Ordinal);
        var allReads = Task.WhenAll(_latestReads.Values.Select(read => read.Report));

        await Task.WhenAny(allReads, earlyDeadline);
        var (reports, lateIds) = await CollectAsync(cancellationToken);
        Publish(_current.With(reports, lateIds));
        if (lateIds.Count > 0)
        {
            await Task.WhenAny(allReads, roundDeadline);
            (reports, lateIds) = await CollectAsync(cancellationToken);
            Publish(_current.With(reports.Concat(lateIds.Select(CreateTimeoutReport)), lateIds: []));
        }
    }

    private Read StartOrContinueRead(NodeSnapshot node, CancellationToken cancellationToken)
    {
        var latest = _latestReads.GetValueOrDefault(node.Address.Name);
        if (latest is { Report.IsCompleted: false })
        {
            return latest;
        }

        var session = NodeSession.Of(node);
        var isStillOldRelease = latest?.Session == session
            && latest.Report is { IsCompletedSuccessfully: true, Result.Failure: ReportFailure.Unsupported };
        return isStillOldRelease ? latest! : new Read(session, ReadAsync(node.Address, cancellationToken));
    }

    /// <summary>Returns the reports that have arrived, and the IDs of the nodes whose requests are still in flight.</summary>
    private async Task<(NodeReport[] Reports, List<string> LateIds)> CollectAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var readsByCompletion = _latestReads.ToLookup(read => read.Value.Report.IsCompleted);
        var reports = await Task.WhenAll(readsByCompletion[true].Select(read => read.Value.Report));
        return (reports, [.. readsByCompletion[false].Select(read => read.Key)]);
    }

    // Reuses an earlier timeout, so that the message does not alternate with that of the request's own timeout.
    private NodeReport CreateTimeoutReport(string nodeId) => _current.ReportOf(nodeId) is { Failure: ReportFailure.TimedOut } earlier
        ? earlier
        : new NodeReport(nodeId, Diagnostics: null, ReportFailure.TimedOut, $"{nodeId} has not responded to the portal in time.");

    private void Publish(ClusterDiagnostics next)
    {
        if (!ReferenceEquals(next, _current))
        {
            _current = next;
            _subscribers.Notify();
        }
    }

    private async Task<NodeReport> ReadAsync(NodeAddress node, CancellationToken cancellationToken)
    {
        try
        {
            return new NodeReport(node.Name, await api.ReadDiagnosticsAsync(node, cancellationToken));
        }
        catch (DaprDynamoException failure) when (failure.Status == HttpStatusCode.NotFound)
        {
            return new NodeReport(node.Name, Diagnostics: null, ReportFailure.Unsupported);
        }
        catch (DaprDynamoException failure)
        {
            return new NodeReport(node.Name, Diagnostics: null, ReportFailures.Classify(failure), failure.Message);
        }
    }

    private sealed record Read(NodeSession Session, Task<NodeReport> Report);
}
