using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Clients;

/// <summary>The comma-separated addresses of one cluster, as the option, the environment and the settings file give them.</summary>
internal static class AddressList
{
    private const string SchemeSeparator = "://";

    /// <summary>Returns the distinct addresses in their order. The default scheme is http.</summary>
    /// <exception cref="ToolException">An entry is empty, or is not an HTTP or HTTPS address.</exception>
    internal static IReadOnlyList<Uri> Parse(string text) => TryParse(text) ?? throw new ToolException(
        $"'{text}' is not a valid address. Use a URL such as http://10.0.0.1:5081, or several with commas between them.",
        ExitCodes.BadArguments);

    /// <returns>Null if an entry is invalid.</returns>
    internal static IReadOnlyList<Uri>? TryParse(string text)
    {
        var addresses = Split(text).ConvertAll(TryParseOne);
        return addresses.Contains(null) ? null : [.. addresses.OfType<Uri>().Distinct()];
    }

    internal static string Format(params IEnumerable<Uri> addresses) =>
        string.Join(',', addresses.Select(static address => address.ToString().TrimEnd('/')));

    /// <summary>
    /// A comma in a path separates only if a scheme follows it. Otherwise the rest of a path that an earlier release saved would become a
    /// host, and receive the saved tokens.
    /// </summary>
    private static List<string> Split(string text)
    {
        List<string> entries = [];
        foreach (var part in text.Split(','))
        {
            var isInPath = entries is [.., var last] && TryParseOne(last) is { AbsolutePath: not "/" };
            if (isInPath && !part.Contains(SchemeSeparator, StringComparison.Ordinal))
            {
                entries[^1] += $",{part}";
            }
            else
            {
                entries.Add(part);
            }
        }

        return entries;
    }

    private static Uri? TryParseOne(string entry)
    {
        var url = entry.Contains(SchemeSeparator, StringComparison.Ordinal) ? entry.Trim() : $"http://{entry.Trim()}";
        return Uri.TryCreate(url, UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", Host.Length: > 0 }
            ? address
            : null;
    }
}
