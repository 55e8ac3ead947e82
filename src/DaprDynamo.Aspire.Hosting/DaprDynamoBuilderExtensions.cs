using Aspire.Hosting.ApplicationModel;
using DaprDynamo.Aspire.Hosting;

namespace Aspire.Hosting;

/// <summary>Extension methods that add a DaprDynamo cluster to an Aspire app host and configure it.</summary>
public static class DaprDynamoBuilderExtensions
{
    private const int DefaultNodeCount = 3;
    private const int MaxNodes = 32;

    /// <summary>
    /// Adds a cluster with three nodes and a portal (the cluster's web UI). To use the cluster from a project, pass this resource to the
    /// project's <c>WithReference</c>. In that project, add the package DaprDynamo.Client and call <c>AddDaprDynamoClient</c>.
    /// </summary>
    /// <remarks>
    /// Data is kept in memory unless you call <see cref="WithDataVolume"/> or <see cref="WithDataFolder"/>. When you publish the app host,
    /// the deployment includes no nodes. Instead, the deployed application reads the connection string of an existing cluster from the
    /// parameter <c>{name}-connection</c>.
    /// </remarks>
    /// <param name="builder">The app host's builder.</param>
    /// <param name="name">The name of the resource, which is also the name of its connection string.</param>
    /// <exception cref="DistributedApplicationException">The app host cannot locate the binaries that this package includes.</exception>
    public static IResourceBuilder<DaprDynamoResource> AddDaprDynamo(
        this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.ExecutionContext.IsPublishMode)
        {
            var connection = builder.AddParameter($"{name}-connection", secret: true).Resource;
            return builder.AddResource(new DaprDynamoResource(name) { PublishModeConnectionParameter = connection });
        }

        var program = ClusterBinaries.Locate(builder.AppHostAssembly);
        var store = builder.AddResource(new DaprDynamoResource(name) { Binaries = program }).WithIconName("DatabaseMultiple");
        ClusterLifetime.SubscribeToLifecycleEvents(store);
        store.Resource.Portal = ClusterProcesses.AddPortal(store);
        return store.WithNodes(DefaultNodeCount);
    }

    /// <summary>Sets the number of nodes. Each key is stored on three nodes, or on all nodes if there are fewer than three.</summary>
    /// <param name="store">The cluster.</param>
    /// <param name="count">The number of nodes, 1 to 32.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1 or greater than 32.</exception>
    public static IResourceBuilder<DaprDynamoResource> WithNodes(this IResourceBuilder<DaprDynamoResource> store, int count)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxNodes);
        while (store.Resource.Binaries is not null && store.Resource.Nodes.Count != count)
        {
            if (store.Resource.Nodes.Count < count)
            {
                ClusterProcesses.AddNode(store);
            }
            else
            {
                ClusterProcesses.RemoveLastNode(store);
            }
        }

        return store;
    }

    /// <summary>
    /// Keeps the data between runs, in the subfolder <c>DaprDynamo/{name}</c> of the user's application data folder. The application data
    /// folder is <c>~/.local/share</c> on Linux, <c>~/Library/Application Support</c> on macOS, and <c>%LocalAppData%</c> on Windows. To
    /// start with an empty cluster, delete the subfolder.
    /// </summary>
    /// <param name="store">The cluster.</param>
    /// <param name="name">The name of the subfolder; null to generate a name that is unique to this app host and resource.</param>
    public static IResourceBuilder<DaprDynamoResource> WithDataVolume(this IResourceBuilder<DaprDynamoResource> store, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.WithDataFolder(Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify),
            "DaprDynamo",
            name ?? VolumeNameGenerator.Generate(store, "data")));
    }

    /// <summary>Keeps the data between runs, in the specified folder.</summary>
    /// <param name="store">The cluster.</param>
    /// <param name="path">
    /// The folder's path, either absolute or relative to the app host's folder. The folder is created if it does not exist.
    /// </param>
    public static IResourceBuilder<DaprDynamoResource> WithDataFolder(this IResourceBuilder<DaprDynamoResource> store, string path)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        store.Resource.Folder = new(Path.GetFullPath(path, store.ApplicationBuilder.AppHostDirectory));
        return store;
    }

    /// <summary>Sets the token that clients must send. The token is included in the connection string.</summary>
    /// <param name="store">The cluster.</param>
    /// <param name="token">The parameter that holds the token.</param>
    public static IResourceBuilder<DaprDynamoResource> WithApiToken(
        this IResourceBuilder<DaprDynamoResource> store, IResourceBuilder<ParameterResource> token)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(token);
        store.Resource.ApiToken = token.Resource;
        DaprDynamoAccessExtensions.GenerateMissingTokens(store);
        return store;
    }

    /// <summary>
    /// Sets the token that protects the admin API and the traffic between nodes. The portal receives the token automatically.
    /// </summary>
    /// <param name="store">The cluster.</param>
    /// <param name="token">The parameter that holds the token.</param>
    public static IResourceBuilder<DaprDynamoResource> WithClusterToken(
        this IResourceBuilder<DaprDynamoResource> store, IResourceBuilder<ParameterResource> token)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(token);
        store.Resource.ClusterToken = token.Resource;
        DaprDynamoAccessExtensions.GenerateMissingTokens(store);
        return store;
    }
}
