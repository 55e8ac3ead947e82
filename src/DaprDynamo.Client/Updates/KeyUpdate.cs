using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>The retry limit and the conflict error of read-modify-write operations.</summary>
internal static class KeyUpdate
{
    internal const int DefaultMaxTries = 100;

    /// <summary>Waits before the next attempt, after an attempt that conflicted with another write.</summary>
    /// <exception cref="DaprDynamoException">The attempt was the last one.</exception>
    internal static Task BackOffAfterConflictAsync(int tries, int maxTries, TimeProvider time, CancellationToken cancellationToken) =>
        tries < maxTries
            ? Task.Delay(Backoff.DelayAfterAttempts(tries), time, cancellationToken)
            : throw new DaprDynamoException(
                $"The update was not applied: all {tries} attempts conflicted with other writes. Retry, or increase maxTries.")
            {
                Outcome = OperationOutcome.NotApplied,
            };
}

/// <summary>The arguments of a read-modify-write operation.</summary>
/// <param name="Key">The key.</param>
/// <param name="Resolve">Computes the new value from the siblings.</param>
/// <param name="Expiry">When the new value expires.</param>
/// <param name="MaxTries">The maximum number of writes.</param>
/// <param name="Quorum">How many replicas must respond; null for the cluster's default.</param>
/// <param name="Values">Serializes the values.</param>
internal sealed record KeyUpdate<T>(
    string Key, Func<IReadOnlyList<T>, T> Resolve, ValueExpiry Expiry, int MaxTries, int? Quorum, ValueJson Values)
{
    /// <summary>The expiry to write if the key has none that could be kept.</summary>
    internal ValueExpiry FirstExpiry => Expiry == ValueExpiry.Keep ? ValueExpiry.Never : Expiry;

    /// <summary>Calls the application's function, and applies its changes to the stored JSON.</summary>
    /// <param name="current">The key's values.</param>
    /// <param name="stored">The same values, as they are stored.</param>
    /// <returns>Null if there is nothing to write.</returns>
    /// <exception cref="NotSupportedException">The change would lose data.</exception>
    internal (T Value, RawJson Json)? Apply(IReadOnlyList<T> current, IReadOnlyList<RawJson> stored)
    {
        var read = ValueRead.Of(Key, current, stored, Values);
        var value = Resolve(current);
        if (value is null && stored.Count == 0)
        {
            return null;
        }

        var json = read.Apply(value);
        return stored is [var only] && only == json && Expiry == ValueExpiry.Keep ? null : (value, json);
    }

    /// <summary>Checks the arguments, under the names that they have in the client's methods.</summary>
    internal void ThrowIfInvalid()
    {
        ArgumentNullException.ThrowIfNull(Resolve, "resolve");
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxTries, 1, "maxTries");
        KeyAddress.ThrowIfInvalidKey(Key, parameterName: "key");
    }
}
