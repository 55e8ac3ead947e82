using System.Text.Json;

namespace DaprDynamo.Portal.Keys;

/// <summary>A value that the user has asked to save.</summary>
/// <param name="Value">The new value.</param>
/// <param name="Shown">
/// The state that the page showed, and the only one that the save may replace. The page may already have read a newer state that it has
/// not rendered yet.
/// </param>
public sealed record SaveRequest(JsonElement Value, KeyState Shown)
{
    /// <summary>The index of the sibling that the user keeps, together with its own expiry; null for an edited or merged value.</summary>
    public int? KeptSibling { get; init; }
}
