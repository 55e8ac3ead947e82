using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>Sends requests and records the HTTP errors that come back, to compare them with the errors that a portal shows.</summary>
internal sealed class ErrorLedger : IDisposable
{
    private readonly HttpClient _http = TestHttp.Create();
    private readonly ConcurrentQueue<(Uri Server, int Status, DateTimeOffset At)> _errors = [];

    /// <summary>The errors received so far.</summary>
    internal IReadOnlyCollection<(Uri Server, int Status, DateTimeOffset At)> Errors => _errors;

    /// <summary>Returns the activity that a portal's pages get.</summary>
    internal static ActivityWindow ActivityOf(TestPortal portal) =>
        portal.Host.Services.GetRequiredService<SnapshotPublisher>().Current.Activity;

    /// <summary>Returns the errors in a portal's charts, by status.</summary>
    internal static IReadOnlyDictionary<int, long> ShownBy(TestPortal portal, string? sourceId = null) =>
        ErrorsIn(ActivityOf(portal), sourceId);

    /// <summary>Waits until a portal has the statistics of this many nodes, so that it counts all later requests.</summary>
    internal static Task WaitUntilPolledAsync(TestPortal portal, int nodeCount) => Poll.UntilAsync(
        () => ActivityOf(portal).LatestNodeSamples.Count(node => !node.IsUnresponsive) == nodeCount, () => portal.Output(30));

    internal static string Describe(IEnumerable<KeyValuePair<int, long>> counts) =>
        string.Join(", ", counts.OrderBy(count => count.Key).Select(count => $"{count.Key}: {count.Value}"));

    public void Dispose() => _http.Dispose();

    /// <summary>Describes the errors received so far, by status.</summary>
    internal string DescribeReceived() => Describe(_errors.AggregateBy(error => error.Status, 0L, (count, _) => count + 1));

    /// <summary>Sends a request, and records its status if it failed or was rejected.</summary>
    /// <returns>The status; null if no response arrived.</returns>
    internal async Task<int?> SendAsync(Uri server, HttpMethod method, string target, string? json = null, string? token = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(server, target));
        request.Content = json is null ? null : new StringContent(json, null, "application/json");
        request.Headers.Authorization = token is null ? null : new("Bearer", token);
        try
        {
            using var response = await _http.SendAsync(request);
            var status = (int)response.StatusCode;
            if (status is >= 500 or 401 or 403 or 429)
            {
                _errors.Enqueue((server, status, DateTimeOffset.UtcNow));
            }

            return status;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>Waits until every running node has reported again, and the portal shows the errors received and no others.</summary>
    /// <param name="maxMissing">How many of the errors received may be missing.</param>
    internal Task WaitUntilShownAsync(TestPortal portal, int maxMissing = 0)
    {
        var log = portal.Host.Services.GetRequiredService<ActivityLog>();
        var now = DateTimeOffset.UtcNow;
        return Poll.UntilAsync(
            () => log.Read(nodeId: null, DateTimeOffset.UtcNow).LatestNodeSamples.All(node => node.IsUnresponsive || node.ReportedAt > now)
                && Matches(ErrorsIn(log.Current, sourceId: null))
                && Matches(ShownBy(portal)),
            () => $"Received {DescribeReceived()}, but the portal shows {Describe(ShownBy(portal))}.");

        bool Matches(IReadOnlyDictionary<int, long> shown) =>
            shown.All(count => count.Value <= _errors.Count(error => error.Status == count.Key))
            && _errors.Count - shown.Values.Sum() <= maxMissing;
    }

    private static ImmutableSortedDictionary<int, long> ErrorsIn(ActivityWindow window, string? sourceId)
    {
        var steps = window.Steps.SelectMany(step => step.Nodes).Where(source => sourceId is null || source.NodeId == sourceId);
        return ActivityCounters.Sum([.. steps.Select(source => source.Counters)]).ErrorsByStatus;
    }
}
