using System.CommandLine;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Arguments;

/// <summary>Reads a command's input from an argument, a file or standard input.</summary>
/// <param name="name">The argument's name, such as "value".</param>
/// <param name="description">The first sentence of the argument's help text.</param>
internal sealed class InputArguments(string name, string description)
{
    private const string StandardInputArgument = "-";

    internal Argument<string?> Text { get; } = new(name)
    {
        Description = $"{description} To read the {name} from standard input, omit it or pass '-'.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    internal Option<FileInfo> File { get; } = new Option<FileInfo>("--file") { Description = $"Read the {name} from a file." }
        .AcceptExistingOnly()
        .Require(path => !Directory.Exists(path), path => $"--file needs a file, but '{path}' is a folder.");

    internal async Task<string> ReadAsync(Invocation run, bool isPlainText)
    {
        if (run.ValueOf(File) is { } file)
        {
            await using var content = file.OpenRead();
            return await ValueInput.ReadAsync(content, run.Stopping);
        }

        var value = run.ValueOf(Text);
        if (value is not (null or StandardInputArgument))
        {
            return value;
        }

        if (value is null && run.Terminal.IsStdinTerminal)
        {
            throw new ToolException($"Specify a {Text.Name}, or pass '-' to read it from standard input.", ExitCodes.BadArguments);
        }

        var read = run.Terminal.IsStdinTerminal
            ? await run.Terminal.In.ReadToEndAsync(run.Stopping)
            : await ValueInput.ReadAsync(run.Terminal.OpenInput(), run.Stopping);

        // Remove the trailing line break from a text value, because 'echo' appends one that the user did not mean to store.
        return isPlainText && read.EndsWith('\n') ? read[..^1].TrimEnd('\r') : read;
    }
}
