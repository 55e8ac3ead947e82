using System.Net;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Admin;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.ServiceDefaults.Health;

namespace DaprDynamo.Tool.Clients;

/// <summary>Finds out which cluster an address leads to, with requests that change nothing and need only the command's token.</summary>
/// <param name="token">The token of <paramref name="api"/>; null to send none.</param>
internal sealed class AddressProbe(HttpClient http, ClusterApi api, string? token)
{
    private const string MembersPath = "/admin/members";
    private const string ReadyPath = $"{HealthExtensions.ReadyPath}?{HealthExtensions.Majority}=true";

    // The portal does not serve /nodes, and states the cluster ID only in such a listing.
    private const string ListingPath = $"{KeyApi.Path}?{KeyApi.LimitParameter}=1&{KeyApi.AllReplicasParameter}=true";

    /// <param name="address">The address of a node or a portal.</param>
    /// <param name="deadline">Ends the wait for a response. The method then returns what is known, and does not throw.</param>
    internal async Task<ProbedAddress> ProbeAsync(Uri address, CancellationToken deadline)
    {
        var result = Without(address, AddressState.Unresponsive, "did not respond in time.");
        try
        {
            var path = api == ClusterApi.Admin ? MembersPath : KeyApi.NodesPath;
            using var response = await GetAsync(address, path, clusterId: null, deadline);
            result = await InterpretAsync(address, response, deadline);
            return (api, response.StatusCode) switch
            {
                (ClusterApi.Keys, HttpStatusCode.NotFound) => await ProbePortalAsync(address, deadline),
                (ClusterApi.Keys, HttpStatusCode.OK) => await CheckReadinessAsync(result, deadline),
                _ => result,
            };
        }
        catch (OperationCanceledException)
        {
            return result;
        }
        catch (HttpRequestException failure)
        {
            return Without(address, AddressState.Unresponsive, $"cannot be reached: {failure.GetBaseException().Message.TrimEnd('.')}.");
        }
        catch (JsonException)
        {
            return Without(address, AddressState.Unresponsive, "sent an invalid response.");
        }
    }

    /// <summary>Sends a request that names a cluster. A node of another one rejects it, even before it checks the token.</summary>
    /// <returns>False also if there is no response before the deadline.</returns>
    internal async Task<bool> IsInOtherClusterAsync(Uri address, string clusterId, CancellationToken deadline)
    {
        try
        {
            using var response = await GetAsync(address, api == ClusterApi.Admin ? MembersPath : ListingPath, clusterId, deadline);
            return ClusterGuard.IsWrongClusterRejection(response);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    private static ProbedAddress Without(Uri address, AddressState state, string predicate) =>
        new(address, state) { Obstacle = $"{AddressList.Format(address)} {predicate}" };

    private static ProbedAddress Identify(Uri address, string? clusterId, AddressState state) => clusterId is null
        ? Without(address, AddressState.Unidentified, "belongs to no cluster yet.")
        : new(address, state) { ClusterId = clusterId };

    private static async Task<ProbedAddress> DescribeErrorAsync(Uri address, HttpResponseMessage response, CancellationToken deadline)
    {
        var error = ErrorBody.Parse(await response.Content.ReadAsByteArrayAsync(deadline));
        var isFromProxy = response.StatusCode >= HttpStatusCode.InternalServerError && error?.ProblemType is null;
        var result = Without(
            address,
            isFromProxy ? AddressState.Unresponsive : AddressState.Unidentified,
            $"responded with {(int)response.StatusCode}. {error?.Summary.Detail}".TrimEnd());
        return result with { IsOutOfService = error?.ProblemType == ProblemTypes.NotServing };
    }

    private async Task<ProbedAddress> InterpretAsync(Uri address, HttpResponseMessage response, CancellationToken deadline)
    {
        if (!response.IsSuccessStatusCode)
        {
            return await DescribeErrorAsync(address, response, deadline);
        }

        if (api == ClusterApi.Keys)
        {
            var identity = await response.Content.ReadFromJsonAsync(ResponseJson.Default.ClusterIdentity, deadline);
            return Identify(address, identity?.Formation, AddressState.Serving);
        }

        var members = await response.Content.ReadFromJsonAsync<MembersResponse>(AdminJson.Options, deadline);
        var node = Identify(address, members?.Formation, members?.Trouble is null ? AddressState.Serving : AddressState.InCluster);
        return node with
        {
            NodeId = members?.Members.FirstOrDefault(static member => member.IsSelf)?.NodeId,
            IsOutOfService = members?.Trouble is not null,
            Obstacle = members?.Trouble is { } trouble ? $"{AddressList.Format(address)} is not serving. {trouble}" : node.Obstacle,
        };
    }

    private async Task<ProbedAddress> CheckReadinessAsync(ProbedAddress node, CancellationToken deadline)
    {
        using var response = await GetAsync(node.Uri, ReadyPath, clusterId: null, deadline);
        return node.State == AddressState.Serving && response.StatusCode == HttpStatusCode.ServiceUnavailable
            ? Without(node.Uri, AddressState.NotReady, "is not ready, or reaches no majority.") with { ClusterId = node.ClusterId }
            : node;
    }

    private async Task<ProbedAddress> ProbePortalAsync(Uri address, CancellationToken deadline)
    {
        using var response = await GetAsync(address, ListingPath, clusterId: null, deadline);
        if (!response.IsSuccessStatusCode)
        {
            return await DescribeErrorAsync(address, response, deadline);
        }

        var page = await response.Content.ReadFromJsonAsync<KeyNamePageResponse>(ApiJson.Options, deadline);
        return Identify(address, page?.Coverage?.ClusterId, AddressState.InCluster);
    }

    private async Task<HttpResponseMessage> GetAsync(Uri address, string path, string? clusterId, CancellationToken deadline)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, address.AppendPath(path));
        request.AddClientHeaders(token);
        ClusterGuard.AddClusterId(request, new NodeAddress(address.Authority, address) { ClusterId = clusterId });
        return await http.SendAsync(request, deadline);
    }
}
