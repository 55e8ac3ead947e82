using System.Text.Json;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class SiblingChoiceTests
{
    [Theory]
    [InlineData("""{"a":1,"b":2}|{"a":1,"b":3,"c":4}""", "b c", """{"a":1,"b":2,"c":4}""")]
    [InlineData(
        """{"items":["milk"],"note":"x"}|{"items":["eggs"],"note":"y"}""", "items note", """{"items":["milk","eggs"],"note":"x"}""")]
    [InlineData("""{"a":{"x":1}}|{"a":{"x":2}}""", "a.x", """{"a":{"x":1}}""")]
    [InlineData("""1|{"a":1}""", "", "1")]
    [InlineData("[1e99999999999]|[1e99999999999,2]", "", "[1e99999999999,2]")]
    public void Default_merge_combines_arrays_and_takes_the_first_of_conflicting_values(string siblings, string paths, string result)
    {
        var choice = Of(siblings);
        Assert.Equal(paths, string.Join(' ', choice.Fields.Select(field => field.Path)));
        Assert.Equal(result, choice.ResolvedJson);
    }

    [Fact]
    public void Merged_value_takes_each_field_from_the_sibling_that_the_user_picked()
    {
        var choice = Of("""{"items":["milk"],"note":"x","only":1}|{"items":["eggs"],"note":"y"}""");
        choice.Pick(0, 1);
        choice.Pick(1, 1);
        choice.Pick(2, 1);
        Assert.Equal("""{"items":["eggs"],"note":"y"}""", choice.ResolvedJson);
    }

    [Fact]
    public void Merging_siblings_keeps_the_original_bytes_of_fields_on_which_they_agree() =>
        Assert.Equal("""{"\u0061":1.0,"b":"\u0416"}""", Of("""{"\u0061":1.0,"b":"\u0416"}|{"a":1,"b":"y"}""").ResolvedJson);

    [Fact]
    public void Choosing_to_combine_conflicting_values_throws_unless_they_are_arrays() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => Of("1|2").Pick(0, SiblingChoice.ArrayUnionIndex));

    [Fact]
    public void Long_values_are_shown_from_where_they_differ()
    {
        var same = new string('x', 1000);
        var field = Assert.Single(Of($"\"{same}a\"|\"{same}b\"").Fields);
        Assert.Equal([$"…{same[..40]}a\"", $"…{same[..40]}b\""], field.Values.Select(value => field.ExcerptOf(value!)));
    }

    [Fact]
    public void Excerpt_of_a_long_value_splits_no_surrogate_pair()
    {
        // The odd offsets of the difference and of the rest put both ends of the excerpt within a pair.
        var value = $"{Faces(500)}-a-{Faces(500)}";
        var field = new SiblingField("", [value, value.Replace('a', 'b')], Merged: null);

        Assert.Equal($"…{Faces(20)}-a-{Faces(128)}…", field.ExcerptOf(value));

        static string Faces(int count) => string.Concat(Enumerable.Repeat("\U0001F600", count));
    }

    private static SiblingChoice Of(string siblings) => new([.. siblings.Split('|').Select(text => JsonElement.Parse(text))]);
}
