using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// The tokens that a host accepts for one purpose. They are looked up by their SHA-256 hash, so a lookup takes the same time for any number
/// of tokens, and that time reveals nothing about them. One thread may call <see cref="Replace"/> while others read.
/// </summary>
/// <param name="keepsRights">Whether a token's new grant (the second argument) permits all that its old one has opened.</param>
public sealed class TokenSet<TGrant>(Func<TGrant, TGrant, bool> keepsRights)
    where TGrant : class
{
    private const string BearerScheme = "Bearer ";
    private const int MaxStackSizeBytes = 512;

    private volatile Snapshot _snapshot = new([], FrozenDictionary<Digest, AcceptedToken<TGrant>>.Empty);

    /// <summary>Creates a set in which any change of a token's grant revokes what the token has opened.</summary>
    public TokenSet()
        : this(EqualityComparer<TGrant>.Default.Equals)
    {
    }

    /// <summary>The tokens, in the order of their definitions.</summary>
    public IReadOnlyList<AcceptedToken<TGrant>> All => _snapshot.All;

    /// <summary>Returns the token with the given value; null if it is not accepted.</summary>
    public AcceptedToken<TGrant>? Find(ReadOnlySpan<char> secret) => _snapshot.ByDigest.GetValueOrDefault(Digest.Of(secret));

    /// <summary>Returns the token whose value has the given SHA-256 hash; null if it is not accepted.</summary>
    public AcceptedToken<TGrant>? FindByHash(ReadOnlySpan<byte> hash) => _snapshot.ByDigest.GetValueOrDefault(Digest.FromHash(hash));

    /// <summary>Returns the token in an <c>Authorization</c> header; null if it has none that is accepted.</summary>
    public AcceptedToken<TGrant>? FindBearer(string? authorization) =>
        authorization.AsSpan().StartsWith(BearerScheme, StringComparison.OrdinalIgnoreCase)
            ? Find(authorization.AsSpan(BearerScheme.Length).Trim())
            : null;

    /// <summary>Accepts exactly the given tokens from now on. Of two definitions of one value, the first applies.</summary>
    public void Replace(IEnumerable<TokenDefinition<TGrant>> definitions)
    {
        var previous = _snapshot;
        var tokens = definitions.Where(static each => each.Secret.Length > 0).DistinctBy(static each => each.Secret, StringComparer.Ordinal)
            .Select(definition => Adopt(definition, previous)).ToList();
        _snapshot = new([.. tokens.Select(static each => each.Value)], tokens.ToFrozenDictionary());
        foreach (var revoked in previous.All.Except(All))
        {
            revoked.Revoke();
        }
    }

    /// <summary>Reports when each token was last used.</summary>
    public IEnumerable<TokenUsage> ReadUsage() => All.Select(static token => token.ReadUsage());

    private KeyValuePair<Digest, AcceptedToken<TGrant>> Adopt(TokenDefinition<TGrant> definition, Snapshot previous)
    {
        var digest = Digest.Of(definition.Secret);
        if (previous.ByDigest.GetValueOrDefault(digest) is not { } existing || !keepsRights(existing.Grant, definition.Grant))
        {
            return new(digest, new(definition));
        }

        existing.Redefine(definition);
        return new(digest, existing);
    }

    private sealed record Snapshot(IReadOnlyList<AcceptedToken<TGrant>> All, FrozenDictionary<Digest, AcceptedToken<TGrant>> ByDigest);

    private readonly record struct Digest(UInt128 High, UInt128 Low)
    {
        internal static Digest Of(ReadOnlySpan<char> secret)
        {
            var sizeBytes = Encoding.UTF8.GetByteCount(secret);
            var utf8 = sizeBytes <= MaxStackSizeBytes ? stackalloc byte[sizeBytes] : new byte[sizeBytes];
            Encoding.UTF8.GetBytes(secret, utf8);
            Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
            SHA256.HashData(utf8, hash);
            return FromHash(hash);
        }

        internal static Digest FromHash(ReadOnlySpan<byte> hash) =>
            new(BinaryPrimitives.ReadUInt128BigEndian(hash), BinaryPrimitives.ReadUInt128BigEndian(hash[16..]));
    }
}
