using System.Text.Encodings.Web;
using System.Text.Json;

namespace DaprDynamo.Core.Patching;

/// <summary>
/// A JSON value that is being edited. It stays a slice of its original text until a patch reaches into it, so all that the patch does not
/// touch keeps its bytes, and needs no memory.
/// </summary>
/// <param name="text">Valid JSON without insignificant white space.</param>
internal sealed class JsonTree(ReadOnlyMemory<byte> text, PatchBudget budget)
{
    /// <summary>The work that one element or member counts as, apart from its text.</summary>
    private const int ChildCostBytes = 48;

    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = Patch.MaxValueDepth };

    // Null until the array or object is opened. A removed member stays in the list, without a value.
    private ElementList? _elements;
    private List<Member>? _members;
    private Dictionary<string, Member>? _membersByName;

    internal bool IsObject => text.Span[0] == '{';

    internal bool IsArray => text.Span[0] == '[';

    internal bool IsNull => text.Span[0] == 'n';

    internal bool IsNumber => (char)text.Span[0] is '-' or (>= '0' and <= '9');

    /// <summary>The elements of an array, which the caller may change.</summary>
    internal ElementList Elements => _elements ??= ReadElements();

    /// <summary>The members of an object, in their order.</summary>
    internal IReadOnlyList<Member> Members => MemberList;

    private List<Member> MemberList => _members ??= ReadMembers();

    private Dictionary<string, Member> MembersByName => _membersByName ??= IndexMembers();

    /// <summary>Returns how many objects and arrays are nested in a value.</summary>
    internal static int DepthOf(ReadOnlySpan<byte> json)
    {
        var depth = 0;
        var reader = new Utf8JsonReader(json, ReaderOptions);
        while (reader.Read())
        {
            var isContainer = reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
            depth = isContainer ? Math.Max(depth, reader.CurrentDepth + 1) : depth;
        }

        return depth;
    }

    /// <summary>Returns the member of an object, or the element of an array, that a segment of a pointer names; null for none.</summary>
    internal JsonTree? Find(string segment) => IsObject ? FindMember(segment)?.Value : FindElement(segment);

    /// <summary>Replaces the value of a member in its place, or appends a new member.</summary>
    /// <param name="nameText">The escaped name, if the caller has it.</param>
    internal void SetMember(string name, JsonTree value, ReadOnlyMemory<byte>? nameText = null)
    {
        var member = FindMember(name);
        if (member?.Value is null)
        {
            member = new(name, nameText ?? Escape(name));
            MembersByName[name] = member;
            MemberList.Add(member);
        }

        member.Value = value;
    }

    internal void RemoveMember(string name) => FindMember(name)?.Value = null;

    internal int MeasureSizeBytes()
    {
        // Each child is preceded by one byte: the opening bracket, or a comma.
        var childrenSizeBytes = _elements?.Chunks.Sum(static chunk => chunk.Sum(static element => 1 + element.MeasureSizeBytes()))
            ?? _members?.Sum(static member => member.Value is { } value ? 4 + member.NameText.Length + value.MeasureSizeBytes() : 0);
        return childrenSizeBytes is { } sizeBytes ? Math.Max(sizeBytes, 1) + 1 : text.Length;
    }

    internal ReadOnlyMemory<byte> ToJson()
    {
        var sizeBytes = MeasureSizeBytes();
        budget.Spend(sizeBytes);
        var json = new byte[sizeBytes];
        var rest = json.AsSpan();
        WriteTo(ref rest);
        return json;
    }

    private static byte[] Escape(string name) =>
        JsonEncodedText.Encode(name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes.ToArray();

    private static void Write(ref Span<byte> to, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(to);
        to = to[bytes.Length..];
    }

    private void WriteTo(ref Span<byte> to)
    {
        if (_elements is null && _members is null)
        {
            Write(ref to, text.Span);
            return;
        }

        Write(ref to, text.Span[..1]);
        var separator = ""u8;
        foreach (var chunk in _elements?.Chunks ?? [])
        {
            foreach (var element in chunk)
            {
                Write(ref to, separator);
                element.WriteTo(ref to);
                separator = ","u8;
            }
        }

        foreach (var member in _members ?? [])
        {
            if (member.Value is { } value)
            {
                Write(ref to, separator);
                Write(ref to, "\""u8);
                Write(ref to, member.NameText.Span);
                Write(ref to, "\":"u8);
                value.WriteTo(ref to);
                separator = ","u8;
            }
        }

        Write(ref to, text.Span[^1..]);
    }

    private JsonTree? FindElement(string segment) =>
        JsonPointer.ParseIndex(segment) is { } index && index < Elements.Count ? Elements[index] : null;

    private Member? FindMember(string name)
    {
        var member = MembersByName.GetValueOrDefault(name);
        return member is { IsDuplicate: true } ? throw new PatchAbortedException(PatchFailure.DuplicateMember) : member;
    }

    private Dictionary<string, Member> IndexMembers()
    {
        var byName = new Dictionary<string, Member>(MemberList.Count, StringComparer.Ordinal);
        foreach (var member in MemberList)
        {
            member.IsDuplicate = byName.ContainsKey(member.Name);
            byName[member.Name] = member;
        }

        return byName;
    }

    private ElementList ReadElements()
    {
        var elements = new ElementList(budget);
        var reader = Open();
        for (reader.Read(); reader.TokenType != JsonTokenType.EndArray; reader.Read())
        {
            elements.Add(ReadChild(ref reader));
        }

        return elements;
    }

    private List<Member> ReadMembers()
    {
        List<Member> members = [];
        var reader = Open();
        for (reader.Read(); reader.TokenType != JsonTokenType.EndObject; reader.Read())
        {
            var member = new Member(reader.GetString() ?? "", text.Slice((int)reader.TokenStartIndex + 1, reader.ValueSpan.Length));
            reader.Read();
            member.Value = ReadChild(ref reader);
            members.Add(member);
        }

        return members;
    }

    private Utf8JsonReader Open()
    {
        budget.Spend(text.Length);
        var reader = new Utf8JsonReader(text.Span, ReaderOptions);
        reader.Read();
        return reader;
    }

    private JsonTree ReadChild(ref Utf8JsonReader reader)
    {
        budget.Spend(ChildCostBytes);
        var start = (int)reader.TokenStartIndex;
        reader.Skip();
        return new(text[start..(int)reader.BytesConsumed], budget);
    }

    /// <param name="nameText">The name as it was written, without its quotation marks.</param>
    internal sealed class Member(string name, ReadOnlyMemory<byte> nameText)
    {
        internal string Name => name;

        internal ReadOnlyMemory<byte> NameText => nameText;

        /// <summary>Null once the member is removed.</summary>
        internal JsonTree? Value { get; set; }

        internal bool IsDuplicate { get; set; }
    }
}
