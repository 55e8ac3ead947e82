namespace DaprDynamo.TestKit.Processes;

/// <summary>Programs that some tests need and a machine may not have.</summary>
public static class Programs
{
    /// <summary>Consul's agent; null when it is not installed.</summary>
    public static string? Consul { get; } = Find("consul");

    /// <summary>The system's Chromium; null when it is not installed.</summary>
    public static string? Chromium { get; } = Find("chromium") ?? Find("chromium-browser");

    /// <summary>Runs queries and alert rules of Prometheus; null when it is not installed.</summary>
    public static string? Promtool { get; } = Find("promtool");

    /// <summary>Renders charts for Kubernetes; null when it is not installed.</summary>
    public static string? Helm { get; } = Find("helm");

    /// <summary>A server for container images; null when it is not installed.</summary>
    public static string? DockerRegistry { get; } = Find("docker-registry");

    /// <summary>A reverse proxy; null when it is not installed.</summary>
    public static string? Nginx { get; } = Find("nginx");

    /// <summary>A real Dapr sidecar; null when there is none, and the stand-in takes its place.</summary>
    public static string? Daprd { get; } = FindDaprd(Environment.GetEnvironmentVariable, Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));

    /// <summary>The repository: where the solution lies.</summary>
    public static string RepositoryRoot { get; } = FindRoot();

    /// <summary>The sidecar that <c>DAPRD_PATH</c> names, or else the one on the path, or else the one that <c>dapr init</c> has put into the home folder.</summary>
    public static string? FindDaprd(Func<string, string?> variable, string home)
    {
        ArgumentNullException.ThrowIfNull(variable);
        if (variable("DAPRD_PATH") is { Length: > 0 } named)
        {
            return named;
        }

        var ofCli = Path.Combine(home, ".dapr", "bin", FileNameOf("daprd"));
        return Find("daprd", variable("PATH")) ?? (File.Exists(ofCli) ? ofCli : null);
    }

    /// <summary>Where a program is; null when it is not on the path.</summary>
    public static string? Find(string program) => Find(program, Environment.GetEnvironmentVariable("PATH"));

    private static string? Find(string program, string? searchPath) => (searchPath ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(folder => Path.Combine(folder, FileNameOf(program)))
        .FirstOrDefault(File.Exists);

    /// <summary>The file name of a program on this system: with <c>.exe</c> on Windows.</summary>
    public static string FileNameOf(string program) => OperatingSystem.IsWindows() ? program + ".exe" : program;

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "DaprDynamo.sln")))
        {
            folder = folder.Parent;
        }

        return folder?.FullName ?? throw new InvalidOperationException("The tests do not run below the folder of DaprDynamo.sln.");
    }
}
