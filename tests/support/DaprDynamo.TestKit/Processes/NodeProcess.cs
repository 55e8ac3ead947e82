using System.Globalization;
using System.Net;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A storage node in a child process, which can be killed and restarted with the same ID, port and data.</summary>
public sealed class NodeProcess : IAsyncDisposable
{
    private readonly string _workingDirectory;
    private readonly IReadOnlyList<string> _arguments;
    private readonly HttpClient _http;
    private readonly IReadOnlyDictionary<string, string> _environment;
    private ChildProcess? _process;
    private string _earlierOutput = "";

    internal NodeProcess(
        string id,
        Uri address,
        int peerPort,
        string folder,
        IEnumerable<string> arguments,
        HttpClient http,
        SidecarProcess? sidecar,
        IReadOnlyDictionary<string, string> environment)
    {
        Id = id;
        Address = address;
        PeerPort = peerPort;
        Sidecar = sidecar;
        _workingDirectory = folder;
        DataDirectory = Path.Combine(folder, id);
        _arguments =
        [
            $"--Dynamo:NodeId={id}",
            .. arguments,
            $"--Dynamo:DataDirectory={DataDirectory}",
            "--urls",
            address.GetLeftPart(UriPartial.Authority),
            string.Create(CultureInfo.InvariantCulture, $"--Dynamo:PeerPort={peerPort}"),
        ];
        _http = http;
        _environment = sidecar is null ? environment : new Dictionary<string, string>(environment, StringComparer.Ordinal)
        {
            ["APP_ID"] = id,
            ["DAPR_HTTP_ENDPOINT"] = sidecar.HttpAddress.GetLeftPart(UriPartial.Authority),
            ["DAPR_GRPC_ENDPOINT"] = sidecar.GrpcAddress.GetLeftPart(UriPartial.Authority),
        };
    }

    /// <summary>The node's ID.</summary>
    public string Id { get; }

    /// <summary>The base address of the node's HTTP API.</summary>
    public Uri Address { get; }

    /// <summary>The port on which the sidecar calls the node; 0 without a sidecar, so that the node picks a free port.</summary>
    public int PeerPort { get; }

    /// <summary>The node's sidecar; null if it has none. The sidecar keeps running when the node stops, as in production.</summary>
    public SidecarProcess? Sidecar { get; }

    /// <summary>
    /// The assembly and arguments that the node runs when it next starts: see <see cref="NodeClusterOptions.Program"/>. Set it to upgrade a
    /// stopped node.
    /// </summary>
    public required IReadOnlyList<string> Program { get; set; }

    /// <summary>A program and its arguments, such as strace, under which the node runs when it next starts; empty for none.</summary>
    public IReadOnlyList<string> Launcher { get; set; } = [];

    /// <summary>The node's data directory.</summary>
    public string DataDirectory { get; }

    /// <summary>Whether the node's process is running.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>The CPU time that the node's process has used since it was last started.</summary>
    public TimeSpan ProcessorTime => _process?.Usage.ProcessorTime ?? TimeSpan.Zero;

    /// <summary>The working set of the current process, in bytes.</summary>
    public long MemorySizeBytes => _process?.Usage.MemorySizeBytes ?? 0;

    /// <inheritdoc cref="ChildProcess.ReadSizeBytes"/>
    public long ReadSizeBytes => _process?.ReadSizeBytes ?? 0;

    /// <inheritdoc cref="ChildProcess.WrittenSizeBytes"/>
    public long WrittenSizeBytes => _process?.WrittenSizeBytes ?? 0;

    /// <inheritdoc cref="ChildProcess.OpenFileCount"/>
    public int OpenFileCount => _process?.OpenFileCount ?? 0;

    /// <summary>Returns the last output lines of the previous and the current process.</summary>
    public string Output(int lines) => $"--- {Id} at {Address}\n{_earlierOutput}{_process?.Output.Tail(lines)}";

    /// <summary>Whether the output of the current process, or the last lines of the previous one, contain the text.</summary>
    public bool OutputContains(string text) =>
        _earlierOutput.Contains(text, StringComparison.OrdinalIgnoreCase) || _process?.Output.Contains(text) == true;

