using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Restarts;

namespace DaprDynamo.Portal.Components.Pages.Restart;

/// <summary>The words and severities with which the stages of a rolling restart are displayed.</summary>
internal static class RestartLabels
{
    internal static Tone ToneOf(NodeRestart node) => node switch
    {
        { Stage: RestartStage.Skipped or RestartStage.Blocked } => Tone.Warn,
        { IsOverdue: true } or { Stage: RestartStage.MayStop, CanAcceptRisk: true } => Tone.Warn,
        { Stage: RestartStage.Done } => Tone.Good,
        { Stage: RestartStage.Queued } => Tone.Unknown,
        _ => Tone.Busy,
    };

    internal static string LabelOf(NodeRestart node) => node.Stage switch
    {
        RestartStage.Blocked => "Do not stop yet",
        RestartStage.MayStop => "Ready to restart",
        RestartStage.Down => "Not responding",
        RestartStage.CatchingUp => "Catching up",
        RestartStage.Done => "Restarted",
        RestartStage.Skipped => node.Reason,
        _ => "Queued",
    };

    internal static string Summarize(RollingRestart restart)
    {
        var count = $"{restart.RestartedCount} of {DisplayFormat.Count(restart.Nodes.Count, "node")} restarted";
        return restart.Outcome switch
        {
            null => count,
            RestartOutcome.Done => $"Done: {count}",
            RestartOutcome.Cancelled => $"Cancelled: {count}",
            _ => $"Timed out: {count}",
        };
    }
}
