using System.Text.Json;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class SiblingMergeTests
{
    [Theory]
    [InlineData("""["milk","bread"]|["milk","eggs"]""", """["milk","bread","eggs"]""")]
    [InlineData("""["tea","tea","milk"]|["tea","tea","eggs"]""", """["tea","tea","milk","eggs"]""")]
    [InlineData("[1,null]|[null,2,1,null,1]|[2,2]", "[1,null,2,null,1,2]")]
    [InlineData("[1,2]|[3]|[]", "[1,2,3]")]
    public void Union_has_each_item_as_often_as_the_array_with_the_most(string siblings, string merged) =>
        Assert.Equal(merged, SiblingMerge.Unite(Parse(siblings)));

    [Fact]
    public void Union_keeps_the_stored_text_of_items() =>
        Assert.Equal("""[{"a":1,"a":2},"\u0041"]""", SiblingMerge.Unite(Parse("""[{"a":1, "a":2}]|["\u0041"]""")));

    [Theory]
    [InlineData("[1.50,100,0,0.01]|[15e-1,1E+2,-0.0,1e-2,-1.5]", "[1.50,100,0,0.01,-1.5]")]
    [InlineData("""[{"a":1,"b":[2]},"A",null]|[{"b":[2.0],"a":1},"\u0041",null,true]""", """[{"a":1,"b":[2]},"A",null,true]""")]
    [InlineData("[1e99999999999,1]|[2,1e99999999999]", "[1e99999999999,1,2]")]
    public void Union_keeps_one_of_equal_items_however_they_are_written(string siblings, string merged) =>
        Assert.Equal(merged, SiblingMerge.Unite(Parse(siblings)));

    /// <summary>A union that compares all pairs needs five billion comparisons here, and so exceeds the timeout.</summary>
    [Fact]
    public async Task Union_of_long_arrays_does_not_compare_all_pairs()
    {
        var merged = await Task.Run(() => SiblingMerge.Unite(Parse($"{IdsFrom(0)}|{IdsFrom(49_000)}"))).WithTimeoutAsync();
        Assert.Equal(99_000, JsonElement.Parse(merged).GetArrayLength());

        static string IdsFrom(int first) => JsonSerializer.Serialize(Enumerable.Range(first, 50_000).Select(id => long.MaxValue - id));
    }

    private static List<JsonElement> Parse(string siblings) => [.. siblings.Split('|').Select(text => JsonElement.Parse(text))];
}
