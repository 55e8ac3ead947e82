using DaprDynamo.Client;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Portal.Live.Rights;

/// <summary>Decides the portal's <see cref="KeyScope"/>, and follows changes of its token's rights. Calls must not overlap.</summary>
internal sealed class ScopeTracker(PortalTokens tokens, RightsReader nodes, RightsFile file, LiveCluster cluster) : HostedLifecycleService
{
    // The fingerprint of the token whose rights the scope describes; null if none are known.
    private string? _fingerprint;

    /// <summary>Sets the scope before the portal serves its first request. A portal without a token is no team's portal.</summary>
    public override async Task StartingAsync(CancellationToken cancellationToken)
    {
        var saved = await file.ReadAsync(cancellationToken);
        var fingerprint = TokenFingerprint.Of(tokens.ApiToken);
        var readsAllKeys = saved?.Fingerprint == fingerprint ? saved.ReadsAllKeys : tokens.ApiToken.Length == 0;
        _fingerprint = readsAllKeys ? fingerprint : null;
        Apply(readsAllKeys ? KeyScope.All : KeyScope.Unknown);
    }

    /// <summary>Updates the scope. If the node does not respond, the token keeps the rights that it was last known to have.</summary>
    /// <param name="node">A node that has just responded.</param>
    /// <param name="hasClients">Whether that node has named clients.</param>
    internal async Task RefreshAsync(NodeAddress node, bool hasClients, CancellationToken cancellationToken)
    {
        var token = tokens.ApiToken;
        var fingerprint = TokenFingerprint.Of(token);

        // A node without clients may only have lost them, through a broken file or a revocation, so it proves nothing about a token.
        var mayBeLimited = hasClients || token.Length > 0;
        var scope = mayBeLimited ? await nodes.ReadAsync(node, token, cancellationToken) : KeyScope.All;
        if (scope is null)
        {
            Apply(fingerprint == _fingerprint ? cluster.Current.Scope : KeyScope.Unknown);
            return;
        }

        _fingerprint = fingerprint;
        Apply(scope);
        await file.WriteAsync(new(fingerprint, scope.IsAll), cancellationToken);
    }

    private void Apply(KeyScope scope)
    {
        if (!scope.Equals(cluster.Current.Scope))
        {
            cluster.Update(snapshot => snapshot with { Scope = scope });
        }
    }
}
