using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Entries;

/// <summary>A key with its values: the unit that is exported, imported, backed up and restored.</summary>
/// <param name="Values">The key's values: several (siblings) after concurrent writes, and none in a change that deletes the key.</param>
public sealed record Entry(string Key, IReadOnlyList<EntryValue> Values)
{
    /// <summary>The line of the input file on which the entry starts, counting from 1, for error messages; null if there is none.</summary>
    public long? Line { get; init; }

    /// <summary>Returns the values that have not expired by a time.</summary>
    internal List<EntryValue> ValuesAt(DateTimeOffset time) => [.. Values.Where(value => !(value.ExpiresAt <= time))];
}

/// <summary>One value of a key.</summary>
/// <param name="Json">The value as JSON text without line breaks.</param>
/// <param name="ExpiresAt">When the value expires; null if it never does.</param>
public readonly record struct EntryValue(RawJson Json, DateTimeOffset? ExpiresAt = null);
