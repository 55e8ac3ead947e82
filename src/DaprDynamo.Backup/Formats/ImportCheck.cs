using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Formats;

/// <summary>What a file contains, determined by reading all of it before anything is written.</summary>
/// <param name="Description">The format and encoding, such as "CSV with semicolons, utf-8".</param>
/// <param name="ValidCount">The number of records that can be imported.</param>
/// <param name="InvalidCount">The number of records that cannot be imported. Of records with the same key, only the first is valid.</param>
/// <param name="Problems">Why the first invalid records cannot be imported; at most <see cref="MaxProblems"/>.</param>
/// <param name="Notes">What was assumed or changed while reading.</param>
/// <param name="Preview">The first valid entries; at most <see cref="MaxPreviewEntries"/>.</param>
public sealed record ImportCheck(
    string Description,
    long ValidCount,
    long InvalidCount,
    IReadOnlyList<ImportMessage> Problems,
    IReadOnlyList<ImportMessage> Notes,
    IReadOnlyList<Entry> Preview)
{
    /// <summary>The maximum length of <see cref="Problems"/>.</summary>
    public const int MaxProblems = 100;

    /// <summary>The maximum length of <see cref="Preview"/>.</summary>
    public const int MaxPreviewEntries = 5;

    /// <summary>Why the file must not replace existing keys, in complete sentences; null if it may.</summary>
    public string? OverwriteRefusal { get; init; }
}
