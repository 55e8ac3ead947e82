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

    public static bool IsDiskNearlyFull(MemberResponse member) => member?.DiskUsedPercent >= 100 * NearLimitShare;

    /// <summary>Rounds down, so that a percentage is near its limit only if the exact share is.</summary>
    public static int PercentOf(double used, double limit) => (int)Math.Clamp(100 * used / limit, 0, 100);
}
