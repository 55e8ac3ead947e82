using System.Net;
using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

/// <summary>Runs a cluster in an Aspire app host, and checks what dependent projects and the dashboard receive.</summary>
[Trait("Tier", "Release")]
public sealed class AppHostTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Project_that_references_the_store_can_use_its_three_healthy_nodes()
    {
        RequireOrchestrator();
        using var secrets = new SecretsFolder(("Dynamo__Clients__carts__Write__0", "from-file/"));
        await using var builder = DistributedApplicationTestingBuilder.Create();
        // Aspire requires a dashboard path, although the test runs no dashboard.
        builder.Configuration["DcpPublisher:DashboardPath"] = "none";
        var store = builder.AddDaprDynamo("store").WithNodes(4).WithNodes(3)
            .WithDataFolder(_folder.Path)
            .WithApiToken(builder.AddParameter("api-token", "a;secret", secret: true))
            .WithClusterToken(builder.AddParameter("cluster-token", "another", secret: true))
            .WithEnvironment(context =>
            {
                foreach (var (name, value) in LongTimeouts.Variables)
                {
                    context.EnvironmentVariables[name] = value;
                }
            })
            .WithEnvironment("Dynamo__Zone", "here")
            .WithSecretsPath(secrets.Path);
        var carts = store.AddClient("carts").WithRead("cart");
        // This executable substitutes for a project: it starts once the store is ready, and gets the same environment variables.
        builder.AddExecutable("shop", "dotnet", ".", "--version").WithReference(store).WithReference(carts).WaitFor(store);
        await using var app = await builder.BuildAsync();
        using var timeout = new CancellationTokenSource(TestTimeout.LongWork);

        await app.StartAsync(timeout.Token);
        var shop = await app.ResourceNotifications.WaitForResourceAsync(
            "shop", static shop => KnownResourceStates.TerminalStates.Contains(shop.Snapshot.State?.Text), timeout.Token);

        await ShouldReadAndWriteAsync(shop.Snapshot.EnvironmentVariables);
        await ShouldAppearInDashboardAsync(app.ResourceNotifications, store.Resource, timeout.Token);

        // The portal creates its own folder for the history, at a time that this test does not control.
        var nodeFolders = Directory.GetDirectories(_folder.Path).Select(Path.GetFileName).Where(name => name != "portal");
        Assert.Equal(["store-1", "store-2", "store-3"], nodeFolders.Order());
    }

    [Fact]
    public async Task State_store_is_healthy_with_a_private_component_file_that_is_deleted_at_exit()
    {
        var resourcesPath = await WithStateStoreAsync(static (cluster, state) =>
        {
            var component = YamlText(state);
            Assert.Contains($"\"{Assert.Single(cluster.Nodes).GetEndpoint("http").Url}\"", component, StringComparison.Ordinal);
            Assert.Contains("a: #secret", component, StringComparison.Ordinal);
            Assert.Contains("{name: workflowLayout, value: unpacked}", component, StringComparison.Ordinal);
            Assert.True(File.Exists(Path.Combine(state.SocketsFolder, "daprdynamo.sock")));
            Assert.True(OperatingSystem.IsWindows() || !File.GetUnixFileMode(state.ResourcesPath).HasFlag(UnixFileMode.OtherExecute));
            return Task.CompletedTask;
        });

        Assert.False(Directory.Exists(resourcesPath));
    }

    [Fact]
    public async Task Sidecar_saves_state_with_the_generated_component_file()
    {
        Needs.Daprd();
        await WithStateStoreAsync(static async (_, state) =>
        {
            await using var sidecar = await StateSidecar.StartAsync(state.SocketsFolder, [YamlText(state)]);
            using var http = new HttpClient { BaseAddress = sidecar.HttpAddress, Timeout = TestTimeout.Max };

            using var saved = await http.PostAsJsonAsync("/v1.0/state/carts", new[] { new { key = "bob", value = 7 } });

            Assert.Equal(HttpStatusCode.NoContent, saved.StatusCode);
            Assert.Equal("7", await http.GetStringAsync("/v1.0/state/carts/bob"));
        });
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static string YamlText(DaprDynamoStateStoreResource state) =>
        File.ReadAllText(Assert.Single(Directory.GetFiles(state.ResourcesPath)));

    /// <summary>Runs a check while one node and a healthy state store run, and then stops the app host.</summary>
    /// <returns>The folder of the component file.</returns>
    private async Task<string> WithStateStoreAsync(Func<DaprDynamoResource, DaprDynamoStateStoreResource, Task> checkAsync)
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        RequireOrchestrator();
        await using var builder = DistributedApplicationTestingBuilder.Create();
        builder.Configuration["DcpPublisher:DashboardPath"] = "none";
        var store = builder.AddDaprDynamo("store");
        var state = store.AddStateStore("carts", _folder.Path).WithPackedWorkflows(false).Resource;

        // These calls come last, because the component file must not depend on the order.
        store.WithNodes(1).WithApiToken(builder.AddParameter("api-token", "a: #secret", secret: true));
        await using var app = await builder.BuildAsync();
        using var timeout = new CancellationTokenSource(TestTimeout.LongWork);
        await app.StartAsync(timeout.Token);
        await app.ResourceNotifications.WaitForResourceHealthyAsync(state.Name, timeout.Token);

        await checkAsync(store.Resource, state);
        return state.ResourcesPath;
    }

    private static void RequireOrchestrator()
    {
        var path = typeof(AppHostTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .First(entry => entry.Key == "dcpclipath").Value;
        if (!File.Exists(path))
        {
            throw Needs.Missing($"Aspire's orchestrator was not found at {path}.");
        }
    }

    private static async Task ShouldReadAndWriteAsync(IEnumerable<EnvironmentVariableSnapshot> variables)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration.AddInMemoryCollection(
            variables.Select(variable => KeyValuePair.Create(variable.Name.Replace("__", ":", StringComparison.Ordinal), variable.Value)));
        builder.Configuration["Aspire:DaprDynamo:Client:TimeoutMs"] = $"{LongTimeouts.ClientTimeoutMs}";
        builder.Services.AddLongConnectTimeout();
        builder.AddDaprDynamoClient("store");
        builder.AddKeyedDaprDynamoClient("carts");
        using var host = builder.Build();
        var client = host.Services.GetRequiredService<DaprDynamoClient>();

        Assert.True((await client.TryCreateAsync("cart", "milk")).Created);
        Assert.Equal("milk", (await client.GetAsync<string>("cart")).Value);
        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        Assert.Equal(3, builder.Configuration.GetConnectionString("store")!.Split(',').Length);

        var carts = host.Services.GetRequiredKeyedService<DaprDynamoClient>("carts");
        Assert.Equal("milk", (await carts.GetAsync<string>("cart")).Value);
        Assert.True((await carts.TryCreateAsync("from-file/a", 1)).Created);
        var denied = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => carts.DeleteAsync("cart"));
        Assert.Equal(HttpStatusCode.Forbidden, denied.Status);
    }

    /// <summary>
    /// Checks the resource snapshots that the dashboard displays: health, parent relationships and the link to the portal.
    /// </summary>
    private static async Task ShouldAppearInDashboardAsync(
        ResourceNotificationService resources, DaprDynamoResource store, CancellationToken cancellationToken)
    {
        foreach (var process in store.Nodes.Append(store.Portal!))
        {
            var shown = await resources.WaitForResourceHealthyAsync(process.Name, cancellationToken);
            Assert.Contains(shown.Snapshot.Relationships, relationship => relationship == new RelationshipSnapshot(store.Name, "Parent"));
        }

        var link = Assert.Single((await resources.WaitForResourceHealthyAsync(store.Name, cancellationToken)).Snapshot.Urls);
        using var http = new HttpClient();
        using var page = await http.GetAsync(new Uri(link.Url), cancellationToken);
        Assert.Equal((HttpStatusCode.OK, "Portal"), (page.StatusCode, link.DisplayProperties.DisplayName));
    }
}
