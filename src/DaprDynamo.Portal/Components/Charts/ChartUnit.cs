using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>The unit of a chart's values, which determines their format.</summary>
public enum ChartUnit
{
    /// <summary>A plain count.</summary>
    Count,

    /// <summary>A rate per second.</summary>
    PerSecond,

    /// <summary>Milliseconds.</summary>
    Milliseconds,

    /// <summary>Bytes.</summary>
    Bytes,

    /// <summary>A percentage, where 100 is the whole.</summary>
    Percent,
}

/// <summary>Formats chart values for display.</summary>
public static class ChartUnits
{
    /// <summary>Formats a value with its unit; returns a dash for a missing value.</summary>
    public static string Format(this ChartUnit unit, double? value) => (unit, value) switch
    {
        (_, null) => "–",
        (ChartUnit.Milliseconds, { } ms) => DisplayFormat.Milliseconds(ms),
        (ChartUnit.Bytes, { } bytes) => DisplayFormat.Size(bytes),
        (ChartUnit.PerSecond, { } rate) => DisplayFormat.Rounded(rate) + "/s",
        (ChartUnit.Percent, { } percent) => DisplayFormat.Rounded(percent) + " %",
        (_, { } count) => DisplayFormat.Rounded(count),
    };
}
