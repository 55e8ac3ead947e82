using System.Globalization;
using System.Numerics;
using System.Text;

namespace DaprDynamo.Core.Patching;

/// <summary>
/// A number of up to <see cref="Patch.MaxDigits"/> digits, stored as a multiple of the smallest one. <see cref="decimal"/> would round
/// silently, both when it parses and when it adds.
/// </summary>
internal readonly record struct ExactDecimal(BigInteger Units)
{
    private const int Scale = Patch.MaxDigits;

    private static readonly BigInteger[] PowersOfTen = [.. Enumerable.Range(0, 2 * Scale).Select(static n => BigInteger.Pow(10, n))];

    /// <param name="json">A valid JSON number.</param>
    /// <returns>Null if it has too many digits.</returns>
    internal static ExactDecimal? Parse(ReadOnlySpan<byte> json)
    {
        var exponentAt = json.IndexOfAny("eE"u8);
        var mantissa = Encoding.ASCII.GetString(exponentAt < 0 ? json : json[..exponentAt]);
        var digits = mantissa.Replace(".", "", StringComparison.Ordinal).AsSpan().TrimStart("-0");
        var significant = digits.TrimEnd('0');
        if (significant.IsEmpty)
        {
            return default(ExactDecimal);
        }

        var isInRange = int.TryParse(exponentAt < 0 ? "0"u8 : json[(exponentAt + 1)..], CultureInfo.InvariantCulture, out var written);
        var fractionLength = mantissa.IndexOf('.', StringComparison.Ordinal) is >= 0 and var point ? mantissa.Length - point - 1 : 0;
        var exponent = (long)written - fractionLength + (digits.Length - significant.Length);
        var digitCount = Math.Max(significant.Length + exponent, 0) + Math.Max(-exponent, 0);
        if (!isInRange || digitCount > Patch.MaxDigits)
        {
            return null;
        }

        var units = BigInteger.Parse(significant, CultureInfo.InvariantCulture) * PowersOfTen[Scale + exponent];
        return new(json[0] == '-' ? -units : units);
    }

    /// <summary>Writes the number without an exponent or trailing zeros, so that a whole result can be read as an integer.</summary>
    /// <returns>Null if it has too many digits.</returns>
    internal string? Format()
    {
        var digits = BigInteger.Abs(Units).ToString(CultureInfo.InvariantCulture).PadLeft(Scale, '0').AsSpan();
        var whole = digits[..^Scale];
        var fraction = digits[^Scale..].TrimEnd('0');
        return whole.Length + fraction.Length > Patch.MaxDigits
            ? null
            : string.Concat(Units.Sign < 0 ? "-" : "", whole.IsEmpty ? "0" : whole, fraction.IsEmpty ? "" : ".", fraction);
    }
}
