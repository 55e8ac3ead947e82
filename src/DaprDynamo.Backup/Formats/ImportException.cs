namespace DaprDynamo.Backup.Formats;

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
}
