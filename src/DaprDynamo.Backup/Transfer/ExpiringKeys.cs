using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup.Transfer;

/// <summary>Counts live keys with a TTL that a restore replaces or deletes. They may be locks, whose holders do not notice.</summary>
/// <param name="Count">The number of keys.</param>
/// <param name="Example">One of the keys; null if there is none.</param>
public readonly record struct ExpiringKeys(long Count, string? Example)
{
    /// <summary>Returns the sum of two counts.</summary>
    public ExpiringKeys Add(ExpiringKeys other) => new(Count + other.Count, Example ?? other.Example);

    /// <summary>Returns a warning, in sentences; null if there are no such keys.</summary>
    /// <param name="isPrediction">Whether the keys have yet to be changed.</param>
    /// <param name="formatKey">Converts a key to the text to display.</param>
    public string? Describe(bool isPrediction, Func<string, string> formatKey)
    {
        ArgumentNullException.ThrowIfNull(formatKey);
        return Example is null
            ? null
            : $"The restore {(isPrediction ? "would change" : "changed")} {CountText.OfKeys(Count)} with a TTL, such as "
                + $"'{formatKey(Example)}'. A lock that is replaced or deleted while it is held can get two holders.";
    }
}
