using Bunit;
using DaprDynamo.Portal.Components.Shared;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Shared;

public sealed class IconMarkupTests : PortalTestContext
{
    [Fact]
    public void Icon_has_the_markup_of_MudIcon()
    {
        const string Icon = Icons.Material.Filled.Warning;
        Render(IconMarkup.Small(Icon)).MarkupMatches(MarkupOf(Size.Small));
        Render(IconMarkup.Medium(Icon)).MarkupMatches(MarkupOf(Size.Medium));

        string MarkupOf(Size size) => Render<MudIcon>(parameters => parameters.Add(it => it.Icon, Icon).Add(it => it.Size, size)).Markup;
    }

    [Fact]
    public void State_mark_shows_its_icon_without_a_further_component()
    {
        var mark = Render<StateMark>(parameters => parameters.Add(it => it.Tone, Tone.Good).Add(it => it.Text, "OK"));
        Assert.Single(mark.FindAll("svg"));
        Assert.False(mark.HasComponent<MudIcon>());
    }
}
