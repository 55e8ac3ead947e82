using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Workflows;

namespace DaprDynamo.Portal.Components.Pages.Workflows;

internal static class WorkflowLabels
{
    internal static Tone ToneOf(WorkflowStatus status) => status switch
    {
        WorkflowStatus.Completed => Tone.Good,
        WorkflowStatus.Running or WorkflowStatus.Unfinished or WorkflowStatus.ContinuedAsNew => Tone.Busy,
        WorkflowStatus.Suspended or WorkflowStatus.Stalled => Tone.Warn,
        WorkflowStatus.Failed or WorkflowStatus.Unreadable => Tone.Bad,
        _ => Tone.Unknown,
    };

    internal static Tone ToneOf(StepState state) => state switch
    {
        StepState.Completed => Tone.Good,
        StepState.Open => Tone.Busy,
        StepState.TimedOut => Tone.Warn,
        StepState.Failed => Tone.Bad,
        _ => Tone.Unknown,
    };

    internal static string Of(WorkflowApp app) =>
        app.Namespace == WorkflowUrls.DefaultNamespace ? app.AppId : $"{app.AppId} ({app.Namespace})";

    internal static string Of(TimeSpan? duration) => duration is { } known ? WorkflowWording.Of(known) : "";
}
