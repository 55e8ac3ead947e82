using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Configuration;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>The options of <see cref="DaprDynamoClient"/>. Set either <see cref="Nodes"/> or <see cref="BaseAddress"/>.</summary>
public sealed record DaprDynamoClientOptions : IValidatableObject
{
    /// <summary>
    /// One or more of the cluster's nodes, as URLs (<c>http://host:port</c>) or as Dapr app IDs. The client discovers the other nodes,
    /// sends each request to a replica of the key, and fails over if a node fails.
    /// </summary>
    /// <remarks>
    /// A URL can also point to the portal (the cluster's web UI, which forwards requests to the nodes). The host in any of the URLs can be
    /// a name that the application's service discovery resolves. If you specify app IDs, the client calls the nodes through the
    /// application's Dapr sidecar. The client assumes that all nodes are in the same Dapr namespace as the first app ID. An app ID names
    /// its namespace after a dot: <c>node-1.store</c> is in the namespace <c>store</c>.
    /// </remarks>
    public IList<string> Nodes { get; set; } = [];

    /// <summary>
    /// Whether the client contacts only the addresses in <see cref="Nodes"/>, and fails over only between them. The default is false: the
    /// client trusts the addresses that the cluster advertises, and sends its requests and <see cref="BearerToken"/> there. Set it to true
    /// if those addresses can mean other machines on the client's network, for example behind a tunnel or NAT.
    /// </summary>
    public bool ConfiguredNodesOnly { get; set; }

    /// <summary>
    /// The absolute http or https URL of one node, portal or load balancer that receives every request. The client does not fail over to
    /// other nodes. If you need failover, use <see cref="Nodes"/>.
    /// </summary>
    public Uri? BaseAddress { get; set; }

    /// <summary>The Dapr app ID that was passed to <see cref="UseDapr"/>; null if that method was not called.</summary>
    public string? DaprAppId { get; internal set; }

    /// <summary>The token to send in the <c>Authorization: Bearer</c> header; null to send none.</summary>
    public string? BearerToken { get; set; }

    /// <summary>
    /// The timeout of one request including all its attempts and its wait in the client's queue, in milliseconds, from 1 to 600,000. The
    /// default is 10,000. Keep this timeout longer than the nodes' own request timeout. Otherwise, the client can time out before a node's
    /// error response arrives. A transaction gets 4 ms more for each operation.
    /// </summary>
    [Range(1, 600_000)]
    public int TimeoutMs { get; set; } = 10_000;

    /// <summary>
    /// The serializer options for values; null for the web defaults (camel case, and numbers can be read from strings). Trimmed and native
    /// AOT applications call <see cref="AddJsonContext"/>.
    /// </summary>
    /// <remarks>
    /// Whatever the options say, property names are read without regard to case, unless the type has two spellings of a name. Reading a
    /// value that has one property in two spellings throws <see cref="JsonException"/>.
    /// Writing a value that would be stored without its data, such as a class with only fields, throws <see cref="NotSupportedException"/>.
    /// </remarks>
    public JsonSerializerOptions? Json { get; set; }

    /// <summary>
    /// Whether the client's spans contain keys, and the error messages that can quote them. The default is false, because keys often
    /// identify people or sessions.
    /// </summary>
    public bool RecordKeys { get; set; }

    /// <summary>
    /// Whether concurrent calls on single keys share HTTP requests, which raises their throughput. A call that has no other beside it is
    /// sent at once and alone. The default is false.
    /// </summary>
    /// <remarks>
    /// The application's HTTP handlers, and proxies and access policies, then also see <c>POST /v1</c> in place of
    /// <c>/v1/{key}</c>. Such a request runs outside its callers' execution contexts, so a handler cannot add one caller's headers to it.
    /// </remarks>
    public bool CombineRequests { get; set; }

    /// <summary>Whether the nodes are called by their app IDs, through a sidecar.</summary>
    internal bool UsesDapr => DaprAppId is not null || (Nodes.Count > 0 && NodeNames.IsAppId(Nodes[0]));

    /// <summary>
    /// Whether the client discovers the cluster's other nodes: true if <see cref="Nodes"/> is set, false with <see cref="BaseAddress"/>.
    /// </summary>
    internal bool UsesDiscovery => Nodes.Count > 0;

    /// <summary>The configured addresses: <see cref="Nodes"/>, or else <see cref="BaseAddress"/>.</summary>
    internal ImmutableArray<NodeAddress> ConfiguredNodes =>
        BaseAddress is { } address && Nodes.Count == 0
            ? [new NodeAddress(address.ToString(), address)]
            : [.. Nodes.Select(NodeNames.Parse).OfType<NodeAddress>()];

