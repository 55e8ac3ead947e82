using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Dapr;

/// <summary>Runs a copy of <c>dapr/launcher</c> as the run files do, with small programs in place of the node and the portal.</summary>
[Trait("Tier", "Release")]
public sealed class LauncherTests : IDisposable
{
    private static readonly string[] Apps = ["Node", "Node", "Portal"];

    private readonly TempFolder _folder = new();

    // The space checks the quoting of paths.
    private string Root => Path.Combine(_folder.Path, "my clone");

    [Fact]
    public async Task Concurrent_apps_start_in_their_project_folders_and_never_from_an_outdated_build()
    {
        CreateClone();

        var results = await Task.WhenAll(Apps.Select(RunAsync));

        Assert.All(results, result => Assert.True(result.ExitCode == 0, result.Output));
        Assert.Equal(Apps.Select(app => $"{app} --urls in DaprDynamo.{app}"), results.Select(result => LastLineOf(result.Output)));

        Write("src/DaprDynamo.Node/Program.cs", "#error Broken");
        var (exitCode, output) = await RunAsync("Node");

        Assert.NotEqual(0, exitCode);
        Assert.Contains("Broken", output, StringComparison.Ordinal);

        static string LastLineOf(string text) => text.Trim().Split('\n')[^1];
    }

    public void Dispose() => _folder.Dispose();

    private void CreateClone()
    {
        foreach (var file in Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "dapr", "launcher")))
        {
            Write($"dapr/launcher/{Path.GetFileName(file)}", File.ReadAllText(file));
        }

        foreach (var app in Apps.Distinct())
        {
            Write($"src/DaprDynamo.{app}/DaprDynamo.{app}.csproj", """
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup>
                    <OutputType>Exe</OutputType>
                    <TargetFramework>net11.0</TargetFramework>
                  </PropertyGroup>
                  <Target Name="RejectConcurrentBuild" BeforeTargets="BeforeBuild">
                    <Error Condition="Exists('building')" Text="Another build is in progress." />
                    <Touch Files="building" AlwaysCreate="true" />
                  </Target>
                  <Target Name="AllowNextBuild" AfterTargets="AfterBuild">
                    <Delete Files="building" />
                  </Target>
                </Project>
                """);
            Write(
                $"src/DaprDynamo.{app}/Program.cs",
                $$"""System.Console.WriteLine($"{{app}} {args[0]} in {new System.IO.DirectoryInfo(".").Name}");""");
        }
    }

    private async Task<(int ExitCode, string Output)> RunAsync(string app)
    {
        // Build servers would outlive the test.
        Dictionary<string, string> variables = new() { ["MSBUILDDISABLENODEREUSE"] = "1", ["UseSharedCompilation"] = "false" };
        string[] arguments = ["run", "--project", "dapr/launcher", $"--property:Program={app}", "--", "--urls"];
        await using var process = ChildProcess.StartProgram(app, "dotnet", arguments, Root, variables);
        return (await process.WaitForExitAsync(TestTimeout.LongWork), process.Output.ToString());
    }

    private void Write(string path, string text)
    {
        var file = Path.Combine(Root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }
}
