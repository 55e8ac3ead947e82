using System.Collections.Immutable;
using System.Text.Json;

namespace DaprDynamo.Core.Filtering;

/// <summary>
/// The paths that one expression uses, merged into a tree, so that a single pass over a value locates them all. Each node has a slot for
/// the range of the bytes that it selects.
/// </summary>
internal sealed class PathTree
{
    // The reader's depth costs one bit for each level. The depth of the recursion is limited by the paths.
    internal static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = int.MaxValue };

    internal PathTree() => Root = new(this, []);

    /// <summary>The path <c>@</c>.</summary>
    internal Node Root { get; }

    internal int SlotCount { get; private set; }

    /// <param name="reader">At the start of an array.</param>
    internal static int CountElements(Utf8JsonReader reader)
    {
        var count = 0;
        for (; reader.Read() && reader.TokenType != JsonTokenType.EndArray; count++)
        {
            reader.Skip();
        }

        return count;
    }

    /// <summary>Fills the slots. That of a path which selects nothing stays empty.</summary>
    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    internal void Locate(ReadOnlySpan<byte> json, Span<Range> slots)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        reader.Read();
        Root.Locate(ref reader, slots);

        // This throws if anything follows the value.
        reader.Read();
    }

    /// <summary>One path.</summary>
    internal sealed class Node(PathTree tree, ImmutableArray<PathStep> steps)
    {
        private readonly List<(byte[] Name, bool IgnoresCase, Node Node)> _members = [];
        private readonly List<(long Index, Node Node)> _elements = [];

        internal int Slot { get; } = tree.SlotCount++;

        internal ImmutableArray<PathStep> Steps => steps;

        /// <summary>Returns the path of a member.</summary>
        /// <returns>Null if the name is used both with and without its case. A member would then need two passes.</returns>
        internal Node? Enter(byte[] name, bool ignoresCase)
        {
            if (_members.Exists(member => member.IgnoresCase != ignoresCase && JsonOperand.AreEqualIgnoringCase(member.Name, name)))
            {
                return null;
            }

            if (FindMember(name) is null)
            {
                _members.Add((name, ignoresCase, new(tree, steps.Add(new(name)))));
            }

            return FindMember(name);
        }

        /// <summary>Returns the path of an element. A negative index counts from the end.</summary>
        internal Node Enter(long index)
        {
            if (FindElement(index) is null)
            {
                _elements.Add((index, new(tree, steps.Add(new(Name: null, index)))));
            }

            return FindElement(index)!;
        }

        /// <summary>Reads from the first to the last token of the value that this path selects.</summary>
        internal void Locate(ref Utf8JsonReader reader, scoped Span<Range> slots)
        {
            // Of two members with one name, the last counts, as it does for the serializer.
            if (slots[Slot].End.Value > 0)
            {
                Clear(slots);
            }

            var start = (int)reader.TokenStartIndex;
            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject when _members.Count > 0:
                    LocateMembers(ref reader, slots);
                    break;
                case JsonTokenType.StartArray when _elements.Count > 0:
                    LocateElements(ref reader, slots);
                    break;
                default:
                    reader.Skip();
                    break;
            }

            slots[Slot] = start..(int)reader.BytesConsumed;
        }

        private void LocateMembers(ref Utf8JsonReader reader, scoped Span<Range> slots)
        {
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var member = FindMember(JsonOperand.NameAt(ref reader));
                reader.Read();
                member?.Locate(ref reader, slots);
                reader.Skip();
            }
        }

        private void LocateElements(ref Utf8JsonReader reader, scoped Span<Range> slots)
        {
            var count = _elements.Exists(static element => element.Index < 0) ? CountElements(reader) : int.MaxValue;
            for (var index = 0L; reader.Read() && reader.TokenType != JsonTokenType.EndArray; index++)
            {
                if (FindElement(index - count) is { } fromEnd)
                {
                    var copy = reader;
                    fromEnd.Locate(ref copy, slots);
                }

                FindElement(index)?.Locate(ref reader, slots);
                reader.Skip();
            }
        }

        private Node? FindMember(ReadOnlySpan<byte> name)
        {
            foreach (var member in _members)
            {
                if (member.IgnoresCase ? JsonOperand.AreEqualIgnoringCase(member.Name, name) : name.SequenceEqual(member.Name))
                {
                    return member.Node;
                }
            }

            return null;
        }

        private Node? FindElement(long index)
        {
            foreach (var element in _elements)
            {
                if (element.Index == index)
                {
                    return element.Node;
                }
            }

            return null;
        }

        private void Clear(Span<Range> slots)
        {
            slots[Slot] = default;
            foreach (var child in _members.Select(static member => member.Node).Concat(_elements.Select(static element => element.Node)))
            {
                child.Clear(slots);
            }
        }
    }
}
