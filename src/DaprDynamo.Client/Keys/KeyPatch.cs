using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>
/// Changes to one value, for <see cref="DaprDynamoClient.PatchAsync"/>. Each method appends an operation of JSON Patch (RFC 6902), and
/// returns this patch. The operations apply in order, all or none. The limits are 1,000 operations and 100 increments.
/// </summary>
/// <remarks>
/// A path is a JSON Pointer (RFC 6901) such as <c>/items/0/price</c>, or empty for the whole value. It uses the stored names, which are in
/// camel case by default. In a name, write <c>~0</c> for <c>~</c>, and <c>~1</c> for <c>/</c>. The methods throw
/// <see cref="ArgumentException"/> if a path lacks its leading slash, and <see cref="InvalidOperationException"/> if the patch was
/// created from JSON text. Values are serialized with the client's options when the patch is sent.
/// </remarks>
public sealed class KeyPatch
{
    // A value is nested in the array of operations and in its operation.
    private const int MaxJsonPatchDepth = KeyApi.MaxValueDepth + 2;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly List<Operation> _operations = [];

    /// <summary>Whether this is a JSON Merge Patch, and not a JSON Patch.</summary>
    public bool IsMergePatch { get; private init; }

    private RawJson? Text { get; init; }

    /// <summary>Creates a patch from a JSON Patch (RFC 6902), which may include <c>increment</c> operations.</summary>
    /// <param name="json">An array of operations. It is sent unchanged, so an increment can use all 38 digits.</param>
    /// <exception cref="ArgumentException">The text is not valid JSON, or is nested too deeply.</exception>
    public static KeyPatch FromJsonPatch([StringSyntax(StringSyntaxAttribute.Json)] string json) =>
        new() { Text = Parse(json, MaxJsonPatchDepth) };

    /// <summary>Creates a patch from a JSON Merge Patch (RFC 7396).</summary>
    /// <param name="json">An object with the members to set, and null for those to remove. Any other JSON replaces the whole value.</param>
    /// <exception cref="ArgumentException">The text is not valid JSON, or is nested too deeply.</exception>
    public static KeyPatch FromMergePatch([StringSyntax(StringSyntaxAttribute.Json)] string json) =>
        new() { Text = Parse(json, KeyApi.MaxValueDepth), IsMergePatch = true };

    /// <summary>Adds an amount to a number, without rounding. A missing member counts as 0, but its parent must exist.</summary>
    /// <param name="path">The number's path.</param>
    /// <param name="amount">The amount to add; negative to subtract.</param>
    /// <param name="min">The lowest allowed result; null for no limit. A lower result rejects the patch.</param>
    /// <param name="max">The highest allowed result; null for no limit. A higher result rejects the patch.</param>
    public KeyPatch Increment(string path, decimal amount = 1, decimal? min = null, decimal? max = null) =>
        Append("increment", path, (writer, _) =>
        {
            writer.WriteNumber("value", amount);
            if (min is not null)
            {
                writer.WriteNumber("min", min.Value);
            }

            if (max is not null)
            {
                writer.WriteNumber("max", max.Value);
            }
        });

    /// <summary>Sets an object's member, or inserts into an array. The index <c>-</c> appends to the array.</summary>
    public KeyPatch Add<T>(string path, T value) => AppendWithValue("add", path, value);

    /// <summary>Replaces a member or an element, which must exist.</summary>
    public KeyPatch Replace<T>(string path, T value) => AppendWithValue("replace", path, value);

    /// <summary>Rejects the patch unless the value at the path equals <paramref name="value"/>.</summary>
    public KeyPatch Test<T>(string path, T value) => AppendWithValue("test", path, value);

    /// <summary>Removes a member or an element, which must exist.</summary>
    public KeyPatch Remove(string path) => Append("remove", path, writeArguments: null);

    /// <summary>Removes the value at <paramref name="from"/>, and adds it at <paramref name="path"/>.</summary>
    public KeyPatch Move(string from, string path) => AppendWithSource("move", from, path);

    /// <summary>Adds a copy of the value at <paramref name="from"/> at <paramref name="path"/>.</summary>
    public KeyPatch Copy(string from, string path) => AppendWithSource("copy", from, path);

    /// <summary>Returns the JSON text that the client sends, so that a test can inspect it.</summary>
    /// <param name="json">The serializer options for values; null for the client's defaults.</param>
    /// <exception cref="NotSupportedException">The options cannot serialize a value.</exception>
    public string ToJson(JsonSerializerOptions? json = null) => Serialize(json ?? ApiJson.Options).ToString();

    internal RawJson Serialize(JsonSerializerOptions json)
    {
        if (Text is { } text)
        {
            return text;
        }

        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, new() { Encoder = ApiJson.Encoder });
        writer.WriteStartArray();
        foreach (var operation in _operations)
        {
            writer.WriteStartObject();
            writer.WriteString("op", operation.Name);
            writer.WriteString("path", operation.Path);
            operation.WriteArguments?.Invoke(writer, json);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.Flush();
        return new(buffer.WrittenMemory);
    }

    // A batch embeds the text unchanged, so anything but one JSON value could add operations on other keys.
    private static RawJson Parse(string json, int maxDepth)
    {
        ArgumentNullException.ThrowIfNull(json);
        var utf8 = StrictUtf8.GetBytes(json);
        return JsonInput.FindError(utf8, maxDepth) is { } error ? throw new ArgumentException(error, nameof(json)) : new(utf8);
    }

    private static void ThrowIfInvalidPath(string path, [CallerArgumentExpression(nameof(path))] string? parameterName = null)
    {
        ArgumentNullException.ThrowIfNull(path, parameterName);
        if (path is [not '/', ..])
        {
            throw new ArgumentException("A path must start with '/', as in /count, or be empty for the whole value.", parameterName);
        }
    }

    private KeyPatch AppendWithValue<T>(string name, string path, T value) => Append(name, path, (writer, json) =>
    {
        writer.WritePropertyName("value");
        writer.WriteRawValue(ValueJson.Serialize(value, json).Utf8.Span, skipInputValidation: true);
    });

    private KeyPatch AppendWithSource(string name, string from, string path)
    {
        ThrowIfInvalidPath(from);
        return Append(name, path, (writer, _) => writer.WriteString("from", from));
    }

    private KeyPatch Append(string name, string path, Action<Utf8JsonWriter, JsonSerializerOptions>? writeArguments)
    {
        ThrowIfInvalidPath(path);
        if (Text is not null)
        {
            throw new InvalidOperationException("Operations cannot be added to a patch that was created from JSON text.");
        }

        _operations.Add(new(name, path, writeArguments));
        return this;
    }

    private sealed record Operation(string Name, string Path, Action<Utf8JsonWriter, JsonSerializerOptions>? WriteArguments);
}