    /// <summary>
    /// Sends every request to one node or the portal through Dapr service invocation. The Dapr SDK locates the sidecar with the environment
    /// variables <c>DAPR_HTTP_ENDPOINT</c>, <c>DAPR_HTTP_PORT</c> and <c>DAPR_API_TOKEN</c>, as in an application started by <c>dapr
    /// run</c>.
    /// </summary>
    /// <param name="appId">The app ID of the node, or of the portal.</param>
    public void UseDapr(string appId)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(appId);
        DaprAppId = appId;
        BaseAddress = NodeNames.AddressOfApp(appId);
    }

    /// <summary>
    /// Adds source-generated metadata to <see cref="Json"/>, and keeps its settings. Values therefore have the same names as they had with
    /// reflection.
    /// </summary>
    /// <param name="context">
    /// The context, such as <c>MyContext.Default</c>. Only its types and <c>IncludeFields</c> are used. To use all of its
    /// <see cref="JsonSourceGenerationOptionsAttribute"/>, assign its options to <see cref="Json"/>.
    /// </param>
    /// <exception cref="ArgumentNullException"><paramref name="context"/> is null.</exception>
    public void AddJsonContext(JsonSerializerContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var current = Json ?? ApiJson.Options;
        var others = current.TypeInfoResolver ?? ApiJson.Options.TypeInfoResolver;
        Json = new(current)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine(context, others),
            IncludeFields = current.IncludeFields || context.Options.IncludeFields,
        };
    }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if ((BaseAddress is null) == (Nodes.Count == 0))
        {
            yield return new ValidationResult($"Set either {nameof(Nodes)} or {nameof(BaseAddress)}.", [nameof(Nodes)]);
        }

        if (BaseAddress is { } address
            && (!address.IsAbsoluteUri || (address.Scheme != Uri.UriSchemeHttp && address.Scheme != Uri.UriSchemeHttps)))
        {
            yield return new ValidationResult($"'{address}' is not an http or https URL.", [nameof(BaseAddress)]);
        }

        foreach (var text in Nodes.Where(static text => NodeNames.Parse(text) is null))
        {
            yield return new ValidationResult($"'{text}' is neither an http or https URL nor a Dapr app ID.", [nameof(Nodes)]);
        }

        if (Nodes.Select(NodeNames.IsAppId).Distinct().Count() > 1)
        {
            yield return new ValidationResult("Nodes cannot mix URLs and Dapr app IDs. Use either only URLs or only app IDs.",
                [nameof(Nodes)]);
        }
    }

    /// <summary>Replaces the addresses, of whichever kind, with those of a test cluster.</summary>
    internal void RedirectTo(IEnumerable<string> nodes) => (Nodes, BaseAddress, DaprAppId) = ([.. nodes], null, null);

    /// <summary>Whether the node's URL is one of the addresses in these options, as opposed to a discovered address.</summary>
    internal bool IsConfigured(NodeAddress node) => ConfiguredNodes.Any(named => named.Uri == node.Uri);

    /// <summary>
    /// Returns the URL at which this client calls a discovered member; null if it must not call the member. For example, if all configured
    /// addresses use HTTPS, the token is never sent over HTTP.
    /// </summary>
    /// <param name="nodeId">The member's ID, which is its app ID too.</param>
    /// <param name="address">The URL that the member advertises to other nodes.</param>
    internal Uri? ResolveMemberAddress(string nodeId, string address) =>
        UsableMemberAddressOf(nodeId, address) is { } uri && (!ConfiguredNodesOnly || IsConfigured(new NodeAddress(nodeId, uri)))
            ? uri
            : null;

    private Uri? UsableMemberAddressOf(string nodeId, string address)
    {
        if (UsesDapr)
        {
            return NodeNames.AddressOfApp(nodeId + NodeNames.NamespaceOf(DaprAppId ?? Nodes[0]));
        }

        if (!Uri.TryCreate(address, UriKind.Absolute, out var uri))
        {
            return null;
        }

        var allowsHttp = !ConfiguredNodes.All(static node => node.Uri.Scheme == Uri.UriSchemeHttps);
        var isAllowed = uri.Scheme == Uri.UriSchemeHttps || (uri.Scheme == Uri.UriSchemeHttp && allowsHttp);
        return isAllowed && !NodeNames.AdvertisesOnlyAppId(nodeId, uri, ConfiguredNodes) ? uri : null;
    }
}
