using System.Globalization;
using System.Text.Json;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Compares stored JSON values by their meaning. .NET's own comparison throws for a number whose exponent exceeds 32 bits, which the store
/// accepts. Values with such a number are compared by their text.
/// </summary>
internal static class JsonEquality
{
    /// <summary>Compares values in the same way for hash tables.</summary>
    internal static IEqualityComparer<JsonElement> Comparer { get; } = EqualityComparer<JsonElement>.Create(AreEqual, HashOf);

    internal static bool AreEqual(JsonElement one, JsonElement other)
    {
        try
        {
            return JsonElement.DeepEquals(one, other);
        }
        catch (ArgumentOutOfRangeException)
        {
            return one.GetRawText() == other.GetRawText();
        }
    }

    // The hashes of properties are combined with XOR, because their order does not matter.
    private static int HashOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object =>
            value.EnumerateObject().Aggregate(1, (hash, member) => hash ^ HashCode.Combine(member.Name, HashOf(member.Value))),
        JsonValueKind.Array => value.EnumerateArray().Aggregate(2, (hash, item) => HashCode.Combine(hash, HashOf(item))),
        JsonValueKind.String => HashCode.Combine(value.GetString()),
        JsonValueKind.Number => HashOfNumber(value.GetRawText()),
        var kind => (int)kind,
    };

    /// <summary>
    /// Hashes a number's significant digits and exponent, so that 1.50 and 15e-1 agree. A double would not do: it gives thousands of
    /// consecutive 64-bit IDs the same hash.
    /// </summary>
    private static int HashOfNumber(string text)
    {
        var parts = text.Split('e', 'E');
        var digits = parts[0].TrimStart('-');
        var integerLength = digits.Split('.')[0].Length;
        var allDigits = digits.Replace(".", "", StringComparison.Ordinal);
        var significant = allDigits.Trim('0');
        if (significant.Length == 0)
        {
            return 0;
        }

        var exponentText = parts.Length > 1 ? parts[1] : "0";
        var leadingZeros = allDigits.AsSpan().IndexOfAnyExcept('0');
        return long.TryParse(exponentText, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var exponent)
            ? HashCode.Combine(significant, unchecked(exponent + integerLength - leadingZeros))
            : HashCode.Combine(text);
    }
}
