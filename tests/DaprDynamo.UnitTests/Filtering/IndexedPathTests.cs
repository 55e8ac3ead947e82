using System.Text;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Versioning;
using DaprDynamo.DaprState.Values;
using DaprDynamo.TestKit;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Filtering;

public sealed class IndexedPathTests
{
    private static readonly string[] Scalars =
    [
        "1", "1.0", "10e-1", "\"1\"", "\"+01.\"", "0", "-0.0", "\"0E5\"", "-1", "1e999", "10e998", "9007199254740993", "\"a\"", "\"A\"",
        "\"\\u0061\"", "\"ä\"", "\"Ä\"", "\"\"", "true", "\"true\"", "null",
    ];

    private readonly Random _random = new(TestSeed.Value);

    // Indexes on disk hold these numbers.
    [Theory]
    [InlineData(7095036832410834306, "\"Berlin\"", "\"b\\u0065rlin\"")]
    [InlineData(-8915091957208888747, "\"Ä\"", "\"\\u00c4\"")]
    [InlineData(2984781310990503748, "1", "1.0", "1e0", "0.10E+1", "\"+01\"")]
    [InlineData(8451560866245853454, "-0.025", "-25e-3")]
    [InlineData(626981145683744371, "0", "-0.0", "0e7")]
    [InlineData(-1484943504753397657, "9007199254740993")]
    [InlineData(1026636477152977014, "true")]
    [InlineData(6528204690217278107, "null")]
    public void Terms_never_change(long term, params string[] spellings) =>
        Assert.All(spellings, json => Assert.Equal([term], TermsOf("@", json)));

    [Theory]
    [InlineData("@.a", """{"a":1,"b":2,"A":3}""", "1", "3")]
    [InlineData("@.ä[-1].b", """{"\u00c4":[{"b":1},{"b":2}]}""", "2")]
    [InlineData("@[1]", "[[1,2],3,4]", "3")]
    [InlineData("@.a", """{"a":[1],"A":{"a":1},"b":{"a":1}}""")]
    [InlineData("@.a.b", """{"a":1}""")]
    [InlineData("@.a", """{"a":1} and more""")]
    [InlineData("@", "")]
    public void Only_scalars_at_the_path_have_terms(string path, string json, params string[] scalars)
    {
        var expected = scalars.SelectMany(scalar => TermsOf("@", scalar)).ToList();
        var inEnvelope = StateValue.Encode(Encoding.UTF8.GetBytes($" {json}\n"));

        Assert.Equal(expected, TermsOf(path, json));
        Assert.Equal(expected, TermsOf(path, Encoding.UTF8.GetString(inEnvelope.Utf8.Span)));
    }

    [Fact]
    public void Every_sibling_has_its_terms()
    {
        var record = Write(Write(DottedVersionVectorSet.Empty, "1"), "2", expiresAtMs: 1);
        List<long> terms = [];

        IndexedPath.Parse("@").AddTerms(record, terms);

        Assert.Equal(TermsOf("@", "1").Concat(TermsOf("@", "2")).Order(), terms.Order());
    }

    [Theory]
    [InlineData(" @ ", "@")]
    [InlineData("@[\"site\"] [ -1 ]", "@.site[-1]")]
    [InlineData("@.größe['0']['']", "@['größe']['0']['']")]
    [InlineData("@[\"it's\\n\\\\\"]", "@['it\\'s\\u000a\\\\']")]
    public void Path_has_one_spelling(string text, string canonical)
    {
        Assert.Equal(canonical, IndexedPath.Parse(text).Text);
        Assert.Single(new HashSet<IndexedPath> { IndexedPath.Parse(text), IndexedPath.Parse(canonical) });
    }

