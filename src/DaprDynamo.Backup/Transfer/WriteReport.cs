using System.Collections.Immutable;
using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup.Transfer;

/// <summary>The outcomes of the entries that an <see cref="EntryWriter"/> has processed. In a dry run, they are predictions.</summary>
public sealed record WriteReport
{
    /// <summary>The maximum length of <see cref="Rejections"/>.</summary>
    public const int MaxRejections = 100;

    /// <summary>The number of keys that were written.</summary>
    public long Written { get; init; }

    /// <summary>How many of the <see cref="Written"/> keys already have a value. Only a dry run that overwrites counts them.</summary>
    public long Replaced { get; init; }

    /// <summary>The live locks that a restore has left as they are, although they differ from the backup.</summary>
    public KeyTally Locks { get; init; }

    /// <summary>The number of keys that a restore did not overwrite, because they already have the same values and expiries.</summary>
    public long Unchanged { get; init; }

    /// <summary>The number of keys that were left unchanged, because they already have a value.</summary>
    public long Existing { get; init; }

    /// <summary>The number of keys that were skipped, because all of their values have expired.</summary>
    public long Expired { get; init; }

    /// <summary>The number of keys that changes have deleted.</summary>
    public long Deleted { get; init; }

    /// <summary>The number of entries that the store does not accept, for example because a value is too large.</summary>
    public long Rejected { get; init; }

    /// <summary>The first rejected entries, with the reasons.</summary>
    public ImmutableList<Rejection> Rejections { get; init; } = [];

    /// <summary>The number of entries that have an outcome.</summary>
    public long Processed => Written + Unchanged + Existing + Expired + Deleted + Rejected + Locks.Count;

    /// <summary>Returns a sentence about the <see cref="Locks"/>; null if there are none.</summary>
    /// <param name="formatKey">Converts a key to the text to display.</param>
    public string? DescribeLocks(Func<string, string> formatKey) =>
        Locks.Example is { } key
            ? $"The restore leaves {CountText.Of(Locks.Count, "live lock")} alone, such as '{formatKey(key)}'."
            : null;

    /// <summary>Returns the report of one rejected entry.</summary>
    internal static WriteReport Of(Rejection rejection) => new() { Rejected = 1, Rejections = [rejection] };

    /// <summary>Returns the sum of two reports.</summary>
    internal WriteReport Add(WriteReport other) => new()
    {
        Written = Written + other.Written,
        Replaced = Replaced + other.Replaced,
        Locks = Locks.Add(other.Locks),
        Unchanged = Unchanged + other.Unchanged,
        Existing = Existing + other.Existing,
        Expired = Expired + other.Expired,
        Deleted = Deleted + other.Deleted,
        Rejected = Rejected + other.Rejected,
        Rejections = other.Rejected == 0 ? Rejections : Rejections.AddRange(other.Rejections.Take(MaxRejections - Rejections.Count)),
    };
}

/// <summary>An entry that was not written, because the store does not accept it.</summary>
/// <param name="Line">The entry's line in the input file; null if it has none.</param>
/// <param name="Reason">Why the entry was rejected, as a sentence.</param>
public sealed record Rejection(string Key, long? Line, string Reason);
