using System.Reflection;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Testing;
using DaprDynamo.TestKit.Documentation;
using PublicApiGenerator;
using Xunit;

namespace DaprDynamo.HostTests.Snapshots;

/// <summary>Compares the public API of the packages with snapshots, so that no change to it goes unnoticed.</summary>
public class PublicApiTests
{
    [Fact]
    public void Public_API_of_the_client_is_unchanged() => AssertUnchanged(typeof(DaprDynamoClient).Assembly);

    [Fact]
    public void Public_API_of_the_contracts_is_unchanged() => AssertUnchanged(typeof(KeyApi).Assembly);

    [Fact]
    public void Public_API_of_the_testing_package_is_unchanged() => AssertUnchanged(typeof(DaprDynamoTestCluster).Assembly);

    private static void AssertUnchanged(Assembly assembly) => Snapshot.AssertUpToDate(
        $"tests/DaprDynamo.HostTests/Snapshots/{assembly.GetName().Name}.txt",
        assembly.GeneratePublicApi(new ApiGeneratorOptions { IncludeAssemblyAttributes = false })
            .ReplaceLineEndings("\n")
            .TrimEnd() + "\n");
}
