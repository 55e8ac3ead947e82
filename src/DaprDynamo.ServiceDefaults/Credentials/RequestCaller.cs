using System.Net;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// Names the caller of a request: the name that a portal passed on, else the Dapr app ID, else the user agent and address, such as
/// <c>curl/8.5.0 at 10.0.0.7</c>. A caller can choose these, so they are a label for operators and never proof of identity. The name of an
/// authenticated client precedes them, as in <c>cart: curl/8.5.0 at 10.0.0.7</c>. A name has at most <see cref="MaxLength"/> printable
/// ASCII characters.
/// </summary>
public static class RequestCaller
{
    /// <summary>The request header in which a portal passes the name of the original caller on to a node.</summary>
    public const string HeaderName = "X-Dynamo-Caller";

    /// <summary>The maximum length of a caller's name, in characters.</summary>
    public const int MaxLength = 128;

    private const string DaprAppIdHeaderName = "dapr-caller-app-id";
    private const string AddressSeparator = " at ";

    // This length leaves space for the separator and the longest IPv6 address.
    private const int MaxUserAgentLength = 64;

    /// <summary>Returns the caller's name.</summary>
    public static string Describe(HttpContext context)
    {
        Span<char> buffer = stackalloc char[MaxLength];
        return new string(buffer[..Write(context, buffer)]);
    }

    /// <summary>Returns the caller's name without the name of its authenticated client, which a node adds itself.</summary>
    public static string DescribeForNode(HttpContext context)
    {
        Span<char> buffer = stackalloc char[MaxLength];
        return new string(buffer[..WriteLabel(context, buffer)]);
    }

    private static int Write(HttpContext context, Span<char> destination)
    {
        if (context.Features.Get<NamedClient>() is not { } client)
        {
            return WriteLabel(context, destination);
        }

        var length = CopyPrintable(client.Name, destination);
        length += CopyPrintable(": ", destination[length..]);
        return length + WriteLabel(context, destination[length..]);
    }

    private static int WriteLabel(HttpContext context, Span<char> destination)
    {
        var headers = context.Request.Headers;
        if ((FirstValue(headers[HeaderName]) ?? FirstValue(headers[DaprAppIdHeaderName])) is { } name)
        {
            return CopyPrintable(name, destination);
        }

        var length = WriteProgram(headers, destination[..Math.Min(MaxUserAgentLength, destination.Length)]);
        if (context.Connection.RemoteIpAddress is not { } address)
        {
            return length;
        }

        length += CopyPrintable(AddressSeparator, destination[length..]);
        return length + CopyPrintable(TextOf(address), destination[length..]);
    }

    private static int WriteProgram(IHeaderDictionary headers, Span<char> destination)
    {
        if (FirstValue(headers.UserAgent) is { } userAgent)
        {
            return CopyPrintable(userAgent, destination);
        }

        // The typed client leaves User-Agent to the application's HttpClient, but always sends its version.
        if (FirstValue(headers[ClientVersion.HeaderName]) is not { } version)
        {
            return CopyPrintable("unknown client", destination);
        }

        var length = CopyPrintable("DaprDynamo.Client/", destination);
        return length + CopyPrintable(version, destination[length..]);
    }

    private static string? FirstValue(StringValues header) =>
        header is [{ Length: > 0 } first, ..] ? first : null;

    private static int CopyPrintable(ReadOnlySpan<char> text, Span<char> destination)
    {
        var length = Math.Min(text.Length, destination.Length);
        for (var i = 0; i < length; i++)
        {
            destination[i] = char.IsBetween(text[i], ' ', '~') ? text[i] : '?';
        }

        return length;
    }

    private static ReadOnlySpan<char> TextOf(IPAddress address)
    {
        // An address caches its text, and all requests of a connection share one instance, so it is formatted once per connection.
        var text = address.ToString();

        // A dual-stack socket reports an IPv4 client as ::ffff:10.0.0.7. Show the address as the operator knows it.
        const string MappedPrefix = "::ffff:";
        return address.IsIPv4MappedToIPv6 && text.StartsWith(MappedPrefix, StringComparison.Ordinal)
            ? text.AsSpan(MappedPrefix.Length)
            : text;
    }
}
