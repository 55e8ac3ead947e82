using System.CommandLine;
using System.Text;
using System.Text.Json;
using DaprDynamo.LocalCluster.Commands;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Commands;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Runs the tool's commands in this process, with a private settings file and private environment variables.</summary>
internal sealed class ToolRun : IDisposable
{
    private readonly TempFolder _folder = new();
    private StringWriter? _output;

    public ToolRun(params IEnumerable<(string Name, string Value)> environment)
    {
        Environment = environment.ToDictionary(StringComparer.Ordinal);
        Environment[SettingsFile.PathVariable] = SettingsPath;
    }

    /// <summary>The environment variables that the tool sees.</summary>
    public Dictionary<string, string> Environment { get; }

    /// <summary>Whether the tool treats its standard output as a terminal.</summary>
    public bool IsOutTerminal { get; set; }

    /// <summary>Whether standard input counts as a terminal, so that a command can prompt.</summary>
    public bool IsInTerminal { get; set; }

    /// <summary>Whether to simulate Ctrl-C after the first line of standard output. <c>watch</c> does not end otherwise.</summary>
    public bool StopsAfterFirstLine { get; set; }

    /// <summary>The options of the cluster that <c>start</c> would have run; null if it was not invoked. No cluster is started.</summary>
    public LocalClusterOptions? StartedCluster { get; private set; }

    /// <summary>The bytes that the last command wrote to standard output as a stream.</summary>
    public byte[] BinaryOutput { get; private set; } = [];

    /// <summary>Whether the running command has written to standard output.</summary>
    public bool HasPrinted => _output?.GetStringBuilder().Length > 0;

    /// <summary>A temporary folder for the test's files.</summary>
    public string Folder => _folder.Path;

    public string SettingsPath => Path.Combine(_folder.Path, "settings", "config.json");

    /// <summary>Returns the tool's commands, for inspection only.</summary>
    public static RootCommand CreateCommandTree() => CommandTree.Create(
        new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null },
        (_, _) => throw new NotSupportedException(),
        withSettings: true,
        CancellationToken.None);

    /// <summary>Runs a command with empty standard input.</summary>
    public Task<ToolResult> RunAsync(params string[] arguments) => RunAsync("", arguments);

    /// <summary>Runs a command with a text on standard input, in UTF-8.</summary>
    public Task<ToolResult> RunAsync(string input, string[] arguments, CancellationToken stopping = default) =>
        PipeAsync(Encoding.UTF8.GetBytes(input), arguments, stopping);

    /// <summary>Runs a command with these bytes on standard input.</summary>
    public async Task<ToolResult> PipeAsync(byte[] input, string[] arguments, CancellationToken stopping = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var output = StopsAfterFirstLine ? new StoppingWriter(stop) : new StringWriter();
        _output = output;
        using var error = new StringWriter();
        using var binaryOutput = new MemoryStream();
        var terminal = new Terminal
        {
            Out = StopsAfterFirstLine ? output : TextWriter.Synchronized(output),
            Error = TextWriter.Synchronized(error),
            In = new StringReader(Encoding.UTF8.GetString(input)),
            OpenInput = () => new MemoryStream(input),
            OpenOutput = () => binaryOutput,
            RequestTimeoutMs = LongTimeouts.ClientTimeoutMs,
            GetVariable = Environment.GetValueOrDefault,
            IsStdoutTerminal = IsOutTerminal,
            IsStdinTerminal = IsInTerminal,
        };
        var commands = CommandTree.Create(terminal, RecordStartAsync, HostCommands.MayMentionSettings(arguments), stop.Token);
        var exitCode = await ToolCommands.RunAsync(commands, arguments, terminal);
        BinaryOutput = binaryOutput.ToArray();
        return new ToolResult(exitCode, output.ToString(), error.ToString());
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private Task<int> RecordStartAsync(LocalClusterOptions options, CancellationToken stopping)
    {
        StartedCluster = options;
        return Task.FromResult(ExitCodes.Success);
    }

    private sealed class StoppingWriter(CancellationTokenSource stop) : StringWriter
    {
        public override async Task WriteLineAsync(string? value)
        {
            // Write only the first line, and then cancel the command. Later lines are dropped, because the command may print further
            // changes before it notices the cancellation.
            if (!stop.IsCancellationRequested)
            {
                await base.WriteLineAsync(value);
                await stop.CancelAsync();
            }
        }
    }
}

/// <summary>The exit code, standard output and standard error of a command.</summary>
internal sealed record ToolResult(int ExitCode, string Output, string Messages)
{
    /// <summary>The standard output, parsed as JSON.</summary>
    public JsonElement Json => JsonElement.Parse(Output);

    /// <summary>Asserts that the exit code is 0.</summary>
    public ToolResult ShouldSucceed() => ShouldEndWith(ExitCodes.Success);

    /// <summary>Asserts the exit code, and that no stack trace was printed.</summary>
    public ToolResult ShouldEndWith(int exitCode)
    {
        Assert.True(ExitCode == exitCode, $"Expected exit code {exitCode}, got {ExitCode}.\n{Output}\n{Messages}");
        Assert.DoesNotContain("   at ", Messages, StringComparison.Ordinal);
        return this;
    }

    // Override the record's generated ToString, which would evaluate the Json property and throw for plain-text output.
    public override string ToString() => $"exit code {ExitCode}\n{Output}\n{Messages}";
}
