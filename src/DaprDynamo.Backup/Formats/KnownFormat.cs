using System.Text;
using System.Text.RegularExpressions;

namespace DaprDynamo.Backup.Formats;

/// <summary>The JSON of another store: a preset of <see cref="ImportOptions"/>, for files that start like that store's.</summary>
/// <param name="Name">The format's name in messages.</param>
/// <param name="Start">Matches the start of a file.</param>
/// <param name="Preset">The values of the options that the user does not set.</param>
internal sealed partial record KnownFormat(string Name, Regex Start, ImportOptions Preset)
{
    private const int StartSizeBytes = 16 * 1024;
    private const string JsonString = @"""([^""\\]|\\.)*""";
    private const string TypedItem = $@"\{{\s*{JsonString}\s*:\s*\{{\s*""(S|N|B|BOOL|NULL|M|L|SS|NS|BS)""\s*:";

    private static readonly KnownFormat[] All =
    [
        new("the output of 'consul kv export'", ConsulStart, new() { KeyField = "key", ValueField = "value", Base64 = Base64Parts.Value })
        {
            LostProperty = ("flags", "The key has flags, which are not imported."),
        },
        new(
            "the output of 'etcdctl get -w json'",
            EtcdStart,
            new() { RecordsPath = "kvs", KeyField = "key", ValueField = "value", Base64 = Base64Parts.Key | Base64Parts.Value })
        {
            OmitsEmptyProperties = true,
            LostProperty = ("lease", "The key has a lease. The file does not say when it ends, so the key will not expire."),
            ContinuationProperties = ["more"],
        },
        new("a DynamoDB export", DynamoDbExportStart, new() { RecordsPath = "Item" }) { IsDynamoDb = true },
        new("the output of 'aws dynamodb scan'", DynamoDbScanStart, new() { RecordsPath = "Items" })
        {
            IsDynamoDb = true,
            ContinuationProperties = ["LastEvaluatedKey", "NextToken"],
        },
    ];

    /// <summary>Whether the records need <see cref="DynamoDbJson"/>, and have DynamoDB's rules for keys and TTLs.</summary>
    internal bool IsDynamoDb { get; init; }

    /// <summary>Whether the program leaves out an empty value, and an empty list of records.</summary>
    internal bool OmitsEmptyProperties { get; init; }

    /// <summary>A property that the store has no place for, and the loss of each record in which it is not 0.</summary>
    internal (string Name, string Note)? LostProperty { get; init; }

    /// <summary>The properties beside the records that the program writes only if it has stopped before the last record.</summary>
    internal IReadOnlyList<string> ContinuationProperties { get; init; } = [];

    [GeneratedRegex($@"^\s*\[\s*\{{\s*""key""\s*:\s*{JsonString}\s*,\s*""flags""\s*:\s*[0-9]+\s*,\s*""value""\s*:\s*""")]
    private static partial Regex ConsulStart { get; }

    [GeneratedRegex(@"^\s*\{\s*""header""\s*:\s*\{([^{}]*\}\s*,\s*""kvs""|\s*""cluster_id""[^{}]*\}\s*\})")]
    private static partial Regex EtcdStart { get; }

    [GeneratedRegex($@"^\s*\{{\s*""Item""\s*:\s*{TypedItem}")]
    private static partial Regex DynamoDbExportStart { get; }

    [GeneratedRegex($@"^\s*\{{\s*""Items""\s*:\s*\[\s*({TypedItem}|\]\s*,\s*""Count""\s*:\s*0\s*,\s*""ScannedCount"")")]
    private static partial Regex DynamoDbScanStart { get; }

    /// <summary>Finds the format of a file, and notes the decision.</summary>
    /// <returns>Null if the format is unknown, or if the options say how to read the file as it is.</returns>
    internal static KnownFormat? Find(ReadOnlySpan<byte> sample, ImportOptions options, ImportNotes notes)
    {
        var start = Encoding.UTF8.GetString(sample[..Math.Min(sample.Length, StartSizeBytes)]);
        var format = Array.Find(All, known => known.Start.IsMatch(start));
        if (format is null || (options.RecordsPath is { } path && path != format.Preset.RecordsPath))
        {
            return null;
        }

        if (options is { RecordsPath: null, KeyField: { } key } && format.HasAtTopLevel(sample, key))
        {
            if (options.Base64 == Base64Parts.None)
            {
                var remedy = format.Preset.KeyField is null ? $"set {options.Names.Key} to an attribute" : $"omit {options.Names.Key}";
                notes.Add(1, $"The file looks like {format.Name}, but is read as plain JSON. To decode it, {remedy}.");
            }

            return null;
        }

        notes.Add(1, $"The file is read as {format.Name}.");
        return format;
    }

    internal ImportOptions ApplyTo(ImportOptions options) => options with
    {
        RecordsPath = Preset.RecordsPath,
        KeyField = options.KeyField ?? Preset.KeyField,
        ValueField = options.ValueField ?? Preset.ValueField,
        Base64 = options.Base64 == Base64Parts.None ? Preset.Base64 : options.Base64,
    };

    // No property around DynamoDB's items is a key itself, so a name such as 'item' or 'count' means an attribute.
    private bool HasAtTopLevel(ReadOnlySpan<byte> sample, string path) => JsonOutline.Of(sample.TrimStart(" \t\r\n["u8)).Exists(
        property => JsonPath.Enter(path, property.Name) is { Length: > 0 } || (!IsDynamoDb && FieldNames.AreSimilar(path, property.Name)));
}
