using DaprDynamo.Cluster.Diagnostics;

namespace DaprDynamo.Node.Telemetry;

/// <summary>The counts, outcomes and latencies of the client requests in one reporting interval.</summary>
internal sealed class RequestCounts
{
    internal long Requests { get; private set; }

    internal long Failures { get; private set; }

    internal Dictionary<string, long> Outcomes { get; } = new(StringComparer.Ordinal);

    internal LatencyHistogram Latency { get; } = new();

    internal void Add(string outcome, bool isFailure, TimeSpan? took)
    {
        Requests++;
        Failures += isFailure ? 1 : 0;
        Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
        if (took is { } duration)
        {
            Latency.Record(duration);
        }
    }
}

/// <summary>Counts clients' requests for the next <see cref="ActivitySummary"/>. Thread-safe.</summary>
internal sealed class RequestTally
{
    /// <summary>The outcome of an invalid or unauthorized request.</summary>
    internal const string RejectedOutcome = "Rejected";

    private readonly Lock _lock = new();
    private RequestCounts _totalCounts = new();
    private Dictionary<string, RequestCounts> _byOperation = new(StringComparer.Ordinal);

    /// <summary>Counts a request. The names must come from a fixed set, never from the client.</summary>
    /// <param name="operation">The operation's name.</param>
    /// <param name="outcome">The outcome's name.</param>
    /// <param name="isFailure">Whether the request failed with a server error.</param>
    /// <param name="took">The latency; null if the duration is not meaningful, as for a watch or a rejected request.</param>
    internal void Add(string operation, string outcome, bool isFailure, TimeSpan? took)
    {
        lock (_lock)
        {
            if (!_byOperation.TryGetValue(operation, out var counts))
            {
                counts = new RequestCounts();
                _byOperation[operation] = counts;
            }

            counts.Add(outcome, isFailure, took);
            _totalCounts.Add(outcome, isFailure, took);
        }
    }

    /// <summary>Returns the counts since the previous call, and starts again from zero.</summary>
    internal (RequestCounts All, Dictionary<string, RequestCounts> ByOperation) GetAndResetCounts()
    {
        lock (_lock)
        {
            var taken = (_totalCounts, _byOperation);
            _totalCounts = new RequestCounts();
            _byOperation = new Dictionary<string, RequestCounts>(StringComparer.Ordinal);
            return taken;
        }
    }
}
