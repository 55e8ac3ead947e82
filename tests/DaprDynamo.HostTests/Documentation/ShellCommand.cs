using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Documentation;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>
/// One command of an example, with the expected response from the comment lines directly below it. These may state a status, such as <c>#
/// 304 after five seconds</c>, and the output, in which <c>...</c> matches any text.
/// </summary>
/// <param name="Location">The page and line.</param>
/// <param name="Text">The command.</param>
/// <param name="Status">The stated HTTP status; null for any success.</param>
/// <param name="Output">The stated output; null for any.</param>
internal sealed partial record ShellCommand(string Location, string Text, int? Status, string? Output)
{
    internal bool CallsCurl => MentionsCurl(Text);

    /// <summary>Whether the command streams its response until it is stopped.</summary>
    internal bool IsStream => Text.StartsWith("curl -N ", StringComparison.Ordinal);

    /// <summary>The name of the variable that the command sets; null if it is not an assignment.</summary>
    internal string? AssignedVariable => Assignment().Match(Text) is { Success: true } match ? match.Groups["name"].Value : null;

    internal static bool MentionsCurl(string code) => Curl().IsMatch(code);

    internal static List<ShellCommand> Parse(CodeBlock block) =>
    [
        .. CommandWithComments().Matches(block.Code).Select(match =>
        {
            var line = block.Line + block.Code.AsSpan(0, match.Index).Count('\n');
            int? status = int.TryParse(match.Groups["status"].Value, CultureInfo.InvariantCulture, out var stated) ? stated : null;
            var output = string.Join('\n', match.Groups["output"].Captures.Select(capture => capture.Value));
            return new ShellCommand($"{block.Page}:{line}", match.Groups["command"].Value, status, output.Length > 0 ? output : null);
        }),
    ];

    internal bool Accepts(int status) => Status is null ? status is >= 200 and < 300 : status == Status;

    /// <summary>
    /// Returns whether the output matches what the documentation states. A stream's output may also contain other events.
    /// </summary>
    internal bool Accepts(string output)
    {
        if (Output is null)
        {
            return true;
        }

        var pattern = string.Join(".*", SortSiblings(Output).Split("...").Select(Regex.Escape));
        return Regex.IsMatch(SortSiblings(output), IsStream ? pattern : $@"\A{pattern}\z");
    }

    public override string ToString() => $"{Location}: {Text}";

    /// <summary>Sorts the siblings in a response, because their order depends on which nodes coordinated the writes.</summary>
    private static string SortSiblings(string text) => Siblings().Replace(text, match =>
    {
        var siblings = JsonNode.Parse($"[{match.Value}]")!.AsArray().Select(value => value?.ToJsonString());
        return string.Join(',', siblings.Order(StringComparer.Ordinal));
    });

    [GeneratedRegex("""(?<=\A\{"value":\[)((?!\.\.\.).)+?(?=\],"clock":)""")]
    private static partial Regex Siblings();

    [GeneratedRegex(@"^(export )?(?<name>\w+)=")]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\bcurl\s")]
    private static partial Regex Curl();

    [GeneratedRegex(
        """
        ^(?<command>[^#\n](.*\\\n)*.*)                      # with its continuation lines
        (\n\#\ (?<status>\d{3})(\ (?<output>\{.*)|.*))?     # a status, then JSON or a remark
        (\n\#\ (?<output>.*))*
        """,
        RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex CommandWithComments();
}
