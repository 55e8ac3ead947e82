using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Collects what a reader skipped or changed, so that nothing is silent. A note that applies to many lines is reported once, with the
/// first line and a count. Notes must therefore not quote text that differs from line to line.
/// </summary>
internal sealed class ImportNotes(ImportOptions options)
{
    private readonly Dictionary<string, (long FirstLine, long Count)> _notes = new(StringComparer.Ordinal);

    internal void Add(long line, string text)
    {
        var (firstLine, count) = _notes.GetValueOrDefault(text, (line, 0));
        _notes[text] = (firstLine, count + 1);
    }

    /// <summary>Notes that the import will lack data of the file's source.</summary>
    /// <exception cref="ImportException">The user has not accepted that.</exception>
    internal void AddLoss(long line, string text)
    {
        if (!options.AllowsLoss)
        {
            throw new ImportException(line, $"{text} To import the file as it is, use {options.Names.AllowLoss}.")
            {
                Question = ImportQuestion.Loss,
            };
        }

        Add(line, text);
    }

    /// <summary>Returns the notes in the order of their lines.</summary>
    internal IReadOnlyList<ImportMessage> ToList() =>
    [
        .. _notes.OrderBy(note => note.Value.FirstLine).Select(note => new ImportMessage(note.Value.FirstLine, note.Value.Count switch
        {
            1 => note.Key,
            var count => $"{note.Key} The same applies to {CountText.Of(count - 1, "more line")}.",
        })),
    ];
}
