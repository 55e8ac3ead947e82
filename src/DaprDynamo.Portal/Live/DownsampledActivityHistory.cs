namespace DaprDynamo.Portal.Live;

/// <summary>
/// The time series of all activity since the first sample. To bound memory, it merges adjacent steps and doubles the step duration whenever
/// it is full. Guarded by the lock of <see cref="ActivityLog"/>.
/// </summary>
internal sealed class DownsampledActivityHistory
{
    /// <summary>
    /// The maximum number of time steps in the history. When it is full, adjacent steps are merged, which halves their number.
    /// </summary>
    internal const int MaxSteps = 240;

    private SortedDictionary<long, List<NodeStep>> _steps = [];
    private long _firstStepIndex = long.MaxValue;

    /// <summary>The current duration of one step.</summary>
    internal TimeSpan StepDuration { get; private set; } = ActivityLog.StepDuration;

    /// <summary>Adds a node's activity to the step that contains <paramref name="at"/>.</summary>
    internal void Add(NodeStep activity, DateTimeOffset at)
    {
        var index = at.UtcTicks / StepDuration.Ticks;
        _firstStepIndex = Math.Min(_firstStepIndex, index);
        MergeIntoTimeBucket(_steps, index, activity);
        while (index - _firstStepIndex >= MaxSteps)
        {
            var downsampled = new SortedDictionary<long, List<NodeStep>>();
            foreach (var (oldIndex, nodes) in _steps)
            {
                nodes.ForEach(node => MergeIntoTimeBucket(downsampled, oldIndex / 2, node));
            }

            _steps = downsampled;
            _firstStepIndex = _firstStepIndex / 2;
            index = index / 2;
            StepDuration = StepDuration * 2;
        }
    }

    /// <summary>Moves the whole history forward or backward in time, to follow a jump of the wall clock.</summary>
    internal void ShiftTimestamps(TimeSpan change)
    {
        if (_steps.Count > 0)
        {
            var steps = (long)Math.Round(change / StepDuration);
            _steps = new(_steps.ToDictionary(step => step.Key + steps, step => step.Value));
            _firstStepIndex = _firstStepIndex + steps;
        }
    }

    /// <summary>Returns the recorded activity as consecutive time steps up to the current time, oldest first.</summary>
    /// <param name="nodeId">The node's ID; null for all nodes.</param>
    /// <param name="now">The current time.</param>
    internal IReadOnlyList<ActivityStep> Read(string? nodeId, DateTimeOffset now)
    {
        var last = now.UtcTicks / StepDuration.Ticks;
        var steps = new List<ActivityStep>();
        for (var index = Math.Max(Math.Min(_firstStepIndex, last), last - MaxSteps + 1); index <= last; index++)
        {
            IReadOnlyList<NodeStep> nodes = _steps.TryGetValue(index, out var existing)
                ? [.. existing.Where(node => nodeId is null || node.NodeId == nodeId)]
                : [];
            steps.Add(new ActivityStep(new DateTimeOffset(index * StepDuration.Ticks, TimeSpan.Zero), nodes));
        }

        return steps;
    }

    private static void MergeIntoTimeBucket(SortedDictionary<long, List<NodeStep>> steps, long index, NodeStep activity)
    {
        if (!steps.TryGetValue(index, out var nodes))
        {
            nodes = [];
            steps[index] = nodes;
        }

        var position = nodes.FindIndex(node => node.NodeId == activity.NodeId);
        if (position < 0)
        {
            nodes.Add(activity);
        }
        else
        {
            nodes[position] = nodes[position].MergeWith(activity);
        }
    }
}
