using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>Defines the tool's command tree, and parses and runs a command line.</summary>
internal static class ToolCommands
{
    // The name of a file that exists next to the executable only if the program was installed as a .NET tool.
    private const string InstalledToolMarkerFile = "DotnetToolSettings.xml";

    private static bool IsInstalled => File.Exists(Path.Combine(AppContext.BaseDirectory, InstalledToolMarkerFile));

    /// <summary>Parses the arguments and runs a command of a tree that <see cref="Create"/> returned.</summary>
    /// <returns>One of <see cref="ExitCodes"/>.</returns>
    internal static async Task<int> RunAsync(RootCommand root, string[] args, Terminal terminal)
    {
        // Show help if the installed tool is run without arguments, instead of running the default action, which starts a new cluster in
        // the current folder.
        string[] effectiveArgs = args.Length == 0 && IsInstalled ? ["--help"] : args;

        // Turn off System.CommandLine's own Ctrl-C handling, which would end the process before the local cluster has shut down.
        var invocation = new InvocationConfiguration
        {
            ProcessTerminationTimeout = null,
            EnableDefaultExceptionHandler = false,
            Output = terminal.Out,
            Error = terminal.Error,
        };
        try
        {
            return await Parse(root, effectiveArgs).InvokeAsync(invocation, CancellationToken.None);
        }
#pragma warning disable CA1031 // This is the last handler before the process exits.
        catch (Exception exception)
        {
            // Print a short message for an expected failure. Print a stack trace only for an unexpected exception, which indicates a bug in
            // the tool.
            var failure = Failure.FromException(exception, isMutating: true);
            if (failure is null)
            {
                await terminal.Error.WriteLineAsync(PlainText.EscapeKeepingLineFeeds(exception.ToString().ReplaceLineEndings("\n")));
            }
            else if (failure.Message is { } message)
            {
                await terminal.WriteMessageAsync(message);
            }

            return failure?.ExitCode ?? ExitCodes.Failed;
        }
#pragma warning restore CA1031
    }

    /// <summary>Creates the command tree.</summary>
    /// <param name="hostCommands">The commands that run a program themselves. The help lists them first.</param>
    internal static RootCommand Create(CommandSet set, IEnumerable<Command> hostCommands)
    {
        var root = new RootCommand(
            "DaprDynamo is a leaderless key-value store. This tool starts clusters, reads and writes keys, and manages nodes. "
            + "If you pass options but no command, the tool runs 'start'.");
        Command[] commands =
        [
            .. hostCommands,
            GetCommand.Create(set),
            PutCommand.Create(set),
            IncrementCommand.Create(set),
            PatchCommand.Create(set),
            DeleteCommand.Create(set),
            ListCommand.Create(set),
            IndexCommand.Create(set),
            DuCommand.Create(set),
            WatchCommand.Create(set),
            WorkflowsCommand.Create(set),
            BackupCommand.Create(set),
            RestoreCommand.Create(set),
            VerifyCommand.Create(set),
            ExportCommand.Create(set),
            ImportCommand.Create(set),
            StatusCommand.Create(set),
            MembersCommand.Create(set),
            TokensCommand.Create(set),
            OkToStopCommand.Create(set),
            LostRecordsCommand.Create(set),
            JoinCommand.Create(set),
            LeaveCommand.Create(set),
            RemoveCommand.Create(set),
            RecoverCommand.Create(set),
            RebalanceCommand.Create(set),
            BenchCommand.Create(set),
            ConfigCommand.Create(set),
            CompletionCommand.Create(set),
        ];
        Array.ForEach(commands, root.Add);

        // The root has the name under which the process was started, and a line to complete begins with the tool's.
        root.HelpName = HelpText.ToolName;
        if (root.Name != HelpText.ToolName)
        {
            root.Aliases.Add(HelpText.ToolName);
        }

        // Replace the default help option, whose aliases /h and /? would appear in every tab completion.
        var help = new HelpOption("--help", "-h", "-?");
        help.Action = new HelpText((HelpAction)help.Action!);
        root.Options.Remove(root.Options.OfType<HelpOption>().Single());
        root.Add(help);

        return root;
    }

    /// <summary>Parses the command line, and checks it for common mistakes.</summary>
    /// <exception cref="ToolException">The arguments are invalid.</exception>
    private static ParseResult Parse(RootCommand root, string[] args)
    {
        if (ProcessArguments.HaveInvalidEncoding(args))
        {
            throw new ToolException(
                "An argument is not valid UTF-8. It may be in a legacy encoding such as Windows-1252. "
                + "Save the script as UTF-8, or set the terminal to UTF-8.",
                ExitCodes.BadArguments);
        }

        // Disable response files, because a key or value may start with '@'. Disable option bundling, so that "-hello" is not read as "-h
        // -e ...".
        var parsed = root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
        var isHelpOrCompletion = parsed.Action is HelpText || parsed.Tokens.Any(token => token.Type == TokenType.Directive);
        var mistake = isHelpOrCompletion ? null : new CommandLineCheck(args, parsed).FindMistake();
        if (mistake is null && parsed is { Action: ParseErrorAction, Errors: [var error, ..] })
        {
            mistake = $"{JoinIntoOneLine(error.Message).TrimEnd('.')}.";
        }

        return mistake is null
            ? parsed
            : throw new ToolException($"{mistake} See '{HelpText.PathOf(parsed.CommandResult)}--help'.", ExitCodes.BadArguments);
    }

    /// <summary>
    /// Joins a parser error into one line. The parser lists the valid choices on tab-indented lines, which <see cref="PlainText"/> would
    /// print as escape sequences.
    /// </summary>
    private static string JoinIntoOneLine(string message) =>
        message.Replace(":\n\t", ": ", StringComparison.Ordinal).Replace("\n\t", ", ", StringComparison.Ordinal);
}
