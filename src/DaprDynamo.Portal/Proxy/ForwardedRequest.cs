using System.Net.Http.Headers;
using DaprDynamo.Client.Http;
using DaprDynamo.HttpApi.Guard;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// A client's request that the proxy has buffered in memory. The proxy may send it to several nodes concurrently, so it creates a separate
/// <see cref="HttpRequestMessage"/> for each attempt.
/// </summary>
internal sealed class ForwardedRequest(HttpRequestMessage original, bool isStream, byte[]? body)
{
    /// <summary>
    /// Buffers the request's body, so that it can be forwarded with a <c>Content-Length</c>. A Dapr sidecar silently truncates a chunked
    /// body that is too long.
    /// </summary>
    internal static async Task<ForwardedRequest> ReadAsync(
        HttpRequestMessage request, RequestDescription description, CancellationToken cancellationToken)
    {
        if (request.Content is { } content)
        {
            return new ForwardedRequest(request, description.IsStream, await content.ReadAsByteArrayAsync(cancellationToken));
        }

        // Give a write without a body an empty one. .NET automatically resends a request without a body if a pooled connection closes
        // before the response, which could apply the write twice.
        return new ForwardedRequest(request, description.IsStream, description.IsRepeatableRead ? null : []);
    }

    /// <summary>Creates the message for one attempt.</summary>
    internal HttpRequestMessage CreateMessage(Uri address)
    {
        var message = new HttpRequestMessage(original.Method, address)
        {
            Version = original.Version,
            VersionPolicy = original.VersionPolicy,
        };
        Copy(original.Headers, message.Headers);
        if (body is not null)
        {
            message.Content = new ByteArrayContent(body);
            Copy(original.Content?.Headers, message.Content.Headers);
        }

        if (isStream)
        {
            message.Headers.Remove(HeaderNames.Accept);
            message.Headers.TryAddWithoutValidation(HeaderNames.Accept, NodeRequests.StreamAcceptHeaderValue);
        }

        return message;
    }

    private static void Copy(HttpHeaders? source, HttpHeaders destination)
    {
        if (source is null)
        {
            return;
        }

        foreach (var (name, values) in source.NonValidated)
        {
            destination.TryAddWithoutValidation(name, values);
        }
    }
}
