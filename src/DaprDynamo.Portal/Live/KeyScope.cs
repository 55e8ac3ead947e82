using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// The keys that the portal may show: those that <c>Portal:ApiToken</c> may read. The cluster token, with which the portal reads most of
/// its data, sees every key. <see cref="KeyHiding"/> removes the others.
/// </summary>
internal sealed class KeyScope : IEquatable<KeyScope>
{
    internal const string DenialMessage = "The portal's token (Portal:ApiToken) may not read these keys.";

    private readonly string[] _prefixes;

    private KeyScope(string[] prefixes, bool isKnown)
    {
        _prefixes = prefixes;
        IsKnown = isKnown;
    }

    internal static KeyScope All { get; } = new([""], isKnown: true);

    internal static KeyScope None { get; } = new([], isKnown: true);

    /// <summary>The scope until a node has stated the token's rights. Like <see cref="None"/>, it allows no key.</summary>
    internal static KeyScope Unknown { get; } = new([], isKnown: false);

    /// <summary>The prefixes in key order. None starts with another, so their ranges of keys do not overlap.</summary>
    internal IReadOnlyList<string> Prefixes => _prefixes;

    internal bool IsKnown { get; }

    internal bool IsAll => _prefixes is [""];

    public bool Equals(KeyScope? other) => other?.IsKnown == IsKnown && _prefixes.SequenceEqual(other._prefixes);

    public override bool Equals(object? obj) => Equals(obj as KeyScope);

    public override int GetHashCode() => HashCode.Combine(IsKnown, _prefixes.Length);

    internal static KeyScope Of(IEnumerable<string> prefixes)
    {
        List<string> shortest = [];
        foreach (var prefix in prefixes.Order(KeyOrder.Instance))
        {
            if (shortest is not [.., var last] || !prefix.StartsWith(last, StringComparison.Ordinal))
            {
                shortest.Add(prefix);
            }
        }

        return new([.. shortest], isKnown: true);
    }

    /// <summary>
    /// Creates the failure of a read that is not sent. Pages retry their reads, and nodes report repeated denials as a problem.
    /// </summary>
    internal static DaprDynamoException CreateDenial() => new(DenialMessage, HttpStatusCode.Forbidden);

    /// <summary>Whether a key may be shown, which is the same as for every key that starts with it.</summary>
    internal bool Allows(string keyOrPrefix) => Array.Exists(_prefixes, prefix => keyOrPrefix.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns, in a listing's order, the prefixes that cover exactly the allowed keys among those with a given prefix.</summary>
    /// <param name="after">The position of the listing. Prefixes whose keys all precede it are omitted.</param>
    internal IReadOnlyList<string> Within(string prefix, string after = "", bool isReversed = false)
    {
        var covering = Allows(prefix) ? [prefix] : _prefixes.Where(allowed => allowed.StartsWith(prefix, StringComparison.Ordinal));
        return isReversed
            ? [.. covering.Where(allowed => after.Length == 0 || IsAbove(after, allowed)).Reverse()]
            : [.. covering.Where(allowed => after.StartsWith(allowed, StringComparison.Ordinal) || IsAbove(allowed, after))];

        static bool IsAbove(string one, string other) => KeyOrder.Instance.Compare(one, other) > 0;
    }
}
