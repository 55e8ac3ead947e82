using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.UnitTests.Architecture;

/// <summary>
/// Checks the versions that the packages require. Raising one makes the restore fail in every project that names an older version.
/// </summary>
public sealed class PackageFloorTests
{
    [Theory]
    [InlineData("Contracts", "net11.0")]
    [InlineData("Testing", "net11.0")]
    [InlineData("Contracts", "net8.0", "Microsoft.Bcl.Memory 9.0.14", "System.Text.Json 9.0.0")]
    [InlineData(
        "Client", "net11.0", "Microsoft.AspNetCore.DataProtection 8.0.31",
        "Microsoft.Extensions.Caching.Abstractions 9.0.0", "Microsoft.Extensions.Configuration.Json 8.0.1",
        "Microsoft.Extensions.Diagnostics.HealthChecks 8.0.0",
        "Microsoft.Extensions.Hosting.Abstractions 8.0.1", "Microsoft.Extensions.Http 8.0.0",
        "OpenTelemetry.Api.ProviderBuilderExtensions 1.15.3")]
    [InlineData(
        "Client", "net8.0", "Microsoft.AspNetCore.DataProtection 8.0.31",
        "Microsoft.Extensions.Caching.Abstractions 9.0.0", "Microsoft.Extensions.Configuration.Json 8.0.1",
        "Microsoft.Extensions.Diagnostics.HealthChecks 8.0.0",
        "Microsoft.Extensions.Hosting.Abstractions 8.0.1", "Microsoft.Extensions.Http 8.0.0",
        "OpenTelemetry.Api.ProviderBuilderExtensions 1.15.3", "System.Net.ServerSentEvents 10.0.0")]
    public void Package_requires_only_the_lowest_versions(string package, string framework, params string[] expected)
    {
        // Packing takes the dependencies from this file: the project's public references, and the central versions that pin others.
        var path = Path.Combine(Programs.RepositoryRoot, "src", $"DaprDynamo.{package}", "obj", "project.assets.json");
        var assets = JsonNode.Parse(File.ReadAllText(path))!;
        var direct = assets["project"]!["frameworks"]![framework]!["dependencies"]!.AsObject();
        var pinned = assets["centralTransitiveDependencyGroups"]?[framework]?.AsObject() ?? [];

        var required = direct.Concat(pinned)
            .Where(static reference => (string?)reference.Value!["suppressParent"] != "All")
            .Select(static reference => $"{reference.Key} {((string)reference.Value!["version"]!).Trim('[', ',', ' ', ')')}");

        Assert.Equal(expected, required.Order(StringComparer.Ordinal));
    }
}
