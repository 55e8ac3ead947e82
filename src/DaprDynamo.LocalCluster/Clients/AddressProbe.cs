using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Admin;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.LocalCluster.Clients;

/// <summary>Finds out which cluster an address leads to, with requests that change nothing and need only the command's token.</summary>
/// <param name="token">The token of <paramref name="api"/>; null to send none.</param>
internal sealed class AddressProbe(HttpClient http, ClusterApi api, string? token)
{
    private const string MembersPath = "/admin/members";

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
            var isPortal = api == ClusterApi.Keys && response.StatusCode == HttpStatusCode.NotFound;
            return isPortal ? await ProbePortalAsync(address, deadline) : result;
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
        return Without(
            address,
            isFromProxy ? AddressState.Unresponsive : AddressState.Unidentified,
            $"responded with {(int)response.StatusCode}. {error?.Summary.Detail}".TrimEnd());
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
        return node with { NodeId = members?.Members.FirstOrDefault(static member => member.IsSelf)?.NodeId };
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
