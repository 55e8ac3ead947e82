using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Serializes and deserializes stored values with the application's serializer options, amended by <see cref="EmptyContracts"/> and
/// <see cref="CaseInsensitiveContract"/> so that no value is lost silently. The options apply only to the value, never to the request that
/// contains it. Works in trimmed and native AOT applications.
/// </summary>
internal sealed class ValueJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ValueJson> ByApplicationOptions = [];

    private readonly JsonSerializerOptions _options;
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
        _options = new(json) { TypeInfoResolver = json.TypeInfoResolver.WithAddedModifier(EmptyContracts.Amend) };
        _options.MakeReadOnly();
    }

    /// <exception cref="NotSupportedException">The options have no metadata for the type, or the value would lose its data.</exception>
    internal static RawJson Serialize<T>(T value, JsonSerializerOptions json) =>
        new(JsonSerializer.SerializeToUtf8Bytes(value, (JsonTypeInfo<T>)For(json)._options.GetTypeInfo(typeof(T))));

    /// <exception cref="JsonException">The value is not a <typeparamref name="T"/>.</exception>
    /// <exception cref="NotSupportedException">The options cannot create a <typeparamref name="T"/>.</exception>
    internal static T Deserialize<T>(string key, RawJson value, JsonSerializerOptions json)
    {
        try
        {
            return For(json).Read<T>(value.Utf8.Span);
        }
        catch (JsonException failure)
        {
            throw new JsonException(Describe(failure), failure.Path, failure.LineNumber, failure.BytePositionInLine, failure);
        }
        catch (NotSupportedException failure)
        {
            throw new NotSupportedException(Describe(failure), failure);
        }

        string Describe(Exception failure) => $"The value of the key '{key}' cannot be read as {typeof(T)}. {failure.Message}";
    }

    private static ValueJson For(JsonSerializerOptions json) => ByApplicationOptions.GetValue(json, static options => new(options));

    /// <summary>Adds the reflection-based resolver, as the serializer does when it first uses options that have none.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Called only where reflection is enabled.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Called only where reflection is enabled.")]
    private static void AddReflectionResolver(JsonSerializerOptions json) => json.MakeReadOnly(populateMissingResolver: true);

    private T Read<T>(ReadOnlySpan<byte> json)
    {
        var exact = (JsonTypeInfo<T>)_options.GetTypeInfo(typeof(T));
        var lenient = _options.PropertyNameCaseInsensitive
            ? null
            : _caseInsensitiveContracts.GetOrAdd(typeof(T), static (type, options) => new(type, options), _options);
        return lenient is not null && lenient.TryRead<T>(json, out var value) ? value : JsonSerializer.Deserialize(json, exact)!;
    }
}
