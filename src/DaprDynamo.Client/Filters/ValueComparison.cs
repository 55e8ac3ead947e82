using System.Globalization;
using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client.Filters;

/// <summary>Translates the comparison of one member with a constant, if a filter can accept every form that a read accepts.</summary>
/// <param name="path">The member in JSONPath.</param>
/// <param name="target">The member's type and converter.</param>
/// <param name="values">The client's serializer.</param>
internal sealed class ValueComparison(string path, PatchTarget target, ValueJson values)
{
    private const string UpToMinutes = "yyyy-MM-ddTHH:mm";
    private const string UpToSeconds = UpToMinutes + ":ss";

    private static readonly Dictionary<ExpressionType, (string Symbol, ExpressionType Mirrored, int[] Signs)> Relations = new()
    {
        [ExpressionType.Equal] = ("==", ExpressionType.Equal, [0]),
        [ExpressionType.LessThan] = ("<", ExpressionType.GreaterThan, [-1]),
        [ExpressionType.LessThanOrEqual] = ("<=", ExpressionType.GreaterThanOrEqual, [-1, 0]),
        [ExpressionType.GreaterThan] = (">", ExpressionType.LessThan, [1]),
        [ExpressionType.GreaterThanOrEqual] = (">=", ExpressionType.LessThanOrEqual, [0, 1]),
    };

    private Type Type => WithoutNullable(target.Type);

    /// <summary>A converter of the application may store anything. That of an enum still gives each value a form of its own.</summary>
    private bool HasStandardForm => target.Converter is null
        && values.Options.GetTypeInfo(Type).Converter.GetType().Assembly == typeof(JsonSerializer).Assembly
        && values.Options.GetTypeInfo(target.Type).Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;

    private JsonNumberHandling NumberHandling => target.NumberHandling ?? values.Options.NumberHandling;

    private string NumberMarker => (NumberHandling & ~JsonNumberHandling.AllowNamedFloatingPointLiterals) == 0 ? "" : "~";

    /// <summary>Any handling but the strict one has a name for them. A stored "NaN" needs no test, because it meets no relation.</summary>
    private (FilterText Test, object? Value)[] Infinities =>
        (Type == typeof(double) || Type == typeof(float)) && NumberHandling != JsonNumberHandling.Strict
            ? [(new($"{path} == 'Infinity'"), double.PositiveInfinity), (new($"{path} == '-Infinity'"), double.NegativeInfinity)]
            : [];

    internal static bool IsSupported(ExpressionType relation) => Relations.ContainsKey(relation);

    /// <summary>Returns the relation that holds if the operands are swapped.</summary>
    internal static ExpressionType Mirror(ExpressionType relation) => Relations[relation].Mirrored;

    /// <summary>Returns whether a cast keeps every value. That of a float to a double does not keep the digits that are stored.</summary>
    internal static bool IsExactConversion(Type from, Type to)
    {
        var (source, result) = (Type.GetTypeCode(WithoutNullable(from)), Type.GetTypeCode(WithoutNullable(to)));
        return WithoutNullable(from) == WithoutNullable(to) || (!WithoutNullable(to).IsEnum && (source, result) switch
        {
            ( < TypeCode.SByte or > TypeCode.UInt64, _) => false,
            _ when source == result => true,
            (_, TypeCode.Decimal) or ( <= TypeCode.UInt32, TypeCode.Double or TypeCode.Int64) => true,
            ( <= TypeCode.UInt16, TypeCode.Int32 or TypeCode.Single) => true,
            _ => false,
        });
    }

    /// <param name="relation">How the member must compare with the constant.</param>
    /// <param name="constant">The other operand.</param>
    /// <param name="omissions">The ways in which the member may be left out, and what a read gives it then.</param>
    /// <returns>Null if no filter has the same result.</returns>
    internal FilterText? Translate(ExpressionType relation, object? constant, IEnumerable<(FilterText Test, object? Value)> omissions)
    {
        var value = Type.IsEnum && constant is not null ? Enum.ToObject(Type, constant) : constant;
        return TranslateForStoredMember(relation, value) is { } stored
            ? omissions.Concat(Infinities).Where(other => Holds(other.Value, relation, value))
                .Aggregate(stored, static (any, other) => any.Or(other.Test))
            : null;
    }

