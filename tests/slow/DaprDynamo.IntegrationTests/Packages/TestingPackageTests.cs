using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Packages;

/// <summary>Packs the testing package, and runs the manual's test against a web application outside the repository.</summary>
[Trait("Tier", "Release")]
public sealed class TestingPackageTests : IDisposable
{
    private const string Shop = """
        using DaprDynamo.Client;
        using OpenTelemetry.Trace;
        using Serilog;

        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddSerilog().AddEndpointsApiExplorer().AddSwaggerGen();
        builder.Services.AddOpenTelemetry().WithTracing(traces => traces.SetSampler(new AlwaysOnSampler()));
        builder.AddDaprDynamoClient("store");
        builder.Services.AddDaprDynamoCache().AddSession();
        var app = builder.Build();
        app.UseSession().UseSwagger();
        app.MapGet("/carts/{name}", async (string name, IDaprDynamoClient store) =>
            (await store.GetAsync<string[]>($"carts/{name}")).Siblings.SelectMany(items => items));
        app.MapGet("/visits", (HttpContext context) =>
        {
            var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
            context.Session.SetInt32("visits", visits);
            return visits;
        });
        app.Run();
        """;

    // Settings that would stop a node that read them.
    private const string ShopSettings = """{ "Dynamo": { "Replicas": "many" }, "Seq": { "ServerUrl": "none" } }""";

    private const string FurtherChecks = """
        var browser = shop.CreateClient();
        Assert.Equal("1", await browser.GetStringAsync("/visits"));
        Assert.Equal("2", await browser.GetStringAsync("/visits"));
        await cluster.AdvanceTimeAsync(TimeSpan.FromHours(1));
        Assert.Equal("1", await browser.GetStringAsync("/visits"));

        await cluster.StartAllAsync();
        await cluster.Client.TransactAsync(["a"], (read, write) => write.Overwrite("a", 1));
        Assert.Contains("/visits", await browser.GetStringAsync("/swagger/v1/swagger.json"));

        // Libraries such as AutoMapper list the types of all loaded assemblies.
        var ours = AppDomain.CurrentDomain.GetAssemblies().Where(assembly => assembly.FullName!.StartsWith("DaprDynamo."));
        Assert.All(ours, assembly => Assert.NotEmpty(assembly.GetTypes()));
        """;

    private readonly TempFolder _folder = new();

    private static string GlobalPackagesFolder => Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } named
        ? named
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    [Fact]
    public async Task Documented_test_passes_with_the_packed_package_and_older_dependencies()
    {
        // The tests run from bin/{configuration}/{framework}, and the packages were built in the same configuration.
        var configuration = Directory.GetParent(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar))!.Name;
        var packages = Path.Combine(_folder.Path, "packages");
        foreach (var name in (string[])["Contracts", "Client", "Testing"])
        {
            var project = Path.Combine(Programs.RepositoryRoot, "src", $"DaprDynamo.{name}");
            await DotnetAsync("pack", project, "--no-build", "--configuration", configuration, "--output", packages);
        }

        WriteProjects(packages);

        var output = await DotnetAsync("test", "Shop.Tests");

        Assert.Matches(@"Passed:\s+1,", output);
        var settings = Directory.GetFiles(Path.Combine(_folder.Path, "Shop.Tests", "bin"), "appsettings*", SearchOption.AllDirectories);
        Assert.Equal(ShopSettings, File.ReadAllText(Assert.Single(settings)));
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static string CreateTestClass()
    {
        var recipe = MarkdownPage.At("src/docs/dotnet.md").Blocks.Single(block => block.Heading == "Testing").Code;
        var usingsAndBody = recipe.Split("\n\n", 2);
        return $$"""
            using System.Net.Http.Json;
            {{usingsAndBody[0]}}

            public class ShopTests
            {
                [Fact]
                public async Task Recipe()
                {
                    {{usingsAndBody[1]}}
                    {{FurtherChecks}}
                }
            }
            """;
    }

    private void WriteProjects(string packages)
    {
        Write("Directory.Build.props", $"""
            <Project>
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <InvariantGlobalization>true</InvariantGlobalization>
                <NuGetAudit>false</NuGetAudit>
                <!-- Some feeds lack the exact minimum versions that other packages require. -->
                <NoWarn>NU1603</NoWarn>
                <RestoreAdditionalProjectSources>{packages}</RestoreAdditionalProjectSources>
                <!-- The packages change without a new version, so keep them out of the machine's package cache, which is only read. -->
                <RestorePackagesPath>{Path.Combine(_folder.Path, "restored")}</RestorePackagesPath>
                <RestoreFallbackFolders>{GlobalPackagesFolder}</RestoreFallbackFolders>
              </PropertyGroup>
            </Project>
            """);
        Write("Shop/Program.cs", Shop);
        Write("Shop/appsettings.json", ShopSettings);
        Write("Shop/Shop.csproj", """
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <ItemGroup>
                <PackageReference Include="DaprDynamo.Client" Version="*-*" />
                <PackageReference Include="OpenTelemetry.Extensions.Hosting" Version="1.9.0" />
                <PackageReference Include="Serilog.AspNetCore" Version="8.0.3" />
                <PackageReference Include="Swashbuckle.AspNetCore" Version="6.9.0" />
              </ItemGroup>
            </Project>
            """);
        Write("Shop.Tests/ShopTests.cs", CreateTestClass());
        Write("Shop.Tests/Shop.Tests.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <ItemGroup>
                <ProjectReference Include="../Shop/Shop.csproj" />
                <PackageReference Include="DaprDynamo.Testing" Version="*-*" />
                <PackageReference Include="Microsoft.AspNetCore.Mvc.Testing" Version="11.0.0" />
                <PackageReference Include="Microsoft.NET.Test.Sdk" Version="18.11.0" />
                <PackageReference Include="xunit" Version="2.9.3" />
                <PackageReference Include="xunit.runner.visualstudio" Version="4.0.1" />
              </ItemGroup>
            </Project>
            """);
    }

    private void Write(string path, string text)
    {
        var file = Path.Combine(_folder.Path, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }

    private async Task<string> DotnetAsync(params string[] arguments)
    {
        await using var process = ChildProcess.StartProgram("dotnet", "dotnet", [.. arguments, "-nodeReuse:false"], _folder.Path);
        var exitCode = await process.WaitForExitAsync(TestTimeout.LongWork);
        Assert.True(exitCode == 0, $"dotnet {string.Join(' ', arguments)}\n{process.Output}");
        return process.Output.ToString();
    }
}
