using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client.Admin;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Live.Rights;

/// <summary>
/// Applies the portal's <see cref="KeyScope"/> to everything that it reads with the cluster token. Unless the scope is all keys, it
/// denies any read that is not listed here. The scope can shrink, so snapshots, the history and the audit log also filter what they return.
/// </summary>
/// <param name="inner">Sends requests to the nodes' admin API.</param>
/// <param name="cluster">Provides the current scope.</param>
internal sealed class ScopedAdminHandler(HttpMessageHandler inner, LiveCluster cluster) : DelegatingHandler(inner)
{
    private static readonly Problem Denial = new(StatusCodes.Status403Forbidden, ProblemTypes.MissingRight, KeyScope.DenialMessage);

    private KeyScope Scope => cluster.Current.Scope;

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A node's address can have a path of its own.
        var address = request.RequestUri!;
        var route = string.Concat(address.Segments.TakeLast(2));
        return route switch
        {
            _ when request.Method != HttpMethod.Get => await base.SendAsync(request, cancellationToken),
            "telemetry/events" => await RestrictAsync<TelemetryResponse>(request, KeyHiding.Restrict, cancellationToken),
            "admin/stats" => await RestrictAsync<StatsResponse>(request, KeyHiding.Restrict, cancellationToken),
            "admin/diagnostics" => await RestrictAsync<DiagnosticsResponse>(request, KeyHiding.Restrict, cancellationToken),
            "admin/lost-records" => await RestrictAsync<LostRecordsResponse>(request, KeyHiding.Restrict, cancellationToken),
            _ when Scope.IsAll => await base.SendAsync(request, cancellationToken),
            "admin/keys" => await ListKeysAsync(request, cancellationToken),
            "admin/replica" when Scope.Allows(ParameterOf(address, "key")) => await base.SendAsync(request, cancellationToken),
            "admin/members" or "admin/ring" or "admin/plan" or "admin/ok-to-stop" or "admin/problems" =>
                await base.SendAsync(request, cancellationToken),
            _ => AsNodeResponse(Denial.ToResponse(), request),
        };
    }

    private static string ParameterOf(Uri address, string name) =>
        QueryHelpers.ParseQuery(address.Query).GetValueOrDefault(name).ToString();

    // Without the cluster ID, the admin client would suspect a node of another cluster.
    private static HttpResponseMessage AsNodeResponse(HttpResponseMessage response, HttpRequestMessage request)
    {
        CopyClusterId(request.Headers, response.Headers);
        return response;
    }

    private static void CopyClusterId(HttpHeaders from, HttpHeaders to)
    {
        if (from.TryGetValues(KeyApi.ClusterIdHeader, out var clusterId))
        {
            to.TryAddWithoutValidation(KeyApi.ClusterIdHeader, clusterId);
        }
    }

    private static async Task<T> ReadAsync<T>(HttpContent body, CancellationToken cancellationToken) =>
        await body.ReadFromJsonAsync<T>(AdminJson.Options, cancellationToken) ?? throw new JsonException();

    private async Task<HttpResponseMessage> RestrictAsync<T>(
        HttpRequestMessage request, Func<KeyScope, T, T> restrict, CancellationToken cancellationToken)
    {
        // Read the scope only when the response arrives, because it may have changed during a long poll.
        var response = await base.SendAsync(request, cancellationToken);
        if (Scope.IsAll || !response.IsSuccessStatusCode)
        {
            return response;
        }

        using var body = response.Content;
        var report = await ReadAsync<T>(body, cancellationToken);
        response.Content = JsonContent.Create(restrict(Scope, report), options: AdminJson.Options);
        return response;
    }

    /// <summary>
    /// Fills a page from the allowed prefixes, one after another. Filtering the node's own pages would give empty ones, whose positions are
    /// other teams' keys.
    /// </summary>
    private async Task<HttpResponseMessage> ListKeysAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var address = request.RequestUri!;
        var after = ParameterOf(address, "after");
        var limit = int.Parse(ParameterOf(address, "limit"), CultureInfo.InvariantCulture);
        var isReversed = ParameterOf(address, "reverse") == "true";
        var direction = isReversed ? "&reverse=true" : "";
        var page = new KeysResponse { Keys = [], MissingPartitions = [], IsReversed = isReversed };
        foreach (var prefix in Scope.Within(ParameterOf(address, "prefix"), after, isReversed))
        {
            if (page.Next is not null || page.Keys.Count == limit)
            {
                page = page with { Next = page.Next ?? page.Keys[^1].Key };
                break;
            }

            var isStarted = after.StartsWith(prefix, StringComparison.Ordinal);
            var range = $"prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(isStarted ? after : "")}";
            var query = string.Create(CultureInfo.InvariantCulture, $"?{range}&limit={limit - page.Keys.Count}{direction}");
            using var partRequest = new HttpRequestMessage(HttpMethod.Get, new Uri(address, query));
            CopyClusterId(request.Headers, partRequest.Headers);
            partRequest.AddClientHeaders(bearerToken: null);
            var response = await base.SendAsync(partRequest, cancellationToken);
            if (!response.IsSuccessStatusCode)
            {
                return response;
            }

            using (response)
            {
                var part = await ReadAsync<KeysResponse>(response.Content, cancellationToken);
                page = part with
                {
                    Keys = [.. page.Keys, .. part.Keys],
                    MissingPartitions = [.. page.MissingPartitions.Union(part.MissingPartitions)],
                };
            }
        }

        return AsNodeResponse(new() { Content = JsonContent.Create(page, options: AdminJson.Options) }, request);
    }
}
