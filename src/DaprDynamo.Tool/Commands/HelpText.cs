using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Globalization;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>Prints System.CommandLine's help with the tool's command name, followed by notes, the JSON result or the exit codes.</summary>
/// <param name="defaultHelp">The library's help action.</param>
internal sealed class HelpText(HelpAction defaultHelp) : SynchronousCommandLineAction
{
    /// <inheritdoc/>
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

        // The library uses the executable's name, DaprDynamo.LocalCluster, but users type 'daprdynamo'.
        to.WriteLine(text.ToString().Replace(RootCommand.ExecutableName, ToolCommands.Name, StringComparison.Ordinal).TrimEnd());
        if (parseResult.CommandResult.Command is CommandWithHelpFooter noted)
        {
            to.WriteLine($"\n{noted.Footer}");
        }

        if (JsonResults.Describe(ToolCommands.PathOf(parseResult.CommandResult).TrimEnd()) is { } result)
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
