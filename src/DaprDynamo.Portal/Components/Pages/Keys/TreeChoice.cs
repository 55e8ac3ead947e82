using DaprDynamo.Backup.Usage;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>The values of the query parameter <c>tree</c>. Any other value is a delimiter.</summary>
internal static class TreeChoice
{
    internal const string FlatList = "none";

    /// <summary>A tree with the <see cref="FolderDelimiters.Default"/> delimiters.</summary>
    internal const string DefaultTree = "folders";

    /// <summary>Returns the delimiters that define folders. Without a chosen delimiter, they are the default ones.</summary>
    internal static FolderDelimiters DelimitersOf(string? choice) =>
        choice is null or "" or FlatList or DefaultTree ? FolderDelimiters.Default : FolderDelimiters.Only(choice);
}
