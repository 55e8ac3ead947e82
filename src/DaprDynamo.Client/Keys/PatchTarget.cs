using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>A position in a stored value, and how the serializer writes what is there.</summary>
/// <param name="Pointer">The JSON Pointer.</param>
/// <param name="Type">The declared type of the member or element.</param>
internal readonly record struct PatchTarget(string Pointer, Type Type)
{
    /// <summary>The stored name or the index of the last step; empty for the whole value.</summary>
    internal string Name { get; private init; } = "";

    /// <summary>The member's own converter; null if it has none.</summary>
    internal JsonConverter? Converter { get; init; }

    /// <summary>The member's own number handling, which also applies to its elements; null if it has none.</summary>
    internal JsonNumberHandling? NumberHandling { get; init; }

    /// <summary>The member, and the contract of the object that has it; null for an element, an entry or the whole value.</summary>
    internal (JsonPropertyInfo Property, JsonTypeInfo Owner)? Member { get; init; }

    /// <exception cref="NotSupportedException">Without the member, the value would be unreadable, or have its initial value.</exception>
    internal string RemovablePointer => Member is not { Property.IsRequired: true } && IsEmptyIfMissing()
        ? Pointer
        : throw new NotSupportedException($"'{Pointer}' cannot be removed, because it is required or has an initial value. Replace it.");

    private Type NumberType => Nullable.GetUnderlyingType(Type) ?? Type;

    private (decimal Min, decimal Max)? IntegerRange => Type.GetTypeCode(NumberType) switch
    {
        TypeCode.SByte => (sbyte.MinValue, sbyte.MaxValue),
        TypeCode.Byte => (byte.MinValue, byte.MaxValue),
        TypeCode.Int16 => (short.MinValue, short.MaxValue),
        TypeCode.UInt16 => (ushort.MinValue, ushort.MaxValue),
        TypeCode.Int32 => (int.MinValue, int.MaxValue),
        TypeCode.UInt32 => (uint.MinValue, uint.MaxValue),
        TypeCode.Int64 => (long.MinValue, long.MaxValue),
        TypeCode.UInt64 => (ulong.MinValue, ulong.MaxValue),
        _ => null,
    };

    internal PatchTarget Enter(string name, Type type)
    {
        var escaped = name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
        return this with { Pointer = $"{Pointer}/{escaped}", Name = name, Type = type, Member = null };
    }

    /// <summary>Returns the steps of an increment whose result the member can read.</summary>
    /// <exception cref="NotSupportedException">The member is not stored as a plain number.</exception>
    /// <exception cref="ArgumentException">The amount is fractional, and the member is an integer.</exception>
    internal PatchStep[] Increment(decimal amount, decimal? min, decimal? max, ValueJson values)
    {
        // A converter may store another unit, such as dollars for cents.
        var type = NumberType;
        var hasConverter = Converter is not null || values.Options.Converters.Any(converter => converter.CanConvert(type));
        var isNumber = !type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal;
        if (!isNumber || hasConverter || (NumberHandling ?? values.Options.NumberHandling).HasFlag(JsonNumberHandling.WriteAsString))
        {
            throw new NotSupportedException($"'{Pointer}' cannot be incremented, because it is not stored as a plain number.");
        }

        if (IntegerRange is not null && !decimal.IsInteger(amount))
        {
            throw new ArgumentException($"The amount for '{Pointer}' must be a whole number, because it is a {Type}.", nameof(amount));
        }

        // An integer cannot be read with decimal places, or outside its range.
        var fitted = IntegerRange is null ? amount : decimal.Truncate(amount);
        var step = new PatchStep("increment", Pointer) { Amount = fitted, Min = min, Max = max };
        var limited = (type == typeof(decimal) ? (Min: decimal.MinValue, Max: decimal.MaxValue) : IntegerRange, amount) switch
        {
            ({ } range, < 0) when !(min >= range.Min) => step with { Min = range.Min, ImpliedLimit = PatchFailureReasons.BelowMin },
            ({ } range, > 0) when !(max <= range.Max) => step with { Max = range.Max, ImpliedLimit = PatchFailureReasons.AboveMax },
            _ => step,
        };

        // The node counts a missing member as 0. Where the type does not, moving the member onto itself requires that it exists.
        var isZeroIfMissing = Member is null || (type == Type && IsEmptyIfMissing());
        return isZeroIfMissing ? [limited] : [new("move", Pointer) { From = Pointer }, limited];
    }

    /// <summary>Serializes a value exactly as a write of the whole object would.</summary>
    /// <exception cref="ArgumentException">The compiler has inferred a wider type, which the member may be unable to read.</exception>
    internal RawJson Serialize<TValue>(TValue value, ValueJson values)
    {
        if (typeof(TValue) != Type)
        {
            throw new ArgumentException($"The value for '{Pointer}' is declared as {typeof(TValue)}. Cast it to {Type}.", nameof(value));
        }

        return Pointer.Length == 0 ? values.Serialize(value) : ValueJson.Serialize(value, ContractOf<TValue>(values));
    }

    /// <summary>Returns what a read gives this member if the value lacks it: its initial value, or else its type's default.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "The default of a value type needs no constructor.")]
    internal object? ReadValueIfMissing() => TryReadInitialValue(out var initial) || !Type.IsValueType || Type != NumberType
        ? initial
        : RuntimeHelpers.GetUninitializedObject(Type);

    // A member's number handling does not reach into nested objects.
    private static bool IsScalarOrListOfScalars(JsonTypeInfo contract, ValueJson values) => contract.Kind == JsonTypeInfoKind.None
        || (contract.Kind != JsonTypeInfoKind.Object && values.MembersOf(contract.ElementType!).Kind == JsonTypeInfoKind.None);

    /// <summary>Whether a value that lacks this position is read with null, 0 or false there. It is false if that is unknown.</summary>
    private bool IsEmptyIfMissing() => Member is null || (TryReadInitialValue(out var initial) && initial switch
    {
        null => true,
        char or DateTime => false,
        ValueType and IConvertible number => number.ToDouble(CultureInfo.InvariantCulture) == 0,
        _ => false,
    });

    [SuppressMessage("Design", "CA1031", Justification = "The application's constructor may refuse its default arguments in any way.")]
    private bool TryReadInitialValue(out object? initial)
    {
        var (property, owner) = Member.GetValueOrDefault();
        try
        {
            initial = property.Get!(owner.CreateObject?.Invoke() ?? JsonSerializer.Deserialize("{}"u8, owner)!);
            return true;
        }
        catch (Exception)
        {
            initial = null;
            return false;
        }
    }

    private JsonTypeInfo ContractOf<TValue>(ValueJson values)
    {
        var options = values.Options;
        if (Converter is not null)
        {
            var converter = Converter is JsonConverterFactory factory ? factory.CreateConverter(Type, options)! : Converter;
            return JsonMetadataServices.CreateValueInfo<TValue>(options, converter);
        }

        var shared = options.GetTypeInfo(Type);
        if (NumberHandling is null || !IsScalarOrListOfScalars(shared, values))
        {
            return shared;
        }

        // Get a new contract from the resolver, because the shared one is read-only.
        var own = options.TypeInfoResolver!.GetTypeInfo(Type, options)!;
        own.NumberHandling = NumberHandling;
        return own;
    }
}
