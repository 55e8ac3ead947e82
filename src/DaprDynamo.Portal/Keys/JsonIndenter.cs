using System.Text;
using System.Text.Json;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Indents a value for editing. Names, strings and numbers keep their stored text, so saving does not change the bytes of anything that the
/// user has not edited.
/// </summary>
internal static class JsonIndenter
{
    private const int IndentSize = 2;

    internal static string Indent(JsonElement value)
    {
        var lines = JsonLines.Of(value);
        var text = new StringBuilder();
        foreach (var line in lines.All)
        {
            text.Append(' ', IndentSize * line.Depth);
            if (lines.WholeNameOf(line) is { } name)
            {
                text.Append(name).Append(": ");
            }

            text.Append(lines.WholeTextOf(line)).Append(line.HasComma ? ",\n" : "\n");
        }

        // The last line has no line break.
        return text.ToString(0, text.Length - 1);
    }
}
