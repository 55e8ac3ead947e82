using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Filtering;

/// <summary>An index of one path in the values under a prefix. It only makes filters faster, and never changes their results.</summary>
/// <param name="Prefix">The prefix of the indexed keys; null for all keys.</param>
/// <param name="Path">The part of each value that is indexed.</param>
public sealed record IndexDefinition(Key? Prefix, IndexedPath Path)
{
    /// <summary>Returns whether the index covers every key of a range.</summary>
    public bool Covers(ScanRange range) => Prefix is null || Covers(range.Prefix) || (Covers(range.Start) && Covers(range.End));

    /// <summary>Returns whether the index covers a key.</summary>
    public bool Covers(Key? key) => key is not null && key.StartsWith(Prefix);
}
