namespace DaprDynamo.Backup.Archives;

/// <summary>
/// The name of an increment, such as <c>20300131T030000.123Z-5f0c2a9e41d7_20300131T091358.456Z.changes</c>. Its header has its
/// predecessor's moment, so each file names the one before it.
/// </summary>
/// <param name="Full">The full backup that starts the chain.</param>
/// <param name="Moment">The moment of the increment, to the millisecond.</param>
internal sealed record IncrementName(BackupName Full, DateTimeOffset Moment)
{
    internal const string Extension = ".changes";

    /// <returns>Null for any name that the tool did not choose.</returns>
    internal static IncrementName? Parse(string name) =>
        name.EndsWith(Extension, StringComparison.Ordinal)
        && name[..^Extension.Length].Split('_') is [var stem, var time]
        && BackupName.Parse(stem + BackupName.Extension) is { } full
        && BackupName.ParseTime(time) is { } moment
            ? new(full, moment)
            : null;

    /// <summary>Returns the increments among a store's files, newest first.</summary>
    internal static List<IncrementName> FindAll(IEnumerable<StoredFile> files) =>
        [.. files.Select(static file => Parse(file.Name)).OfType<IncrementName>().OrderByDescending(static name => name.Moment)];

    public override string ToString() => $"{Full.Stem}_{BackupName.FormatTime(Moment.UtcDateTime)}{Extension}";
}
