using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Backup.Text;

namespace DaprDynamo.Backup.Formats;

/// <summary>A statement about one place in an imported file: a problem, or a note on how the file was read.</summary>
/// <param name="Line">The line on which the record starts, counting from 1.</param>
/// <param name="Text">The statement, in complete sentences.</param>
public sealed record ImportMessage(long Line, string Text)
{
    private const int MaxQuotedLength = 60;

    /// <summary>The record's number in a JSON array, counting from 1, because a whole array may be on one line; null otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Item { get; init; }

    /// <summary>Returns the position and the statement, such as <c>Line 7: The key is empty.</c></summary>
    public override string ToString() => $"Line {new RecordPosition(Line, Item)}: {Text}";

    /// <summary>Puts text from the file in quotation marks, and truncates it so that a huge cell cannot flood the message.</summary>
    internal static string Quote(string text) => $"'{TextExcerpt.Of(text, start: 0, MaxQuotedLength)}'";

    internal static string Describe(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "an array",
        _ => Quote(value.GetRawText()),
    };

    internal static string DescribeMissingProperty(string name, JsonElement record) =>
        DescribeMissingProperty(name, [.. record.EnumerateObject().Select(property => property.Name)]);

    internal static string DescribeMissingProperty(string name, IReadOnlyCollection<string> names) =>
        $"The record has no property {Quote(name)}.{(names.Count == 0 ? "" : $" It has {QuoteAll(names)}.")}";

    /// <summary>Quotes the first names of a list, separated by commas.</summary>
    internal static string QuoteAll(IReadOnlyCollection<string> names)
    {
        const int MaxNames = 12;
        return string.Join(", ", names.Take(MaxNames).Select(Quote)) + (names.Count > MaxNames ? ", …" : "");
    }
}

/// <summary>The position of a record in a file.</summary>
/// <param name="Line">The line on which the record starts, counting from 1.</param>
/// <param name="Item">The record's number in a JSON array, counting from 1; null in other formats.</param>
internal readonly record struct RecordPosition(long Line, long? Item = null)
{
    internal ImportMessage Describe(string text) => new(Line, text) { Item = Item };

    /// <summary>Returns the text that follows the word "line" in a message.</summary>
    public override string ToString() => Item is null ? $"{Line}" : $"{Line} (item {Item})";
}
