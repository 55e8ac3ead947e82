using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Compose;

/// <summary>A temporary copy of <c>dapr/compose</c> and the files that it mounts, with credentials created as its README says.</summary>
internal sealed class ComposeFolder : IDisposable
{
    internal const string FirstHost = "first-host.yaml";
    internal const string FurtherHost = "further-host.yaml";

    private readonly TempFolder _root = new();

    private ComposeFolder()
    {
    }

    internal string Location => Path.Combine(_root.Path, "dapr", "compose");

    internal static async Task<ComposeFolder> CreateAsync()
    {
        Needs.Unix("it runs a shell script");
        Needs.Program("docker-compose");
        Needs.Program("openssl");
        var folder = new ComposeFolder();
        try
        {
            folder.CopyFromRepository("dapr");
            folder.CopyFromRepository("components");
            var (exitCode, output) = await folder.CreateCredentialsAsync();
            Assert.True(exitCode == 0, output);
            return folder;
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    /// <summary>The address of a host, numbered from 1. It exists only in the test's own network namespaces.</summary>
    internal static string AddressOf(int host) => $"10.0.0.{host}";

    /// <summary>Returns the environment variables that a user must fill in on the given host.</summary>
    internal static Dictionary<string, string> VariablesOf(int host) => new(StringComparer.Ordinal)
    {
        ["NODE_IMAGE"] = NativePrograms.Folder is null ? "" : "daprdynamo-node-native",
        ["NODE_ID"] = $"node-{host}",
        ["HOST_ADDRESS"] = AddressOf(host),
        ["FIRST_HOST"] = AddressOf(1),
        ["SECOND_HOST"] = AddressOf(2),
        ["THIRD_HOST"] = AddressOf(3),
        ["SEQ_ACCEPT_EULA"] = host == 1 ? "Y" : "",
    };

    internal Task<(int ExitCode, string Output)> CreateCredentialsAsync() => RunAsync("sh", ["create-credentials.sh"], null);

    /// <summary>Returns the project that Compose would start on a host, with the monitoring profile.</summary>
    internal async Task<JsonNode> RenderAsync(int host)
    {
        var (exitCode, output) = await ConfigAsync(host == 1 ? FirstHost : FurtherHost, VariablesOf(host));

        // A warning, such as one about an unset variable, also fails the test.
        Assert.True(exitCode == 0 && output.Length == 0, output);
        return JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Location, "rendered.json")))!;
    }

    /// <summary>Runs <c>docker-compose config</c>. The given variables override those in <c>.env</c>.</summary>
    internal Task<(int ExitCode, string Output)> ConfigAsync(string file, IReadOnlyDictionary<string, string> variables) => RunAsync(
        "docker-compose", ["-f", file, "--profile", "monitoring", "config", "--format", "json", "--output", "rendered.json"], variables);

    public void Dispose() => _root.Dispose();

    private async Task<(int ExitCode, string Output)> RunAsync(
        string program, string[] arguments, IReadOnlyDictionary<string, string>? variables)
    {
        await using var process = ChildProcess.StartProgram(program, program, arguments, Location, variables);
        var exitCode = await process.WaitForExitAsync();
        return (exitCode, process.Output.ToString());
    }

    private void CopyFromRepository(string folder)
    {
        var files = Directory.EnumerateFiles(Path.Combine(Programs.RepositoryRoot, folder), "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Programs.RepositoryRoot, file))
            // Skip the .env file and the credentials folder, because a developer's working tree may hold real credentials there.
            .Where(file => file != "dapr/compose/.env" && !file.StartsWith("dapr/compose/credentials/", StringComparison.Ordinal));
        foreach (var file in files)
        {
            var copy = new FileInfo(Path.Combine(_root.Path, file));
            copy.Directory!.Create();
            File.Copy(Path.Combine(Programs.RepositoryRoot, file), copy.FullName);
        }
    }
}
