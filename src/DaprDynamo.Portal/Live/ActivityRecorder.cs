using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Turns the nodes' cumulative statistics and the portal's errors into the time steps of <see cref="ActivityLog"/>, and records the times
/// for which a node's counts are missing. Guarded by the log's lock.
/// </summary>
/// <param name="portalErrors">The errors that the portal has returned and that no step contains yet.</param>
internal sealed class ActivityRecorder(PortalErrors portalErrors)
{
    private static readonly TimeSpan Window = ActivityLog.StepDuration * ActivityLog.MaxRetainedTimeSteps;

    private readonly SortedDictionary<string, ActivityNode> _nodes = new(StringComparer.Ordinal);
    private readonly ActivitySeries _portalSeries = new();
    private List<UnknownInterval> _closedIntervals = [];
    private ActivityCounters _portalCounters = ActivityCounters.None;
    private DateTimeOffset? _firstUpdateAt;
    private DateTimeOffset? _advancedAt;

    /// <summary>Whether <see cref="BeginUpdate"/> has been called.</summary>
    internal bool HasStarted => _firstUpdateAt is not null;

    /// <summary>Removes what is older than 15 minutes. Call it before each change.</summary>
    internal void BeginUpdate(DateTimeOffset now)
    {
        _firstUpdateAt ??= now;
        _closedIntervals.RemoveAll(interval => now - interval.To > Window);

        // Keep a node that is only unreachable. It may still serve other clients, so its counts must remain marked as unknown.
        foreach (var node in _nodes.Values.Where(node => node.HasStopped && now - node.LatestSample.At > Window).ToList())
        {
            _nodes.Remove(node.NodeId);
        }
    }

    /// <inheritdoc cref="ActivityLog.Add" path="/summary"/>
    internal void AddSample(string nodeId, ActivitySample sample)
    {
        if (_nodes.TryGetValue(nodeId, out var node))
        {
            AddNextSample(node, sample);
        }
        else
        {
            AddFirstSample(nodeId, sample);
        }
    }

    /// <inheritdoc cref="ActivityLog.RecordResources"/>
    internal void RecordResources(string nodeId, ResourceGauges resources) => _nodes.GetValueOrDefault(nodeId)?.Resources = resources;

    /// <inheritdoc cref="ActivityLog.RecordStop"/>
    internal void RecordStop(string nodeId, DateTimeOffset at)
    {
        if (_nodes.TryGetValue(nodeId, out var node))
        {
            CloseUnreportedInterval(node, at);
        }
    }

    /// <inheritdoc cref="ActivityLog.Advance"/>
    internal void Advance(DateTimeOffset at, Func<string, bool> isPolled)
    {
        foreach (var node in _nodes.Values.Where(node => !isPolled(node.NodeId)))
        {
            CloseUnreportedInterval(node, at);
        }

        var covered = at - _advancedAt;
        _advancedAt = at;
        if (covered > TimeSpan.Zero)
        {
            // An error that was relayed from an unresponsive node would wait for that node's next sample, which may never come.
            var errors = portalErrors.Collect(source => _nodes.GetValueOrDefault(source)?.IsUnresponsiveAt(at) != false);
            _portalCounters = ActivityCounters.Sum([_portalCounters, errors]);
            _portalSeries.Add(new NodeStep(NodeStep.PortalId, covered.Value.TotalSeconds, errors, ActivityGauges.None), at);
        }
    }

    /// <inheritdoc cref="ActivityLog.Read"/>
    internal ActivityWindow BuildWindow(string? nodeId, DateTimeOffset now)
    {
        var nodes = _nodes.Values.Where(node => nodeId is null || node.NodeId == nodeId).ToList();
        var includesPortal = nodeId is null or NodeStep.PortalId;
        var series = nodes.Select(node => node.Series).Concat(includesPortal ? [_portalSeries] : []);
        var open = nodes.Where(node => !node.HasStopped && node.IsUnresponsiveAt(now))
            .Select(node => node.UnreportedUntil(now) with { IsOpen = true });
        var closed = _closedIntervals.Where(interval => nodeId is null || interval.NodeId == nodeId);
        return new ActivityWindow(ActivitySeries.CombineLatestSteps(series, now), [.. nodes.Select(node => node.DescribeAt(now))])
        {
            UnknownIntervals = [.. closed.Concat(open).OrderBy(interval => interval.From)],
            PortalCounters = includesPortal ? _portalCounters : ActivityCounters.None,
        };
    }

