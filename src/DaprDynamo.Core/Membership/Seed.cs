using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>A node that may know the cluster.</summary>
/// <param name="Name">What the transport and the log call it: its node id, where that is known.</param>
/// <param name="Address">Where it is reached; through Dapr the app id stands for the host.</param>
public sealed record Seed(string Name, Uri Address)
{
    /// <summary>Whether it is one of several nodes found behind a name: known to be there, so that no cluster is created before it has answered.</summary>
    public bool MustAnswer { get; init; }

    /// <summary>
    /// Reads a seed as an operator writes it: <c>http://host:port</c>, <c>id=http://host:port</c>, or through Dapr just the app id. A
    /// settings file may hold null.
    /// </summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out Seed? seed)
    {
        text ??= "";
        if (NodeId.IsValid(text))
        {
            seed = new Seed(text, new UriBuilder(Uri.UriSchemeHttp, text).Uri);
            return true;
        }

        var equals = text.IndexOf('=', StringComparison.Ordinal);
        var isAddress = HostAddress.TryParse(text[(equals + 1)..], out var address);
        var isNamed = equals < 0 || NodeId.IsValid(text[..equals]);
        seed = isAddress && isNamed ? new Seed(equals < 0 ? address!.Authority : text[..equals], address!) : null;
        return seed is not null;
    }

    /// <summary>What is wrong with a list of seeds, a sentence each.</summary>
    /// <param name="seeds">The list.</param>
    /// <param name="throughDapr">Whether the nodes reach each other by their app ids, or by addresses.</param>
    public static IEnumerable<string> ProblemsOf(IReadOnlyList<string> seeds, bool throughDapr)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var text in seeds)
        {
            if (!TryParse(text, out var seed) || NodeId.IsValid(text) != throughDapr)
            {
                yield return throughDapr
                    ? $"'{HostAddress.Shown(text)}' is not an app ID: with Dapr, seeds are node IDs"
                    : $"'{HostAddress.Shown(text)}' is not of the form http://host:port or id=http://host:port";
            }
            else if (!names.Add(seed.Name))
            {
                yield return $"'{seed.Name}' is listed twice";
            }
        }
    }
}
