using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Extension methods that configure who may use a DaprDynamo cluster.</summary>
public static class DaprDynamoAccessExtensions
{
    /// <summary>
    /// Adds a named client with a generated token and no rights. Grant rights with <see cref="WithRead"/> and <see cref="WithWrite"/>, and
    /// pass the client to a project's <c>WithReference</c>. The cluster then requires a token. If it has no API token, one is generated for
    /// the portal and for projects that reference the cluster itself.
    /// </summary>
    /// <param name="store">The cluster.</param>
    /// <param name="name">The name of the client and of its connection string. It must differ from the names of other resources.</param>
    public static IResourceBuilder<DaprDynamoClientResource> AddClient(
        this IResourceBuilder<DaprDynamoResource> store, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(store);
        var builder = store.ApplicationBuilder;
        if (builder.ExecutionContext.IsPublishMode)
        {
            var connection = builder.AddParameter($"{name}-connection", secret: true).Resource;
            return builder.AddResource(new DaprDynamoClientResource(name, store.Resource, connection));
        }

        GenerateMissingTokens(store);
        var client = new DaprDynamoClientResource(name, store.Resource, GenerateToken(builder, name));
        store.Resource.Clients.Add(client);
        return builder.AddResource(client).WithIconName("Key");
    }

    /// <summary>Lets a client read, list and watch the keys with the given prefixes. <c>*</c> grants all keys.</summary>
    /// <exception cref="ArgumentException">A prefix is empty.</exception>
    public static IResourceBuilder<DaprDynamoClientResource> WithRead(
        this IResourceBuilder<DaprDynamoClientResource> client, params string[] prefixes)
    {
        ArgumentNullException.ThrowIfNull(client);
        client.Resource.ReadPrefixes.AddRange(Validate(prefixes));
        return client;
    }

    /// <summary>Lets a client write and read the keys with the given prefixes. <c>*</c> grants all keys.</summary>
    /// <exception cref="ArgumentException">A prefix is empty.</exception>
    public static IResourceBuilder<DaprDynamoClientResource> WithWrite(
        this IResourceBuilder<DaprDynamoClientResource> client, params string[] prefixes)
    {
        ArgumentNullException.ThrowIfNull(client);
        client.Resource.WritePrefixes.AddRange(Validate(prefixes));
        return client;
    }

    /// <summary>
    /// Makes the nodes and the portal read tokens and clients from a JSON file or a folder, and reload them when it changes. They override
    /// the tokens that the app host sets.
    /// </summary>
    /// <param name="store">The cluster.</param>
    /// <param name="path">The value of <c>SecretsPath</c>, either absolute or relative to the app host's folder.</param>
    public static IResourceBuilder<DaprDynamoResource> WithSecretsPath(this IResourceBuilder<DaprDynamoResource> store, string path)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        store.Resource.SecretsPath = Path.GetFullPath(path, store.ApplicationBuilder.AppHostDirectory);
        return store;
    }

    /// <summary>Configures the portal, for example with the variables <c>Portal__Oidc__*</c> for single sign-on.</summary>
    /// <param name="store">The cluster.</param>
    /// <param name="configure">Receives the portal's resource. It is not called in publish mode, which has no portal.</param>
    public static IResourceBuilder<DaprDynamoResource> WithPortal(
        this IResourceBuilder<DaprDynamoResource> store, Action<IResourceBuilder<ExecutableResource>> configure)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(configure);
        if (store.Resource.Portal is { } portal)
        {
            configure(store.ApplicationBuilder.CreateResourceBuilder(portal));
        }

        return store;
    }

    /// <summary>Nodes and the portal do not start with only some of their tokens.</summary>
    internal static void GenerateMissingTokens(IResourceBuilder<DaprDynamoResource> store)
    {
        var (builder, cluster) = (store.ApplicationBuilder, store.Resource);
        cluster.ApiToken ??= GenerateToken(builder, cluster.Name);
        cluster.ClusterToken ??= GenerateToken(builder, $"{cluster.Name}-cluster");
        cluster.PortalToken ??= GenerateToken(builder, $"{cluster.Name}-portal");
    }

    private static ParameterResource GenerateToken(IDistributedApplicationBuilder builder, string owner) =>
        ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(builder, $"{owner}-generated-token", special: false);

    private static string[] Validate(string[] prefixes)
    {
        ArgumentNullException.ThrowIfNull(prefixes);
        return Array.Exists(prefixes, string.IsNullOrWhiteSpace)
            ? throw new ArgumentException("A prefix is empty. To grant all keys, pass \"*\".", nameof(prefixes))
            : prefixes;
    }
}
