using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Renders a decorative icon as <c>MudIcon</c> does, for icons that every row or every page repeats. Each <c>MudIcon</c> is a component
/// that occupies about 4 KiB for as long as its page is open.
/// </summary>
internal static class IconMarkup
{
    /// <summary>Renders one of MudBlazor's icons in small size. The argument is inserted as markup, so it must be a constant.</summary>
    internal static RenderFragment Small(string icon) => Of(icon, "mud-icon-root mud-svg-icon mud-icon-size-small");

    /// <summary>Renders one of MudBlazor's icons in medium size. The argument is inserted as markup, so it must be a constant.</summary>
    internal static RenderFragment Medium(string icon) => Of(icon, "mud-icon-root mud-svg-icon mud-icon-size-medium");

    private static RenderFragment Of(string icon, string classes) => builder =>
    {
        builder.OpenElement(0, "svg");
        builder.AddAttribute(1, "class", classes);
        builder.AddAttribute(2, "focusable", "false");
        builder.AddAttribute(3, "viewBox", "0 0 24 24");
        builder.AddAttribute(4, "aria-hidden", "true");
        builder.AddAttribute(5, "role", "img");
        builder.AddMarkupContent(6, icon);
        builder.CloseElement();
    };
}
