using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Serializes and deserializes stored values with the application's serializer options, amended so that a value is read back as it was
/// stored. The options apply only to the value, never to the request that contains it. Works in trimmed and native AOT applications.
/// </summary>
internal sealed class ValueJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ValueJson> ByApplicationOptions = [];

    private readonly DerivedTypes _derivedTypes;

    private ValueJson(JsonSerializerOptions json)
    {
        if (json.TypeInfoResolver is null && JsonSerializer.IsReflectionEnabledByDefault)
        {
            AddReflectionResolver(json);
        }

        // Freeze the application's options, as the serializer does, because the copy would silently miss a later change.
        json.TypeInfoResolver ??= JsonTypeInfoResolver.Combine();
        json.MakeReadOnly();
        Options = new(json) { IncludeFields = true, TypeInfoResolver = json.TypeInfoResolver.WithAddedModifier(ValueContracts.Amend) };
        Options.MakeReadOnly();
        _derivedTypes = new(Options);
        Json = json;
    }

    /// <summary>The application's own options.</summary>
    internal JsonSerializerOptions Json { get; }

    /// <summary>The options whose contracts store the application's values.</summary>
    internal JsonSerializerOptions Options { get; }

    internal static ValueJson For(JsonSerializerOptions json) => ByApplicationOptions.GetValue(json, static options => new(options));

    /// <summary>Serializes with the contract of <typeparamref name="T"/>, which needs no boxing, or of a related type.</summary>
    internal static RawJson Serialize<T>(T value, JsonTypeInfo contract) => new(contract is JsonTypeInfo<T> typed
        ? JsonSerializer.SerializeToUtf8Bytes(value, typed)
        : JsonSerializer.SerializeToUtf8Bytes(value, contract));

    /// <exception cref="NotSupportedException">The options have no metadata for the type, or the value would lose data.</exception>
    internal RawJson Serialize<T>(T value) => SerializeAs(value, typeof(T));

    /// <inheritdoc cref="Serialize{T}(T)"/>
    internal RawJson SerializeAs<T>(T value, Type declared) =>
        Serialize(value, _derivedTypes.SelectForWrite(ContractOf(value, declared), value));

    /// <exception cref="JsonException">The value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="NotSupportedException">The options cannot create a <typeparamref name="T"/>.</exception>
    internal T Deserialize<T>(string key, RawJson stored) => Deserialize<T>(key, stored, Options.GetTypeInfo<T>());

    /// <summary>Reads JSON as the type that <paramref name="value"/> is stored as, and serializes the result again.</summary>
    internal RawJson ReadBack(string key, RawJson stored, object? value, Type declared) =>
        SerializeAs(Deserialize<object?>(key, stored, ContractOf(value, declared)), declared);

    /// <inheritdoc cref="DerivedTypes.HasDiscriminator"/>
    internal bool HasDiscriminator(Type type) => _derivedTypes.HasDiscriminator(Options.GetTypeInfo(type));

    /// <summary>Returns the contract that lists a type's properties. That of a nullable struct lists none.</summary>
    internal JsonTypeInfo MembersOf(Type type)
    {
        var contract = Options.GetTypeInfo(type);
        return contract.Kind != JsonTypeInfoKind.None && Nullable.GetUnderlyingType(type) is { } inner
            ? Options.GetTypeInfo(inner)
            : contract;
    }

    /// <summary>Adds the reflection-based resolver, as the serializer does when it first uses options that have none.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Called only where reflection is enabled.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Called only where reflection is enabled.")]
    private static void AddReflectionResolver(JsonSerializerOptions json) => json.MakeReadOnly(populateMissingResolver: true);

    /// <summary>Prefers the value's own type, unless the declared type selects among its derived types itself.</summary>
    private JsonTypeInfo ContractOf<T>(T value, Type declared)
    {
        var contract = Options.GetTypeInfo(declared);
        var mayHideMembers = contract is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, Type.IsSealed: false };
        return mayHideMembers && value is not null && Options.TryGetTypeInfo(value.GetType(), out var own) ? own : contract;
    }

    private T Deserialize<T>(string key, RawJson stored, JsonTypeInfo declared)
    {
        try
        {
            var json = stored.Utf8.Span;
            var contract = _derivedTypes.SelectForRead(declared, json);
            return contract is JsonTypeInfo<T> typed
                ? JsonSerializer.Deserialize(json, typed)!
                : (T)JsonSerializer.Deserialize(json, contract)!;
        }
        catch (JsonException failure)
        {
            throw new JsonException(Describe(failure), failure.Path, failure.LineNumber, failure.BytePositionInLine, failure);
        }
        catch (NotSupportedException failure)
        {
            throw new NotSupportedException(Describe(failure), failure);
        }

        string Describe(Exception failure) => $"The value of the key '{key}' cannot be read as {declared.Type}. {failure.Message}";
    }
}
