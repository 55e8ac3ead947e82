using System.Globalization;
using System.Net;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.TestKit.Fakes;

/// <summary>The read with which a client learns the cluster time before its first write. Fakes leave it out of their scripts.</summary>
public static class ClusterTimeProbe
{
    public static bool Matches(HttpRequestMessage request) => request.Method == HttpMethod.Get
        && request.RequestUri!.Query.Split('?', '&').Contains("quorum=1")
        && request.Headers.IfNoneMatch.ToString() == "*"
        && request.Headers.Contains(KeyApi.ClusterTimeHeader);

    /// <summary>Creates the response of a node for a missing key.</summary>
    public static HttpResponseMessage CreateResponse()
    {
        var response = ScriptedNodes.Problem((int)HttpStatusCode.NotFound, ProblemTypes.NotFound);
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        response.Headers.Add(KeyApi.ClusterTimeHeader, nowMs.ToString(CultureInfo.InvariantCulture));
        return response;
    }
}
