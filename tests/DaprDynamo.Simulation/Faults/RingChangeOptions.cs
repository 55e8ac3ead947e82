using System.Globalization;

namespace DaprDynamo.Simulation.Faults;

/// <summary>The kinds of ring changes.</summary>
internal enum OperatorAction
{
    /// <summary>A new machine joins.</summary>
    Join,

    /// <summary>Two new machines join at the same moment.</summary>
    JoinTwo,

    /// <summary>A member leaves gracefully.</summary>
    Leave,

    /// <summary>A member fails permanently and is removed.</summary>
    Remove,

    /// <summary>A member fails permanently and a new machine replaces it.</summary>
    Replace,

    /// <summary>The ring is rebalanced.</summary>
    Rebalance,

    /// <summary>The configured zones are applied, and some machines get another zone for their next start.</summary>
    ChangeZones,
}

/// <summary>The kinds and frequency of ring changes. Each simulation run generates them from its seed.</summary>
/// <param name="Kinds">The kinds to pick from.</param>
/// <param name="Interval">The mean time between two changes.</param>
/// <param name="MaxCount">The maximum number of changes.</param>
internal sealed record RingChangeOptions(IReadOnlyList<OperatorAction> Kinds, TimeSpan Interval, int MaxCount)
{
    internal static readonly RingChangeOptions None = new([], TimeSpan.FromSeconds(1), 0);

    /// <summary>The number of machines at which no further one joins.</summary>
    internal int MaxMembers { get; init; } = int.MaxValue;

    /// <summary>The cluster size below which no member leaves; null for the replication factor.</summary>
    internal int? MinMembers { get; init; }

    /// <summary>The number of zones that the machines are configured with; 0 for none. The initial ring never has zones.</summary>
    internal int ZoneCount { get; init; }

    /// <summary>The probability that the operator cancels an attempt to leave.</summary>
    internal double CancelProbability { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"RingChangeOptions {{ {MaxCount}, every {Interval}: {string.Join(", ", Kinds)}; "
            + $"{MinMembers?.ToString(CultureInfo.InvariantCulture) ?? "N"} members at least; {ZoneCount} zones; "
            + FormattableString.Invariant($"cancels {CancelProbability:P0} of the leaves }}");
}
