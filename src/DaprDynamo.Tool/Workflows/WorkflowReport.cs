using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.Tool.Workflows;

/// <summary>All that <c>workflows show</c> prints.</summary>
/// <param name="ErrorByStep">The error messages of the latest failed steps.</param>
internal sealed record WorkflowReport(
    WorkflowSummary Summary, WorkflowFollower Instance, IReadOnlyDictionary<WorkflowStep, string> ErrorByStep)
{
    private const int MaxErrors = 20;
    private const int MaxErrorLength = 1000;

    /// <returns>Null if there is no such instance.</returns>
    internal static async Task<WorkflowReport?> ReadAsync(
        WorkflowReader reader, WorkflowId id, Action<string> onProgress, CancellationToken cancellationToken)
    {
        var instance = new WorkflowFollower(reader, id, maxTextLength: int.MaxValue);
        await instance.RefreshAsync(
            () => onProgress($"Read {instance.Timeline.EventCount:N0} of {instance.Summary?.HistoryLength:N0} events"), cancellationToken);
        if (instance.Summary is not { } summary)
        {
            return null;
        }

        var errorByStep = new Dictionary<WorkflowStep, string>();
        foreach (var step in instance.Timeline.Steps.Where(step => step.State == StepState.Failed).TakeLast(MaxErrors))
        {
            if (await reader.ReadStepAsync(summary, step, MaxErrorLength, cancellationToken) is [_, { Failure: { } failure }])
            {
                errorByStep[step] = $"{failure.Type}: {failure.Message}";
            }
        }

        return new(summary, instance, errorByStep);
    }
}
