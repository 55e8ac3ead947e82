using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Filtering;

/// <summary>An index of one path in the values under a prefix. It only makes filters faster, and never changes their results.</summary>
/// <param name="Prefix">The prefix of the indexed keys; null for all keys.</param>
/// <param name="Path">The part of each value that is indexed.</param>
public sealed record IndexDefinition(Key? Prefix, IndexedPath Path)
{
    /// <summary>The term of a record that is unreadable, or has too many. Every scan includes it, because the record may match.</summary>
    public const long UnknownTerm = 0;

    // Only siblings and repeated names give a record more than one term.
    private const int MaxTermsPerRecord = 4;

    /// <summary>Returns the few distinct terms under which the index lists a record; none for null.</summary>
    public HashSet<long> TermsOf(DottedVersionVectorSet? record)
    {
        HashSet<long> terms = [];
        Path.AddTerms(record ?? DottedVersionVectorSet.Empty, terms);
        return terms.Count <= MaxTermsPerRecord ? terms : [UnknownTerm];
    }

    /// <summary>Returns whether the index covers every key of a range.</summary>
    public bool Covers(ScanRange range) => Prefix is null || Covers(range.Prefix) || (Covers(range.Start) && Covers(range.End));

    /// <summary>Returns whether the index covers a key.</summary>
    public bool Covers(Key? key) => key is not null && key.StartsWith(Prefix);
}
