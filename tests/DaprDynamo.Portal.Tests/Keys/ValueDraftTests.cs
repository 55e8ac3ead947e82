using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class ValueDraftTests
{
    private static readonly KeyState Before = State("1");
    private static readonly KeyState After = State("2");
    private static readonly ValueDraft Draft = new("cart", Before.Text, "3");

    [Fact]
    public void Unchanged_value_is_not_reported_as_a_newer_write() =>
        Assert.Null(Draft.WithConflictCheckedAgainst(State("1")).NewerStoredState);

    [Fact]
    public void Stored_value_that_equals_the_edit_is_not_reported_as_a_newer_write() =>
        Assert.Equal(
            ("3", null),
            (Draft.WithConflictCheckedAgainst(State("3")).OriginalText, Draft.WithConflictCheckedAgainst(State("3")).NewerStoredState));

    [Fact]
    public void Rebasing_a_draft_keeps_the_edited_text_and_uses_the_newer_write_as_its_base()
    {
        var compared = Draft.WithConflictCheckedAgainst(After);
        Assert.Same(After, compared.NewerStoredState);
        Assert.Equal(new ValueDraft("cart", After.Text, "3"), compared.Rebase());
    }

    [Fact]
    public void Restored_draft_detects_whether_the_stored_value_changed_since_editing_began()
    {
        Assert.Equal(Draft, ValueDraft.Restore("cart", Draft.OriginalTextHash, "3", State("1")));
        var late = ValueDraft.Restore("cart", Draft.OriginalTextHash, "3", After);
        Assert.Equal((After, "3"), (late.NewerStoredState, late.Text));
    }

    [Fact]
    public void Draft_white_space_is_normalized_for_comparison() => Assert.Equal("[\n  1\n]", (Draft with { Text = "[ 1 ]" }).IndentedText);

    private static KeyState State(string json) => new(new Versioned<JsonElement>([JsonElement.Parse(json)], "clock", null), []);
}
