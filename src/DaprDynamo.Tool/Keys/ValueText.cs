using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Keys;

/// <summary>Converts between stored JSON values and the text that the user types or sees.</summary>
internal static class ValueText
{
    /// <summary>Converts the user's text to a JSON value.</summary>
    /// <param name="text">The text from an argument, a file or a pipe.</param>
    /// <param name="isPlain">Whether to store the text as a JSON string instead of parsing it.</param>
    /// <exception cref="ToolException">The text is not valid JSON. The message gives the cause and its position.</exception>
    internal static JsonElement Parse(string text, bool isPlain)
    {
        if (isPlain)
        {
            return JsonSerializer.SerializeToElement(text, ApiJson.Options);
        }

        // Remove a leading byte order mark, which an argument such as "$(cat value.json)" carries over from the file.
        var json = text.TrimStart('\uFEFF');
        var utf8 = Encoding.UTF8.GetBytes(json);
        if (JsonInput.FindError(utf8) is { } error)
        {
            var isMeantAsJson = json.TrimStart() is ['{' or '[', ..];
            throw new ToolException(isMeantAsJson ? error : $"{error} To write plain text, add --text.", ExitCodes.BadArguments);
        }

        return JsonElement.Parse(utf8, ApiJson.DocumentOptions);
    }

    /// <summary>Formats a value for output.</summary>
    /// <param name="isPlain">Whether to print a string without quotation marks.</param>
    /// <param name="isForTerminal">Whether to indent and escape the value for a terminal. Otherwise, it is printed as stored.</param>
    internal static string Format(JsonElement value, bool isPlain, bool isForTerminal)
    {
        if (isPlain && value.ValueKind == JsonValueKind.String)
        {
            var text = value.GetString()!;
            return isForTerminal ? PlainText.EscapeKeepingLineFeeds(text) : text;
        }

        return isForTerminal ? JsonOutput.Indent(value) : value.GetRawText();
    }
}
