using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>The thresholds that both the nodes and the portal apply.</summary>
public static class ProblemLimits
{
    /// <summary>Fewer errors per minute are no fault, because one mistyped token or one timeout can cause them.</summary>
    public const int MinRepeatedErrors = 5;

    /// <summary>The share of its limit from which a resource is nearly exhausted.</summary>
    public const double NearLimitShare = 0.9;

    public static bool IsNearLimit(ResourceUsage? usage) => usage is { Limit: > 0 } && usage.Used >= NearLimitShare * usage.Limit;

    public static bool IsDiskNearlyFull(int? usedPercent) => usedPercent >= 100 * NearLimitShare;

    /// <summary>Rounds up, as <c>df</c> does. The rules for disks use this figure, so that they agree with what is shown.</summary>
    public static int DiskPercentOf(double usedBytes, double sizeBytes) =>
        (int)Math.Clamp(Math.Ceiling(100 * usedBytes / sizeBytes), 0, 100);
}
