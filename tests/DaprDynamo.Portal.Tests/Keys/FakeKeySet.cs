using System.Globalization;
using System.Web;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Tests.Components;

namespace DaprDynamo.Portal.Tests.Keys;

/// <summary>A fake key set that responds to listings as a node does. A key without siblings is a tombstone.</summary>
internal sealed class FakeKeySet(params string[] names)
{
    internal List<ListedKeyResponse> All { get; } = [.. names.Select(name => Of(name))];

    /// <summary>The number of keys and tombstones after which a page ends early.</summary>
    internal int MaxScannedKeys { get; set; } = int.MaxValue;

    internal static ListedKeyResponse Of(string name, int siblings = 1) => new(name, siblings, 10, DateTimeOffset.UnixEpoch);

    /// <summary>Responds to <c>/admin/keys</c>.</summary>
    internal HttpResponseMessage Respond(HttpRequestMessage request) => FakeNodes.Json(ReadPage(request));

    /// <summary>Responds to <c>/v1?sizes=true</c>.</summary>
    internal HttpResponseMessage RespondWithSizes(HttpRequestMessage request)
    {
        var page = ReadPage(request);
        return FakeNodes.Json(new KeyNamePageResponse
        {
            Keys = [.. page.Keys.Select(key => key.Key)],
            Sizes = [.. page.Keys.Select(key => key.SizeBytes)],
            Next = page.Next,
        });
    }

    /// <summary>Returns the page that the request's <c>prefix</c>, <c>after</c>, <c>limit</c> and <c>reverse</c> select.</summary>
    private KeysResponse ReadPage(HttpRequestMessage request)
    {
        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        var (prefix, after) = (query["prefix"] ?? "", query["after"] ?? "");
        var limit = Math.Min(int.Parse(query["limit"]!, CultureInfo.InvariantCulture), MaxScannedKeys);
        var isReversed = query["reverse"] == "true";
        var sorted = All.ToArray().OfType<ListedKeyResponse>()
            .Where(key => key.Key.StartsWith(prefix, StringComparison.Ordinal)).OrderBy(key => key.Key, KeyOrder.Instance);
        var remaining = isReversed
            ? sorted.Reverse().Where(key => after.Length == 0 || KeyOrder.Instance.Compare(key.Key, after) < 0).ToList()
            : [.. sorted.Where(key => KeyOrder.Instance.Compare(key.Key, after) > 0)];
        return new()
        {
            Keys = [.. remaining.Take(limit).Where(key => key.Siblings > 0)],
            Next = remaining.Count > limit ? remaining[limit - 1].Key : null,
            MissingPartitions = [],
            IsReversed = isReversed,
        };
    }
}
