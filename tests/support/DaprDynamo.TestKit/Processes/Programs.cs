namespace DaprDynamo.TestKit.Processes;

/// <summary>Locates the external programs that some tests need.</summary>
public static class Programs
{
    /// <summary>The path of Consul; null if it is not installed.</summary>
    public static string? Consul { get; } = Find("consul");

    /// <summary>The path of Chromium, preferably of its lighter headless shell; null if it is not installed.</summary>
    public static string? Chromium { get; } = Find("chromium-headless-shell") ?? Find("chromium") ?? Find("chromium-browser");

    /// <summary>The path of promtool, which tests Prometheus queries and alert rules; null if it is not installed.</summary>
    public static string? Promtool { get; } = Find("promtool");

    /// <summary>The path of the Spin model checker; null if it is not installed.</summary>
    public static string? Spin { get; } = Find("spin");

    /// <summary>The path of the C compiler that builds Spin's verifiers; null if it is not installed.</summary>
    public static string? Gcc { get; } = Find("gcc");

    /// <summary>The path of Helm; null if it is not installed.</summary>
    public static string? Helm { get; } = Find("helm");

    /// <summary>The path of a container registry server; null if it is not installed.</summary>
    public static string? DockerRegistry { get; } = Find("docker-registry");

    /// <summary>The path of nginx; null if it is not installed.</summary>
    public static string? Nginx { get; } = Find("nginx");

    /// <summary>The path of the Dapr sidecar; null if it is not installed, in which case tests use the fake sidecar.</summary>
    public static string? Daprd { get; } =
        FindDaprd(Environment.GetEnvironmentVariable, Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));

    /// <summary>The path of the Dapr CLI; null if it is not installed.</summary>
    public static string? DaprCli { get; } = Find("dapr");

    /// <summary>The directory that contains the solution file.</summary>
    public static string RepositoryRoot { get; } = FindRoot();

    /// <summary>Looks for daprd in <c>DAPRD_PATH</c>, then on the path, then where <c>dapr init</c> installs it.</summary>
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

    /// <summary>Returns the full path of a program; null if it is not on the path.</summary>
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
