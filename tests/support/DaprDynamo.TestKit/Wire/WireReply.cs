using System.Text;

namespace DaprDynamo.TestKit.Wire;

/// <summary>A raw HTTP/1.1 response.</summary>
/// <param name="Head">Status line and headers, as bytes.</param>
/// <param name="Body">The body, with any chunked encoding removed.</param>
public sealed record WireReply(int Status, ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Body)
{
    /// <summary>The body as text.</summary>
    public string Text => Encoding.UTF8.GetString(Body.Span);

    /// <summary>Returns a header's value; null if the header is missing.</summary>
    public string? Header(string name)
    {
        foreach (var line in Encoding.Latin1.GetString(Head.Span).Split("\r\n").Skip(1))
        {
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0 && line.AsSpan(0, colon).Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return line[(colon + 1)..].Trim();
            }
        }

        return null;
    }
}
