namespace DaprDynamo.HostTests.PublicApi.OddRequests;

/// <summary>Malformed and unusual conditional headers, idempotency keys, and parameters of linearizable requests.</summary>
internal static class ConditionRows
{
    private static readonly string ManyTags = string.Join(',', Enumerable.Range(0, 3_000).Select(number => $"\"{number}\""));

    public static IEnumerable<OddRequest> All =>
    [
        Put("If-Match in two lines, neither of which matches", 412, "If-Match: \"a\"", "If-Match: \"b\""),
        Put("If-Match in two lines, one of them a star", 400, "If-Match: \"a\"", "If-Match: *"),
        Put("If-Match with empty parts", 412, "If-Match: ,\"a\",,"),
        Put("If-Match with thousands of tags", 412, $"If-Match: {ManyTags}"),
        Put("If-Match without a value", 400, "If-Match:"),
        Put("If-Match with a bare word", 400, "If-Match: tag"),
        Put("If-Match with an unterminated tag", 400, "If-Match: \"a"),
        Put("If-Match with a tag beyond ASCII", 400, "If-Match: \"\u00e9\""),
        Put("If-None-Match in two lines, both a star", 400, "If-None-Match: *", "If-None-Match: *"),
        Put("idempotency key: empty", 400, "If-Match: \"a\"", "Idempotency-Key:"),
        Put("idempotency key: twice", 400, "If-Match: \"a\"", "Idempotency-Key: 1", "Idempotency-Key: 2"),
        Put("idempotency key: beyond ASCII", 400, "If-Match: \"a\"", "Idempotency-Key: \u00e9"),
        Put("idempotency key: 6 kB", 400, "If-Match: \"a\"", $"Idempotency-Key: {new string('k', 6_000)}"),
        new("consistency: in capitals", at => at.Get($"{at.WrittenKey}?consistency=STRONG"), 400),
        new("consistency: twice", at => at.Get($"{at.WrittenKey}?consistency=strong&consistency=strong"), 400),
        new("overwrite: of a read", at => at.Get($"{at.WrittenKey}?overwrite=true"), 400),
        new("If-Match with a read of a key without a value", at => at.Get(at.FreshKey, "If-Match: *"), 404),
    ];

    private static OddRequest Put(string name, int status, params string[] headers) =>
        new(
            $"condition: {name}",
            at => at.Request($"PUT /v1/{at.WrittenKey}", """{"value":2}"""u8.ToArray(), ["Content-Type: application/json", .. headers]),
            status);
}
