using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Serializes and deserializes stored values with the application's serializer options, amended so that no value is lost silently. The
/// options apply only to the value, never to the request that contains it. Works in trimmed and native AOT applications.
/// </summary>
internal sealed class ValueJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ValueJson> ByApplicationOptions = [];

    private readonly JsonSerializerOptions _options;
    private readonly DerivedTypes _derivedTypes;
    private readonly UnreadMembers _unreadMembers;
    private readonly ConcurrentDictionary<Type, CaseInsensitiveContract> _caseInsensitiveContracts = [];

    private ValueJson(JsonSerializerOptions json)
    {
        if (json.TypeInfoResolver is null && JsonSerializer.IsReflectionEnabledByDefault)
        {
            AddReflectionResolver(json);
        }

        // Freeze the application's options, as the serializer does, because the copy would silently miss a later change.
        json.TypeInfoResolver ??= JsonTypeInfoResolver.Combine();
        json.MakeReadOnly();
        var resolver = json.TypeInfoResolver.WithAddedModifier(EmptyContracts.Amend).WithAddedModifier(HiddenMembers.Amend);
        _options = new(json) { TypeInfoResolver = resolver };
        _options.MakeReadOnly();
        _derivedTypes = new(_options);
        _unreadMembers = new(RewritePart);
    }

    /// <summary>Returns the options whose contracts store the application's values.</summary>
    internal static JsonSerializerOptions AmendedOptionsOf(JsonSerializerOptions json) => For(json)._options;

    /// <exception cref="NotSupportedException">The options have no metadata for the type, or the value would lose its data.</exception>
    internal static RawJson Serialize<T>(T value, JsonSerializerOptions json, ClientLog? log = null) =>
        For(json).Write(value, typeof(T), log);

    /// <summary>Serializes a value as if it were declared with the given type.</summary>
    internal static RawJson SerializeAs(object? value, Type type, JsonSerializerOptions json) => For(json).Write(value, type, log: null);

    /// <exception cref="JsonException">The value is not a <typeparamref name="T"/>, or has a property in two spellings.</exception>
    /// <exception cref="NotSupportedException">The options cannot create a <typeparamref name="T"/>.</exception>
    internal static T Deserialize<T>(string key, RawJson value, JsonSerializerOptions json) => For(json).Read<T>(key, value, typeof(T));

    /// <summary>Deserializes with the contract of <typeparamref name="T"/>, which needs no boxing, or of a related type.</summary>
    internal static T Deserialize<T>(ReadOnlySpan<byte> json, JsonTypeInfo contract) =>
        contract is JsonTypeInfo<T> typed ? JsonSerializer.Deserialize(json, typed)! : (T)JsonSerializer.Deserialize(json, contract)!;

    /// <summary>Returns the contract that reads a stored value as a type.</summary>
    internal static JsonTypeInfo ContractOf(RawJson stored, Type type, JsonSerializerOptions json)
    {
        var values = For(json);
        return values._derivedTypes.SelectForRead(StoredObjects.ContractOf(type, values._options), stored.Utf8.Span);
    }

    /// <inheritdoc cref="DerivedTypes.HasDiscriminator"/>
    internal static bool HasDiscriminator(Type type, JsonSerializerOptions json)
    {
        var values = For(json);
        return values._derivedTypes.HasDiscriminator(values._options.GetTypeInfo(type));
    }

    /// <summary>Whether a value that is declared with this type may have data that is stored, but not read back.</summary>
    internal static bool CanLose(Type type, JsonSerializerOptions json) =>
        For(json)._unreadMembers.CanLose(StoredObjects.ContractOf(type, AmendedOptionsOf(json)));

    /// <returns>The member whose stored data is lost if the value is read as this type; null if there is none.</returns>
    internal static string? FindLoss(string key, RawJson stored, Type type, JsonSerializerOptions json)
    {
        var values = For(json);
        var contract = ContractOf(stored, type, json);
        if (!values._unreadMembers.CanLose(contract))
        {
            return null;
        }

        var rewritten = values.Write(values.Read<object?>(key, stored, type), type, log: null);
        using var before = JsonDocument.Parse(stored.Utf8, ApiJson.DocumentOptions);
        using var after = JsonDocument.Parse(rewritten.Utf8, ApiJson.DocumentOptions);
        return values._unreadMembers.FindLoss(before.RootElement, after.RootElement, contract);
    }

    private static ValueJson For(JsonSerializerOptions json) => ByApplicationOptions.GetValue(json, static options => new(options));

    /// <summary>Adds the reflection-based resolver, as the serializer does when it first uses options that have none.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Called only where reflection is enabled.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Called only where reflection is enabled.")]
    private static void AddReflectionResolver(JsonSerializerOptions json) => json.MakeReadOnly(populateMissingResolver: true);

    /// <returns>Null if the part cannot be read alone, because it has a reference to an object outside it.</returns>
    private JsonElement? RewritePart(JsonElement part, Type type)
    {
        try
        {
            var value = Read<object?>(key: "", new(Encoding.UTF8.GetBytes(part.GetRawText())), type);
            using var rewritten = JsonDocument.Parse(Write(value, type, log: null).Utf8, ApiJson.DocumentOptions);
            return rewritten.RootElement.Clone();
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private RawJson Write<T>(T value, Type declared, ClientLog? log) =>
        new(HiddenMembers.Serialize(value, _derivedTypes.SelectForWrite(_options.GetTypeInfo(declared), value), log));

    private T Read<T>(string key, RawJson stored, Type declared)
    {
        try
        {
            var contract = _derivedTypes.SelectForRead(_options.GetTypeInfo(declared), stored.Utf8.Span);
            var value = ReadInAnyCase<T>(stored.Utf8.Span, contract);
            AmbiguousNames.ThrowIfAny(stored.Utf8, StoredObjects.ContractOf(contract.Type, _options));
            return value;
        }
        catch (JsonException failure)
        {
            throw new JsonException(Describe(failure), failure.Path, failure.LineNumber, failure.BytePositionInLine, failure);
        }
        catch (NotSupportedException failure)
        {
            throw new NotSupportedException(Describe(failure), failure);
        }

        string Describe(Exception failure) => $"The value of the key '{key}' cannot be read as {declared}. {failure.Message}";
    }

    private T ReadInAnyCase<T>(ReadOnlySpan<byte> json, JsonTypeInfo exact)
    {
        var lenient = _options.PropertyNameCaseInsensitive
            ? null
            : _caseInsensitiveContracts.GetOrAdd(exact.Type, static (type, options) => new(type, options), _options);
        return lenient is not null && lenient.TryRead<T>(json, out var value) ? value : Deserialize<T>(json, exact);
    }
}
