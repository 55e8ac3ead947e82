using DaprDynamo.Client;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Reads the diagnostics of all nodes every few seconds, and notifies the open pages. The nodes are read in rounds, so that the
/// latency matrix has figures of the same age. A round waits only briefly for a late node, whose request continues on its own.
/// </summary>
public sealed class DiagnosticsPoller(LiveCluster cluster, DaprDynamoAdminClient api, ActivityLog activity, TimeProvider time)
    : IPollSource, IChangeSource
{
    /// <summary>The time between two rounds. A node that has not responded by the end of a round counts as timed out.</summary>
    internal static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>How long a late node can delay the reports of the other nodes.</summary>
    internal static readonly TimeSpan MaxDelayByLateNode = TimeSpan.FromSeconds(1);

    private readonly ChangeNotifier _subscribers = new();
    private Dictionary<string, Task<NodeReport>> _latestReads = new(StringComparer.Ordinal);
    private volatile ClusterDiagnostics _current = ClusterDiagnostics.Empty;
    private volatile KeyScope _scopeOfReports = cluster.Current.Scope;

    /// <summary>The latest diagnostics; none if the portal's scope has changed since they were read, because warnings name keys.</summary>
    public ClusterDiagnostics Current => _scopeOfReports.Equals(cluster.Current.Scope) ? _current : ClusterDiagnostics.Empty;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    IEnumerable<PollJob> IPollSource.ListJobs() =>
    [
        new("read the nodes' diagnostics", PollAsync)
        {
            Inputs = (cluster.Current.Nodes.Count, cluster.Current.Scope),
            OnFailure = () => Publish(ClusterDiagnostics.Empty),
        },
    ];

    /// <summary>Runs one round, which takes <see cref="PollInterval"/> at most, and returns the time until the next one.</summary>
    internal async Task<TimeSpan> PollAsync(CancellationToken cancellationToken)
    {
        DiscardReportsOfOtherScope();
        var startedAt = time.GetTimestamp();
        var earlyDeadline = Task.Delay(MaxDelayByLateNode, time, cancellationToken);
        var roundDeadline = Task.Delay(PollInterval, time, cancellationToken);
        _latestReads = cluster.Current.Nodes.ToDictionary(
            node => node.Key, node => StartOrContinueRead(node.Value, cancellationToken), StringComparer.Ordinal);
        var allReads = Task.WhenAll(_latestReads.Values);

        await Task.WhenAny(allReads, earlyDeadline);
        var (reports, lateIds) = await CollectAsync(cancellationToken);
        Publish(_current.With(reports, lateIds));
        if (lateIds.Count > 0)
        {
            await Task.WhenAny(allReads, roundDeadline);
            (reports, lateIds) = await CollectAsync(cancellationToken);
            Publish(_current.With(reports.Concat(lateIds.Select(CreateTimeoutReport)), lateIds: []));
        }

        return TimeSpan.FromTicks(Math.Max(0, (PollInterval - time.GetElapsedTime(startedAt)).Ticks));
    }

    private void DiscardReportsOfOtherScope()
    {
        var scope = cluster.Current.Scope;
        if (!scope.Equals(_scopeOfReports))
        {
            _latestReads.Clear();
            _current = ClusterDiagnostics.Empty;
            _scopeOfReports = scope;
        }
    }

    private Task<NodeReport> StartOrContinueRead(NodeSnapshot node, CancellationToken cancellationToken) =>
        _latestReads.GetValueOrDefault(node.Address.Name) is { IsCompleted: false } late ? late : ReadAsync(node, cancellationToken);

    /// <summary>Returns the reports that have arrived, and the IDs of the nodes whose requests are still in flight.</summary>
    private async Task<(NodeReport[] Reports, List<string> LateIds)> CollectAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var readsByCompletion = _latestReads.ToLookup(read => read.Value.IsCompleted);
        var reports = await Task.WhenAll(readsByCompletion[true].Select(read => read.Value));
        return (reports, [.. readsByCompletion[false].Select(read => read.Key)]);
    }

    // Reuses an earlier timeout, so that the message does not alternate with that of the request's own timeout.
    private NodeReport CreateTimeoutReport(string nodeId) => _current.ReportOf(nodeId) is { Failure: ReportFailure.TimedOut } earlier
        ? earlier
        : new NodeReport(nodeId, Diagnostics: null, ReportFailure.TimedOut, $"{nodeId} has not responded to the portal in time.");

    private void Publish(ClusterDiagnostics next)
    {
        _current = next;
        _subscribers.Notify();
    }

    private async Task<NodeReport> ReadAsync(NodeSnapshot node, CancellationToken cancellationToken)
    {
        var nodeId = node.Address.Name;
        try
        {
            var diagnostics = await api.ReadDiagnosticsAsync(node.Address, cancellationToken);
            activity.RecordResources(nodeId, ResourceGauges.Of(diagnostics));
            return new NodeReport(nodeId, diagnostics);
        }
        catch (DaprDynamoException failure)
        {
            var cause = ReportFailures.Classify(failure, failure.Status, failure.ProblemType);
            return new NodeReport(nodeId, Diagnostics: null, cause, failure.Message);
        }
    }
}
