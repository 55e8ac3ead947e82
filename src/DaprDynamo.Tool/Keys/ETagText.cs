using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace DaprDynamo.Tool.Keys;

/// <summary>Converts between ETags and their form on the command line, where a shell removes the quotation marks.</summary>
internal static partial class ETagText
{
    /// <summary>The <c>If-Match</c> value that matches any existing value.</summary>
    internal static string Any => EntityTagHeaderValue.Any.Tag;

    // Matches an ETag with or without quotation marks. A weak-validator prefix ("W/") is accepted and dropped, because it would make
    // If-Match fail. The store issues only strong ETags, so the prefix can only come from a compressing proxy.
    [GeneratedRegex("""^(W/)?(?<quote>"?)(?<tag>[!#-~-[\\]]+)\k<quote>\z""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Syntax { get; }

    /// <summary>Converts a quoted or unquoted ETag to the value of an <c>If-Match</c> header; null if it is malformed.</summary>
    internal static string? Parse(string text)
    {
        if (text == Any)
        {
            return Any;
        }

        var match = Syntax.Match(text.Trim());
        return match.Success ? $"\"{match.Groups["tag"].Value}\"" : null;
    }

    /// <summary>Returns an ETag without its quotation marks, so that the user can paste it into a command.</summary>
    internal static string? FormatUnquoted(string? etag) => Parse(etag ?? "")?.Trim('"');

    /// <summary>Returns whether a key's ETag meets a condition that <see cref="Parse"/> returned.</summary>
    internal static bool Matches(string condition, string? etag) => condition == Any || condition == Parse(etag ?? "");
}
