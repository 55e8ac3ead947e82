namespace DaprDynamo.Backup.Formats;

/// <summary>Something that a file leaves open, and that only the user can decide.</summary>
public enum ImportQuestion
{
    /// <summary>The value of <see cref="ImportOptions.Encoding"/>.</summary>
    Encoding,

    /// <summary>The value of <see cref="ImportOptions.DecimalMark"/>.</summary>
    DecimalMark,

    /// <summary>The value of <see cref="ImportOptions.HasQuoting"/>.</summary>
    Quotes,

    /// <summary>Whether to set <see cref="ImportOptions.AllowsLoss"/>.</summary>
    Loss,
}

/// <summary>A file cannot be read with the given options. The message names the cause and, if there is one, the line.</summary>
/// <param name="message">The cause, with a remedy if one is known.</param>
public sealed class ImportException(string message) : Exception(message)
{
    internal ImportException(RecordPosition position, string text)
        : this(position.Describe(text).ToString())
    {
    }

    internal ImportException(long line, string text)
        : this(new RecordPosition(line), text)
    {
    }

    /// <summary>The columns or properties that could hold the key, if the key was not found; otherwise empty.</summary>
    public IReadOnlyList<string> KeyCandidates { get; init; } = [];

    /// <summary>The decision that would let the import continue; null if there is none.</summary>
    public ImportQuestion? Question { get; init; }
}
