namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>
/// Maps the time slider's steps to ages. A step is at most one second near the present and grows with the age, so that one slider covers
/// both the last minute and a whole day.
/// </summary>
/// <param name="Range">The age of the last step.</param>
public sealed record TimeScale(TimeSpan Range)
{
    /// <summary>The number of steps between the present and the oldest time.</summary>
    public const int StepCount = 600;

    /// <summary>Returns the age at a number of steps before the present. A step out of range counts as the nearest valid one.</summary>
    public TimeSpan AgeAt(long step)
    {
        var share = (double)Math.Clamp(step, 0, StepCount) / StepCount;
        var linearSeconds = Math.Min(Range.TotalSeconds, StepCount);
        return TimeSpan.FromSeconds((linearSeconds * share) + ((Range.TotalSeconds - linearSeconds) * Math.Pow(share, 3)));
    }

    /// <summary>Returns the step that is closest to an age.</summary>
    public int StepAt(TimeSpan age) => Enumerable.Range(0, StepCount + 1).MinBy(step => (AgeAt(step) - age).Duration());
}
