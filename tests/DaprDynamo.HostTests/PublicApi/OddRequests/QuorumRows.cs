namespace DaprDynamo.HostTests.PublicApi.OddRequests;

/// <summary>Malformed and unusual quorum parameters and query strings.</summary>
internal static class QuorumRows
{
    public static IEnumerable<OddRequest> All =>
    [
        Rejected("zero", "0"),
        Rejected("minus zero", "-0"),
        Rejected("negative", "-1"),
        Rejected("very negative", "-99999999999999999999"),
        Rejected("a word", "abc"),
        Rejected("null", "null"),
        Rejected("not a number", "NaN"),
        Rejected("infinity", "Infinity"),
        Rejected("a fraction", "1.5"),
        Rejected("a whole fraction", "2.0"),
        Rejected("exponent", "1e0"),
        Rejected("hexadecimal", "0x2"),
        Rejected("a list", "1,2"),
        Rejected("empty", ""),
        Rejected("twice", "1&quorum=1"),
        Rejected("twice, one of them empty", "2&quorum="),
        Rejected("space before", "%202"),
        Rejected("space after", "2%20"),
        Rejected("line end after", "2%0A"),
        Rejected("Arabic digit", "%D9%A3"),
        Rejected("full-width digit", "%EF%BC%92"),
        Rejected("a zero byte", "%00"),
        Rejected("bad percent-encoding", "%zz"),
        new("quorum: without a value", at => at.Get($"{at.WrittenKey}?quorum"), 400),
        new("quorum: leading zero", at => at.Get($"{at.WrittenKey}?quorum=02"), 200, 400),
        new("quorum: a plus sign", at => at.Get($"{at.WrittenKey}?quorum=+2"), 200, 400),
        new("quorum: percent-encoded digit is accepted", at => at.Get($"{at.WrittenKey}?quorum=%32"), 200),
        new("quorum: larger than 32 bits counts as N", at => at.Get($"{at.WrittenKey}?quorum=2147483648"), 200),
        new("quorum: larger than 64 bits counts as N", at => at.Get($"{at.WrittenKey}?quorum=99999999999999999999999"), 200),
        new("quorum: with an unknown parameter", at => at.Get($"{at.WrittenKey}?quorum=2&color=blue"), 200, 400),
        new("query: nothing after the question mark", at => at.Get($"{at.WrittenKey}?"), 200),
        new("query: only ampersands", at => at.Get($"{at.WrittenKey}?&&&"), 200, 400),
        new("query: a second question mark", at => at.Get($"{at.WrittenKey}?quorum=2?quorum=2"), 400),
    ];

    private static OddRequest Rejected(string name, string quorum) =>
        new($"quorum: {name}", at => at.Get($"{at.WrittenKey}?quorum={quorum}"), 400);
}
