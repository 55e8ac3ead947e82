using System.Text;

namespace DaprDynamo.HostTests.PublicApi.OddRequests;

/// <summary>Malformed, oversized and unusual request bodies.</summary>
internal static class BodyRows
{
    private const int MaxValueSizeBytes = 1024 * 1024;
    private const int NestingDepth = 10_000;

    public static IEnumerable<OddRequest> All =>
    [
        Rejected("empty", ""),
        Rejected("white space", " \r\n\t "),
        Rejected("an array", "[1]"),
        Rejected("a valid body inside an array", """[{"value":1}]"""),
        Rejected("a string", "\"value\""),
        Rejected("a number", "1"),
        Rejected("null", "null"),
        Rejected("an object without a value", "{}"),
        Rejected("an unknown property and no value", """{"valu":1}"""),
        Rejected("truncated in the middle of an object", """{"value":1"""),
        Rejected("truncated in the middle of a value", """{"value":"""),
        Rejected("truncated in the middle of a string", """{"value":"abc"""),
        Rejected("truncated in the middle of a literal", """{"value":tru"""),
        Rejected("truncated in the middle of an escape", """{"value":"\u00"""),
        Rejected("two JSON values", """{"value":1}{"value":2}"""),
        Rejected("text after the object", """{"value":1}x"""),
        Rejected("a comma after the object", """{"value":1},"""),
        Rejected("comments", """{"value":/* one */1}"""),
        Rejected("a line comment", "{\"value\":1}// one"),
        Rejected("a trailing comma in the body", """{"value":1,}"""),
        Rejected("a trailing comma in the value", """{"value":[1,]}"""),
        Rejected("single quotes", "{'value':1}"),
        Rejected("no quotes", "{value:1}"),
        Rejected("NaN", """{"value":NaN}"""),
        Rejected("infinity", """{"value":-Infinity}"""),
        Rejected("undefined", """{"value":undefined}"""),
        Rejected("a leading zero", """{"value":01}"""),
        Rejected("a leading plus", """{"value":+1}"""),
        Rejected("a bare point", """{"value":1.}"""),
        Rejected("no digits before the point", """{"value":.5}"""),
        Rejected("hexadecimal", """{"value":0xFF}"""),
        Rejected("an upper-case literal", """{"value":True}"""),
        Rejected("an unknown escape", """{"value":"\x41"}"""),
        Rejected("a bad unicode escape", """{"value":"\u00zz"}"""),
        Rejected("a raw line end in a string", "{\"value\":\"a\nb\"}"),
        Rejected("a raw zero in a string", "{\"value\":\"a\0b\"}"),
        Rejected("a zero after the body", "{\"value\":1}\0"),
        Rejected("mismatched brackets", """{"value":[1}]"""),
        Rejected("duplicate value members", """{"value":1,"value":2}"""),
        Rejected("duplicate value members, one escaped", """{"value":1,"v\u0061lue":2}"""),
        new("body: duplicate members inside the value", at => at.Post("""{"value":{"a":1,"a":2}}"""), 201, 400)
            { StoredValue = """{"a":1,"a":2}""" },
        new("body: an escaped member name is the same name", at => at.Post("""{"v\u0061lue":1}"""), 201) { StoredValue = "1" },
        new("body: an unknown property next to the value", at => at.Post("""{"value":1,"color":"blue"}"""), 201, 400) { StoredValue = "1" },
        new("body: a property name in upper case", at => at.Post("""{"VALUE":1}"""), 201, 400) { StoredValue = "1" },
        new("body: a clock in a create", at => at.Post($$"""{"value":1,"clock":"{{at.ForeignClock}}"}"""), 201, 400) { StoredValue = "1" },
        new("body: an unpaired surrogate escape", at => at.Post("""{"value":"\ud800"}"""), 201, 400) { StoredValue = """
            "\ud800"
            """ },
        new("body: an unpaired surrogate escape in a name", at => at.Post("""{"value":{"\udc00":1}}"""), 201, 400)
            { StoredValue = """{"\udc00":1}""" },
        Bytes("invalid UTF-8 in a string", [.. "{\"value\":\""u8, 0xC3, 0x28, .. "\"}"u8]),
        Bytes("an overlong slash in a string", [.. "{\"value\":\""u8, 0xC0, 0xAF, .. "\"}"u8]),
        Bytes("a surrogate in UTF-8 in a string", [.. "{\"value\":\""u8, 0xED, 0xA0, 0x80, .. "\"}"u8]),
        new("body: UTF-16", at => at.Post(Encoding.Unicode.GetBytes("""{"value":1}""")), 201) { StoredValue = "1" },
        new("body: UTF-32", at => at.Post(Encoding.UTF32.GetBytes("""{"value":1}""")), 201) { StoredValue = "1" },
        Bytes("random bytes", [0x1F, 0x8B, 0x08, 0x00, 0xDE, 0xAD, 0xBE, 0xEF]),
        new("body: a byte order mark", at => at.Post([0xEF, 0xBB, 0xBF, .. """{"value":1}"""u8]), 201) { StoredValue = "1" },
        new(
            $"body: {NestingDepth:N0} nested arrays",
            at => at.Post($$"""{"value":{{Nested(NestingDepth)}}}"""),
            201,
            400) { StoredValue = Nested(NestingDepth) },
        new(
            $"body: {NestingDepth:N0} arrays opened and not closed",
            at => at.Post($$"""{"value":{{new string('[', NestingDepth)}}"""),
            400),
        new(
            "body: 100,000 objects opened and not closed",
            at => at.Post(string.Concat(Enumerable.Repeat("{\"value\":", 100_000))),
            400,
            413),
        new("body: a value of exactly 1 MiB", at => at.Post(ValueOf(MaxValueSizeBytes)), 201),
        new("body: a value of 1 MiB and one byte", at => at.Post(ValueOf(MaxValueSizeBytes + 1)), 413),
        new(
            "body: a put of 1 MiB and one byte",
            at => at.Put($$"""{"clock":"{{at.Clock}}",{{ValueOf(MaxValueSizeBytes + 1)[1..]}}"""),
            413),
        new("body: a put of exactly 1 MiB", at => at.Put($$"""{"clock":"{{at.Clock}}",{{ValueOf(MaxValueSizeBytes)[1..]}}"""), 200),
        new(
            "body: a value of 1 MiB in characters, 3 MiB in bytes",
            at => at.Post($$"""{"value":"{{new string('語', MaxValueSizeBytes)}}"}"""),
            413),
        new("body: 8 MiB", at => at.Post(ValueOf(8 * MaxValueSizeBytes)), 413),
        new(
            "body: 1 MiB of white space around a small value",
            at => at.Post($$"""{"value":{{new string(' ', MaxValueSizeBytes)}}1}"""),
            201,
            413)
            { StoredValue = "1" },
    ];

    private static OddRequest Rejected(string name, string body) => new($"body: {name}", at => at.Post(body), 400);

    private static OddRequest Bytes(string name, byte[] body) => new($"body: {name}", at => at.Post(body), 400);

    private static string Nested(int depth) => new string('[', depth) + new string(']', depth);

    private static string ValueOf(int sizeBytes) => $$"""{"value":"{{new string('v', sizeBytes - 2)}}"}""";
}
