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
/// Prefer <see cref="KeyPatch{T}"/>, whose paths cannot be misspelled. Here, a path is a JSON Pointer (RFC 6901) such as
/// <c>/items/0/price</c>, or empty for the whole value. It must have the case of the stored names, which are in camel case by default.
/// In a name, write <c>~0</c> for <c>~</c>, and <c>~1</c> for <c>/</c>. The methods throw
/// <see cref="ArgumentException"/> if a path lacks its leading slash, and <see cref="InvalidOperationException"/> if the patch was
/// created from JSON text. Values are serialized with the client's options when the patch is sent. Below the whole value, a value
/// gets a type discriminator only if it is declared as its base, as in <c>Add&lt;Note&gt;("/notes/-", mention)</c>.
/// </remarks>
public class KeyPatch
{
    // A value is nested in the array of operations and in its operation.
    private const int MaxJsonPatchDepth = KeyApi.MaxValueDepth + 2;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    // The steps of each operation, which depend on the options of the client that sends them.
    private readonly List<Func<ValueJson, PatchStep[]>> _operations = [];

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
        AddAt(path, _ => new("increment", path) { Amount = amount, Min = min, Max = max });

    /// <summary>Sets an object's member, or inserts into an array. The index <c>-</c> appends to the array.</summary>
    public KeyPatch Add<T>(string path, T value) => AddWithValue("add", path, value);

    /// <summary>Replaces a member or an element, which must exist.</summary>
    public KeyPatch Replace<T>(string path, T value) => AddWithValue("replace", path, value);

    /// <summary>Rejects the patch unless the value at the path equals <paramref name="value"/>.</summary>
    public KeyPatch Test<T>(string path, T value) => AddWithValue("test", path, value);

    /// <summary>Removes a member or an element, which must exist.</summary>
    public KeyPatch Remove(string path) => AddAt(path, _ => new("remove", path));

    /// <summary>Removes the value at <paramref name="from"/>, and adds it at <paramref name="path"/>.</summary>
    public KeyPatch Move(string from, string path) => AddWithSource("move", from, path);

    /// <summary>Adds a copy of the value at <paramref name="from"/> at <paramref name="path"/>.</summary>
    public KeyPatch Copy(string from, string path) => AddWithSource("copy", from, path);

    /// <summary>Returns the JSON text that the client sends, so that a test can inspect it.</summary>
    /// <param name="json">The serializer options for values; null for the client's defaults.</param>
    /// <exception cref="NotSupportedException">The options cannot serialize a value.</exception>
    public string ToJson(JsonSerializerOptions? json = null) => Serialize(ValueJson.For(json ?? ApiJson.Options)).ToString();

    /// <exception cref="NotSupportedException">A value that the patch has created could not be read.</exception>
    internal virtual void ThrowIfCannotCreate(ValueJson values)
    {
    }

    internal RawJson Serialize(ValueJson values)
    {
        if (Text is { } text)
        {
            return text;
        }

        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, new() { Encoder = ApiJson.Encoder });
        writer.WriteStartArray();
        foreach (var step in _operations.SelectMany(stepsOf => stepsOf(values)))
        {
            step.WriteTo(writer);
        }

        writer.WriteEndArray();
        writer.Flush();
        return new(buffer.WrittenMemory);
    }

    /// <summary>Returns the result if the patch was applied, or was rejected by a condition that the caller has stated.</summary>
    /// <exception cref="DaprDynamoException">The patch failed for another reason.</exception>
    internal PatchResult ToResult(KeyResponse response, PatchOptions? options, JsonSerializerOptions json)
    {
        var result = response.ToPatchResult(json);
        if (result.Applied || options is { ReturnsEveryRejection: true })
        {
            return result;
        }

        var (operation, step) = FindStep(result.PatchOperation, ValueJson.For(json));
        var isStated = result.Reason switch
        {
            PatchResult.ConditionFailedReason or PatchFailureReasons.TestFailed => true,
            PatchResult.NotFoundReason => options is { CreateIfMissing: false } or { ETag: not null },
            PatchFailureReasons.BelowMin or PatchFailureReasons.AboveMax => result.Reason != step?.ImpliedLimit,
            PatchFailureReasons.MissingPath or PatchFailureReasons.WrongType => step?.Name == "test",
            _ => false,
        };
        if (isStated)
        {
            return result with { PatchOperation = operation };
        }

        var failure = response.ToException();
        if (step is { Name: "move" } && step.From == step.Path)
        {
            failure.SetMessage($"'{step.Path}' is not stored yet, and may not start at 0. Set it first, or use UpdateAsync.");
        }

        throw failure;
    }

    private protected void AddOperation(Func<ValueJson, PatchStep[]> steps)
    {
        if (Text is not null)
        {
            throw new InvalidOperationException("Operations cannot be added to a patch that was created from JSON text.");
        }

        _operations.Add(steps);
    }

    // Require exactly one JSON value. A batch embeds the text unchanged, so anything else could add operations on other keys.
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

    /// <summary>Finds a step by its position in the request, and the position of its operation in this patch.</summary>
    private (int? Operation, PatchStep? Step) FindStep(int? position, ValueJson values)
    {
        if (position is not { } index)
        {
            return default;
        }

        if (Text is { } text)
        {
            using var operations = JsonDocument.Parse(text.Utf8, new() { MaxDepth = MaxJsonPatchDepth });
            return (index, IsMergePatch ? null : new(operations.RootElement[index].GetProperty("op").GetString()!, Path: ""));
        }

        return _operations.SelectMany((stepsOf, operation) => stepsOf(values).Select(step => (operation, step))).ElementAt(index);
    }

    // Only the whole value gets its base's discriminator, because a member that is declared as the derived type may reject it.
    private KeyPatch AddWithValue<T>(string name, string path, T value) =>
        AddAt(path, values => new(name, path) { Value = new PatchTarget(path, typeof(T)).Serialize(value, values) });

    private KeyPatch AddWithSource(string name, string from, string path)
    {
        ThrowIfInvalidPath(from);
        return AddAt(path, _ => new(name, path) { From = from });
    }

    private KeyPatch AddAt(string path, Func<ValueJson, PatchStep> step)
    {
        ThrowIfInvalidPath(path);
        AddOperation(values => [step(values)]);
        return this;
    }
}