    [Theory]
    [InlineData("site", 1)]
    [InlineData("@.a == 1", 5)]
    [InlineData("@.a[?@ == 1]", 4)]
    [InlineData("@.*", 3)]
    public void Error_names_the_position(string text, int position) => Assert.Contains(
        $"path is not valid at character {position}:",
        Assert.Throws<FormatException>(() => IndexedPath.Parse(text)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("@.n > 1 && 'x' == @.a && @.b == 1", "@.a", 1)]
    [InlineData("@[~'a'] == ~1 || @[~'A'] == ~'x' && @.b || @[~'a'] == 1.0", "@.a", 2)]
    [InlineData("(@.a == 1 || @.b == 1) && @.c[0] == null", "@.c[0]", 1)]
    [InlineData("@.a == 1 || !@.a", null, 0)]
    [InlineData("!(@.a == 1) && @.a != 1 && @.a <= 1 && @.a == @.b && 1 == 1 && @[?@.a == 1]", null, 0)]
    [InlineData("time(@.a) == time('2030-01-31T12:00:00Z')", null, 0)]
    public void Index_serves_an_equality_that_the_whole_filter_requires(string text, string? path, int termCount)
    {
        var filter = ValueFilter.Parse(text);

        Assert.Equal(path, filter.IndexablePath?.Text);
        Assert.Equal(termCount, filter.RequiredTerms(IndexedPath.Parse(path ?? "@.a")).Length);
    }

    [Theory]
    [InlineData(16, 16)]
    [InlineData(17, 0)]
    public void Index_serves_up_to_16_alternatives(int count, int termCount)
    {
        var filter = ValueFilter.Parse(string.Join("||", Enumerable.Range(0, count).Select(number => $"@ == {number}")));

        Assert.Equal(termCount, filter.RequiredTerms(IndexedPath.Parse("@")).Length);
    }

    [Fact]
    public void Matching_value_has_a_required_term()
    {
        string[] paths = ["@", "@.a", "@.A", "@.ä", "@[0]", "@[-1]", "@.a.a"];
        var values = Enumerable.Range(0, 300).Select(_ => NextValue(depth: _random.Next(3))).ToList();
        var indexes = paths.Select(path => (Path: IndexedPath.Parse(path), Terms: values.ConvertAll(json => TermsOf(path, json)))).ToList();
        var checkedCount = 0;
        for (var i = 0; i < 1000; i++)
        {
            var path = Pick([.. paths, "@[~'a']", "@[~'Ä']"]);
            var filter = ValueFilter.Parse(NextFilter(path, depth: _random.Next(3)));
            var matches = values.Index().Where(value => filter.Matches(Encoding.UTF8.GetBytes(value.Item))).ToList();
            foreach (var (index, terms) in indexes.Where(index => !filter.RequiredTerms(index.Path).IsEmpty))
            {
                var missed = matches.Where(match => !terms[match.Index].Intersect(filter.RequiredTerms(index)).Any());
                Assert.Empty(missed.Select(match => $"{index} misses {match.Item} for {filter.Text}"));
                checkedCount += matches.Count;
            }
        }

        Assert.InRange(checkedCount, 300, int.MaxValue);
    }

    private static DottedVersionVectorSet Write(DottedVersionVectorSet record, string json, long expiresAtMs = 0) =>
        record.Write(VersionVector.Empty, Writer, Encoding.UTF8.GetBytes(json), out _, expiresAtMs);

    private static List<long> TermsOf(string path, string json)
    {
        List<long> terms = [];
        IndexedPath.Parse(path).AddTerms(Write(DottedVersionVectorSet.Empty, json), terms);
        return terms;
    }

    private string Pick(params string[] items) => items[_random.Next(items.Length)];

    private string NextValue(int depth) => depth == 0 ? Pick(Scalars) : Pick(
        $"[{NextValue(depth - 1)},{NextValue(depth - 1)}]",
        $$"""{"{{Pick("a", "A", "ä")}}":{{NextValue(depth - 1)}},"{{Pick("\\u0061", "Ä", "b")}}":{{NextValue(depth - 1)}}}""");

    private string NextFilter(string path, int depth)
    {
        var literal = Pick(Scalars);
        var marker = literal is "true" or "null" ? "" : Pick("", "~");
        return depth == 0
            ? Pick($"{path} == {marker}{literal}", $"{literal} == {path}", $"{path} {Pick("==", "!=", "<=")} {literal}")
            : $"{Pick("", "", "", "!")}({NextFilter(path, depth - 1)} {Pick("&&", "||")} {NextFilter(Pick(path, path, "@.b"), depth - 1)})";
    }
}
