using DaprDynamo.Backup.Files;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Transfers;

/// <summary>Opens the file that a command's argument names, or a standard stream if the argument is <c>-</c>.</summary>
internal static class DataFiles
{
    /// <summary>The argument that selects standard input or standard output.</summary>
    internal const string StandardStream = "-";

    /// <summary>
    /// Returns <see cref="StandardStream"/> for any name of standard output, and otherwise the path. A command that took such a name for a
    /// file would print its summary into the data.
    /// </summary>
    internal static string NormalizeOutputPath(string path) =>
        path is "/dev/stdout" or "/dev/fd/1" or "/proc/self/fd/1" ? StandardStream : path;

    /// <summary>Returns whether writing to a path would replace a file that is not empty.</summary>
    /// <exception cref="ToolException">The path cannot be examined, for example because it is a cycle of symbolic links.</exception>
    internal static bool WouldReplaceContent(string path)
    {
        try
        {
            return path != StandardStream && ReplacementFile.HasContent(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw CannotWrite(path, failure);
        }
    }

    /// <summary>Opens a file or standard input for reading.</summary>
    /// <exception cref="ToolException">The file cannot be opened, or standard input is a terminal.</exception>
    internal static async Task<Stream> OpenInputAsync(Terminal terminal, string path, CancellationToken cancellationToken)
    {
        if (path == StandardStream)
        {
            return terminal.IsStdinTerminal
                ? throw new ToolException("Standard input is a terminal. Pipe the data in, or name a file.", ExitCodes.BadArguments)
                : terminal.OpenInput();
        }

        try
        {
            return Directory.Exists(path)
                ? throw new IOException("It is a folder.")
                : await OpenAsync(() => File.OpenRead(path), cancellationToken);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"Cannot read '{path}'. {StorageFailure.Explain(failure)}", ExitCodes.BadArguments);
        }
    }

    /// <summary>Writes a file or standard output. A file gets its name only once it is complete.</summary>
    /// <exception cref="ToolException">The output could not be written. A closed pipe counts, because the reader has lost data.</exception>
    internal static Task<T> WriteOutputAsync<T>(
        Terminal terminal, string path, Func<Stream, Task<T>> write, CancellationToken cancellationToken) =>
        WriteOutputAsync(terminal, path, write, keptPathOf: static _ => null, cancellationToken);

    /// <summary>Writes a file or standard output, and keeps the previous file if <c>keptPathOf</c> returns a path for it.</summary>
    internal static async Task<T> WriteOutputAsync<T>(
        Terminal terminal, string path, Func<Stream, Task<T>> write, Func<T, string?> keptPathOf, CancellationToken cancellationToken)
    {
        try
        {
            if (path == StandardStream)
            {
                await using var output = terminal.OpenOutput();
                return await write(output);
            }

            await using var file = await OpenAsync(() => ReplacementFile.Create(path), cancellationToken);
            var result = await write(file.Stream);
            file.KeptPath = keptPathOf(result);
            await file.CommitAsync();
            return result;
        }
        catch (Exception failure) when (StorageFailure.Is(failure))
        {
            throw CannotWrite(path, failure);
        }
    }

    /// <summary>Opens a file on another thread, because opening a named pipe blocks until a process opens its other end.</summary>
    private static Task<T> OpenAsync<T>(Func<T> open, CancellationToken cancellationToken) =>
        Task.Run(open, CancellationToken.None).WaitAsync(cancellationToken);

    internal static ToolException CannotWrite(string path, Exception failure) =>
        new($"Cannot write {(path == StandardStream ? "to standard output" : $"'{path}'")}. {StorageFailure.Explain(failure)}");
}
