using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Filtering;
using DaprDynamo.DaprState.Values;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.UnitTests.Filtering;

public sealed class ValueFilterTests
{
    [Theory]
    [InlineData("@.a == 1", """{"a":1.0}""", true)]
    [InlineData("@.a == 100", """{"\u0061":0.1e3}""", true)]
    [InlineData("@.a == -0", """{"a":0.0}""", true)]
    [InlineData("@.a == 1", """{"a":"1"}""", false)]
    [InlineData("@.a != 1", "7", true)]
    [InlineData("@.a <= @.b", "{}", true)]
    [InlineData("@.a < true", """{"a":false}""", false)]
    [InlineData("@ == 9007199254740993", "9007199254740992", false)]
    [InlineData("@ > -9007199254740993", "-9007199254740992", true)]
    [InlineData("@ > 1e999", "1e1000", true)]
    [InlineData("@ < 1e-999", "0", true)]
    [InlineData("@ > '\uFFFD'", "\"\\uD83D\\uDE00\"", true)]
    [InlineData("@ == 'it\\'s \"\\u00e4\"'", "\"it's \\\"ä\\\"\"", true)]
    [InlineData("@.a", """{"\uD800":1,"a":false}""", true)]
    [InlineData("@.a.b", """{"a":{"b":1},"a":{"c":1}}""", false)]
    [InlineData("@.a.b && @.c == 2 && @.a.d[1] == 4", """{"a":{"b":[{}],"d":[[],4]},"x":{"c":1},"c":2}""", true)]
    [InlineData("@[-1].a == 2 && @[1].a == 2 && !@[-3]", """[{"a":1},{"a":2}]""", true)]
    [InlineData("@['0']", "[1]", false)]
    [InlineData("@.a == @.b", """{"a":{"x":[1],"y":2},"b":{"y":2.0,"x":[1]}}""", true)]
    [InlineData("@.a == 1 || @.a == 2 && @.b", """{"a":1}""", true)]
    [InlineData("@.tags[?@ == 'eu']", """{"tags":[["eu"],"eu"]}""", true)]
    [InlineData("@.tags[?@ == 'eu']", """{"tags":"eu"}""", false)]
    [InlineData("@[?@.parts[?@.n > 1]]", """{"x":{"parts":[{"n":1}]},"y":{"parts":[{"n":2}]}}""", true)]
    [InlineData("time(@) == time('2030-01-31t12:00:00.50z')", "\"2030-01-31T13:00:00.5\\u002B01:00\"", true)]
    [InlineData("time(@) < time('2030-01-31T12:00:00.5Z')", "\"2030-01-31T12:00:00Z\"", true)]
    [InlineData("time(@) < time('2030-01-31T12:00:00Z')", "\"2020-01-31T12:00:00\"", false)]
    [InlineData("@[~'größe'].n == 2", """{"größe":{"n":1},"GRÖßE":{"n":2,"N":3}}""", true)]
    [InlineData("@[~'s'] || @.n", """{"ſ":1,"N":1}""", false)]
    [InlineData("@[0] == ~5 && @[1] > ~-1 && @[2] != ~5 && @[3] != ~0", """["+05.0",".5"," 5",""]""", true)]
    [InlineData("@[0] == ~'aÄ' && @[1] != ~'5'", """["Aä",5]""", true)]
    public void Value_matches_by_the_rules_of_JSONPath(string filter, string json, bool isMatch) =>
        Assert.Equal(isMatch, ValueFilter.Parse(filter).Matches(Encoding.UTF8.GetBytes(json)));

    [Theory]
    [InlineData("{ \"a\": [ 1 ] }\n", true)]
    [InlineData("{ \"a\": [ 1 ] } and more", false)]
    [InlineData("", false)]
    public void Dapr_state_in_base64_is_matched_as_its_content(string state, bool isMatch)
    {
        var stored = StateValue.Encode(Encoding.UTF8.GetBytes(state));

        Assert.Equal(isMatch, ValueFilter.Parse("@.a[?@ == 1] && !@.b").Matches(stored.Utf8.Span));
    }

