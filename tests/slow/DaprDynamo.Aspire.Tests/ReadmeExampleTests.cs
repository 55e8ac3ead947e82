using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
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

    [Fact]
    public void Published_client_has_a_connection_string_parameter_of_its_own()
    {
        var builder = DistributedApplication.CreateBuilder(["--publisher", "manifest", "--output-path", "unused"]);

        var store = builder.AddDaprDynamo("store");
        var carts = store.AddClient("carts").WithWrite("cart/").WithRead("catalog/");

        builder.AddProject<Projects.Shop>("shop").WithReference(carts).WaitFor(store);

        Assert.Equal("{carts-connection.value}", carts.Resource.ConnectionStringExpression.ValueExpression);
    }

    [Fact]
    public void Single_sign_on_example_gives_the_portal_a_fixed_port()
    {
        using var builder = DistributedApplicationTestingBuilder.Create();

        builder.AddDaprDynamo("store").WithPortal(portal => portal
            .WithEndpoint("http", endpoint => endpoint.Port = 5080)
            .WithEnvironment("Portal__Oidc__Authority", "https://login.example/realms/staff")
            .WithEnvironment("Portal__Oidc__ClientId", "daprdynamo")
            .WithEnvironment("Portal__Oidc__ClientSecret", builder.AddParameter("portal-secret", secret: true))
            .WithEnvironment("Portal__Oidc__Operators__0", "store-admins"));

        var resource = Assert.Single(builder.Resources.OfType<DaprDynamoResource>()).Portal!;
        Assert.Equal(5080, Assert.Single(resource.Annotations.OfType<EndpointAnnotation>()).Port);
    }

    [Fact]
    public void State_store_example_makes_the_sidecar_wait_and_publishes_no_state_store()
    {
        var builder = DistributedApplication.CreateBuilder(["--publisher", "manifest", "--output-path", "unused"]);

        var state = builder.AddDaprDynamo("store").AddStateStore("statestore");

        builder.AddExecutable("shop", "dapr", "../Shop")
            .WithArgs("run", "--app-id", "shop", "--resources-path", state.Resource.ResourcesPath, "--", "dotnet", "run")
            .WaitFor(state);

        var shop = Assert.Single(builder.Resources.OfType<ExecutableResource>());
        Assert.Same(state.Resource, Assert.Single(shop.Annotations.OfType<WaitAnnotation>()).Resource);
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
