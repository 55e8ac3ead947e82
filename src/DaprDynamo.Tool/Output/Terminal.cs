using Spectre.Console;

namespace DaprDynamo.Tool.Output;

/// <summary>
/// A command's standard streams and environment. Results go to standard output and all messages to standard error, so that a script can
/// capture the results alone.
/// </summary>
internal sealed record Terminal
{
    private const string NoColorVariable = "NO_COLOR";

    // The console width to use if the output goes to a file or a pipe, so that tables are not wrapped.
    private const int UnlimitedWidth = 10_000;

    private IAnsiConsole? _outputConsole;
    private IAnsiConsole? _errorConsole;

    /// <summary>Standard output.</summary>
    internal required TextWriter Out { get; init; }

    /// <summary>Standard error.</summary>
    internal required TextWriter Error { get; init; }

    /// <summary>Standard input.</summary>
    internal required TextReader In { get; init; }

    /// <summary>Opens standard input as bytes, for content whose encoding has to be detected.</summary>
    internal Func<Stream> OpenInput { get; init; } = static () => Stream.Null;

    /// <summary>Opens standard output as bytes, for content that is not text or has its own encoding.</summary>
    internal Func<Stream> OpenOutput { get; init; } = static () => Stream.Null;

    /// <summary>Reads an environment variable; null when it is not set.</summary>
    internal Func<string, string?> GetVariable { get; init; } = static _ => null;

    /// <summary>Whether standard output is a terminal.</summary>
    internal bool IsStdoutTerminal { get; init; }

    /// <summary>Whether standard error is a terminal.</summary>
    internal bool IsStderrTerminal { get; init; }

    /// <summary>Whether standard input is a terminal, so that the user can answer a prompt.</summary>
    internal bool IsStdinTerminal { get; init; }

    /// <summary>False if <c>--no-color</c> was given.</summary>
    internal bool MayUseColors { get; init; } = true;

    /// <summary>How long the user waits for a key request; null for the client's default. Tests on a busy machine wait longer.</summary>
    internal int? RequestTimeoutMs { get; init; }

    private bool UsesColors => MayUseColors && string.IsNullOrEmpty(GetVariable(NoColorVariable));

    /// <summary>Returns the streams and environment of this process.</summary>
    internal static Terminal ForCurrentProcess() => new()
    {
        Out = StandardOutput.Open(),
        Error = Console.Error,
        In = Console.In,
        OpenInput = Console.OpenStandardInput,
        OpenOutput = StandardOutput.OpenBinary,
        GetVariable = Environment.GetEnvironmentVariable,
        IsStdoutTerminal = !Console.IsOutputRedirected,
        IsStderrTerminal = !Console.IsErrorRedirected,
        IsStdinTerminal = !Console.IsInputRedirected,
    };

    /// <summary>Renders a table or another Spectre.Console widget to standard output.</summary>
    internal void Write(Spectre.Console.Rendering.IRenderable widget) =>
        (_outputConsole ??= CreateConsole(Out, IsStdoutTerminal)).Write(widget);

    /// <summary>Writes a one-line message to standard error.</summary>
    internal Task WriteMessageAsync(string message) => Error.WriteLineAsync(PlainText.EscapeControlCharacters(message));

    /// <summary>Writes each message as one line to standard error.</summary>
    internal async Task WriteMessagesAsync(IEnumerable<string> messages)
    {
        foreach (var message in messages)
        {
            await WriteMessageAsync(message);
        }
    }

    /// <summary>Prompts the user to confirm an irreversible action.</summary>
    /// <param name="cluster">The cluster that would change. It may come from saved settings that the user has forgotten.</param>
    /// <exception cref="ToolException">The user declined, or standard input is not a terminal.</exception>
    internal async Task ConfirmAsync(string cluster, string question)
    {
        var prompt = $"Cluster {cluster}: {question}";
        if (!IsStdinTerminal)
        {
            throw new ToolException($"{prompt} Add --yes to confirm without a prompt.", ExitCodes.BadArguments);
        }

        await Error.WriteAsync($"{PlainText.EscapeControlCharacters(prompt)} [y/N] ");
        var answer = await In.ReadLineAsync();
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new ToolException("Nothing was changed.");
        }
    }

    /// <summary>Prompts for a secret without echoing it. Without a terminal, reads the first line of standard input.</summary>
    internal async Task<string> AskSecretAsync(string name, CancellationToken cancellationToken) => IsStdinTerminal && IsStderrTerminal
        ? await new TextPrompt<string>($"{name}:").Secret(null).ShowAsync(ErrorConsole, cancellationToken)
        : await In.ReadLineAsync(cancellationToken) ?? "";

    /// <summary>Runs an operation and displays its progress: as a status line on a terminal, and otherwise as occasional lines.</summary>
    /// <param name="first">The initial status.</param>
    /// <param name="work">The operation. It receives a callback that updates the status.</param>
    internal async Task<T> ShowProgressAsync<T>(string first, Func<Action<string>, Task<T>> work)
    {
        if (IsStderrTerminal)
        {
            return await ErrorConsole.Status().StartAsync(
                Markup.Escape(first), status => work(text => status.Status(Markup.Escape(PlainText.EscapeControlCharacters(text)))));
        }

        var progress = new StartProgress(TimeProvider.System);
        return await work(text =>
        {
            if (progress.TryClaimProgressReport())
            {
                Error.WriteLine(PlainText.EscapeControlCharacters(text));
            }
        });
    }

    private IAnsiConsole ErrorConsole => _errorConsole ??= CreateConsole(Error, IsStderrTerminal);

    private IAnsiConsole CreateConsole(TextWriter writer, bool isTerminal)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = isTerminal ? AnsiSupport.Detect : AnsiSupport.No,
            ColorSystem = isTerminal && UsesColors ? ColorSystemSupport.Detect : ColorSystemSupport.NoColors,
            Interactive = isTerminal ? InteractionSupport.Yes : InteractionSupport.No,
            Out = new AnsiConsoleOutput(writer),
        });
        if (!isTerminal)
        {
            console.Profile.Width = UnlimitedWidth;
        }

        return console;
    }
}
