using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

/// <summary>The app host example of the package's README. <c>CSharpExampleTests</c> checks that this copy is up to date.</summary>
public sealed class ReadmeExampleTests
{
    [Fact]
    public async Task App_host_example_gives_the_project_a_connection_string()
    {
        // Use publish mode, because run mode would create a data volume in the user's application data folder.
        var builder = DistributedApplication.CreateBuilder(["--publisher", "manifest", "--output-path", "unused"]);

        var store = builder.AddDaprDynamo("store").WithNodes(3).WithDataVolume();

        builder.AddProject<Projects.Shop>("shop").WithReference(store).WaitFor(store);

        var shop = Assert.Single(builder.Resources.OfType<ProjectResource>());
        var environment = new EnvironmentCallbackContext(builder.ExecutionContext, shop);
        foreach (var annotation in shop.Annotations.OfType<EnvironmentCallbackAnnotation>())
        {
            await annotation.Callback(environment);
        }

        Assert.Contains("ConnectionStrings__store", environment.EnvironmentVariables.Keys);
    }

    /// <summary>Imitates the class that Aspire's SDK generates for an app host's project references.</summary>
    private static class Projects
    {
        internal sealed class Shop : IProjectMetadata
        {
            public string ProjectPath => Path.Combine(Programs.RepositoryRoot, "src", "DaprDynamo.Node", "DaprDynamo.Node.csproj");

            public LaunchSettings LaunchSettings { get; } = new();
        }
    }
}
