using System.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Collects the key operations of one HTTP request until the request ends. It is attached to the request's <see cref="Activity"/>, which
/// is all that the engine's observer knows about the request. An unsampled request for a single key never has one. Thread-safe.
/// </summary>
/// <param name="isSampled">Whether to record the request and its operations, even if none of the operations is sampled.</param>
internal sealed class RequestOperations(bool isSampled)
{
    /// <summary>The maximum number of operations that a request's event contains.</summary>
    internal const int MaxRows = 100;

    /// <summary>The number of operations that a request's event can contain regardless of the node's load.</summary>
    internal const int MaxRowsUnderLoad = 25;

    private readonly Lock _lock = new();
    private readonly List<RecordedOperation> _recorded = [];
    private int _executedCount;

    // Changes only while no operation of the request runs.
    private Dictionary<KeyOperation, OwnTrace>? _ownTraces;

    /// <summary>The collection of the current request; null if it has none.</summary>
    internal static RequestOperations? Current => Activity.Current?.GetCustomProperty(nameof(RequestOperations)) as RequestOperations;

    /// <summary>Whether the request was sampled, or any of its operations was recorded.</summary>
    internal bool IsWorthTracing => isSampled || _recorded.Count > 0;

    /// <summary>Whether to add an operation even if it was not sampled.</summary>
    internal bool WantsEveryOperation => isSampled && _recorded.Count < MaxRowsUnderLoad;

    /// <summary>The key of the first recorded operation; null if there is none.</summary>
    internal string? FirstKey
    {
        get
        {
            lock (_lock)
            {
                return _recorded is [var first, ..] ? first.Event.Key : null;
            }
        }
    }

    /// <summary>Returns the collection of the current request, and attaches one if necessary.</summary>
    /// <returns>Null if there is no current activity.</returns>
    internal static RequestOperations? GetOrAttach() => Current ?? Attach(isSampled: false);

    /// <summary>Attaches a collection to the current request. Call it before the request starts concurrent operations.</summary>
    /// <returns>Null if there is no current activity.</returns>
    internal static RequestOperations? Attach(bool isSampled)
    {
        if (Activity.Current is not { } activity)
        {
            return null;
        }

        var operations = new RequestOperations(isSampled);
        activity.SetCustomProperty(nameof(RequestOperations), operations);
        return operations;
    }

    /// <summary>Makes an operation of the current batch a request of its own in the portal. Call it before the operations start.</summary>
    /// <param name="traceId">Null to leave the operation in the batch's trace.</param>
    internal static void AssignTrace(KeyOperation operation, ActivityTraceId? traceId, HttpContext context)
    {
        if (traceId is { } id && Current is { } request)
        {
            request._ownTraces ??= new(ReferenceEqualityComparer.Instance);
            request._ownTraces[operation] = new(id, PublicRequest.Of(context).CallerLabel);
        }
    }

    /// <returns>Null if the operation belongs to the request's trace.</returns>
    internal OwnTrace? FindOwnTrace(KeyOperation operation) =>
        _ownTraces is not null && _ownTraces.TryGetValue(operation, out var own) ? own : null;

    /// <summary>Counts an operation that is not recorded.</summary>
    internal void CountOmitted() => Interlocked.Increment(ref _executedCount);

    /// <summary>Adds an operation. If the collection is full, a failure replaces a success, and any other operation is omitted.</summary>
    /// <param name="extraRowLimit">Limits the node's rows beyond <see cref="MaxRowsUnderLoad"/>; null to allow none.</param>
    internal void Add(RecordedOperation operation, PerSecondRateLimiter? extraRowLimit = null)
    {
        Interlocked.Increment(ref _executedCount);
        lock (_lock)
        {
            var hasSpace = _recorded.Count < MaxRowsUnderLoad || (_recorded.Count < MaxRows && extraRowLimit?.TryAcquire() == true);
            if (hasSpace)
            {
                _recorded.Add(operation);
            }
            else if (operation.Event.IsFailure && _recorded.FindLastIndex(static kept => !kept.Event.IsFailure) is >= 0 and var index)
            {
                _recorded[index] = operation;
            }
        }
    }

    /// <summary>Combines the operations with the event of their HTTP request.</summary>
    internal RecordedRequest Complete(RequestEvent http)
    {
        lock (_lock)
        {
            return new(
                http,
                _recorded.Count <= 1 ? _recorded.ToArray() : [.. _recorded.OrderBy(static kept => kept.Event.At)],
                Volatile.Read(ref _executedCount) - _recorded.Count);
        }
    }
}

/// <summary>The trace of a call that a client has combined with others into a batch.</summary>
internal readonly record struct OwnTrace(ActivityTraceId Id, string Caller);
