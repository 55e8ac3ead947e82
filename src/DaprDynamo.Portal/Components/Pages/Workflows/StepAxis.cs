using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Portal.Components.Charts;

namespace DaprDynamo.Portal.Components.Pages.Workflows;

/// <summary>The time axis of some steps. It counts in the unit that suits its length, so that its ticks are round numbers.</summary>
/// <param name="Origin">The time at the left edge.</param>
internal sealed record StepAxis(DateTimeOffset Origin, TimeSpan Unit, ChartScale Scale)
{
    private const double PaddingFactor = 1.03;
    private const int TickCount = 4;

    private static readonly TimeSpan[] Units =
        [TimeSpan.FromDays(1), TimeSpan.FromHours(1), TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(1)];

    /// <param name="isWholeTimeline">Whether the axis spans the whole execution, instead of only these steps.</param>
    internal static StepAxis Of(WorkflowSummary summary, IEnumerable<WorkflowStep> steps, bool isWholeTimeline, DateTimeOffset now)
    {
        var times = steps.SelectMany(step => new[] { step.StartedAt, step.LastsUntil(now) })
            .Concat(isWholeTimeline ? [summary.StartedAt, summary.End?.At] : [])
            .ToList();
        var origin = times.Min() ?? now;
        var length = (times.Max() ?? now) - origin;
        var unit = Units.FirstOrDefault(candidate => length >= TickCount * candidate, Units[^1]);
        return new(origin, unit, ChartScale.FromZeroToExactMax(Math.Max(length / unit * PaddingFactor, TickCount), TickCount));
    }

    /// <summary>Returns a time's value on the scale. An unknown time is placed at the left edge.</summary>
    internal double ValueOf(DateTimeOffset? at) => ((at ?? Origin) - Origin) / Unit;

    internal string FormatTick(double value) => value == 0 ? "0" : WorkflowWording.Of(value * Unit);
}
