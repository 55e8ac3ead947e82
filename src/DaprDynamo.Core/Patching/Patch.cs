using System.Collections.Immutable;

namespace DaprDynamo.Core.Patching;

/// <summary>The kinds of patch document. The numbers are sent between nodes and hashed into receipts, and must not change.</summary>
public enum PatchFormat
{
    /// <summary>RFC 6902, with the additional operation <c>increment</c>.</summary>
    JsonPatch = 1,

    /// <summary>RFC 7396.</summary>
    MergePatch = 2,
}

/// <summary>
/// A validated change to a JSON value. The JSON Patch libraries for .NET do not fit: they serialize the whole value again, which changes
/// the escapes of untouched strings, and they can neither add exactly nor stop a patch that multiplies its value.
/// </summary>
public sealed record Patch
{
    public const int MaxOperations = 1000;

    /// <summary>With <see cref="MaxDigits"/>, this keeps a receipt below 5 KiB.</summary>
    public const int MaxIncrements = 100;

    public const int MaxDigits = 38;

    /// <summary>The depth to which the API accepts and returns values.</summary>
    public const int MaxValueDepth = 127;

    private Patch(PatchFormat format, ReadOnlyMemory<byte> json)
    {
        Format = format;
        Json = json;
        Operations = format == PatchFormat.JsonPatch ? PatchParser.Parse(json) : [];
    }

    public PatchFormat Format { get; }

    /// <summary>The patch document in UTF-8.</summary>
    public ReadOnlyMemory<byte> Json { get; }

    /// <summary>Whether the patch starts from nothing if the key has no value.</summary>
    public bool MayCreate { get; init; }

    /// <summary>The expiry if the patch creates the key, in milliseconds since 1970; 0 for that of the write.</summary>
    public long InitialExpiresAtMs { get; init; }

    /// <summary>The limit of the result, in bytes of JSON or, for a data URL, of binary data.</summary>
    public int MaxResultSizeBytes { get; init; } = 1024 * 1024;

    public int IncrementCount => Operations.Count(static operation => operation.Verb == PatchVerb.Increment);

    /// <summary>Empty for a merge patch.</summary>
    internal ImmutableArray<PatchOperation> Operations { get; }

    /// <summary>Returns how deep a patch document may be. A JSON Patch has two levels around its values.</summary>
    public static int MaxDepthOf(PatchFormat format) => MaxValueDepth + (format == PatchFormat.JsonPatch ? 2 : 0);

    /// <summary>Validates a patch document.</summary>
    /// <param name="json">Valid JSON within <see cref="MaxDepthOf"/>, without insignificant white space or unpaired surrogates.</param>
    /// <exception cref="InvalidDataException">It is malformed. The message is for the client, and quotes none of its text.</exception>
    public static Patch Parse(PatchFormat format, ReadOnlyMemory<byte> json) =>
        Enum.IsDefined(format) ? new(format, json) : throw new InvalidDataException("Unknown format of a patch.");

    /// <summary>Computes the patched value. All that the patch does not touch keeps its bytes and its order.</summary>
    /// <param name="value">JSON without insignificant white space; empty if the key has no value.</param>
    /// <returns>The outcome, and the new value, which is empty after a failure.</returns>
    public (PatchOutcome Outcome, ReadOnlyMemory<byte> Value) ApplyTo(ReadOnlyMemory<byte> value, PatchBudget budget) =>
        value.IsEmpty && !MayCreate ? (new(PatchFailure.NoValue), default) : new PatchRun(this, value, budget).Apply();
}

internal enum PatchVerb
{
    Add,
    Remove,
    Replace,
    Move,
    Copy,
    Test,
    Increment,
}

/// <summary>One operation of a JSON Patch.</summary>
/// <param name="From">The source of a move or a copy; otherwise the same as <paramref name="Path"/>.</param>
/// <param name="Value">The JSON to add, to put in place or to compare.</param>
internal sealed record PatchOperation(PatchVerb Verb, JsonPointer Path, JsonPointer From, ReadOnlyMemory<byte> Value = default)
{
    internal ExactDecimal Amount { get; init; }

    internal ExactDecimal? Min { get; init; }

    internal ExactDecimal? Max { get; init; }
}
