using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;

namespace DaprDynamo.Client;

/// <summary>Where the client sends its requests, and how. Either <see cref="Nodes"/> or <see cref="BaseAddress"/> is needed.</summary>
public sealed record DaprDynamoClientOptions : IValidatableObject
{
    /// <summary>
    /// Some of the cluster's nodes, one at least: <c>http://host:port</c>, or the Dapr app ids of nodes, which are called through the application's sidecar.
    /// The client finds the others by itself, sends each request to a node that keeps its key, and goes on to another when one fails. An address may
    /// also be that of the portal, or a name that the application's service discovery resolves. Discovered nodes are called in the
    /// namespace of the first app id, such as <c>store</c> for <c>node-1.store</c>.
    /// </summary>
    public IList<string> Nodes { get; set; } = [];

    /// <summary>A single node or the portal, an absolute http or https address: everything is sent there, and when it fails, requests fail. See <see cref="Nodes"/>.</summary>
    public Uri? BaseAddress { get; set; }

    /// <summary>The Dapr app id that is called through the application's sidecar; null when <see cref="BaseAddress"/> is called itself.</summary>
    public string? DaprAppId { get; internal set; }

    /// <summary>Shown as <c>Authorization: Bearer</c>; null to show none.</summary>
    public string? BearerToken { get; set; }

    /// <summary>How long one request may take, in milliseconds, all tries together. Longer than the node's own limit, so that its answer is heard.</summary>
    [Range(1, 600_000)]
    public int TimeoutMs { get; set; } = 10_000;

    /// <summary>
    /// How values are written and read, and nothing else of a request; null for web defaults: camel case, numbers also from strings. An application that is
    /// trimmed or compiled ahead of time gives those of its source-generated context.
    /// </summary>
    public JsonSerializerOptions? Json { get; set; }

    /// <summary>
    /// Whether <see cref="DaprDynamoClient.UpdateAsync"/> is atomic or writable without a majority, and whether it may fall back while
    /// nodes are being upgraded. The default is <see cref="UpdateMode.PreferAtomic"/>.
    /// </summary>
    public UpdateMode UpdateMode { get; set; }

    /// <summary>Whether the nodes are called by their app ids, through a sidecar.</summary>
    internal bool IsThroughDapr => DaprAppId is not null || (Nodes.Count > 0 && NodeNames.IsAppId(Nodes[0]));

    /// <summary>Whether the client finds further nodes by itself.</summary>
    internal bool LearnsNodes => Nodes.Count > 0;

    /// <summary>The nodes as they are named here.</summary>
    internal ImmutableArray<NodeAddress> NamedNodes =>
        BaseAddress is { } address && Nodes.Count == 0 ? [new NodeAddress(address.ToString(), address)] : [.. Nodes.Select(NodeNames.Parse).OfType<NodeAddress>()];

    /// <summary>
    /// Calls a node or the portal by Dapr's service invocation. The application's sidecar is where Dapr's SDK looks for it:
    /// <c>DAPR_HTTP_ENDPOINT</c>, <c>DAPR_HTTP_PORT</c> and <c>DAPR_API_TOKEN</c>, which <c>dapr run</c> sets.
    /// </summary>
    /// <param name="appId">The app id of the node, or of the portal.</param>
    public void UseDapr(string appId)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(appId);
        (DaprAppId, BaseAddress) = (appId, NodeNames.AddressOfApp(appId));
    }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if ((BaseAddress is null) == (Nodes.Count == 0))
        {
            yield return new ValidationResult($"Set either {nameof(Nodes)} or {nameof(BaseAddress)}.", [nameof(Nodes)]);
        }

        if (BaseAddress is { } address && (!address.IsAbsoluteUri || (address.Scheme != Uri.UriSchemeHttp && address.Scheme != Uri.UriSchemeHttps)))
        {
            yield return new ValidationResult($"'{address}' is not an http or https URL.", [nameof(BaseAddress)]);
        }

        foreach (var text in Nodes.Where(static text => NodeNames.Parse(text) is null))
        {
            yield return new ValidationResult($"'{text}' is neither an http or https URL nor a Dapr app id.", [nameof(Nodes)]);
        }

        if (!Enum.IsDefined(UpdateMode))
        {
            yield return new ValidationResult($"'{UpdateMode}' is not an update mode.", [nameof(UpdateMode)]);
        }

        if (Nodes.Select(NodeNames.IsAppId).Distinct().Count() > 1)
        {
            yield return new ValidationResult("Nodes are either all named by URLs or all by Dapr app ids.", [nameof(Nodes)]);
        }
    }

    /// <summary>Whether these options name the node's address.</summary>
    internal bool Names(NodeAddress node) => NamedNodes.Any(named => named.Uri == node.Uri);

    /// <summary>Where this client reaches a member; null when it may not. Its token goes nowhere less protected than where it is sent already.</summary>
    /// <param name="nodeId">The member's id, which is its app id too.</param>
    /// <param name="address">Where the others reach it.</param>
    internal Uri? AddressOf(string nodeId, string address) =>
        IsThroughDapr ? NodeNames.AddressOfApp(nodeId + NodeNames.NamespaceOf(DaprAppId ?? Nodes[0]))
        : Uri.TryCreate(address, UriKind.Absolute, out var uri)
            && (uri.Scheme == Uri.UriSchemeHttps || (uri.Scheme == Uri.UriSchemeHttp && !NamedNodes.All(static node => node.Uri.Scheme == Uri.UriSchemeHttps))) ? uri
        : null;
}
