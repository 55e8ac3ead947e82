using System.Runtime.InteropServices;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Packages;

/// <summary>
/// Packs the client, then builds and runs a program outside the repository that references the package, on .NET 8 and 10.
/// </summary>
[Trait("Check", "Release")]
public sealed class ClientPackageTests : IDisposable
{
    private const string Framework = "net10.0";

    private const string Program = """
        using DaprDynamo.Client;

        using var http = new HttpClient();
        var store = new DaprDynamoClient(http, new DaprDynamoClientOptions { Nodes = [args[0]] });
        var key = $"read by {Environment.Version.Major}";
        await store.CreateAsync(key, new[] { "tea" });
        Console.WriteLine($"{key}: {(await store.GetAsync<string[]>(key)).Value[0]}");
        """;

    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Client_package_reads_and_writes_on_dotnet_8_and_10()
    {
        var packages = await PackAsync();
        var runtime = RuntimeInformation.RuntimeIdentifier;
        File.WriteAllText(Path.Combine(_folder.Path, "Program.cs"), Program);
        File.WriteAllText(Path.Combine(_folder.Path, "shop.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFrameworks>net8.0;{Framework}</TargetFrameworks>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <LangVersion>latest</LangVersion>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <InvariantGlobalization>true</InvariantGlobalization>
                <NuGetAudit>false</NuGetAudit>
                <RestoreAdditionalProjectSources>{packages}</RestoreAdditionalProjectSources>
                <!-- The package changes without a new version, so keep it out of the machine's package cache, which is only read. -->
                <RestorePackagesPath>{Path.Combine(_folder.Path, "restored")}</RestorePackagesPath>
                <RestoreFallbackFolders>{GlobalPackagesFolder}</RestoreFallbackFolders>
              </PropertyGroup>
              <!-- Self-contained, because the machine may not have the .NET 8 runtime. -->
              <PropertyGroup Condition="'$(TargetFramework)' == 'net8.0'">
                <RuntimeIdentifier>{runtime}</RuntimeIdentifier>
                <SelfContained>true</SelfContained>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="DaprDynamo.Client" Version="*-*" />
              </ItemGroup>
            </Project>
            """);
        await RunAsync("dotnet", "build", "-nodeReuse:false");
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "" });
        var address = node.Address.GetLeftPart(UriPartial.Authority);

        var output = Path.Combine(_folder.Path, "bin", "Debug");
        Assert.Equal("read by 8: tea", await RunAsync(Path.Combine(output, "net8.0", runtime, "shop"), address));
        Assert.Equal("read by 10: tea", await RunAsync(Path.Combine(output, Framework, "shop"), address));
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static string GlobalPackagesFolder => Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } named
        ? named
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    /// <summary>
    /// Packs the build output and returns the package folder. Packing also validates the packages against the last release.
    /// </summary>
    private async Task<string> PackAsync()
    {
        var packages = Path.Combine(_folder.Path, "packages");
        // The tests run from bin/{configuration}/{framework}, and the client was built in the same configuration.
        var configuration = Directory.GetParent(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar))!.Name;
        foreach (var project in (string[])["DaprDynamo.Contracts", "DaprDynamo.Client"])
        {
            await RunAsync(
                "dotnet",
                "pack",
                Path.Combine(Programs.RepositoryRoot, "src", project),
                "--no-build",
                "--configuration",
                configuration,
                "--output",
                packages,
                "-nodeReuse:false");
        }

        return packages;
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        await using var process = ChildProcess.StartProgram(program, program, arguments, _folder.Path);
        var exitCode = await process.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == 0, $"{program} {string.Join(' ', arguments)}\n{process.Output}");
        return process.Output.ToString();
    }
}
