using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Filtering;

/// <summary>
/// The singular path of an index, such as <c>@.site</c>. It turns values into terms: stable hashes of the scalars at that path. A value
/// has one of the <see cref="ValueFilter.RequiredTerms"/> of every filter that it matches, but the reverse does not hold. Thread-safe.
/// </summary>
public sealed class IndexedPath : IEquatable<IndexedPath>
{
    private readonly ImmutableArray<PathStep> _steps;

    internal IndexedPath(ImmutableArray<PathStep> steps) => (_steps, Text) = (steps, $"@{string.Concat(steps)}");

    /// <summary>The canonical spelling, which <see cref="Parse"/> accepts. Paths with the same text are equal.</summary>
    public string Text { get; }

    /// <summary>Parses a path such as <c>@.site</c>, <c>@['a b'][0]</c> or <c>@</c>.</summary>
    /// <exception cref="FormatException">The text is not a singular path, or is past a limit. The message names the position.</exception>
    public static IndexedPath Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return Fits(text) && new IndexedPath(new FilterParser(text, "path").ParseSingularPath()) is var path && Fits(path.Text)
            ? path
            : throw new FormatException("The path is longer than 4 KiB.");

        static bool Fits(string spelling) => Encoding.UTF8.GetByteCount(spelling) <= ValueFilter.MaxSizeBytes;
    }

    /// <summary>
    /// Adds the terms of all siblings, expired or not. Every member whose name differs only in case counts, so a term may be added twice.
    /// A missing path, an object, an array and invalid JSON have none.
    /// </summary>
    public void AddTerms(DottedVersionVectorSet record, ICollection<long> terms)
    {
        foreach (var sibling in record.Siblings)
        {
            foreach (var term in TermsOf(ValueFilter.WithoutDaprEnvelope(sibling.Value.Span)))
            {
                terms.Add(term);
            }
        }
    }

    /// <inheritdoc/>
    public bool Equals(IndexedPath? other) => Text == other?.Text;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as IndexedPath);

    /// <inheritdoc/>
    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    /// <inheritdoc/>
    public override string ToString() => Text;

    /// <summary>Returns whether the terms include those of whatever a filter's path selects.</summary>
    internal bool Covers(ImmutableArray<PathStep> path) =>
        _steps.Length == path.Length && _steps.Zip(path).All(static pair => pair.First.IsLike(pair.Second));

    /// <summary>Reads from the first to the last token of a value.</summary>
    private static void Collect(ref Utf8JsonReader reader, ReadOnlySpan<byte> json, ReadOnlySpan<PathStep> rest, List<long> terms)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject when rest is [{ Name: { } name }, ..]:
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                {
                    var isSelected = JsonOperand.AreEqualIgnoringCase(name, JsonOperand.NameAt(ref reader));
                    reader.Read();
                    CollectIf(isSelected, ref reader, json, rest[1..], terms);
                }

                break;
            case JsonTokenType.StartArray when rest is [{ Name: null, Index: var selected }, ..]:
                var index = selected < 0 ? -PathTree.CountElements(reader) : 0;
                for (; reader.Read() && reader.TokenType != JsonTokenType.EndArray; index++)
                {
                    CollectIf(index == selected, ref reader, json, rest[1..], terms);
                }

                break;
            default:
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                if (rest.IsEmpty && IndexTerm.Of(JsonOperand.Of(json[start..(int)reader.BytesConsumed])) is { } term)
                {
                    terms.Add(term);
                }

                break;
        }
    }

    private static void CollectIf(
        bool isSelected, ref Utf8JsonReader reader, ReadOnlySpan<byte> json, ReadOnlySpan<PathStep> rest, List<long> terms)
    {
        if (isSelected)
        {
            Collect(ref reader, json, rest, terms);
        }

        reader.Skip();
    }

    private List<long> TermsOf(ReadOnlySpan<byte> json)
    {
        List<long> terms = [];
        try
        {
            var reader = new Utf8JsonReader(json, PathTree.ReaderOptions);
            reader.Read();
            Collect(ref reader, json, _steps.AsSpan(), terms);

            // This throws if anything follows the value.
            reader.Read();
        }
        catch (JsonException)
        {
            terms.Clear();
        }

        return terms;
    }
}
