namespace DaprDynamo.Portal.Live;

/// <summary>The retained time steps of one source: a node or the portal. Guarded by the lock of <see cref="ActivityLog"/>.</summary>
internal sealed class ActivitySeries
{
    private LinkedList<(long Index, NodeStep Step)> _steps = [];

    /// <summary>Combines several series into the consecutive steps of the 15 minutes that end at <paramref name="now"/>.</summary>
    internal static IReadOnlyList<ActivityStep> CombineLatestSteps(IEnumerable<ActivitySeries> series, DateTimeOffset now)
    {
        var firstIndex = StepIndexOf(now) - ActivityLog.MaxRetainedTimeSteps + 1;
        var byIndex = series.SelectMany(static each => each._steps).ToLookup(static step => step.Index, static step => step.Step);
        return
        [
            .. Enumerable.Range(0, ActivityLog.MaxRetainedTimeSteps).Select(position => firstIndex + position)
                .Select(index => new ActivityStep(new(index * ActivityLog.StepDuration.Ticks, TimeSpan.Zero), [.. byIndex[index]])),
        ];
    }

    /// <summary>Adds activity to the step that contains <paramref name="at"/>, or to the latest step if that is later.</summary>
    internal void Add(NodeStep activity, DateTimeOffset at)
    {
        var index = StepIndexOf(at);
        if (_steps.Last is not { } latest || latest.Value.Index < index)
        {
            _steps.AddLast((index, activity));
        }
        else
        {
            latest.Value = (latest.Value.Index, NodeStep.Merge([latest.Value.Step, activity]));
        }

        while (_steps.First!.Value.Index <= index - ActivityLog.MaxRetainedTimeSteps)
        {
            _steps.RemoveFirst();
        }
    }

    /// <summary>Moves all steps in time, to follow a jump of the wall clock.</summary>
    internal void ShiftTimestamps(TimeSpan change)
    {
        var stepCount = (long)Math.Round(change / ActivityLog.StepDuration);
        _steps = new(_steps.Select(existing => (existing.Index + stepCount, existing.Step)));
    }

    private static long StepIndexOf(DateTimeOffset at) => at.UtcTicks / ActivityLog.StepDuration.Ticks;
}
