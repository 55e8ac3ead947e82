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
    /// <summary>The member's own converter; null if it has none.</summary>
    internal JsonConverter? Converter { get; init; }

    /// <summary>The member's own number handling, which also applies to its elements; null if it has none.</summary>
    internal JsonNumberHandling? NumberHandling { get; init; }

    /// <summary>Whether the position is, or is inside, a member that is stored but not read back.</summary>
    internal bool IsIgnoredByReads { get; init; }

    // A member with a converter does not count as an integer, because the converter may store another unit, such as dollars for cents.
    private bool IsInteger => Converter is null && (Nullable.GetUnderlyingType(Type) ?? Type) is var type
        && (Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64 || type == typeof(Int128) || type == typeof(UInt128));

    private (decimal Min, decimal Max)? Range => !IsInteger ? null : Type.GetTypeCode(Nullable.GetUnderlyingType(Type) ?? Type) switch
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

    /// <summary>Narrows an increment's bound to the range of an integer, because a result outside it could not be read.</summary>
    internal (decimal? Min, decimal? Max) Limit(decimal amount, decimal? min, decimal? max) => (Range, amount) switch
    {
        ({ } range, < 0) => (Math.Max(min ?? range.Min, range.Min), max),
        ({ } range, > 0) => (min, Math.Min(max ?? range.Max, range.Max)),
        _ => (min, max),
    };

    internal PatchTarget Enter(string name, Type type)
    {
        var escaped = name.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
        return this with { Pointer = $"{Pointer}/{escaped}", Type = type };
    }

    /// <summary>Returns an increment's amount, without decimal places for an integer, which could not be read with them.</summary>
    /// <exception cref="ArgumentException">The amount is fractional, and the member is an integer.</exception>
    internal decimal Fit(decimal amount) => (IsInteger, decimal.IsInteger(amount)) switch
    {
        (false, _) => amount,
        (true, true) => decimal.Truncate(amount),
        _ => throw new ArgumentException($"The amount for '{Pointer}' must be a whole number, because it is a {Type}.", nameof(amount)),
    };

    /// <summary>Serializes a value exactly as a write of the whole object would.</summary>
    /// <exception cref="ArgumentException">The compiler has inferred a wider type, which the member may be unable to read.</exception>
    internal RawJson Serialize<TValue>(TValue value, ValueWriter values)
    {
        if (typeof(TValue) != Type)
        {
            throw new ArgumentException($"The value for '{Pointer}' is declared as {typeof(TValue)}. Cast it to {Type}.", nameof(value));
        }

        return Pointer.Length == 0
            ? values.Serialize(value)
            : new(HiddenMembers.Serialize(value, ContractOf<TValue>(ValueJson.AmendedOptionsOf(values.Json)), values.Log));
    }

    private JsonTypeInfo ContractOf<TValue>(JsonSerializerOptions options)
    {
        if (Converter is not null)
        {
            var converter = Converter is JsonConverterFactory factory ? factory.CreateConverter(Type, options)! : Converter;
            return JsonMetadataServices.CreateValueInfo<TValue>(options, converter);
        }

        var shared = options.GetTypeInfo(Type);
        if (NumberHandling is null || !IsScalarOrListOfScalars(shared))
        {
            return shared;
        }

        // Get a new contract from the resolver, because the shared one is read-only.
        var own = options.TypeInfoResolver!.GetTypeInfo(Type, options)!;
        own.NumberHandling = NumberHandling;
        return own;
    }

    // A member's number handling does not reach into nested objects.
    private static bool IsScalarOrListOfScalars(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.None
        || (contract.Kind != JsonTypeInfoKind.Object && StoredObjects.ElementContractOf(contract).Kind == JsonTypeInfoKind.None);
}
