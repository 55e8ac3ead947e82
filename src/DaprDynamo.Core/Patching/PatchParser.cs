using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace DaprDynamo.Core.Patching;

/// <summary>Parses and validates the operations of a JSON Patch.</summary>
/// <param name="index">The position of <paramref name="operation"/> in its patch.</param>
internal readonly struct PatchParser(JsonElement operation, int index)
{
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = Patch.MaxDepthOf(PatchFormat.JsonPatch) };

    /// <exception cref="InvalidDataException">The patch is malformed.</exception>
    internal static ImmutableArray<PatchOperation> Parse(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json, Options);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Array)
        {
            throw new InvalidDataException("A JSON Patch must be an array of operations. To merge an object, send a merge patch.");
        }

        if (root.GetArrayLength() > Patch.MaxOperations)
        {
            throw new InvalidDataException($"A patch can have at most {Patch.MaxOperations} operations.");
        }

        var operations = root.EnumerateArray().Select(static (each, at) => new PatchParser(each, at).Read()).ToImmutableArray();
        return operations.Count(static each => each.Verb == PatchVerb.Increment) <= Patch.MaxIncrements
            ? operations
            : throw new InvalidDataException($"A patch can have at most {Patch.MaxIncrements} increments.");
    }

    private PatchOperation Read()
    {
        if (operation.ValueKind != JsonValueKind.Object)
        {
            throw Malformed("It must be a JSON object.");
        }

        var path = ReadPointer("path");
        return ReadString("op") switch
        {
            "add" => new(PatchVerb.Add, path, path, ReadValue()),
            "remove" when path.Segments.IsEmpty => throw Malformed("The whole value cannot be removed. Delete the key instead."),
            "remove" => new(PatchVerb.Remove, path, path),
            "replace" => new(PatchVerb.Replace, path, path, ReadValue()),
            "move" => ReadMove(path),
            "copy" => new(PatchVerb.Copy, path, ReadPointer("from")),
            "test" => new(PatchVerb.Test, path, path, ReadValue()),
            "increment" => ReadIncrement(path),
            _ => throw Malformed("'op' must be 'add', 'remove', 'replace', 'move', 'copy', 'test' or 'increment'."),
        };
    }

    private PatchOperation ReadMove(JsonPointer path)
    {
        var from = ReadPointer("from");
        return path.Segments.Length > from.Segments.Length && path.Segments.StartsWith(from.Segments)
            ? throw Malformed("A value cannot be moved into itself.")
            : new(PatchVerb.Move, path, from);
    }

    private PatchOperation ReadIncrement(JsonPointer path)
    {
        var min = ReadNumber("min");
        var max = ReadNumber("max");
        var amount = ReadNumber("value") ?? throw Missing("value");

        // RFC 6902 requires its own operations to ignore unknown members. Here, one is probably a misspelled bound.
        if (operation.EnumerateObject().Any(static member => member.Name is not ("op" or "path" or "value" or "min" or "max")))
        {
            throw Malformed("An increment can have only 'op', 'path', 'value', 'min' and 'max'.");
        }

        return min?.Units > max?.Units
            ? throw Malformed("'min' is greater than 'max'.")
            : new(PatchVerb.Increment, path, path) { Amount = amount, Min = min, Max = max };
    }

    private JsonPointer ReadPointer(string name)
    {
        var text = ReadString(name);
        if (text.AsSpan().Count('/') > Patch.MaxValueDepth)
        {
            throw Malformed($"'{name}' can have at most {Patch.MaxValueDepth} segments.");
        }

        return JsonPointer.TryParse(text, out var pointer)
            ? pointer
            : throw Malformed($"'{name}' must be a JSON Pointer such as '/count', or empty for the whole value. Write '~' as '~0'.");
    }

    private string ReadString(string name) => Find(name) switch
    {
        null => throw Missing(name),
        { ValueKind: JsonValueKind.String } text => text.ToString(),
        _ => throw Malformed($"'{name}' must be a string."),
    };

    private ExactDecimal? ReadNumber(string name) => Find(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } number => ExactDecimal.Parse(JsonMarshal.GetRawUtf8Value(number))
            ?? throw Malformed($"'{name}' can have at most {Patch.MaxDigits} digits when it is written without an exponent."),
        _ => throw Malformed($"'{name}' must be a number."),
    };

    private byte[] ReadValue() => JsonMarshal.GetRawUtf8Value(Find("value") ?? throw Missing("value")).ToArray();

    private JsonElement? Find(string name)
    {
        JsonElement? found = null;
        foreach (var member in operation.EnumerateObject())
        {
            if (member.NameEquals(name))
            {
                found = found is null ? member.Value : throw Malformed($"Duplicate property '{name}'.");
            }
        }

        return found;
    }

    private InvalidDataException Missing(string name) => Malformed($"Missing property '{name}'.");

    private InvalidDataException Malformed(string reason) => new($"Operation {index} of the patch: {reason}");
}
