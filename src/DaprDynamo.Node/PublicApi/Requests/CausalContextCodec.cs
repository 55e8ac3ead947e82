using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Encodes causal contexts (vector clocks) as the opaque <c>clock</c> strings of the API, and decodes them. Each string is signed with a
/// key that every member derives from the cluster's name, ID and shared secret. Any node can therefore verify any clock locally, and a
/// client cannot forge a clock that claims writes that never happened.
/// </summary>
internal sealed class CausalContextCodec(NodeOptions options, NodeTokens tokens, RunningNode running)
{
    private Signers? _signers;

    /// <summary>
    /// Encodes the versions of a key that a client has seen (its causal context) as the opaque <c>clock</c> string of the public API.
    /// </summary>
    internal string Encode(Key key, VersionVector seen) =>
        (GetSigners() ?? throw new InvalidOperationException(
            "The node has not joined a cluster yet, so it cannot return a key's clock."))[0].Codec.Encode(key, seen);

    /// <summary>Verifies and decodes a client's clock token.</summary>
    /// <returns>The problem; null if the clock is valid.</returns>
    internal Problem? Decode(Key key, string? clock, out VersionVector seen)
    {
        seen = VersionVector.Empty;
        if (GetSigners() is not { } signers)
        {
            return Problem.NotServing(running.Node.NotServingReason);
        }

        foreach (var (token, codec) in signers)
        {
            if (codec.TryDecode(key, clock, out var read))
            {
                token?.RecordUse("a client's vector clock", static caller => caller);
                seen = read;
                return null;
            }
        }

        return Problem.BadClock;
    }

    /// <summary>Returns a codec for each accepted cluster token, starting with the node's own; null until the node has joined.</summary>
    private Signer[]? GetSigners()
    {
        if (running.Node.ClusterId is not { } clusterId)
        {
            return null;
        }

        var accepted = tokens.Cluster.All;
        var cached = _signers;
        if (cached?.ClusterId != clusterId || !ReferenceEquals(cached.Tokens, accepted))
        {
            cached = new(clusterId, accepted, CreateSigners(clusterId, accepted));
            _signers = cached;
        }

        return cached.All;
    }

    private Signer[] CreateSigners(string clusterId, IReadOnlyList<AcceptedToken<object>> accepted) =>
        [.. accepted.DefaultIfEmpty().Select(token => new Signer(token, new(options.ClusterName, clusterId, token?.Secret ?? "")))];

    private readonly record struct Signer(AcceptedToken<object>? Token, ContextTokens Codec);

    private sealed record Signers(string ClusterId, IReadOnlyList<AcceptedToken<object>> Tokens, Signer[] All);
}
