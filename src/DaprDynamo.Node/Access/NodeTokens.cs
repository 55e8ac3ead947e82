using System.Security.Cryptography;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Access;

/// <summary>The tokens that this node accepts now. Read tokens here: those in <see cref="NodeOptions"/> are from startup.</summary>
internal sealed class NodeTokens(NodeOptions initial, ILogger<NodeTokens> logger) : IHostTokens<NodeOptions>, IDisposable
{
    private const string Section = NodeOptions.Section;

    private const string AnonymousRemedy = $"or allow that with {Section}:AllowAnonymous=true";

    // Cluster and metrics tokens have no rights to choose from.
    private static readonly object Granted = new();

    private volatile CancellationTokenSource _anonymousAccessEnded = new();
    private CancellationTokenSource _ownTokenReplaced = new();
    private volatile LinkTokens? _links;
    private volatile IReadOnlyList<string> _faults = [];

    public bool HasRoutesWithoutToken => !HasClusterToken || !HasApiCredentials;

    internal TokenSet<KeyRights> Api { get; } = new(static (before, after) => after.CanReadAllOf(before));

    /// <summary>The cluster tokens. The first is the one with which this node signs.</summary>
    internal TokenSet<object> Cluster { get; } = new();

    internal TokenSet<object> Metrics { get; } = new();

    internal bool HasClusterToken => initial.ClusterToken.Length > 0;

    /// <summary>Whether the key API has had a token or a client. An invalid client counts too, so that a mistake never opens it.</summary>
    internal bool HasApiCredentials { get; private set; }

    internal bool HasClients => Api.All.Any(static token => token.Grant.Client is not null);

    /// <summary>Whether callers can bypass the clients' rights, because the admin API shows keys and values to anyone.</summary>
    internal bool HasClientsWithoutClusterToken => !RequiresClusterToken && HasClients;

    /// <summary>The fault of a node that has a token for only some of its routes; null if it has none, all, or anonymous access.</summary>
    internal string? MissingTokenFault => (HasClusterToken, HasApiCredentials, initial.AllowAnonymous) switch
    {
        (false, true, false) => $"without {Section}:ClusterToken, anyone could read every value through /admin; set it, {AnonymousRemedy}",
        (true, false, false) => $"without {Section}:ApiToken, anyone could read and write every key; set it, {AnonymousRemedy}",
        _ => null,
    };

    /// <summary>Why files, clients or a whole edit are not in effect.</summary>
    internal IReadOnlyList<string> Errors => _faults;

    /// <summary>Whether a fault closes the routes that have no token.</summary>
    internal bool IsClosed => _faults.Count > 0 && !initial.AllowAnonymous;

    internal bool RequiresClusterToken => HasClusterToken || IsClosed;

    internal bool RequiresApiToken => _anonymousAccessEnded.IsCancellationRequested;

    /// <summary>Is cancelled when the key API starts to require a token.</summary>
    internal CancellationToken AnonymousAccessEnded => _anonymousAccessEnded.Token;

    /// <summary>The cluster tokens for the handshake with a peer; null if peers are not authenticated.</summary>
    internal LinkTokens? Links => _links ?? (IsClosed ? CreateUnknownLinkTokens() : null);

    internal IEnumerable<string> Secrets =>
        Api.All.Select(static token => token.Secret).Concat(Cluster.All.Concat(Metrics.All).Select(static token => token.Secret));

    public bool Reloads(string setting) => setting
        is nameof(NodeOptions.ClusterToken) or nameof(NodeOptions.AcceptedClusterTokens) or nameof(NodeOptions.Clients)
        or nameof(NodeOptions.ApiToken) or nameof(NodeOptions.AcceptedApiTokens)
        or nameof(NodeOptions.MetricsToken) or nameof(NodeOptions.AcceptedMetricsTokens);

    public TokenUpdate Apply(NodeOptions options, IConfiguration configuration, bool hasSkippedClients)
    {
        // A file that was emptied by mistake must neither open the node to everyone, nor lock everyone out.
        var hasApiCredentials = options.ApiToken.Length > 0 || ClientTokens.ListSections(configuration).Any() || hasSkippedClients;
        if (HasApiCredentials && !hasApiCredentials)
        {
            return TokenUpdate.Rejected(
                $"without {Section}:ApiToken and {Section}:Clients, anyone could use the key API, which needs a restart. "
                + "To revoke the last client's tokens, keep the client and remove only its tokens");
        }

        if (HasClusterToken != options.ClusterToken.Length > 0)
        {
            return TokenUpdate.Rejected($"adding or removing {Section}:ClusterToken needs a restart");
        }

        HasApiCredentials = hasApiCredentials;
        var clients = Replace(options, configuration);
        return new(Rejection: null, clients.Errors);
    }

    public void SetFaults(IReadOnlyList<string> faults)
    {
        var wasClosed = IsClosed;
        _faults = faults.Count == 0 && MissingTokenFault is { } missing ? [missing] : faults;
        if (HasApiCredentials || IsClosed)
        {
            _ = _anonymousAccessEnded.CancelAsync();
        }
        else if (RequiresApiToken)
        {
            _anonymousAccessEnded = new();
        }

        if (IsClosed && !wasClosed && HasRoutesWithoutToken)
        {
            logger.LogWarning("Routes without a token are closed until the fault in the secrets is corrected");
        }
    }

    public void Dispose()
    {
        _anonymousAccessEnded.Dispose();
        _ownTokenReplaced.Dispose();
    }

    internal TokensResponse ReadUsage() =>
        new() { NodeId = initial.NodeId, Tokens = [.. Cluster.ReadUsage(), .. Metrics.ReadUsage(), .. Api.ReadUsage()], Errors = Errors };

    private static LinkToken ToLinkToken(AcceptedToken<object> token) => new(
        token.Secret,
        peerId =>
        {
            token.RecordUse(peerId, static id => id);
            return token.CountAsOpen();
        },
        token.Revoked);

    /// <summary>Creates tokens that no peer can prove. Any peer could otherwise read and write every key of a closed node.</summary>
    private static LinkTokens CreateUnknownLinkTokens() =>
        new(RandomNumberGenerator.GetHexString(32), Accepted: [], CancellationToken.None);

    private ClientTokens Replace(NodeOptions options, IConfiguration configuration)
    {
        var clients = ClientTokens.Read(options, configuration, Api.All);
        Api.Replace(options.ApiTokenSetting.Define(Section, KeyRights.Unrestricted).Concat(clients.Definitions));
        Metrics.Replace(options.MetricsTokenSetting.Define(Section, Granted));
        Cluster.Replace(options.ClusterTokenSetting.Define(Section, Granted));
        if (HasClusterToken)
        {
            ReplaceLinkTokens(options.ClusterToken);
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
