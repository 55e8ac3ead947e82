namespace DaprDynamo.Client.Locks;

/// <summary>
/// The period in which the holder may rely on a lock after one successful acquisition or renewal. The period starts when the request was
/// first sent. The store starts the lock's TTL only when it executes the request, so the holder never overestimates the remaining time. All
/// times are readings of one monotonic clock.
/// </summary>
/// <param name="SentAt">When the request was first sent.</param>
/// <param name="Ttl">The TTL in that request.</param>
internal readonly record struct LeaseTerm(TimeSpan SentAt, TimeSpan Ttl)
{
    /// <summary>
    /// The shortest TTL that a lock may have. A lease ends early by a safety margin (see <see cref="Deadline"/>), which takes half of a
    /// five-second TTL. A shorter TTL would leave the holder almost no time.
    /// </summary>
    internal static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The longest TTL of a lock. Renewals let a holder keep the lock indefinitely, so this limits only how long a crashed holder blocks
    /// other clients.
    /// </summary>
    internal static readonly TimeSpan MaxTtl = TimeSpan.FromDays(1);

    // How much too early the store may expire a value, such as a lock. The nodes derive their clock limits from the same bound.
    internal static readonly TimeSpan ExpiryTolerance = TimeSpan.FromSeconds(2);

    /// <summary>
    /// When the holder must stop relying on the lock. This is earlier than the end of the TTL, by the store's expiry tolerance plus a tenth
    /// of the TTL, to allow for clock drift, late timers and the time that the holder needs to stop its work.
    /// </summary>
    internal TimeSpan Deadline => SentAt + Ttl - ExpiryTolerance - (Ttl / 10);

    /// <summary>When to renew the lease: after one third of its term, which leaves two thirds for retries.</summary>
    internal TimeSpan RenewAt => SentAt + ((Deadline - SentAt) / 3);

    /// <summary>Validates a TTL, and rounds it up to whole seconds as the store requires.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The TTL is out of range.</exception>
    internal static TimeSpan RoundTtl(TimeSpan ttl) => ttl >= MinTtl && ttl <= MaxTtl
        ? TimeSpan.FromSeconds(Math.Ceiling(ttl.TotalSeconds))
        : throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "A lock's TTL must be between five seconds and one day.");

    internal bool IsExpired(TimeSpan now) => now >= Deadline;

    internal TimeSpan TimeUntilDeadline(TimeSpan now) => TimeUntil(Deadline, now);

    internal TimeSpan TimeUntilRenewal(TimeSpan now) => TimeUntil(RenewAt, now);

    private static TimeSpan TimeUntil(TimeSpan moment, TimeSpan now) => moment > now ? moment - now : TimeSpan.Zero;
}
