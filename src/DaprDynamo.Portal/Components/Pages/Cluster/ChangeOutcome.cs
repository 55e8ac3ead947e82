namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>How a tracked ring change finished.</summary>
public enum ChangeOutcome
{
    /// <summary>The change completed.</summary>
    Done,

    /// <summary>The user cancelled the change before it started.</summary>
    Cancelled,

    /// <summary>The change did not start within its timeout.</summary>
    FailedToStart,

    /// <summary>The node no longer leaves: an operator cancelled the leave, or a restart discarded the waiting request.</summary>
    LeaveCancelled,
}

internal static class ChangeOutcomeExtensions
{
    /// <summary>Returns the outcome's text in the audit log and in the wizard.</summary>
    internal static string Describe(this ChangeOutcome outcome) => outcome switch
    {
        ChangeOutcome.Done => "done",
        ChangeOutcome.Cancelled => "cancelled before it started",
        ChangeOutcome.FailedToStart => "failed to start",
        ChangeOutcome.LeaveCancelled => "cancelled",
    };
}
