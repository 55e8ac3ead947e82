using System.Globalization;
using System.Text;
using System.Text.Json;

namespace DaprDynamo.Core.Filtering;

/// <summary>
/// The 64-bit FNV-1a hash under which an index stores a scalar. Scalars that any comparison finds equal have one term. Terms are stored,
/// so a change here makes existing indexes miss keys.
/// </summary>
internal static class IndexTerm
{
    private const ulong OffsetBasis = 14695981039346656037;
    private const ulong Prime = 1099511628211;

    /// <returns>Null for an object, an array or a missing path.</returns>
    internal static long? Of(JsonOperand operand) => operand.ToNumberIfNumeric().Kind switch
    {
        JsonValueKind.Number => Hash('n', Encoding.ASCII.GetBytes(Spell(operand.Content))),
        JsonValueKind.String => Hash('s', operand.Content),
        JsonValueKind.True or JsonValueKind.False or JsonValueKind.Null => Hash('k', operand.Content),
        _ => null,
    };

    /// <summary>All digits count, because neighboring IDs can round to one double.</summary>
    private static string Spell(ReadOnlySpan<byte> number) => JsonOperand.Normalize(number) is { Sign: not 0 } normal
        ? string.Create(CultureInfo.InvariantCulture, $"{normal.Sign} {normal.Digits} {BitConverter.DoubleToInt64Bits(normal.Exponent)}")
        : "0";

    private static long Hash(char kind, ReadOnlySpan<byte> text)
    {
        var hash = unchecked((OffsetBasis ^ kind) * Prime);
        foreach (var each in text)
        {
            var lowerCase = char.IsAsciiLetterUpper((char)each) ? (byte)(each | 0x20) : each;
            hash = unchecked((hash ^ lowerCase) * Prime);
        }

        return unchecked((long)hash);
    }
}
