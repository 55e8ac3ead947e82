using DaprDynamo.Cluster.Health;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Asks the engine whether this node can safely be stopped or lose its disk, and converts the result to the admin API's response.
/// </summary>
internal static class OkToStopReport
{
    private static readonly StopVerdict NotChecked =
        new(Safety.Unknown, [], ["The data was not compared, because the request had 'check=stop'."]);

    internal static async Task<OkToStopResponse> ReadAsync(RunningNode running, CancellationToken cancellationToken)
    {
        var report = await running.Node.Admin.CheckStopAsync(cancellationToken);
        return new OkToStopResponse { NodeId = running.Membership.SelfId, Stop = Of(report.Stop), LoseDisk = Of(report.LoseDisk) };
    }

    /// <summary>Runs only the cheap half of the check, and reports the verdict on the disk as unknown.</summary>
    internal static async Task<OkToStopResponse> ReadStopOnlyAsync(RunningNode running, CancellationToken cancellationToken)
    {
        var stop = await running.Node.Admin.CheckStopOnlyAsync(cancellationToken);
        return new OkToStopResponse { NodeId = running.Membership.SelfId, Stop = Of(stop), LoseDisk = Of(NotChecked) };
    }

    private static SafetyResponse Of(StopVerdict verdict) => new()
    {
        Verdict = ContractEnumMap<Safety, SafetyVerdict>.Of(verdict.Safety, SafetyVerdict.Unknown),
        PartitionsAtRisk = verdict.PartitionsAtRisk,
        Reasons = verdict.Reasons,
        NeedsMoreNodes = verdict.NeedsMoreNodes,
    };
}
