using System.Runtime.Loader;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Releases;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>Selects the version of the client library for a program that was compiled against an earlier release.</summary>
public enum ClientBuild
{
    /// <summary>The released client that the program was compiled against.</summary>
    Released,

    /// <summary>The current client, without recompiling the program.</summary>
    Current,
}

/// <summary>A program from <c>DaprDynamo.OldPrograms</c>, compiled against the packages of a release.</summary>
internal sealed class OldProgram
{
    private readonly Type _scenarios;

    internal OldProgram(string version, ClientBuild client)
    {
        // To run with the current client, use an empty load context, which falls back to the assemblies of this process.
        var context = client == ClientBuild.Released ? ReleasedPackages.Of(Release.Of(version)) : new AssemblyLoadContext(version);
        var assembly = context.LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, $"DaprDynamo.OldProgram.{version}.dll"));
        _scenarios = assembly.GetType("DaprDynamo.OldProgram.Scenarios", throwOnError: true)!;

        var compiledAgainst = assembly.GetReferencedAssemblies().Single(name => name.Name == "DaprDynamo.Client").Version!;
        Assert.Equal(version, compiledAgainst.ToString(3));
        var runsWith = _scenarios.GetProperty("ClientVersion")!.GetValue(null);
        Assert.Equal(client == ClientBuild.Released ? version : ClientVersion.Current, runsWith);
    }

    /// <summary>Runs a scenario and returns what it observed.</summary>
    internal Task<string> RunAsync(string scenario, Uri node, string? key = null) =>
        (Task<string>)_scenarios.GetMethod(scenario)!.Invoke(null, [node, key ?? Guid.NewGuid().ToString("N")])!;
}
