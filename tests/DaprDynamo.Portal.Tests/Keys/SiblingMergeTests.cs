using System.Text.Json;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class SiblingMergeTests
{
    [Theory]
    [InlineData("""{"a":1}|{"b":2}""", """{"a":1,"b":2}""", "")]
    [InlineData("""["milk","bread"]|["milk","eggs"]""", """["milk","bread","eggs"]""", "")]
    [InlineData("""{"items":["milk"],"note":"x"}|{"items":["eggs"],"note":"y"}""", """{"items":["milk","eggs"],"note":"x"}""", "$.note")]
    [InlineData("""["tea","tea","milk"]|["tea","tea","eggs"]""", """["tea","tea","milk","eggs"]""", "")]
    [InlineData("""[1,null]|[null,2,1,null,1]|[2,2]""", """[1,null,2,null,1,2]""", "")]
    [InlineData("""1|2""", "1", "$")]
    [InlineData("""{"a":{"b":{"c":1}}}|{"a":{"b":{"c":2,"d":3}}}""", """{"a":{"b":{"c":1,"d":3}}}""", "$.a.b.c")]
    [InlineData("""null|null""", "null", "")]
    [InlineData("""{"a":null}|{"a":1}""", """{"a":null}""", "$.a")]
    [InlineData("""[1]|{"a":1}""", "[1]", "$")]
    public void Merging_siblings_combines_their_fields_and_lists_the_conflicting_ones(string siblings, string merged, string conflicts)
    {
        var result = SiblingMerge.Of(Parse(siblings));
        Assert.Equal(merged, result.Value?.ToJsonString() ?? "null");
        Assert.Equal(conflicts, string.Join(' ', result.Conflicts));
    }

    [Fact]
    public void Merge_uses_the_last_of_duplicate_properties() =>
        Assert.Equal("""{"a":2,"b":3}""", SiblingMerge.Of(Parse("""{"a":1,"a":2}|{"b":3}""")).Value!.ToJsonString());

    [Fact]
    public void Suggested_merge_contains_the_data_of_all_siblings()
    {
        var merged = SiblingMerge.Of(Parse("""{"a":[1,2]}|{"a":[3]}|{"b":true,"a":[]}""")).Value!;
        Assert.Equal([1, 2, 3], merged["a"]!.AsArray().Select(element => element!.GetValue<int>()));
        Assert.True(merged["b"]!.GetValue<bool>());
    }

    [Theory]
    [InlineData("[1.50,100,0,0.01]|[15e-1,1E+2,-0.0,1e-2,-1.5]", "[1.50,100,0,0.01,-1.5]")]
    [InlineData("""[{"a":1,"b":[2]},"A",null]|[{"b":[2.0],"a":1},"\u0041",null,true]""", """[{"a":1,"b":[2]},"A",null,true]""")]
    [InlineData("[1e99999999999,1]|[2,1e99999999999]", "[1e99999999999,1,2]")]
    public void Union_keeps_one_of_equal_items_however_they_are_written(string siblings, string merged) =>
        Assert.Equal(merged, SiblingMerge.Of(Parse(siblings)).Value!.ToJsonString());

    /// <summary>A union that compares all pairs needs five billion comparisons here, and so exceeds the timeout.</summary>
    [Fact]
    public async Task Union_of_long_arrays_does_not_compare_all_pairs()
    {
        var merged = await Task.Run(() => SiblingMerge.Of(Parse($"{IdsFrom(0)}|{IdsFrom(49_000)}"))).WithTimeoutAsync();
        Assert.Equal(99_000, merged.Value!.AsArray().Count);

        static string IdsFrom(int first) => JsonSerializer.Serialize(Enumerable.Range(first, 50_000).Select(id => long.MaxValue - id));
    }

    private static List<JsonElement> Parse(string siblings) => [.. siblings.Split('|').Select(text => JsonElement.Parse(text))];
}
