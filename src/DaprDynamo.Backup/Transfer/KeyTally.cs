namespace DaprDynamo.Backup.Transfer;

/// <summary>A number of keys, with an example for a message.</summary>
/// <param name="Count">The number of keys.</param>
/// <param name="Example">One of the keys; null if there is none.</param>
public readonly record struct KeyTally(long Count, string? Example)
{
    /// <summary>Returns the sum of two tallies.</summary>
    public KeyTally Add(KeyTally other) => new(Count + other.Count, Example ?? other.Example);

    internal KeyTally Add(string key) => Add(new KeyTally(1, key));
}
