using System.Runtime.InteropServices;
using System.Xml.Linq;
using DaprDynamo.Portal;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>Tests the NuGet packages that contain the portal by installing and running them outside the source tree.</summary>
[Trait("Tier", "Release")]
[Collection(Artifact.Collection)]
public sealed class PackageTests(BrowserFixture browser, PackedSolution solution)
    : IClassFixture<BrowserFixture>, IClassFixture<PackedSolution>, IDisposable
{
    private const string AppHostProgram = """
        using Aspire.Hosting;
        using Aspire.Hosting.ApplicationModel;

        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = args, DisableDashboard = true });
        builder.AddDaprDynamo("store").WithNodes(3);
        await using var app = builder.Build();
        await app.StartAsync();
        var store = await app.ResourceNotifications.WaitForResourceHealthyAsync("store");
        File.WriteAllText("portal-url", store.Snapshot.Urls.Single().Url);
        Console.WriteLine("The store is healthy");
        await app.WaitForShutdownAsync();
        """;

    private readonly TempFolder _folder = new();

    private static string GlobalPackages => Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } named
        ? named
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    [Fact]
    public async Task Installed_tool_starts_a_cluster_with_a_working_portal()
    {
        Needs.Chromium();
        var installed = Path.Combine(_folder.Path, "installed");
        // Install from the local source only, because a released package has the same name.
        await RunAsync("dotnet", "tool", "install", "DaprDynamo", "--tool-path", installed, "--source", await solution.PackAsync());
        var tool = Path.Combine(installed, Programs.FileNameOf("daprdynamo"));
        Assert.Contains("Exit codes:", await RunAsync(tool), StringComparison.Ordinal);

        var port = $"{LoopbackPorts.FindFreeRange(2)}";
        await using var cluster = ChildProcess.StartProgram(
            "cluster", tool, ["start", "--nodes", "1", "--port", port, "--data", Path.Combine(_folder.Path, "data")], _folder.Path,
            LongTimeouts.Variables);
        await cluster.WaitUntilClusterReadyAsync();

        var key = await Artifact.AssertPortalWorksAsync(browser, $"http://127.0.0.1:{port}");
        Assert.Equal(key, await RunAsync(tool, "list", "--port", port));
        await RunAsync(tool, "put", "drinks", """["tea"]""", "--port", port);
        Assert.Equal("""["tea"]""", await RunAsync(tool, "get", "drinks", "--port", port));

        cluster.SendInterrupt();
        Assert.Equal(0, await cluster.WaitForExitAsync());
    }

    [Fact]
    public async Task App_host_with_the_Aspire_package_starts_a_cluster_with_a_working_portal()
    {
        Needs.Unix("it stops the app host with a signal");
        Needs.Chromium();
        var orchestrator = await BuildAppHostAsync(await solution.PackAsync());

        // Pass the orchestrator and dashboard paths by hand. The Aspire SDK would supply both, but it also downloads the dashboard, which
        // this test does not use.
        string[] arguments =
            [Path.Combine("out", "AppHost.dll"), $"--DcpPublisher:CliPath={orchestrator}", "--DcpPublisher:DashboardPath=none"];
        await using var appHost = ChildProcess.StartProgram("app host", "dotnet", arguments, _folder.Path);
        try
        {
            await Artifact.WaitForOutputAsync(appHost, "The store is healthy");
            await Artifact.AssertPortalWorksAsync(browser, await File.ReadAllTextAsync(Path.Combine(_folder.Path, "portal-url")));
        }
        finally
        {
            // Stop the app host with SIGTERM instead of killing it. Aspire's orchestrator detaches from the process tree, so only a
            // graceful shutdown waits for the nodes to stop.
            if (!appHost.HasExited)
            {
                appHost.SendTerminate();
                await appHost.WaitForExitAsync();
            }
        }
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Builds an Aspire app host that references the packages in the given folder.</summary>
    /// <returns>The path of Aspire's orchestrator.</returns>
    private async Task<string> BuildAppHostAsync(string packages)
    {
        var aspire = XDocument.Load(Path.Combine(Programs.RepositoryRoot, "Directory.Packages.props")).Descendants("PackageVersion")
            .Single(package => (string?)package.Attribute("Include") == "Aspire.Hosting.Testing").Attribute("Version")!.Value;
        var orchestrator = $"aspire.hosting.orchestration.{RuntimeInformation.RuntimeIdentifier}";
        var restored = Path.Combine(_folder.Path, "restored");
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "Program.cs"), AppHostProgram);
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "AppHost.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <InvariantGlobalization>true</InvariantGlobalization>
                <EnableDefaultItems>false</EnableDefaultItems>
                <NuGetAudit>false</NuGetAudit>
                <RestoreAdditionalProjectSources>{packages}</RestoreAdditionalProjectSources>
                <!-- The package changes without a new version, so it must not get into the global package folder. -->
                <RestorePackagesPath>{restored}</RestorePackagesPath>
                <RestoreFallbackFolders>{GlobalPackages}</RestoreFallbackFolders>
              </PropertyGroup>
              <ItemGroup>
                <Compile Include="Program.cs" />
                <PackageReference Include="Aspire.Hosting" Version="{aspire}" />
                <PackageReference Include="DaprDynamo.Aspire.Hosting" Version="{PortalHost.Version}" />
                <PackageDownload Include="{orchestrator}" Version="[{aspire}]" />
              </ItemGroup>
            </Project>
            """);
        await RunAsync("dotnet", "build", "--output", "out", "--disable-build-servers");
        return new[] { restored, GlobalPackages }
            .Select(root => Path.Combine(root, orchestrator, aspire, "tools", Programs.FileNameOf("dcp")))
            .First(File.Exists);
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        var variables = new Dictionary<string, string> { ["DAPRDYNAMO_CONFIG"] = Path.Combine(_folder.Path, "config.json") };
        await using var process = ChildProcess.StartProgram(program, program, arguments, _folder.Path, variables);
        var exitCode = await process.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == 0, $"{string.Join(' ', arguments)}\n{process.Output}");
        return process.Output.ToString();
    }
}
