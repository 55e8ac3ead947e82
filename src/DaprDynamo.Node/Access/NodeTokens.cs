using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Access;

/// <summary>The tokens that this node accepts now. Read tokens here: those in <see cref="NodeOptions"/> are from startup.</summary>
internal sealed class NodeTokens : IHostTokens<NodeOptions>, IDisposable
{
    private const string Section = NodeOptions.Section;

    // Cluster and metrics tokens have no rights to choose from.
    private static readonly object Granted = new();

    private readonly string _nodeId;
    private readonly CancellationTokenSource _anonymousAccessEnded = new();
    private CancellationTokenSource _ownTokenReplaced = new();
    private volatile LinkTokens? _links;

    public NodeTokens(NodeOptions options)
    {
        _nodeId = options.NodeId;
        RequiresClusterToken = options.ClusterToken.Length > 0;
        Replace(options);
    }

    internal TokenSet<KeyRights> Api { get; } = new(static (before, after) => after.CanReadAllOf(before));

    /// <summary>The cluster tokens. The first is the one with which this node signs.</summary>
    internal TokenSet<object> Cluster { get; } = new();

    internal TokenSet<object> Metrics { get; } = new();

    internal bool RequiresClusterToken { get; }

    internal bool HasClients => Api.All.Any(static token => token.Grant.Client is not null);

    internal bool RequiresApiToken => _anonymousAccessEnded.IsCancellationRequested;

    /// <summary>Is cancelled when the key API starts to require a token.</summary>
    internal CancellationToken AnonymousAccessEnded => _anonymousAccessEnded.Token;

    /// <summary>The cluster tokens for the handshake with a peer; null if peers are not authenticated.</summary>
    internal LinkTokens? Links => _links;

    internal IEnumerable<string> Secrets =>
        Api.All.Select(static token => token.Secret).Concat(Cluster.All.Concat(Metrics.All).Select(static token => token.Secret));

    public bool Reloads(string setting) => setting
        is nameof(NodeOptions.ClusterToken) or nameof(NodeOptions.AcceptedClusterTokens) or nameof(NodeOptions.Clients)
        or nameof(NodeOptions.ApiToken) or nameof(NodeOptions.AcceptedApiTokens)
        or nameof(NodeOptions.MetricsToken) or nameof(NodeOptions.AcceptedMetricsTokens);

    public string? Apply(NodeOptions options)
    {
        // A file that was emptied by mistake must not open the node to everyone.
        if (RequiresApiToken && !options.RequiresApiToken)
        {
            return $"without {Section}:ApiToken and {Section}:Clients, anyone could use the key API. "
                + "To revoke the last client's tokens, keep the client and remove only its tokens";
        }

        if (RequiresClusterToken != options.ClusterToken.Length > 0)
        {
            return $"adding or removing {Section}:ClusterToken needs a restart";
        }

        Replace(options);
        return null;
    }

    public void Dispose()
    {
        _anonymousAccessEnded.Dispose();
        _ownTokenReplaced.Dispose();
    }

    internal TokensResponse ReadUsage() =>
        new() { NodeId = _nodeId, Tokens = [.. Cluster.ReadUsage(), .. Metrics.ReadUsage(), .. Api.ReadUsage()] };

    private static LinkToken ToLinkToken(AcceptedToken<object> token) => new(
        token.Secret,
        peerId =>
        {
            token.RecordUse(peerId, static id => id);
            return token.CountAsOpen();
        },
        token.Revoked);

    private void Replace(NodeOptions options)
    {
        var clients = options.Clients.SelectMany(static client =>
            client.Value.TokenSettingOf(client.Key).Define(Section, KeyRights.Of(client.Key, client.Value)));
        Api.Replace(options.ApiTokenSetting.Define(Section, KeyRights.Unrestricted).Concat(clients));
        Metrics.Replace(options.MetricsTokenSetting.Define(Section, Granted));
        Cluster.Replace(options.ClusterTokenSetting.Define(Section, Granted));
        if (RequiresClusterToken)
        {
            ReplaceLinkTokens(options.ClusterToken);
        }

        if (options.RequiresApiToken)
        {
            _ = _anonymousAccessEnded.CancelAsync();
        }
    }

    private void ReplaceLinkTokens(string own)
    {
        var previous = _ownTokenReplaced;
        var isReplaced = _links is { } links && links.Own != own;
        _ownTokenReplaced = isReplaced ? new() : previous;
        _links = new(own, [.. Cluster.All.Select(ToLinkToken)], _ownTokenReplaced.Token);

        // Signal the change last, so that the links reconnect with the new token.
        if (isReplaced)
        {
            _ = previous.CancelAsync();
        }
    }
}