    private static Type WithoutNullable(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    private static bool IsNumber(Type type) => Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static string Format(object value, string? format = null) =>
        ((IFormattable)value).ToString(format, CultureInfo.InvariantCulture);

    private static bool Holds(object? member, ExpressionType relation, object? constant)
    {
        if (member is null || constant is null)
        {
            return relation == ExpressionType.Equal && member == constant;
        }

        var order = member is string text
            ? string.CompareOrdinal(text, (string)constant)
            : ((IComparable)Convert.ChangeType(member, constant.GetType(), CultureInfo.InvariantCulture)).CompareTo(constant);
        return Relations[relation].Signs.Contains(Math.Sign(order));
    }

    private FilterText? TranslateForStoredMember(ExpressionType relation, object? value)
    {
        var symbol = Relations[relation].Symbol;
        var isEquality = relation == ExpressionType.Equal;
        return value switch
        {
            _ when !Type.IsEnum && !HasStandardForm => null,
            null => isEquality ? new($"{path} == null") : FilterText.Never,
            double number when !double.IsFinite(number) => null,
            float number when !float.IsFinite(number) => null,
            _ when !Type.IsEnum && IsNumber(Type) && IsNumber(value.GetType()) => new($"{path} {symbol} {NumberMarker}{Format(value)}"),
            _ when value.GetType() != Type => null,
            Enum member => new EnumForms(target, values).LiteralsOf(member, needsOrder: !isEquality)
                ?.Aggregate(FilterText.Never, (any, literal) => any.Or(new($"{path} {symbol} {literal}"))),
            DateTimeOffset time => new($"time({path}) {symbol} time('{Format(time, "O")}')"),
            DateTime time => CompareClockTime(relation, time),
            DateOnly => new($"{path} {symbol} '{Format(value, "O")}'"),
            string text when isEquality => new($"{path} == {MemberPath.Quote(text)}"),
            bool isTrue when isEquality => new($"{path} == {(isTrue ? "true" : "false")}"),
            Guid when isEquality => new($"{path} == ~'{Format(value, "D")}'"),
            _ => null,
        };
    }

    /// <summary>.NET compares the ticks of a <see cref="DateTime"/> whatever its kind, and one may be stored without an offset.</summary>
    private FilterText CompareClockTime(ExpressionType relation, DateTime time)
    {
        var isTime = new FilterText($"{path} >= '0'");
        var isLater = time == DateTime.MaxValue ? FilterText.Never : IsFrom(time.AddTicks(1));
        return relation switch
        {
            ExpressionType.Equal => IsFrom(time).And(isLater.Not()),
            ExpressionType.LessThan => isTime.And(IsFrom(time).Not()),
            ExpressionType.LessThanOrEqual => isTime.And(isLater.Not()),
            ExpressionType.GreaterThan => isLater,
            _ => IsFrom(time),
        };
    }

    /// <summary>Stored times sort as text, except that the Z after a shortened time sorts above the digits that it lacks.</summary>
    private FilterText IsFrom(DateTime time)
    {
        // The shortest spelling of a time sorts first.
        var text = Format(time, time.TimeOfDay.Ticks switch
        {
            0 => "yyyy-MM-dd",
            var ticks when ticks % TimeSpan.TicksPerMinute == 0 => UpToMinutes,
            _ => UpToSeconds + ".FFFFFFF",
        });
        var shorter = Enumerable.Range(0, text.Length).Where(static length => length == UpToMinutes.Length || length >= UpToSeconds.Length)
            .Select(length => text[..length].TrimEnd('.'));
        return shorter.Distinct().Aggregate(new FilterText($"{path} >= '{text}'"), (all, each) => all.And(new($"{path} != '{each}Z'")));
    }
}
