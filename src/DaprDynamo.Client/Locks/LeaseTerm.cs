namespace DaprDynamo.Client.Locks;

/// <summary>
/// The period in which a holder may rely on a lock after one successful create or renewal. It starts before the request is first sent: the
/// store counts the TTL from a later moment, whichever retry or hedge it executes. All times are readings of one monotonic clock.
/// </summary>
/// <param name="SentAt">When the request was first sent.</param>
/// <param name="Ttl">The TTL that it asked for.</param>
internal readonly record struct LeaseTerm(TimeSpan SentAt, TimeSpan Ttl)
{
    /// <summary>The shortest TTL. The margin takes half of it.</summary>
    internal static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(5);

    /// <summary>The longest TTL. It only determines how long a crashed holder blocks other clients.</summary>
    internal static readonly TimeSpan MaxTtl = TimeSpan.FromDays(1);

    // The store guarantees expiry to within two seconds, so a value can expire this much too early.
    private static readonly TimeSpan ExpiryTolerance = TimeSpan.FromSeconds(2);

    /// <summary>When the lease expires. A tenth of the TTL is reserved for clock drift, late timers and stopping the work.</summary>
    internal TimeSpan Deadline => SentAt + Ttl - ExpiryTolerance - (Ttl / 10);

    /// <summary>When to renew. Two thirds of the term remain for retries.</summary>
    internal TimeSpan RenewAt => SentAt + ((Deadline - SentAt) / 3);

    /// <summary>Validates a TTL, and rounds it up to whole seconds as the store requires.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The TTL is out of range.</exception>
    internal static TimeSpan RoundTtl(TimeSpan ttl) => ttl >= MinTtl && ttl <= MaxTtl
        ? TimeSpan.FromSeconds(Math.Ceiling(ttl.TotalSeconds))
        : throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "A lock's TTL must be between five seconds and one day.");

    internal bool IsExpired(TimeSpan now) => now >= Deadline;

    internal TimeSpan UntilDeadline(TimeSpan now) => Until(Deadline, now);

    internal TimeSpan UntilRenewal(TimeSpan now) => Until(RenewAt, now);

    private static TimeSpan Until(TimeSpan moment, TimeSpan now) => moment > now ? moment - now : TimeSpan.Zero;
}
