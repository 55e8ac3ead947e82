using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// The size at which a reader abandons a record, so that an endless line or an unclosed quote cannot fill the memory. It is far above what
/// the store accepts, because indentation and quoting make a record larger than its value. The exact limits are checked after parsing.
/// </summary>
/// <param name="SizeBytes">The limit, in bytes of UTF-8.</param>
internal readonly record struct RecordSizeLimit(int SizeBytes)
{
    private const int MiB = 1024 * 1024;

    /// <summary>The limit for a record that becomes one value.</summary>
    internal static RecordSizeLimit ForRecords => new(8 * KeyApi.MaxValueSizeBytes);

    /// <summary>The limit for an exported key with all its siblings. CSV doubles the quotes in them.</summary>
    internal static RecordSizeLimit ForExports => new(2 * KeyApi.MaxSiblingsBodySizeBytes);

    /// <summary>The limit for the CSV cell with a key's siblings, without the doubled quotes, but with room for formula guards.</summary>
    internal static RecordSizeLimit ForSiblingsCell => new(KeyApi.MaxSiblingsBodySizeBytes + MiB);

    internal static RecordSizeLimit For(ImportOptions options) => options.KeyField is null ? ForExports : ForRecords;

    /// <param name="advice">Sentences that start with a space; may be empty.</param>
    internal ImportException Exceeded(RecordPosition position, string advice)
    {
        var maxValueSizeBytes = this == ForRecords ? KeyApi.MaxValueSizeBytes : KeyApi.MaxExtendedValueSizeBytes;
        return new(position, $"The record is longer than {this}, but a value can have at most {maxValueSizeBytes / MiB} MiB.{advice}");
    }

    public override string ToString() => $"{SizeBytes / MiB} MiB";
}
