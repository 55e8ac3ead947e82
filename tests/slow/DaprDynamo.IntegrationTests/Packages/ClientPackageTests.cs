using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Packages;

/// <summary>
/// Packs the client, then builds and runs a program outside the repository that references only that package. Unlike the test projects, it
/// has neither ASP.NET Core nor pinned versions, so a dependency that the package omits is missing.
/// </summary>
[Trait("Tier", "Release")]
public sealed class ClientPackageTests : IDisposable
{
    private const string Program = """
        using DaprDynamo.Client;
        using Microsoft.AspNetCore.DataProtection;
        using Microsoft.Extensions.Caching.Distributed;
        using Microsoft.Extensions.Configuration;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Logging;

        var log = new HttpLoggerCounter();
        HttpMessageHandler? primary = null;
        var services = new ServiceCollection().AddLogging(logging => logging.AddProvider(log));
        services.AddDaprDynamoClient(options => (options.Nodes, options.TimeoutMs) = ([args[0]], 60_000))
            .ConfigurePrimaryHttpMessageHandler((handler, _) => primary = handler);
        services.AddDaprDynamoCache().AddDataProtection().PersistKeysToDaprDynamo();
        await using var provider = services.BuildServiceProvider();

        var store = provider.GetRequiredService<DaprDynamoClient>();
        var position = await store.GetWatchPositionAsync();
        await store.CreateAsync("carts/ann", new[] { "tea" });
        Console.WriteLine($"value {(await store.GetAsync<string[]>("carts/ann")).Value[0]}");
        await foreach (var change in store.WatchAsync("carts/", position))
        {
            Console.WriteLine($"change {change.Key}");
            break;
        }

        await store.OverwriteAsync("settings", new { MaxItems = 5 });
        Console.WriteLine($"setting {new ConfigurationBuilder().AddDaprDynamo(store, "settings").Build()["MaxItems"]}");

        var cache = provider.GetRequiredService<IDistributedCache>();
        var protector = provider.GetDataProtector("sessions");
        await cache.SetStringAsync("ann", protector.Protect("signed in"));
        Console.WriteLine($"session {protector.Unprotect(cache.GetString("ann")!)}");

        var sockets = (SocketsHttpHandler)primary!;
        Console.WriteLine($"connections {sockets.ConnectTimeout} {sockets.PooledConnectionLifetime}");
        Console.WriteLine($"loggers {log.Count}");

        sealed class HttpLoggerCounter : ILoggerProvider
        {
            public int Count { get; private set; }

            public ILogger CreateLogger(string category)
            {
                Count += category.StartsWith("System.Net.Http.HttpClient") ? 1 : 0;
                return Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;
            }

            public void Dispose()
            {
            }
        }
        """;

    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Client_package_works_in_a_console_application()
    {
        var packages = await PackAsync();
        File.WriteAllText(Path.Combine(_folder.Path, "Program.cs"), Program);
        File.WriteAllText(Path.Combine(_folder.Path, "shop.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <InvariantGlobalization>true</InvariantGlobalization>
                <!-- A known vulnerability in any dependency fails the test, but an unreachable advisory feed does not. -->
                <NuGetAuditMode>all</NuGetAuditMode>
                <WarningsNotAsErrors>NU1900</WarningsNotAsErrors>
                <RestoreAdditionalProjectSources>{packages}</RestoreAdditionalProjectSources>
                <!-- The package changes without a new version, so keep it out of the machine's package cache, which is only read. -->
                <RestorePackagesPath>{Path.Combine(_folder.Path, "restored")}</RestorePackagesPath>
                <RestoreFallbackFolders>{GlobalPackagesFolder}</RestoreFallbackFolders>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="DaprDynamo.Client" Version="*-*" />
              </ItemGroup>
            </Project>
            """);
        await RunAsync("dotnet", "build", "--output", "out", "-nodeReuse:false");
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "" });

        var output = await RunAsync(Path.Combine(_folder.Path, "out", "shop"), node.Address.GetLeftPart(UriPartial.Authority));

        string[] expected =
        [
            "value tea", "change carts/ann", "setting 5", "session signed in", "connections 00:00:02 00:02:00", "loggers 0",
        ];
        Assert.Equal(expected, output.ReplaceLineEndings("\n").Split('\n'));
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static string GlobalPackagesFolder => Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } named
        ? named
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    /// <summary>Packs the build output and returns the package folder.</summary>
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
