namespace DaprDynamo.Transport.Links;

/// <summary>The identity and credentials that a node uses in the handshake.</summary>
/// <param name="Cluster">The cluster's name, partition count and replication factor, such as <c>name/Q256/N3</c>.</param>
/// <param name="ReadTokens">Returns the current cluster tokens. Null, or a null result, means that peers are not authenticated.</param>
public sealed record LinkIdentity(string NodeId, string Cluster, Func<LinkTokens?>? ReadTokens)
{
    /// <summary>A random number that distinguishes this process from others with its node ID; 0 for none.</summary>
    public ulong ProcessId { get; init; }
}

/// <summary>A node's cluster tokens at one moment. They differ from each other only while the token is rotated.</summary>
/// <param name="Own">The token with which the node opens links.</param>
/// <param name="Accepted">The tokens with which peers may open links, including <paramref name="Own"/>.</param>
/// <param name="OwnReplaced">
/// Is cancelled when the node starts to use another token. Its links then reconnect without failing a request, so that none is left to
/// close when the peers revoke the old token.
/// </param>
public sealed record LinkTokens(string Own, IReadOnlyList<LinkToken> Accepted, CancellationToken OwnReplaced);

/// <summary>A token with which peers may open links.</summary>
/// <param name="Secret">The value.</param>
/// <param name="BeginUse">Records that the peer with the given ID has a link with this token, until the result is disposed.</param>
/// <param name="Revoked">Is cancelled when the token is no longer accepted, which closes those links.</param>
public sealed record LinkToken(string Secret, Func<string, IDisposable?> BeginUse, CancellationToken Revoked);
