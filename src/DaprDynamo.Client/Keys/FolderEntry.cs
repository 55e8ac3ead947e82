namespace DaprDynamo.Client;

/// <summary>A key or a subfolder, in a listing that groups keys by a delimiter.</summary>
/// <param name="Name">The whole key, or the prefix that the subfolder's keys share. That prefix ends with the delimiter.</param>
/// <param name="IsFolder">Whether the entry is a subfolder. Pass its <paramref name="Name"/> as the prefix to list its contents.</param>
public sealed record FolderEntry(string Name, bool IsFolder);