    /// <summary>Merges the hot items in the latest samples of the responsive nodes.</summary>
    internal HotItems MergeHotItems(DateTimeOffset now) => HotItemMerger.Merge(
        _nodes.Values.Where(node => !node.IsUnresponsiveAt(now)).Select(node => node.LatestSample.Hot).OfType<HotStatsResponse>());

    /// <summary>Moves all recorded times, to follow a jump of the wall clock.</summary>
    internal void ShiftTimestamps(TimeSpan change)
    {
        _portalSeries.ShiftTimestamps(change);
        foreach (var node in _nodes.Values)
        {
            node.ShiftTimestamps(change);
        }

        _closedIntervals = _closedIntervals.ConvertAll(closed => closed with { From = closed.From + change, To = closed.To + change });
        _firstUpdateAt += change;
        _advancedAt += change;
    }

    private void AddFirstSample(string nodeId, ActivitySample sample)
    {
        var node = new ActivityNode(nodeId, sample);
        _nodes[nodeId] = node;

        // The counts of a node that started long before the portal belong to the past, and appear only in the totals.
        var start = sample.AtProcessStart;
        if (start.At >= _firstUpdateAt || sample.At - start.At <= ActivityLog.UnresponsiveAfter)
        {
            AddActivitySince(start, node);
        }
    }

    private void AddNextSample(ActivityNode node, ActivitySample sample)
    {
        var previous = node.LatestSample;
        var hasRestarted = sample.HasRestartedSince(previous);
        if (hasRestarted)
        {
            CloseUnreportedInterval(node, sample.AtProcessStart.At);
            node.RelayedErrors = ActivityCounters.None;
            node.Resources = null;
        }
        else if (node.HasStopped)
        {
            // The process was only unreachable, and this sample contains the missing counts.
            _closedIntervals.RemoveAll(interval => interval.NodeId == node.NodeId && interval.From == previous.At);
        }

        node.HasStopped = false;
        node.LatestSample = sample;
        var baseline = hasRestarted ? sample.AtProcessStart : previous;
        if (sample.At - baseline.At > Window)
        {
            // The counts of such a long gap are not added, because they would appear as recent activity.
            _closedIntervals.Add(new UnknownInterval(node.NodeId, baseline.At, sample.At));
        }

        AddActivitySince(baseline, node);
    }

    /// <summary>
    /// Adds the difference between a node's latest sample and an earlier one. After a gap in the samples, the step holds the whole gap's
    /// counts and duration, so that its totals are exact and its rates are the gap's averages.
    /// </summary>
    private void AddActivitySince(ActivitySample baseline, ActivityNode node)
    {
        var sample = node.LatestSample;
        var covered = sample.At - baseline.At;
        if (covered > Window)
        {
            return;
        }

        var relayed = portalErrors.Collect(source => source == node.NodeId);
        node.RelayedErrors = ActivityCounters.Sum([node.RelayedErrors, relayed]);
        var counters = ActivityCounters.Sum([sample.SinceStart.Since(baseline.SinceStart), relayed]);
        if (covered > TimeSpan.Zero || counters.HasActivity)
        {
            // Two samples can have the same time if the clock is coarse or was adjusted, but a rate needs a duration.
            var seconds = covered > TimeSpan.Zero ? covered.TotalSeconds : 1;
            node.Series.Add(new NodeStep(node.NodeId, seconds, counters, sample.Gauges with { Resources = node.Resources }), sample.At);
        }
    }

    private void CloseUnreportedInterval(ActivityNode node, DateTimeOffset end)
    {
        if (!node.HasStopped)
        {
            node.HasStopped = true;
            _closedIntervals.Add(node.UnreportedUntil(end));
        }
    }
}
