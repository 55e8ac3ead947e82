using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Guards lists with a delimiter. Nodes before release 0.4.0 ignore the parameter and return every key, and the portal's callers cannot
/// choose the node.
/// </summary>
internal static class FolderLists
{
    /// <summary>Returns whether a request to the key API asks for folders.</summary>
    internal static bool IsRequested(HttpRequestMessage request, KeyTarget target) =>
        target.Key is null
        && request.Method == HttpMethod.Get
        && QueryHelpers.ParseQuery(request.RequestUri!.Query).GetValueOrDefault(KeyApi.DelimiterParameter) is [{ Length: > 0 }];

    /// <summary>Returns a node's response or, if the node has ignored the delimiter, a rejection.</summary>
    internal static async Task<HttpResponseMessage> RejectIfIgnoredAsync(
        Task<HttpResponseMessage> sending, CancellationToken cancellationToken)
    {
        var response = await sending;
        if (response.StatusCode != HttpStatusCode.OK || response.Content.Headers.ContentType?.MediaType != "application/json")
        {
            return response;
        }

        var isHonored = false;
        try
        {
            isHonored = HasPrefixes(await response.Content.ReadAsByteArrayAsync(cancellationToken));
            return isHonored ? response : Problem.DelimiterNotSupported.ToResponse();
        }
        finally
        {
            if (!isHonored)
            {
                response.Dispose();
            }
        }
    }

    private static bool HasPrefixes(byte[] page)
    {
        try
        {
            using var json = JsonDocument.Parse(page, ApiJson.DocumentOptions);
            return json.RootElement.ValueKind == JsonValueKind.Object && json.RootElement.TryGetProperty("prefixes", out _);
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
