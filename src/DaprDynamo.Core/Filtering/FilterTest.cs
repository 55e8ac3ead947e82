using System.Collections.Immutable;
using System.Text;
using System.Text.Json;

namespace DaprDynamo.Core.Filtering;

/// <summary>An expression with the paths that start at its own <c>@</c>: a whole filter, or a nested one.</summary>
internal sealed record FilterScope(PathTree Paths, FilterTest Test)
{
    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    internal bool IsMetBy(ReadOnlySpan<byte> json)
    {
        Span<Range> slots = stackalloc Range[Paths.SlotCount];
        Paths.Locate(json, slots);
        return Test.IsMetBy(json, slots);
    }
}

/// <summary>A part of a filter that is true or false.</summary>
internal abstract class FilterTest
{
    /// <param name="slots">The ranges that <see cref="PathTree.Locate"/> has found in the value.</param>
    internal abstract bool IsMetBy(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots);

    /// <summary>The paths of the equalities that an index might serve.</summary>
    internal virtual IEnumerable<ImmutableArray<PathStep>> EqualityPaths => [];

    /// <summary>Returns terms of which every value that meets the test has one; none if there is no such set.</summary>
    internal virtual ImmutableArray<long> RequiredTerms(IndexedPath path) => [];

    /// <summary>The operands of <c>&amp;&amp;</c> or of <c>||</c>.</summary>
    /// <param name="decisiveResult">The result of an operand that makes the rest irrelevant: true for <c>||</c>.</param>
    internal sealed class Junction(FilterTest[] operands, bool decisiveResult) : FilterTest
    {
        internal override IEnumerable<ImmutableArray<PathStep>> EqualityPaths => operands.SelectMany(static each => each.EqualityPaths);

        internal override ImmutableArray<long> RequiredTerms(IndexedPath path)
        {
            var sets = Array.ConvertAll(operands, operand => operand.RequiredTerms(path));
            return decisiveResult
                ? [.. Array.Exists(sets, static set => set.IsEmpty) ? [] : sets.SelectMany(static set => set).Distinct()]
                : sets.MinBy(static set => set.IsEmpty ? int.MaxValue : set.Length);
        }

        internal override bool IsMetBy(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots)
        {
            foreach (var operand in operands)
            {
                if (operand.IsMetBy(json, slots) == decisiveResult)
                {
                    return decisiveResult;
                }
            }

            return !decisiveResult;
        }
    }

    internal sealed class Negation(FilterTest operand) : FilterTest
    {
        internal override bool IsMetBy(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots) => !operand.IsMetBy(json, slots);
    }

    internal sealed class Existence(int slot) : FilterTest
    {
        internal override bool IsMetBy(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots) => !json[slots[slot]].IsEmpty;
    }

    /// <summary>Whether any element of an array, or any member of an object, meets a nested filter.</summary>
    internal sealed class AnyChild(int slot, FilterScope nested) : FilterTest
    {
        internal override bool IsMetBy(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots)
        {
            var parent = json[slots[slot]];
            if (parent is not [(byte)'[' or (byte)'{', ..])
            {
                return false;
            }

            var reader = new Utf8JsonReader(parent, PathTree.ReaderOptions);
            reader.Read();
            while (reader.Read() && reader.CurrentDepth > 0)
            {
                if (reader.TokenType == JsonTokenType.PropertyName)
                {
                    reader.Read();
                }

                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                if (nested.IsMetBy(parent[start..(int)reader.BytesConsumed]))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <param name="accepted">The relations of the left to the right operand that make the comparison true.</param>
    internal sealed class Comparison(Comparable left, Relation accepted, Comparable right) : FilterTest
    {
        internal override IEnumerable<ImmutableArray<PathStep>> EqualityPaths => Equality is { } equality ? [equality.Path] : [];

        private (ImmutableArray<PathStep> Path, Comparable Literal)? Equality => (left, right) switch
        {
            _ when accepted != Relation.Equal || left.IsTime => null,
            ({ Literal: null }, { HasOneTerm: true }) => (left.Steps, right),
            ({ HasOneTerm: true }, { Literal: null }) => (right.Steps, left),
            _ => null,
        };

        internal override ImmutableArray<long> RequiredTerms(IndexedPath path) =>
            Equality is { } equality && path.Covers(equality.Path) ? [IndexTerm.Of(equality.Literal.ReadFrom([], []))!.Value] : [];

        internal override bool IsMetBy(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots)
        {
            var one = left.ReadFrom(json, slots);
            var other = right.ReadFrom(json, slots);
            return ((right.IsLenient ? one.LenientRelationTo(other) : one.RelationTo(other)) & accepted) != 0;
        }
    }
}

/// <summary>One side of a comparison: a literal, or else a path.</summary>
/// <param name="Literal">A literal's <see cref="JsonOperand.Content"/>.</param>
internal sealed record Comparable(int Slot, JsonValueKind LiteralKind = JsonValueKind.Undefined, byte[]? Literal = null)
{
    /// <summary>Whether it is the argument of <c>time()</c>.</summary>
    internal bool IsTime { get; init; }

    /// <summary>Whether it is a literal after <c>~</c>: a string that ignores case, or a number that accepts numeric strings.</summary>
    internal bool IsLenient { get; init; }

    /// <summary>The segments of a path.</summary>
    internal ImmutableArray<PathStep> Steps { get; init; } = [];

    /// <summary>Whether it is a literal that equals only scalars with its own term. Terms ignore only the case of ASCII.</summary>
    internal bool HasOneTerm => Literal is not null && (!IsLenient || Ascii.IsValid(Literal));

    internal JsonOperand ReadFrom(ReadOnlySpan<byte> json, scoped ReadOnlySpan<Range> slots)
    {
        var operand = Literal is null ? JsonOperand.Of(json[slots[Slot]]) : new(LiteralKind, Literal);
        return IsTime ? operand.ToInstant() : operand;
    }
}
