using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>A node that a starting node contacts to discover the cluster.</summary>
/// <param name="Name">The name used by the transport and in logs: the node ID if it is known, otherwise the host and port.</param>
/// <param name="Address">The seed's address. With Dapr, the host is the app ID.</param>
public sealed record Seed(string Name, Uri Address)
{
    /// <summary>
    /// Whether this seed must respond before the starting node may create a new cluster. True if the seed is one of several addresses that
    /// a DNS name resolved to, because such a node is known to exist and may already belong to a cluster.
    /// </summary>
    public bool MustRespondBeforeBootstrap { get; init; }

    /// <summary>The name of the entry in the seed list. All addresses of a DNS name share it.</summary>
    public string ListedName => ListedNameOf(Name);

    /// <summary>Removes the resolved address from a seed's name, such as <c>nodes:5081 (10.0.0.1)</c>.</summary>
    public static string ListedNameOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.Split(' ')[0];
    }

    /// <summary>Parses a configured seed: <c>http://host:port</c>, <c>id=http://host:port</c>, or with Dapr only the app ID.</summary>
    /// <returns>False if the text has none of these forms or is null, which a list in a settings file may contain.</returns>
    public static bool TryParse(string? text, [NotNullWhen(true)] out Seed? seed)
    {
        text ??= "";
        if (NodeId.IsValid(text))
        {
            seed = new Seed(text, new UriBuilder(Uri.UriSchemeHttp, text).Uri);
            return true;
        }

        seed = null;
        var separator = text.IndexOf('=', StringComparison.Ordinal);
        var nodeId = separator < 0 ? null : text[..separator];
        if (nodeId is not null && !NodeId.IsValid(nodeId))
        {
            return false;
        }

        if (!HostAddress.TryParse(text[(separator + 1)..], out var address))
        {
            return false;
        }

        seed = new Seed(nodeId ?? address.Authority, address);
        return true;
    }

    /// <summary>Validates a list of seeds and returns one error message for each invalid or duplicate entry.</summary>
    /// <param name="seeds">The configured seeds.</param>
    /// <param name="throughDapr">True if nodes reach each other by Dapr app ID; false if they use addresses.</param>
    public static IEnumerable<string> Validate(IReadOnlyList<string> seeds, bool throughDapr)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var text in seeds)
        {
            if (!TryParse(text, out var seed) || NodeId.IsValid(text) != throughDapr)
            {
                yield return throughDapr
                    ? $"'{HostAddress.Redact(text)}' is not an app ID: with Dapr, seeds are node IDs"
                    : $"'{HostAddress.Redact(text)}' is not of the form http://host:port or id=http://host:port";
            }
            else if (!names.Add(seed.Name))
            {
                yield return $"'{seed.Name}' is listed twice";
            }
        }
    }
}
