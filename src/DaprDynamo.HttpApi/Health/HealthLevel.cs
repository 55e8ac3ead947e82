namespace DaprDynamo.HttpApi.Health;

/// <summary>The overall health of the cluster, ordered from best to worst.</summary>
public enum HealthLevel
{
    /// <summary>Every member has published its problems, and none is more than informative.</summary>
    Healthy,

    /// <summary>The cluster serves clients, but has a fault or pending work.</summary>
    Degraded,

    /// <summary>Data is lost or at risk, or requests fail for some keys.</summary>
    AtRisk,

    /// <summary>Ordinary reads or writes fail for all keys, on every node that responds.</summary>
    Unavailable,

    /// <summary>The cluster's state cannot be read from any node.</summary>
    Unreachable,
}

/// <summary>Names the verdicts, so that the portal and the tool agree.</summary>
public static class HealthLevels
{
    public static string LabelOf(HealthLevel level) => level == HealthLevel.AtRisk ? "At risk" : level.ToString();
}
