using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Renders text runs as text and styled spans. It is not a component, because lists render it for hundreds of rows.</summary>
public static class TextRunMarkup
{
    /// <summary>Renders a line of a value. The enclosing element needs the CSS class <c>stored-order</c>.</summary>
    public static RenderFragment OfValue(string text) => Of(TextRuns.OfValue(text));

    /// <summary>Renders runs. The enclosing element needs the CSS class <c>stored-order</c>.</summary>
    public static RenderFragment Of(IEnumerable<TextRun> runs) => builder =>
    {
        foreach (var run in runs)
        {
            if (run.Kind == TextRunKind.Ascii)
            {
                builder.AddContent(0, run.Text);
                continue;
            }

            builder.OpenElement(1, "span");
            builder.AddAttribute(2, "data-run", run.Kind.ToString());
            builder.AddContent(3, run.Kind == TextRunKind.Hidden ? TextRuns.LabelOf(run) : run.Text);
            builder.CloseElement();
        }
    };
}
