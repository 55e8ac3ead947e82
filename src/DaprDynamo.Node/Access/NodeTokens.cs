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
    private readonly SecretErrors _errors;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _anonymousAccessEnded = new();
    private CancellationTokenSource _ownTokenReplaced = new();
    private volatile LinkTokens? _links;

    public NodeTokens(NodeOptions options, IConfiguration configuration, SecretErrors errors, ILogger<NodeTokens> logger)
    {
        _nodeId = options.NodeId;
        _errors = errors;
        _logger = logger;
        RequiresClusterToken = options.ClusterToken.Length > 0;
        var clients = Replace(options, configuration);
        errors.RecordStartup(configuration, clients.Errors);

        // The file may hold the only clients.
        if (configuration.HasInvalidSecretFiles())
        {
            _anonymousAccessEnded.Cancel();
        }
    }

    internal TokenSet<KeyRights> Api { get; } = new(static (before, after) => after.CanReadAllOf(before));

    /// <summary>The cluster tokens. The first is the one with which this node signs.</summary>
    internal TokenSet<object> Cluster { get; } = new();

    internal TokenSet<object> Metrics { get; } = new();

    internal bool RequiresClusterToken { get; }

    internal bool HasClients => Api.All.Any(static token => token.Grant.Client is not null);

    /// <summary>Whether callers can bypass the clients' rights, because the admin API shows keys and values to anyone.</summary>
    internal bool HasClientsWithoutClusterToken => !RequiresClusterToken && HasClients;

    /// <summary>Why files, clients or a whole edit are not in effect.</summary>
    internal IReadOnlyList<string> Errors => _errors.All;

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

    public TokenUpdate Apply(NodeOptions options, IConfiguration configuration)
    {
        // A file that was emptied by mistake must neither open the node to everyone, nor lock everyone out.
        if (RequiresApiToken && !HasApiCredentials(options, configuration) && !configuration.HasInvalidSecretFiles())
        {
            return TokenUpdate.Rejected(
                $"without {Section}:ApiToken and {Section}:Clients, anyone could use the key API. "
                + "To revoke the last client's tokens, keep the client and remove only its tokens");
        }

        if (RequiresClusterToken != options.ClusterToken.Length > 0)
        {
            return TokenUpdate.Rejected($"adding or removing {Section}:ClusterToken needs a restart");
        }

        var clients = Replace(options, configuration);
        return new(Rejection: null, clients.Errors);
    }

    public void Dispose()
    {
        _anonymousAccessEnded.Dispose();
        _ownTokenReplaced.Dispose();
    }

    internal TokensResponse ReadUsage() =>
        new() { NodeId = _nodeId, Tokens = [.. Cluster.ReadUsage(), .. Metrics.ReadUsage(), .. Api.ReadUsage()], Errors = Errors };

    private static LinkToken ToLinkToken(AcceptedToken<object> token) => new(
        token.Secret,
        peerId =>
        {
            token.RecordUse(peerId, static id => id);
            return token.CountAsOpen();
        },
        token.Revoked);

    /// <summary>An invalid client counts too, so that a mistake never leaves the key API open.</summary>
    private static bool HasApiCredentials(NodeOptions options, IConfiguration configuration) =>
        options.ApiToken.Length > 0 || ClientTokens.ListSections(configuration).Any();

    private ClientTokens Replace(NodeOptions options, IConfiguration configuration)
    {
        var wasWarned = HasClientsWithoutClusterToken;
        var clients = ClientTokens.Read(options, configuration, Api.All);
        Api.Replace(options.ApiTokenSetting.Define(Section, KeyRights.Unrestricted).Concat(clients.Definitions));
        Metrics.Replace(options.MetricsTokenSetting.Define(Section, Granted));
        Cluster.Replace(options.ClusterTokenSetting.Define(Section, Granted));
        if (RequiresClusterToken)
        {
            ReplaceLinkTokens(options.ClusterToken);
        }

        if (HasApiCredentials(options, configuration))
        {
            _ = _anonymousAccessEnded.CancelAsync();
        }

        if (HasClientsWithoutClusterToken && !wasWarned)
        {
            _logger.LogWarning("Named clients are configured, but /admin shows all keys and values to anyone. Set Dynamo:ClusterToken");
        }

        return clients;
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
