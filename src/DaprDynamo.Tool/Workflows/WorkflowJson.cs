using System.Text.Json;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.Tool.Workflows;

/// <summary>An instance, as <c>workflows list --json</c> prints it.</summary>
internal class WorkflowJson(WorkflowSummary summary, DateTimeOffset now)
{
    public string App => summary.Id.App.AppId;

    public string Namespace => summary.Id.App.Namespace;

    public string Id => summary.Id.InstanceId;

    public string? Name => summary.Start?.Name;

    public string Status => NameOf(summary.Status);

    public DateTimeOffset? StartedAt => summary.StartedAt;

    public DateTimeOffset? EndedAt => summary.End?.At;

    public long? DurationMs => (long?)summary.DurationAt(now)?.TotalMilliseconds;

    public bool ContinuedAsNew => summary.HasContinuedAsNew;

    public object? Parent => ToJson(summary.Parent);

    internal static string NameOf<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.CamelCase.ConvertName(value.ToString());

    protected static object? ToJson(WorkflowId? id) =>
        id is null ? null : new { app = id.App.AppId, @namespace = id.App.Namespace, id = id.InstanceId };
}

/// <summary>An instance, as <c>workflows show --json</c> prints it.</summary>
internal sealed class WorkflowDetailsJson(WorkflowReport report, DateTimeOffset now) : WorkflowJson(report.Summary, now)
{
    public string? Input => report.Summary.Start?.Payload?.Text;

    public string? Output => report.Summary.End?.Payload?.Text;

    public string? CustomStatus => report.Instance.CustomStatus?.Text;

    public object? Failure => ToJson(report.Summary.End?.Failure);

    public IReadOnlyList<WorkflowWait> WaitsFor => report.Instance.Waits;

    public string? Warning => report.Instance.Warning;

    public int Events => report.Summary.HistoryLength;

    public IEnumerable<object> Steps => report.Instance.Timeline.Steps.Select(step => new
    {
        Kind = NameOf(step.Kind),
        step.Name,
        State = NameOf(step.State),
        step.StartedAt,
        step.EndedAt,
        step.DueAt,
        Child = ToJson(step.Child is { } child ? report.Summary.Resolve(child) : null),
        Error = report.ErrorByStep.GetValueOrDefault(step),
        step.FirstEvent,
        step.LastEvent,
    });

    private static object? ToJson(WorkflowFailure? failure) => failure is null
        ? null
        : new { failure.Type, Message = failure.Message.Text, StackTrace = failure.StackTrace?.Text, Cause = ToJson(failure.Cause) };
}
