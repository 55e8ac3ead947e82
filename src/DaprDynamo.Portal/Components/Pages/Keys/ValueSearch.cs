namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>A user's request to list the keys that share a member with the open value.</summary>
/// <param name="Filter">The <see cref="Portal.Keys.KeyQuery.ValueFilter"/>.</param>
/// <param name="Folder">The folder to search; null for the list's prefix.</param>
public sealed record ValueSearch(string Filter, string? Folder);
