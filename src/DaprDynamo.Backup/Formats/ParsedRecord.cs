using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>One record of a file: either an entry, or the reason why the record cannot be imported.</summary>
/// <param name="Entry">The entry; null if the record has a problem.</param>
/// <param name="Problem">The problem, in complete sentences; null if the record is valid.</param>
internal readonly record struct ParsedRecord(RecordPosition Position, Entry? Entry, string? Problem)
{
    internal static ParsedRecord Invalid(RecordPosition position, string problem) => new(position, null, problem);

    /// <summary>Parses a record that has the shape of an export; see <see cref="EntryJson"/>.</summary>
    internal static ParsedRecord OfEntryJson(RecordPosition position, ReadOnlySpan<byte> json)
    {
        if (CountSiblingsIfLarge(json) is > KeyApi.MaxSiblingsPerWrite and var count)
        {
            return Invalid(position, $"The key has {count:N0} siblings, but the limit is {KeyApi.MaxSiblingsPerWrite:N0}.");
        }

        try
        {
            return new(position, EntryJson.Parse(json), null);
        }
        catch (JsonException invalid)
        {
            return Invalid(position, invalid.Message);
        }
    }

    /// <summary>Counts without parsing, because millions of tiny siblings would take 30 times the record's size.</summary>
    private static int CountSiblingsIfLarge(ReadOnlySpan<byte> json) => json.Length > KeyApi.MaxValueSizeBytes
        ? JsonOutline.Of(json).Find(property => property.Name == "siblings").ObjectCount
        : 0;
}
