using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

/// <summary>The app host example of the package's README. <c>CSharpExampleTests</c> checks that this copy is up to date.</summary>
public sealed class ReadmeExampleTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task App_host_example_gives_the_project_a_connection_string()
    {
        var builder = CreateAppHost();

        var store = builder.AddDaprDynamo("store").WithNodes(3).WithDataVolume();

        builder.AddDotnetProject("shop", "../Shop").WithReference(store).WaitFor(store);

        var shop = Assert.Single(builder.Resources, resource => resource.Name == "shop");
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
        var builder = CreateAppHost();

        var store = builder.AddDaprDynamo("store");
        var carts = store.AddClient("carts").WithWrite("cart/").WithRead("catalog/");

        builder.AddDotnetProject("shop", "../Shop").WithReference(carts).WaitFor(store);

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
        var builder = CreateAppHost();

        var state = builder.AddDaprDynamo("store").AddStateStore("statestore");

        builder.AddExecutable("shop", "dapr", "../Shop")
            .WithArgs("run", "--app-id", "shop", "--resources-path", state.Resource.ResourcesPath, "--", "dotnet", "run")
            .WaitFor(state);

        var shop = Assert.Single(builder.Resources.OfType<ExecutableResource>());
        Assert.Same(state.Resource, Assert.Single(shop.Annotations.OfType<WaitAnnotation>()).Resource);
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Creates an app host beside a project named Shop.</summary>
    private IDistributedApplicationBuilder CreateAppHost()
    {
        var shop = Directory.CreateDirectory(Path.Combine(_folder.Path, "Shop"));
        File.WriteAllText(Path.Combine(shop.FullName, "Shop.csproj"), """<Project Sdk="Microsoft.NET.Sdk" />""");

        // Use publish mode, because run mode would create a data volume in the user's application data folder.
        return DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = ["--publisher", "manifest", "--output-path", "unused"],
            ProjectDirectory = Directory.CreateDirectory(Path.Combine(_folder.Path, "AppHost")).FullName,
        });
    }
}
