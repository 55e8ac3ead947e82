using Bunit;
using DaprDynamo.Portal.Components.Pages.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class DiffViewTests : BunitContext
{
    private static readonly string Filler = new('x', 3000);

    [Fact]
    public void Long_line_is_shown_from_its_first_difference()
    {
        var diff = RenderDiff($"{Filler}old{Filler}", $"inserted\n{Filler}new{Filler}");
        Assert.StartsWith($"−…{Filler[..20]}old", diff.Find("[data-kind=Removed]").TextContent, StringComparison.Ordinal);
        Assert.StartsWith($"+…{Filler[..20]}new", diff.FindAll("[data-kind=Added]")[1].TextContent, StringComparison.Ordinal);
        Assert.Equal("Shown: characters 2,981 to 4,980 of 6,003.", diff.Find("[data-kind=Gap]").TextContent.Trim());
    }

    [Fact]
    public void Second_difference_beyond_the_cut_is_announced() => Assert.StartsWith(
        "More changes follow.",
        RenderDiff($"a{Filler}1", $"b{Filler}2").Find("[data-kind=Gap]").TextContent.Trim(),
        StringComparison.Ordinal);

    [Fact]
    public void Changed_lines_beyond_the_last_shown_line_are_announced() => Assert.Equal(
        "Lines not shown: 101, of which 101 changed.",
        RenderDiff("a", string.Join('\n', Enumerable.Range(0, 500))).Find("[data-kind=Gap]").TextContent.Trim());

    private IRenderedComponent<DiffView> RenderDiff(string before, string after) => Render<DiffView>(parameters => parameters
        .Add(it => it.Label, "Changes").Add(it => it.Before, before.AsMemory()).Add(it => it.After, after.AsMemory()));
}
