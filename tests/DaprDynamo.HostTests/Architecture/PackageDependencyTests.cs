using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Architecture;

/// <summary>
/// Checks the packages that ours require. Each one makes the restore fail in every project that names an older version of it.
/// </summary>
public sealed class PackageDependencyTests
{
    private const string Framework = "net11.0";

    [Theory]
    [InlineData("Contracts")]
    [InlineData("Testing")]
    [InlineData(
        "Client", "Microsoft.AspNetCore.DataProtection", "Microsoft.Extensions.Configuration.Json",
        "Microsoft.Extensions.Diagnostics.HealthChecks", "Microsoft.Extensions.Http", "OpenTelemetry.Api.ProviderBuilderExtensions")]
    public void Package_requires_only_the_packages_that_it_uses(string package, params string[] expected)
    {
        // Packing takes the dependencies from this file: the project's public references, and the central versions that pin others.
        var path = Path.Combine(Programs.RepositoryRoot, "src", $"DaprDynamo.{package}", "obj", "project.assets.json");
        var assets = JsonNode.Parse(File.ReadAllText(path))!;
        var direct = assets["project"]!["frameworks"]![Framework]!["dependencies"]!.AsObject();
        var pinned = assets["centralTransitiveDependencyGroups"]?[Framework]?.AsObject() ?? [];

        var required = direct.Concat(pinned)
            .Where(static reference => (string?)reference.Value!["suppressParent"] != "All")
            .Select(static reference => reference.Key);

        Assert.Equal(expected, required.Order(StringComparer.Ordinal));
    }
}
