namespace DaprDynamo.Simulation.Clients;

/// <summary>How the clients use TTLs, generated once per run.</summary>
internal sealed record ExpiryOptions
{
    /// <summary>The share of the written values that have a TTL.</summary>
    public required double Share { get; init; }

    /// <summary>The share of the reads that extend the TTL.</summary>
    public required double ExtendShare { get; init; }

    /// <summary>The fraction of the linearizable reads that renew the value's TTL, on condition that its ETag matches (If-Match).</summary>
    public double RenewalShare { get; init; }

    /// <summary>The number of additional clients that contend for a lock, each with the strategy of <see cref="LockContender"/>.</summary>
    public int LockContenders { get; init; }

    /// <summary>The time that the contenders add to their short TTLs, so that a lease outlasts the allowed clock error.</summary>
    public TimeSpan ExtraLockTtl { get; init; }

    /// <summary>The share of the puts that keep the expiry of the value that they replace.</summary>
    public required double KeepShare { get; init; }

    /// <summary>The shortest TTL.</summary>
    public required TimeSpan MinTtl { get; init; }

    /// <summary>The longest TTL.</summary>
    public required TimeSpan MaxTtl { get; init; }

    /// <summary>The initial clock skew of each node whose clock is wrong. Only a minority of the nodes has a wrong clock.</summary>
    public IReadOnlyList<TimeSpan> ClockSkews { get; init; } = [];
}