    /// <summary>Starts the process without waiting for it to become ready.</summary>
    /// <param name="variables">Additional environment variables, for this start only.</param>
    public void Start(IReadOnlyDictionary<string, string>? variables = null)
    {
        if (_process is not null)
        {
            throw new InvalidOperationException(IsRunning ? $"{Id} is already running." : $"{Id} exited unexpectedly.\n{Output(100)}");
        }

        string[] command = [.. Launcher, .. NativePrograms.CommandFor(Program[0]), .. Program.Skip(1), .. _arguments];
        var environment = variables is null ? _environment : _environment.Concat(variables).ToDictionary();
        _process = ChildProcess.StartProgram(Id, command[0], command[1..], _workingDirectory, environment);
        if (Sidecar is { IsRunning: false } sidecar)
        {
            sidecar.Start();
        }
    }

    /// <summary>Returns whether the node's readiness probe succeeds; false if the node is not listening.</summary>
    public async ValueTask<bool> IsReadyAsync()
    {
        try
        {
            using var response = await _http.GetAsync(new Uri(Address, "/healthz/ready"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Waits until the node's readiness probe succeeds.</summary>
    public async Task WaitUntilReadyAsync()
    {
        var last = "no response yet";
        var progress = "";
        await Poll.UntilAsync(
            async () =>
            {
                if (_process is not { HasExited: false })
                {
                    throw new InvalidOperationException($"{Id} exited before it was ready.\n{Output(100)}");
                }

                try
                {
                    using var response = await _http.GetAsync(new Uri(Address, "/healthz/ready"));
                    last = $"/healthz/ready returned {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync()}";
                    if (response.StatusCode == HttpStatusCode.OK)
                    {
                        return true;
                    }

                    progress = RingConvergence.ProgressOf(await MembersAsync());
                    return false;
                }
                catch (HttpRequestException error)
                {
                    last = error.Message;
                    return false;
                }
            },
            () => $"{Id} is not ready; {last}\n{progress}\n{Output(100)}",
            progress: () => progress);
    }

    /// <summary>Returns the node's view of the membership.</summary>
    public Task<MembersResponse> MembersAsync() => GetAsync<MembersResponse>("/admin/members");

    /// <summary>Sends a GET request to the node, and deserializes the JSON response.</summary>
    public async Task<T> GetAsync<T>(string path) =>
        await _http.GetFromJsonAsync<T>(new Uri(Address, path)) ?? throw new InvalidOperationException($"{Id} returned null for {path}.");

    /// <summary>Returns the reason why the node is not ready; null if it is ready or not listening yet.</summary>
    public async Task<string?> NotReadyReasonAsync()
    {
        try
        {
            return (await MembersAsync()).Trouble;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Sends a POST request without a body, and returns the response's status and body.</summary>
    public async Task<(HttpStatusCode Status, string Body)> PostAsync(string path)
    {
        using var response = await _http.PostAsync(new Uri(Address, path), content: null);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until the node reports that it has left the ring.</summary>
    public async Task WaitUntilLeftAsync()
    {
        MembersResponse? view = null;
        await Poll.UntilAsync(
            async () =>
            {
                view = await MembersAsync();
                var own = view.Members.Single(member => member.NodeId == Id);
                return own.State == MemberState.Left && view.ChangeWaitsFor is null;
            },
            () => $"{Id} does not leave, waits for '{view?.ChangeWaitsFor}': {RingConvergence.ProgressOf(view)}\n{Output(60)}",
            progress: () => RingConvergence.ProgressOf(view));
    }

    /// <summary>Pauses the process with SIGSTOP. Its connections stay open.</summary>
    public void Freeze() => Running.Freeze();

    /// <summary>Resumes the process after <see cref="Freeze"/>.</summary>
    public void Thaw() => Running.Thaw();

    /// <summary>Kills the process to simulate a crash.</summary>
    public async Task KillAsync()
    {
        await Running.KillAsync();
        await ReleaseProcessAsync();
    }

    /// <summary>Stops the node gracefully with SIGTERM, and returns its exit code.</summary>
    public async Task<int> StopAsync()
    {
        Running.SendTerminate();
        var exitCode = await Running.WaitForExitAsync();
        await ReleaseProcessAsync();
        return exitCode;
    }

    /// <summary>Restarts the node, optionally with an empty data directory, and waits until it is ready.</summary>
    public async Task RestartAsync(bool withEmptyDisk = false)
    {
        if (withEmptyDisk && Directory.Exists(DataDirectory))
        {
            Directory.Delete(DataDirectory, recursive: true);
        }

        Start();
        await WaitUntilReadyAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }
    }

    private ChildProcess Running => _process ?? throw new InvalidOperationException($"{Id} is not running.");

    private async Task ReleaseProcessAsync()
    {
        var process = Running;
        _earlierOutput = process.Output.Tail(50) + "\n--- exited and restarted:\n";
        _process = null;
        await process.DisposeAsync();
    }
}
