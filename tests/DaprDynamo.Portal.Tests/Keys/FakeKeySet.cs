using System.Globalization;
using System.Web;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Tests.Components;

namespace DaprDynamo.Portal.Tests.Keys;

/// <summary>A fake key set that responds to <c>/admin/keys</c> requests as a node does.</summary>
internal sealed class FakeKeySet(params string[] names)
{
    internal List<ListedKeyResponse> All { get; } = [.. names.Select(name => Of(name))];

    internal static ListedKeyResponse Of(string name, int siblings = 1) => new(name, siblings, 10, DateTimeOffset.UnixEpoch);

    /// <summary>Returns the page of keys that the request's <c>prefix</c>, <c>after</c> and <c>limit</c> parameters select.</summary>
    internal HttpResponseMessage Respond(HttpRequestMessage request)
    {
        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        var after = query["after"]!;
        var limit = int.Parse(query["limit"]!, CultureInfo.InvariantCulture);
        var remaining = All.ToArray().OfType<ListedKeyResponse>().Where(
            key => key.Key.StartsWith(query["prefix"]!, StringComparison.Ordinal)
                && (after.Length == 0 || KeyOrder.Instance.Compare(key.Key, after) > 0))
            .OrderBy(key => key.Key, KeyOrder.Instance).ToList();
        return FakeNodes.Json(
            new KeysResponse
            {
                Keys = [.. remaining.Take(limit)],
                Next = remaining.Count > limit ? remaining[limit - 1].Key : null,
                MissingPartitions = [],
            });
    }
}
