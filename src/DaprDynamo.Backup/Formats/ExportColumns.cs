namespace DaprDynamo.Backup.Formats;

/// <summary>
/// The column names of a CSV export. They mirror the properties of an entry in JSON. The columns that hold JSON say so in their names, so
/// that a hand-written table with the columns <c>key</c> and <c>value</c> keeps its cells as strings.
/// </summary>
internal static class ExportColumns
{
    internal const string Key = "key";
    internal const string ValueJson = "valueJson";
    internal const string ExpiresAt = "expiresAt";
    internal const string SiblingsJson = "siblingsJson";
}
