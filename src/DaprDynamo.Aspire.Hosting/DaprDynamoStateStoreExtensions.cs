using System.Net.Sockets;
using Aspire.Hosting.ApplicationModel;
using DaprDynamo.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Extension methods that let Dapr applications keep their state, actors and workflows in a DaprDynamo cluster.</summary>
public static class DaprDynamoStateStoreExtensions
{
    private const string SocketsFolderVariable = "DAPR_COMPONENTS_SOCKETS_FOLDER";
    private const string DefaultSocketsFolder = "/tmp/dapr-components-sockets";
    private const string SocketFileName = "daprdynamo.sock";

    /// <summary>
    /// Adds the Dapr state store, which starts once the cluster is healthy, and writes its component file. Make each sidecar wait for the
    /// returned resource, and load <see cref="DaprDynamoStateStoreResource.ResourcesPath"/>.
    /// </summary>
    /// <remarks>
    /// The resource fails to start on Windows, where Dapr has no pluggable components, or if another state store uses its sockets folder.
    /// A published deployment does not include it.
    /// </remarks>
    /// <param name="store">The cluster.</param>
    /// <param name="name">The name of the resource and of the Dapr component, such as <c>statestore</c>.</param>
    /// <param name="socketsFolder">
    /// The socket's folder, either absolute or relative to the app host's folder. Null selects the folder in which sidecars look by
    /// default: <c>DAPR_COMPONENTS_SOCKETS_FOLDER</c>, or else <c>/tmp/dapr-components-sockets</c>.
    /// </param>
    /// <exception cref="ArgumentException"><paramref name="socketsFolder"/> is empty.</exception>
    public static IResourceBuilder<DaprDynamoStateStoreResource> AddStateStore(
        this IResourceBuilder<DaprDynamoResource> store, [ResourceName] string name, string? socketsFolder = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        var builder = store.ApplicationBuilder;
        socketsFolder ??= Environment.GetEnvironmentVariable(SocketsFolderVariable) is { Length: > 0 } set ? set : DefaultSocketsFolder;
        ArgumentException.ThrowIfNullOrWhiteSpace(socketsFolder);

        // The container deletes the folder at exit, provided that the service was resolved.
        var files = new TemporaryFolder();
        builder.Services.AddKeyedSingleton(name, (_, _) => files);
        var stateStore = new DaprDynamoStateStoreResource(
            name, builder.AppHostDirectory, Path.GetFullPath(socketsFolder, builder.AppHostDirectory), files.PathOf("resources"));
        if (store.Resource.Binaries is not { } binaries)
        {
            return builder.CreateResourceBuilder(stateStore);
        }

        var check = $"{name}-socket";
        builder.Services.AddHealthChecks().AddAsyncCheck(check, cancellationToken => ConnectAsync(stateStore, cancellationToken));
        return builder.AddResource(stateStore)
            .WithArgs(binaries.StateStoreArguments)
            .WithEnvironment(context => ProcessSettings.ApplyToStateStore(stateStore, context))
            .OnBeforeResourceStarted((_, start, cancellationToken) =>
            {
                start.Services.GetRequiredKeyedService<TemporaryFolder>(name);
                return StateStoreComponent.WriteAsync(stateStore, store.Resource, cancellationToken);
            })
            .WithHealthCheck(check)
            .WithOtlpExporter()
            .WithParentRelationship(store.Resource)
            .WithIconName("PlugConnected")
            .WaitFor(store);
    }

    /// <summary>Selects whether new workflows are stored packed, which is the default and is cheaper.</summary>
    /// <param name="stateStore">The state store.</param>
    /// <param name="isPacked">False to store each event under its own key, for programs that read those keys.</param>
    public static IResourceBuilder<DaprDynamoStateStoreResource> WithPackedWorkflows(
        this IResourceBuilder<DaprDynamoStateStoreResource> stateStore, bool isPacked)
    {
        ArgumentNullException.ThrowIfNull(stateStore);
        stateStore.Resource.PacksWorkflows = isPacked;
        return stateStore;
    }

    // The socket's file proves nothing, because a killed process leaves it behind.
    private static async Task<HealthCheckResult> ConnectAsync(DaprDynamoStateStoreResource stateStore, CancellationToken cancellationToken)
    {
        var path = Path.Combine(stateStore.SocketsFolder, SocketFileName);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            return HealthCheckResult.Healthy();
        }
        catch (SocketException failure)
        {
            return HealthCheckResult.Unhealthy($"{path} accepts no connections. {failure.Message}");
        }
    }
}
