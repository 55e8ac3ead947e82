using DaprDynamo.DaprState.Events;
using static System.FormattableString;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>The words that the portal and the tool share.</summary>
public static class WorkflowWording
{
    public static string Of(WorkflowStatus status) => status switch
    {
        WorkflowStatus.ContinuedAsNew => "Continued as new",
        WorkflowStatus.Unfinished => "Running or suspended",
        _ => $"{status}",
    };

    public static string Of(StepKind kind) => kind switch
    {
        StepKind.Activity => "activity",
        StepKind.Child => "child workflow",
        StepKind.Timer => "timer",
        StepKind.Retry => "retry delay",
        StepKind.Event => "event",
        StepKind.SentEvent => "sent event",
        StepKind.Suspension => "suspension",
        StepKind.Stall => "stall",
        StepKind.Termination => "termination",
        StepKind.UnknownEvent => "unknown event",
        _ => "unreadable event",
    };

    public static string Of(StepState state) => state switch
    {
        StepState.Open => "waiting",
        StepState.Completed => "completed",
        StepState.Failed => "failed",
        StepState.TimedOut => "timed out",
        _ => "abandoned",
    };

    /// <summary>Formats a duration, such as <c>250 ms</c> or <c>2 d 4 h</c>. A negative one counts as zero.</summary>
    public static string Of(TimeSpan duration) => duration switch
    {
        { TotalSeconds: < 1 } => Invariant($"{Math.Max(0, Math.Floor(duration.TotalMilliseconds)):0} ms"),
        { TotalSeconds: < 10 } => Invariant($"{duration.TotalSeconds:0.#} s"),
        { TotalMinutes: < 1 } => Invariant($"{duration.Seconds} s"),
        { TotalHours: < 1 } => InUnits(duration.Minutes, "min", duration.Seconds, "s"),
        { TotalDays: < 1 } => InUnits(duration.Hours, "h", duration.Minutes, "min"),
        _ => InUnits(duration.Days, "d", duration.Hours, "h"),
    };

    private static string InUnits(int major, string majorUnit, int minor, string minorUnit) =>
        minor == 0 ? Invariant($"{major} {majorUnit}") : Invariant($"{major} {majorUnit} {minor} {minorUnit}");
}
