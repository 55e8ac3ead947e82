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
            // The letters within a right-to-left phrase need no span, because the phrase's span sets their direction.
            if (run is { Kind: TextRunKind.Ascii } or { Kind: TextRunKind.RightToLeft, Parts: null })
            {
                builder.AddContent(0, run.Text);
                continue;
            }

            builder.OpenElement(1, "span");
            builder.AddAttribute(2, "data-run", run.Kind.ToString());
            if (run.Kind == TextRunKind.Hidden)
            {
                // Isolate the label, whose letters and digits would otherwise reorder those of a right-to-left phrase.
                builder.AddAttribute(3, "dir", "ltr");
                builder.AddContent(4, TextRuns.LabelOf(run));
            }
            else if (run.Parts is null)
            {
                builder.AddContent(5, run.Text);
            }
            else
            {
                builder.AddContent(6, Of(run.Parts));
            }

            builder.CloseElement();
        }
    };
}
