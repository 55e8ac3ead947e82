using System.Globalization;
using System.Text;

namespace DaprDynamo.Core.Filtering;

/// <summary>One segment of a singular path: a member's name in UTF-8, or else an index, which counts from the end if negative.</summary>
internal readonly record struct PathStep(byte[]? Name, long Index = 0)
{
    /// <summary>Returns whether both select the same element, or members whose names differ at most in case.</summary>
    internal bool IsLike(PathStep other) =>
        Name is null || other.Name is null ? this == other : JsonOperand.AreEqualIgnoringCase(Name, other.Name);

    /// <summary>Returns the segment in JSONPath. Only ASCII names get the short form, which no version of Unicode can change.</summary>
    public override string ToString() => (Name is null ? null : Encoding.UTF8.GetString(Name)) switch
    {
        null => string.Create(CultureInfo.InvariantCulture, $"[{Index}]"),
        [< '0' or > '9', ..] name when name.All(static each => char.IsAsciiLetterOrDigit(each) || each == '_') => $".{name}",
        var name => $"['{string.Concat(name.Select(Escape))}']",
    };

    private static string Escape(char character) => character switch
    {
        '\'' or '\\' => $"\\{character}",
        < ' ' => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}"),
        _ => $"{character}",
    };
}
