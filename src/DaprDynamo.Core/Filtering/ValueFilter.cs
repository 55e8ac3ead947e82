using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Filtering;

/// <summary>
/// A filter expression of JSONPath (RFC 9535), in which <c>@</c> is a stored value. It is evaluated on the value's bytes, without a
/// document tree. Thread-safe.
/// </summary>
public sealed class ValueFilter
{
    /// <summary>The maximum size of a filter's text, in bytes of UTF-8.</summary>
    public const int MaxSizeBytes = 4 * 1024;

    /// <summary>How deeply parentheses and filters may be nested.</summary>
    public const int MaxDepth = 16;

    // An index reads the keys of each term separately.
    private const int MaxRequiredTerms = 16;

    private readonly FilterScope _root;

    private ValueFilter(string text, FilterScope root, int passCount) => (Text, _root, PassCount) = (text, root, passCount);

    /// <summary>The expression. It can hold personal data, so it belongs in no log.</summary>
    public string Text { get; }

    /// <summary>How often an evaluation may read each byte of a value, which lets a scan bound its work.</summary>
    public int PassCount { get; }

    /// <summary>The first path whose index could serve the filter; null if none could.</summary>
    public IndexedPath? IndexablePath => _root.Test.EqualityPaths.Select(static steps => new IndexedPath(steps)).Distinct()
        .FirstOrDefault(path => !RequiredTerms(path).IsEmpty);

    // The state store wraps every value that is not compact JSON in this.
    private static ReadOnlySpan<byte> DaprEnvelopeStart => "data:application/vnd.daprdynamo.state;base64,"u8;

    /// <summary>Parses a filter.</summary>
    /// <exception cref="FormatException">The text is invalid, unsupported or past a limit. The message names the position.</exception>
    public static ValueFilter Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (Encoding.UTF8.GetByteCount(text) > MaxSizeBytes)
        {
            throw new FormatException("The filter is longer than 4 KiB.");
        }

        var parser = new FilterParser(text);
        return new(text, parser.Parse(), parser.PassCount);
    }

    /// <summary>Returns whether any value of a record matches. The caller removes expired values first, if they must not count.</summary>
    public bool Matches(DottedVersionVectorSet record)
    {
        foreach (var sibling in record.Siblings)
        {
            if (Matches(sibling.Value.Span))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns whether a value matches. Dapr state in base64 counts as its content, which matches only if it is JSON.</summary>
    public bool Matches(ReadOnlySpan<byte> value)
    {
        try
        {
            return _root.IsMetBy(WithoutDaprEnvelope(value));
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns up to 16 distinct terms, of which every matching value has at least one. They come from an equality with a literal that the
    /// whole filter requires, or from alternatives of such equalities.
    /// </summary>
    /// <returns>No terms if an index on the path cannot serve the filter.</returns>
    public ImmutableArray<long> RequiredTerms(IndexedPath path) =>
        _root.Test.RequiredTerms(path) is { Length: <= MaxRequiredTerms } terms ? terms : [];

    internal static ReadOnlySpan<byte> WithoutDaprEnvelope(ReadOnlySpan<byte> value)
    {
        var text = value is [(byte)'"', .., (byte)'"'] ? JsonOperand.Of(value).Content : [];
        if (!text.StartsWith(DaprEnvelopeStart))
        {
            return value;
        }

        var content = new byte[Base64.GetMaxDecodedFromUtf8Length(text.Length)];
        var status = Base64.DecodeFromUtf8(text[DaprEnvelopeStart.Length..], content, out _, out var sizeBytes);
        return status == OperationStatus.Done ? content.AsSpan(0, sizeBytes) : value;
    }
}
