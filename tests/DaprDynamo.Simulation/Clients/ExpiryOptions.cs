namespace DaprDynamo.Simulation.Clients;

/// <summary>Which values are to end by themselves. Drawn once a run.</summary>
internal sealed record ExpiryOptions
{
    /// <summary>How many of the values written have an end.</summary>
    public required double Share { get; init; }

    /// <summary>How many of the reads put the end off.</summary>
    public required double PutOffShare { get; init; }

    /// <summary>The share of the linearizable reads that are renewals with If-Match.</summary>
    public double RenewalShare { get; init; }

    /// <summary>How many additional clients contend for a lock: see <see cref="LockContender"/>.</summary>
    public int LockContenders { get; init; }

    /// <summary>How many of the puts keep the end of what they replace.</summary>
    public required double KeepShare { get; init; }

    /// <summary>The shortest time that a value lasts.</summary>
    public required TimeSpan MinTime { get; init; }

    /// <summary>The longest time that a value lasts.</summary>
    public required TimeSpan MaxTime { get; init; }

    /// <summary>By how much the clocks of some nodes are wrong as the run begins; fewer than half of them.</summary>
    public IReadOnlyList<TimeSpan> WrongClocks { get; init; } = [];
}
