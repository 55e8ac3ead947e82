namespace DaprDynamo.StandInSidecar;

/// <summary>Rewrites an invocation's path as daprd does: it is percent-decoded, normalized and encoded again.</summary>
internal static class InvokedPath
{
    /// <summary>Returns the path and query string that the target application receives.</summary>
    /// <param name="rawMethod">The part of the path after <c>/method/</c>, as the client sent it.</param>
    /// <param name="query">The query string including its question mark, or an empty string.</param>
    internal static string Of(string rawMethod, string query)
    {
        var decoded = Uri.UnescapeDataString(rawMethod);

        // Like daprd, split the path after decoding it: '#' starts a fragment and '?' starts a query string, even if the client had escaped
        // them.
        var fragment = decoded.IndexOf('#', StringComparison.Ordinal);
        decoded = fragment >= 0 ? decoded[..fragment] : decoded;
        var queryStart = decoded.IndexOf('?', StringComparison.Ordinal);
        if (queryStart >= 0)
        {
            query = decoded[queryStart..] + (query.Length > 0 ? "&" + query[1..] : "");
            decoded = decoded[..queryStart];
        }

        return Clean(decoded) + query;
    }

    private static string Clean(string path)
    {
        var segments = new List<string>();
        foreach (var segment in path.Split('/'))
        {
            if (segment == "..")
            {
                segments.RemoveRange(Math.Max(0, segments.Count - 1), Math.Min(1, segments.Count));
            }
            else if (segment is not ("" or "."))
            {
                segments.Add(Uri.EscapeDataString(segment));
            }
        }

        return "/" + string.Join('/', segments);
    }
}
