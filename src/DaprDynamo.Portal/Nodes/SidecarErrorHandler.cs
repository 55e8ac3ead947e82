using System.Globalization;
using System.Net;
using System.Text.Json;
using DaprDynamo.Client;

namespace DaprDynamo.Portal.Nodes;

/// <summary>
/// Turns a sidecar's own error response into an exception that quotes Dapr. Otherwise the portal blames the node ("node-1 answered 500")
/// when the cause is Consul, an access rule or the sidecar's token. It also reports a sidecar that is down as such.
/// </summary>
internal sealed class SidecarErrorHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const int MaxBodyBytes = 64 * 1024;
    private const int MaxQuotedErrorLength = 500;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // Read the app ID before sending, because the inner handler replaces the URL's host with the sidecar's.
        var appId = request.RequestUri!.Host;
        var response = await SendToSidecarAsync(request, appId, cancellationToken);
        if (response.IsSuccessStatusCode || response.Content.Headers.ContentType?.MediaType is not ("application/json" or "text/plain"))
        {
            return response;
        }

        try
        {
            await response.Content.LoadIntoBufferAsync(MaxBodyBytes, cancellationToken);
            var explanation = ExplanationOf(response.StatusCode, await response.Content.ReadAsStringAsync(cancellationToken));
            return explanation is null ? response : throw new DaprDynamoUnavailableException(
                string.Create(CultureInfo.InvariantCulture, $"Dapr could not call {appId} ({(int)response.StatusCode}): {explanation}"),
                response.StatusCode);
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private async Task<HttpResponseMessage> SendToSidecarAsync(
        HttpRequestMessage request, string appId, CancellationToken cancellationToken)
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.ConnectionError)
        {
            // Omit the inner exception, because the portal takes a refused connection as proof that the node's process has ended.
            throw new DaprDynamoUnavailableException(
                $"The portal cannot connect to its own Dapr sidecar, so it cannot call {appId}. Check that the sidecar is running.");
        }
    }

    /// <summary>Extracts the explanation from a Dapr sidecar's error response.</summary>
    /// <returns>Dapr's message, or null if the response is not one of Dapr's errors.</returns>
    private static string? ExplanationOf(HttpStatusCode status, string body)
    {
        if (status == HttpStatusCode.Unauthorized && body.Trim() == "invalid api token")
        {
            return "invalid api token. Give the portal and its sidecar the same DAPR_API_TOKEN.";
        }

        try
        {
            return JsonSerializer.Deserialize<DaprError>(body, JsonSerializerOptions.Web) is { ErrorCode: not null, Message: { } message }
                ? message[..Math.Min(message.Length, MaxQuotedErrorLength)]
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record DaprError(string? ErrorCode, string? Message);
}
