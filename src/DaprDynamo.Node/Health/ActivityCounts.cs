namespace DaprDynamo.Node.Health;

/// <summary>Counts of key requests and log events, either since the node started or in one period.</summary>
/// <param name="Failures">The requests that got a 5xx.</param>
/// <param name="Rejections">The requests that got 401, 403 or 429.</param>
/// <param name="SlowRequests">The requests that took longer than <see cref="ActivityRules.SlowRequestMs"/>.</param>
internal readonly record struct ActivityCounts(
    long Requests = 0, long Failures = 0, long Rejections = 0, long SlowRequests = 0, long DroppedLogEvents = 0)
{
    internal ActivityCounts Plus(ActivityCounts other) => new(
        Requests + other.Requests,
        Failures + other.Failures,
        Rejections + other.Rejections,
        SlowRequests + other.SlowRequests,
        DroppedLogEvents + other.DroppedLogEvents);

    internal ActivityCounts Since(ActivityCounts earlier) => new(
        Requests - earlier.Requests,
        Failures - earlier.Failures,
        Rejections - earlier.Rejections,
        SlowRequests - earlier.SlowRequests,
        DroppedLogEvents - earlier.DroppedLogEvents);
}
