using Bunit;
using DaprDynamo.Portal.Components.Shared;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Shared;

public sealed class KeyTextTests : BunitContext
{
    private static readonly string[] SimilarKeys =
    [
        "cafe", " cafe", "cafe ", "cafe  ", "ca fe", "ca  fe", "ca\u00A0fe", "ca\u200Bfe", "ca\tfe", "\uFEFFcafe", "\u202Eefac",
        "cafe\u3164", "caf\u00E9", "cafe\u0301", "c\u0430fe", "c\u03B1fe", "caf\\u00E9", "\uD55C", "\u1112\u1161\u11AB", "\u212A", "K",
        $"{new string('x', 200)}1{new string('x', 200)}", $"{new string('x', 200)}2{new string('x', 200)}",
    ];

    [Fact]
    public void Similar_keys_differ_in_the_visible_ASCII_text_of_a_confirmation()
    {
        var visible = SimilarKeys.Select(key => Render<ExactKey>(parameters => parameters.Add(it => it.Key, key)).Find("div").TextContent)
            .Select(text => string.Concat(text.Where(char.IsAscii)))
            .Select(text => string.Join(' ', text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)));
        Assert.Equal(SimilarKeys.Length, visible.Distinct().Count());
    }

    [Theory]
    [InlineData("a b", "a b")]
    [InlineData(" a  b ", "␣a␣␣b␣")]
    [InlineData("a\u202Eb\n", "aU+202EbU+000A")]
    [InlineData("e\u0301", "eU+0301")]
    [InlineData("a\U000E0041", "aU+E0041")]
    [InlineData("😀é", "😀é")]
    public void Hidden_characters_are_shown_as_labels(string key, string shown) =>
        Assert.Equal(shown, Of(key).Find(".key-text").TextContent);

    [Fact]
    public void Letter_of_another_script_is_marked() => Assert.Equal("\u0430", Of("c\u0430fe").Find("[data-run=NonAscii]").TextContent);

    [Fact]
    public void Right_to_left_phrases_are_isolated_in_stored_order_and_never_split() => Assert.Equal(
        ["משתמש", "הזמנה חדשה וארוכה מאוד"],
        Of("משתמש/123/הזמנה חדשה וארוכה מאוד/7").FindAll("[data-run=RightToLeft]").Select(run => run.TextContent));

    [Theory]
    [InlineData("users/שלום, עולם!/7", "שלום, עולם!")]
    [InlineData("cart||הזמנה 5 חדשה", "הזמנה 5 חדשה")]
    [InlineData("طلب-١٢-جديد", "طلب-١٢-جديد")]
    [InlineData("می\u200Cخواهم", "میU+200Cخواهم")]
    [InlineData("order-הזמנה_חדשה_5-draft", "הזמנה_חדשה_5")]
    public void Right_to_left_phrase_of_a_key_includes_its_numbers_and_punctuation(string key, string phrase) =>
        Assert.Equal([phrase], Of(key).FindAll("[data-run=RightToLeft]").Select(run => run.TextContent));

    [Theory]
    [InlineData("\"אני אוהב Dapr מאוד.\"", "אני אוהב Dapr מאוד.")]
    [InlineData("\"Say שלום, עולם or مرحبا.\"", "שלום, עולם|مرحبا")]
    [InlineData("""{"שם":"צה\"ל: 10/12","עיר":1}""", "שם|צה\\\"ל: 10/12|עיר")]
    [InlineData("\"אב\u202Eגד\"", "אבU+202Eגד")]
    public void Right_to_left_phrase_of_a_value_stays_within_its_string(string line, string phrases) => Assert.Equal(
        phrases,
        string.Join('|', Render(TextRunMarkup.OfValue(line)).FindAll("[data-run=RightToLeft]").Select(run => run.TextContent)));

    [Theory]
    [InlineData("orders/2026/customer-1234567890", "r-1234567890")]
    [InlineData("orders/2026/customer-😀😀😀😀😀😀1", "😀😀😀😀😀1")]
    public void End_of_a_long_key_is_kept_when_it_is_truncated(string key, string end)
    {
        var text = Of(key);
        Assert.Equal((key, end), (text.Find(".key-text").TextContent, text.Find(".key-end").TextContent));
    }

    [Theory]
    [InlineData("sessions/ann-1234/state", 13, "1234")]
    [InlineData("sessions/ann-1234", 1, "sessi")]
    [InlineData("photos/😀😀😀😀😀😀😀", 10, "😀😀😀")]
    [InlineData("users/הזמנה חדשה/orders", 8, "הזמנה חדשה")]
    [InlineData("sessions/ann-1234", 17, "")]
    public void Pinning_a_difference_splits_no_character_and_no_right_to_left_run(string key, int difference, string pinned)
    {
        var text = Render<KeyText>(parameters => parameters.Add(it => it.Key, key).Add(it => it.Differences, [difference]));
        Assert.Equal(key, text.Find(".key-text").TextContent);
        Assert.Equal(pinned, string.Concat(text.FindAll(".key-pinned").Select(part => part.TextContent)));
    }

    private IRenderedComponent<KeyText> Of(string key) => Render<KeyText>(parameters => parameters.Add(it => it.Key, key));
}
