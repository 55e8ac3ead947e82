using DaprDynamo.DaprState.Reading;
using Xunit;

namespace DaprDynamo.TestKit.Workflows;

public static class WorkflowAssertions
{
    /// <summary>Asserts that the list and the details of each instance say what Dapr's API has reported.</summary>
    public static async Task MatchDaprAsync(IStateSource source, IReadOnlyList<ReportedWorkflow> reports)
    {
        ArgumentNullException.ThrowIfNull(reports);
        var rows = await new WorkflowScanner(source).ScanAsync(new(), after: "", default).SelectMany(step => step.Matches).ToListAsync();
        foreach (var report in reports)
        {
            var row = rows.Single(listed => listed.Id.InstanceId == report.Id);
            Assert.Equal((report.Id, report.Name, report.Status), (row.Id.InstanceId, row.Name, $"{row.Status}".ToUpperInvariant()));

            var instance = new WorkflowFollower(new(source), row.Id, int.MaxValue);
            await instance.RefreshAsync(onProgress: null, default);
            var summary = instance.Summary!;
            var read = new ReportedWorkflow(
                report.Id,
                summary.Name,
                $"{summary.Status}".ToUpperInvariant(),
                summary.Start?.Payload?.Text,
                summary.End?.Payload?.Text,
                instance.CustomStatus?.Text,
                summary.End?.Failure?.Message.Text);
            Assert.Equal(report, read);
            Assert.Null(instance.Warning);
        }
    }
}
