using System.Globalization;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Workflows;

/// <summary>Formats workflows as text. The columns have fixed widths, so that a list can be printed while it is read.</summary>
internal static class WorkflowText
{
    private const int MaxPayloadLength = 2000;

    internal static string ListHeader { get; } = ToListLine("STATUS", "STARTED", "DURATION", "APP", "NAME", "ID");

    internal static string ToListLine(WorkflowSummary summary, DateTimeOffset now) => ToListLine(
        WorkflowJson.NameOf(summary.Status),
        Format(summary.StartedAt),
        Format(summary.DurationAt(now)),
        summary.Id.App.AppId,
        summary.Name,
        KeyText.Format(summary.Id.InstanceId));

    internal static string Describe(WorkflowReport report, DateTimeOffset now)
    {
        var facts = ListFacts(report, now).Where(fact => !string.IsNullOrEmpty(fact.Text)).Select(fact => $"{fact.Label,-14} {fact.Text}");
        var steps = report.Instance.Timeline.Steps.Select(step => ToStepLine(report, step, now)).ToList();
        var lines = steps.Count == 0 ? facts : [.. facts, "", ToStepLine("STATE", "STARTED", "DURATION", "STEP"), .. steps];
        return string.Join('\n', lines.Select(PlainText.EscapeControlCharacters));
    }

    private static IEnumerable<(string Label, string? Text)> ListFacts(WorkflowReport report, DateTimeOffset now)
    {
        var summary = report.Summary;
        yield return ("ID", KeyText.Format(summary.Id.InstanceId));
        yield return ("Name", summary.Name);
        yield return ("Application", $"{summary.Id.App.AppId}, in the namespace {summary.Id.App.Namespace}");
        yield return ("Parent", summary.Parent is { } parent ? KeyText.Format(parent.InstanceId) : null);
        yield return ("Status", WorkflowJson.NameOf(summary.Status));
        foreach (var wait in report.Instance.Waits)
        {
            yield return ("Waits for", wait.Until is null ? wait.Text : $"{wait.Text}, until {Format(wait.Until)}");
        }

        yield return ("Started", Format(summary.StartedAt) + (summary.HasContinuedAsNew ? ", when it last continued as new" : ""));
        yield return ("Duration", Format(summary.DurationAt(now)));
        yield return ("Input", Format(summary.Start?.Payload));
        yield return ("Custom status", Format(report.Instance.CustomStatus));
        yield return ("Output", Format(summary.End?.Payload));
        for (var failure = summary.End?.Failure; failure is not null; failure = failure.Cause)
        {
            yield return (
                ReferenceEquals(failure, summary.End!.Failure) ? "Failure" : "Caused by", $"{failure.Type}: {Format(failure.Message)}");
        }
    }

    private static string ToListLine(string status, string started, string duration, string app, string name, string id) =>
        PlainText.EscapeControlCharacters($"{status,-10}  {started,-20}  {duration,11}  {app,-12}  {name,-24}  {id}");

    private static string ToStepLine(WorkflowReport report, WorkflowStep step, DateTimeOffset now)
    {
        var child = step.Child is { } related ? $"({KeyText.Format(related.InstanceId)})" : null;
        var error = report.ErrorByStep.TryGetValue(step, out var message) ? $"- {message}" : null;
        string?[] words = [WorkflowWording.Of(step.Kind), step.Name, child, error];
        return ToStepLine(
            WorkflowWording.Of(step.State),
            Format(step.StartedAt),
            Format(step.LastsUntil(now) - step.StartedAt),
            string.Join(' ', words.Where(word => !string.IsNullOrEmpty(word))));
    }

    private static string ToStepLine(string state, string started, string duration, string step) =>
        $"{state,-10}  {started,-20}  {duration,11}  {step}";

    private static string Format(DateTimeOffset? at) => at?.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? "-";

    private static string Format(TimeSpan? duration) => duration is { } known ? WorkflowWording.Of(known) : "-";

    private static string? Format(Payload? payload) => payload is { Length: > MaxPayloadLength }
        ? $"{Backup.Text.TextExcerpt.Of(payload.Text, 0, MaxPayloadLength)} (--json prints all of it)"
        : payload?.Text;
}
