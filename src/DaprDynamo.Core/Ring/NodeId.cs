namespace DaprDynamo.Core.Ring;

/// <summary>Validates node IDs. An ID is also used as a Dapr app ID and as a DNS label, which restricts its characters.</summary>
public static class NodeId
{
    /// <summary>The longest ID, in characters: a DNS label (RFC 1035, section 2.3.4).</summary>
    public const int MaxLength = 63;

    /// <summary>Whether the ID is 1 to 63 lower-case letters, digits and inner hyphens.</summary>
    public static bool IsValid(string? id) =>
        id is { Length: > 0 and <= MaxLength } && id[0] != '-' && id[^1] != '-'
        && id.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');
}
