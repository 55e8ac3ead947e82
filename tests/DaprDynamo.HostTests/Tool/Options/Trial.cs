using System.Text;
using System.Text.Json;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.HostTests.Tool.Options;

/// <summary>One run of a command on three fresh keys, and everything that can be observed about it afterwards.</summary>
internal sealed class Trial(RecordingNode node) : IDisposable
{
    public const string OldValue = "\"old\"";
    public const string NewValue = "7";
    public const string FileValue = "8";

    public static readonly SavedSettings OldSettings = new(ApiToken: "saved");

    private const string OldValueInEnvelope = "\"data:application/vnd.daprdynamo.state;base64,b2xk\"";

    private byte[] _backup = [];

    public ToolRun Tool { get; } = new() { IsOutTerminal = true };

    public RecordingNode Node => node;

    public string Prefix { get; } = $"{Guid.NewGuid():N}/";

    /// <summary>The first of the three test keys, which are <see cref="Prefix"/> followed by a, b and c.</summary>
    public string Key => $"{Prefix}a";

    public string File => Path.Combine(Tool.Folder, "value.json");

    /// <summary>A path for a backup. No file exists there unless a command or <see cref="WriteBackup"/> writes it.</summary>
    public string BackupFile => Path.Combine(Tool.Folder, "keys.backup");

    /// <summary>The options that the command gets.</summary>
    public IReadOnlyCollection<string> Options { get; private set; } = [];

    /// <summary>The position in the change feed before the test keys were created; null unless the command gets <c>--from</c>.</summary>
    public string? Position { get; private set; }

    public Versioned<JsonElement> Before { get; private set; } = null!;

    public Versioned<JsonElement> After { get; private set; } = null!;

    /// <summary>The keys that start with <see cref="Prefix"/> and exist after the command has run.</summary>
    public IReadOnlyList<string> Keys { get; private set; } = [];

    public ToolResult Result { get; private set; } = null!;

    public IReadOnlyList<RecordedRequest> Requests { get; private set; } = [];

    public SavedSettings Settings => new SettingsFile(Tool.SettingsPath).Read();

    public IEnumerable<RecordedRequest> KeyRequests => RequestsTo("/v1").Where(static request => !IsTimeProbe(request));

    public bool Has(string option) => Options.Contains(option, StringComparer.Ordinal);

    public bool Prints(string text) => Result.Output.Contains(text, StringComparison.Ordinal);

    public bool SentQuery(string parameter) => Requests.Any(request => request.Query.Contains(parameter, StringComparer.Ordinal));

    public IEnumerable<RecordedRequest> RequestsTo(string path) =>
        Requests.Where(request => request.Path.StartsWith(path, StringComparison.Ordinal));

    /// <summary>Creates the keys and files that the command needs.</summary>
    public async Task ArrangeAsync(IReadOnlyCollection<string> options, Func<Trial, string>? storedValue = null)
    {
        Options = options;
        Position = Has("--from") ? await node.Client.GetWatchPositionAsync() : null;
        var value = storedValue?.Invoke(this) ?? (Has("--decode") ? OldValueInEnvelope : OldValue);
        foreach (var name in Has("--create") ? "bc" : "abc")
        {
            await node.Client.CreateAsync(Prefix + name, JsonElement.Parse(value));
        }

        Before = await node.Client.GetAsync<JsonElement>(Key);
        await System.IO.File.WriteAllTextAsync(File, FileValue);
        _backup = await CreateBackupAsync();
        new SettingsFile(Tool.SettingsPath).Write(OldSettings);

        // When testing --address or --port, put an invalid address in the environment, so that the command fails if it ignores the option.
        Tool.Environment[ClusterConnectionSettings.AddressVariable] = Has("--address") || Has("--port")
            ? "not an address"
            : node.Address.ToString();
    }

    /// <summary>Runs the command with <see cref="NewValue"/> on standard input.</summary>
    public async Task RunAsync(string[] arguments)
    {
        node.Requests.Clear();
        Tool.StopsAfterFirstLine = arguments is ["watch", ..];
        var running = Tool.RunAsync(NewValue, arguments);
        if (Tool.StopsAfterFirstLine)
        {
            await WriteUntilEndedAsync(running);
        }

        Result = await running.WithTimeoutAsync(() => string.Join(' ', arguments));
        Requests = [.. node.Requests];
        After = await node.Client.GetAsync<JsonElement>(Key);
        Keys = await node.Client.ListAsync(Prefix).ToListAsync();
    }

    /// <summary>Writes a backup in which <see cref="Key"/> and two absent keys, ending in y and z, have <see cref="NewValue"/>.</summary>
    /// <returns>The path of the file.</returns>
    public string WriteBackup()
    {
        System.IO.File.WriteAllBytes(BackupFile, _backup);
        return BackupFile;
    }

    /// <summary>Asserts that the command contacted no node, started no cluster and saved no setting.</summary>
    public void ShouldHaveChangedNothing()
    {
        Assert.Empty(Requests);
        Assert.Null(Tool.StartedCluster);
        Assert.Equal(OldSettings, Settings);
        Assert.Equal(Before.ETag, After.ETag);
    }

    public void Dispose() => Tool.Dispose();

    private async Task<byte[]> CreateBackupAsync()
    {
        using var file = new MemoryStream();
        await using var writer = new BackupFileWriter(file, new(DateTimeOffset.UnixEpoch, Prefix, ClusterId: null));
        foreach (var name in "ayz")
        {
            await writer.WriteAsync(new Entry(Prefix + name, [new EntryValue(new RawJson(Encoding.UTF8.GetBytes(NewValue)))]));
        }

        await writer.CompleteAsync([]);
        return file.ToArray();
    }

    private Task WriteUntilEndedAsync(Task watch) => Poll.UntilAsync(
        async () =>
        {
            await node.Client.OverwriteAsync($"{Prefix}later", 1);
            return watch.IsCompleted;
        },
        () => "The watch printed no change.");

    /// <summary>Whether the request is the read with which the client learns the cluster time before its first write.</summary>
    private static bool IsTimeProbe(RecordedRequest request) =>
        request.Method == "GET" && request.Query.Contains("quorum=1") && request.Header("If-None-Match") == "*";
}
