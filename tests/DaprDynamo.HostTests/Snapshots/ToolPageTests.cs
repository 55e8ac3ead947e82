using System.CommandLine;
using System.Text;
using DaprDynamo.LocalCluster.Commands;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Snapshots;

/// <summary>The tool's page matches its help.</summary>
public class ToolPageTests
{
    /// <summary>The page describes these once, and only names them at each command.</summary>
    private static readonly string[] SharedOptions = ["--address", "--port", "--api-token", "--cluster-token", "--json", "--no-color"];

    /// <summary>These commands' settings have pages of their own.</summary>
    private static readonly Dictionary<string, string> SettingsPages = new(StringComparer.Ordinal)
    {
        ["node"] = "node-settings.md",
        ["portal"] = "portal-settings.md",
    };

    [Fact]
    public void Page_of_the_tool_is_up_to_date()
    {
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null };
        var root = CommandTree.Create(terminal, (_, _) => throw new NotSupportedException(), withSettings: true, CancellationToken.None);
        var commands = Walk("", root).ToList();
        var shared = commands.SelectMany(each => each.Command.Options).Where(IsShared).DistinctBy(option => option.Name);

        Snapshot.AssertUpToDate("src/docs/tool.md", $"""
            # The daprdynamo tool

            This page is generated from the tool's `--help`. Its [README](../DaprDynamo.LocalCluster/README.md) says how to install it, and
            how to select a cluster.

            ## Exit codes

            | Code | Meaning |
            |---|---|
            {string.Join('\n', ExitCodes.All.Select(each => $"| {each.Code} | {each.Meaning} |"))}

            ## Shared options

            {TableOf(shared)}
            {string.Join('\n', commands.Select(each => Describe(each.Path, each.Command)))}
            """);
    }

    private static IEnumerable<(string Path, Command Command)> Walk(string path, Command parent) => parent.Subcommands
        .Where(child => !child.Hidden)
        .SelectMany(child => Walk($"{path}{child.Name} ", child).Prepend((path + child.Name, child)));

    private static bool IsShared(Option option) => SharedOptions.Contains(option.Name);

    private static string Describe(string path, Command command)
    {
        var text = new StringBuilder().Append($"## {path}\n\n{Escape(command.Description)}\n");
        var hasPage = SettingsPages.TryGetValue(path, out var page);
        var options = command.Options.Where(option => !option.Hidden && !IsShared(option) && !(hasPage && option.Name.Contains(':')));
        List<Symbol> own = [.. command.Arguments, .. options];
        var shared = command.Options.Where(IsShared).Select(option => $"`{option.Name}`").ToList();
        string?[] notes = [(command as CommandWithHelpFooter)?.Footer, JsonResults.Describe(path)];
        string?[] parts =
        [
            own.Count == 0 ? null : TableOf(own),
            hasPage ? $"It also takes every [setting]({page}).\n" : null,
            shared.Count == 0 ? null : $"Shared options: {string.Join(", ", shared)}.\n",
            .. notes.OfType<string>().Select(note => $"```text\n{note.ReplaceLineEndings("\n")}\n```\n"),
        ];
        return text.AppendJoin("", parts.OfType<string>().Select(part => $"\n{part}")).ToString();
    }

    private static string TableOf(IEnumerable<Symbol> symbols) =>
        "| Argument or option | Meaning |\n|---|---|\n" + string.Concat(symbols.Select(symbol => symbol switch
        {
            Argument => $"| `<{symbol.Name}>` | {Escape(symbol.Description)} |\n",
            Option { Arity.MinimumNumberOfValues: 0 } => $"| `{symbol.Name}` | {Escape(symbol.Description)} |\n",
            _ => $"| `{symbol.Name} <{ValueNameOf((Option)symbol)}>` | {Escape(symbol.Description)}{DefaultOf((Option)symbol)} |\n",
        }));

    private static string ValueNameOf(Option option) => Escape(option.HelpName ?? option.Name.TrimStart('-'));

    // A default folder would have the separator of the system that has generated the page.
    private static string DefaultOf(Option option) => option.HasDefaultValue && option.GetDefaultValue() is (int or string) and not ""
        ? $" Default: `{$"{option.GetDefaultValue()}".Replace('\\', '/')}`."
        : "";

    private static string Escape(string? text) =>
        string.Concat((text ?? "").ReplaceLineEndings(" ").Select(letter => letter is '|' or '*' or '<' ? $"\\{letter}" : $"{letter}"));
}