    [Theory]
    [InlineData("", 1, "expected a path")]
    [InlineData("site == 1", 1, "expected a path")]
    [InlineData("@.a = 1", 5, "==")]
    [InlineData("@.a == 'x", 8, "no end")]
    [InlineData("!@.a == 1", 6, "parentheses")]
    [InlineData("$.a", 1, "root")]
    [InlineData("@.*", 3, "wildcards")]
    [InlineData("@..a", 3, "descendant")]
    [InlineData("@[0:2]", 4, "slices")]
    [InlineData("@[0,1]", 4, "lists of selectors")]
    [InlineData("length(@) > 1", 1, "length()")]
    [InlineData("time(@) < '2030-01-31T12:00:00Z'", 9, "both sides")]
    [InlineData("time(@) < time('2030-01-31')", 16, "offset")]
    [InlineData("@.a < ~'x'", 5, "~")]
    [InlineData("~1 == @.a", 4, "~")]
    [InlineData("@.a == ~true", 9, "after ~")]
    [InlineData("@[~0]", 4, "after ~")]
    [InlineData("@.a && @[~'A']", 14, "with and without")]
    public void Error_names_the_position_and_the_construct(string filter, int position, string construct)
    {
        var message = Assert.Throws<FormatException>(() => ValueFilter.Parse(filter)).Message;

        Assert.Contains($"character {position}:", message, StringComparison.Ordinal);
        Assert.Contains(construct, message, StringComparison.Ordinal);
    }

    [Fact]
    public void Filter_is_accepted_up_to_its_limits()
    {
        Assert.True(ValueFilter.Parse(Nested(ValueFilter.MaxDepth)).Matches("1"u8));
        Assert.True(ValueFilter.Parse("@".PadRight(KeyApi.MaxFilterSizeBytes)).Matches("1"u8));
        Assert.Throws<FormatException>(() => ValueFilter.Parse(Nested(ValueFilter.MaxDepth + 1)));
        Assert.Throws<FormatException>(() => ValueFilter.Parse("@".PadRight(KeyApi.MaxFilterSizeBytes + 1)));
        Assert.Throws<FormatException>(() => ValueFilter.Parse("@" + string.Concat(Enumerable.Repeat(".a", 65))));
        Assert.True(ValueFilter.Parse(Alternatives(400)).Matches("1"u8));
        Assert.True(ValueFilter.Parse($"@[?{Alternatives(29)}]").Matches("[1]"u8));
        Assert.Throws<FormatException>(() => ValueFilter.Parse($"@[?{Alternatives(30)}]"));

        static string Alternatives(int count) => string.Join("||", Enumerable.Repeat("@==1", count));

        static string Nested(int depth) => $"{new('(', depth)}@{new(')', depth)}";
    }

    [Fact]
    public void Random_text_is_either_rejected_or_evaluated()
    {
        string[] tokens =
        [
            "@", "@", "@.a", "@[0]", "@[-1]", ".", "[", "]", "[?", "(", ")", "!", "&&", "||", "==", "==", "<", " ", "'", "\"", "\\", "'a'",
            "1", "-", "e", "1e99999999999", "null", "time(", "time(@)", "\\u", "\uD800", "\0", "ä", "~", "@[~'a']",
        ];
        string[] values = ["1", "-1e99999999999", "\"a\"", "\"\\uDC00Z\"", "[[1],[1e99999999999]]", """{"a":{"a":"é+01:00"}}""", "", "{"];
        var (random, validCount) = (new Random(TestSeed.Value), 0);
        for (var i = 0; i < 20_000; i++)
        {
            var text = string.Concat(random.GetItems(tokens, random.Next(1, 7)));
            ValueFilter? filter = null;
            Assert.True(Record.Exception(() => filter = ValueFilter.Parse(text)) is null or FormatException, text);
            validCount += filter is null ? 0 : 1;
            Assert.All(values, value => filter?.Matches(Encoding.UTF8.GetBytes(value)));
        }

        Assert.InRange(validCount, 100, 10_000);
    }
}
