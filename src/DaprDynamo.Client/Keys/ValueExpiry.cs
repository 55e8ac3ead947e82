using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>When a written value expires. A <see cref="TimeSpan"/> converts to it. The default is <see cref="Never"/>.</summary>
public readonly record struct ValueExpiry
{
    private ValueExpiry(string? ttlParameter) => TtlParameter = ttlParameter;

    /// <summary>The value never expires, even if the value that it replaces had an expiry.</summary>
    public static ValueExpiry Never => default;

    /// <summary>
    /// The value inherits the expiry that the replaced value has at the time of the write, or none if it has none. The key must have a
    /// value. Prefer this to <see cref="At"/> with the time from an earlier read: a renewal does not change the ETag, so that time can be
    /// out of date although the ETag still matches.
    /// </summary>
    public static ValueExpiry Keep => new(KeyApi.KeepEnd);

    /// <summary>The value of the <c>ttl</c> parameter; null to omit it.</summary>
    internal string? TtlParameter { get; }

    /// <inheritdoc cref="After"/>
    [SuppressMessage("Usage", "CA2225", Justification = "After is the named alternative.")]
    public static implicit operator ValueExpiry(TimeSpan ttl) => After(ttl);

    /// <summary>The value expires when its time to live has passed.</summary>
    /// <param name="ttl">The time to live, from one second to ten years, rounded up to whole seconds.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is not positive, or exceeds ten years.</exception>
    public static ValueExpiry After(TimeSpan ttl) => new(TimeToLive.Of(ttl));

    /// <summary>
    /// The value expires at the given time, by the cluster's clock. If that time has just passed, the write succeeds and the value expires
    /// immediately. The write fails with <see cref="DaprDynamoRequestException"/> if the time passed more than ten minutes ago (the
    /// cluster's idempotency window), or if it is more than about ten years ahead.
    /// </summary>
    /// <param name="time">The time, which is stored in whole milliseconds; null for <see cref="Never"/>.</param>
    public static ValueExpiry At(DateTimeOffset? time) =>
        new(time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));

    /// <summary>Returns <c>never</c>, <c>keep</c>, the time to live in seconds, or the time in UTC.</summary>
    public override string ToString() => TtlParameter ?? "never";
}
