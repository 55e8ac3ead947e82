using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Globalization;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>Prints System.CommandLine's help with the tool's command name, followed by notes, the JSON result or the exit codes.</summary>
/// <param name="defaultHelp">The library's help action.</param>
internal sealed class HelpText(HelpAction defaultHelp) : SynchronousCommandLineAction
{
    /// <summary>The command that users type to run the installed tool.</summary>
    internal const string ToolName = "daprdynamo";

    /// <summary>Returns the command's path with a trailing space, such as "config set "; empty for the root.</summary>
    internal static string PathOf(CommandResult result) =>
        result.Parent is CommandResult parent ? $"{PathOf(parent)}{result.Command.Name} " : "";

    public override int Invoke(ParseResult parseResult)
    {
        var to = parseResult.InvocationConfiguration.Output;
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        parseResult.InvocationConfiguration.Output = text;
        try
        {
            defaultHelp.Invoke(parseResult);
        }
        finally
        {
            parseResult.InvocationConfiguration.Output = to;
        }

        to.WriteLine(text.ToString().TrimEnd());
        if (parseResult.CommandResult.Command is CommandWithHelpFooter noted)
        {
            to.WriteLine($"\n{noted.Footer}");
        }

        if (JsonResults.Describe(PathOf(parseResult.CommandResult).TrimEnd()) is { } result)
        {
            to.WriteLine($"\n{result}");
        }

        if (parseResult.CommandResult.Command is RootCommand)
        {
            to.WriteLine("\nExit codes:");
            foreach (var (code, meaning) in ExitCodes.All)
            {
                to.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {code,-4} {meaning}"));
            }
        }

        return ExitCodes.Success;
    }
}
