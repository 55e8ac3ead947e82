namespace DaprDynamo.Backup.Formats;

/// <summary>Evidence from some records of a file that decides how the others are read. All passes over the file share it.</summary>
internal sealed class FileEvidence
{
    internal KeySpellingEvidence KeySpelling { get; } = new();

    internal QuoteEvidence Quotes { get; init; } = new();
}
