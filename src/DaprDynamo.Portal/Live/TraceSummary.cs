using System.Collections.Immutable;

namespace DaprDynamo.Portal.Live;

/// <summary>The names in the traces, and the errors without a trace. They change far less often than the traces.</summary>
public sealed record TraceSummary
{
    // The maximum number of operations, and also of callers. Clients choose their names, so the oldest name makes way for a new one.
    private const int MaxNames = 100;

    /// <summary>The summary before the first trace.</summary>
    public static TraceSummary Empty { get; } = new();

    /// <summary>The names of the operations that have occurred.</summary>
    public ImmutableArray<string> Operations { get; init; } = [];

    /// <summary>The names of the latest callers.</summary>
    public ImmutableArray<string> Callers { get; init; } = [];

    /// <summary>The number of failed or rejected responses that have no trace, because a node or the portal reached its limit.</summary>
    public long UntracedErrorCount { get; init; }

    /// <summary>When the portal last learned of such a response; null if there is none.</summary>
    public DateTimeOffset? UntracedErrorsNoticedAt { get; init; }

    /// <summary>Returns a summary that includes a trace's operation and caller; this instance if it already does.</summary>
    internal TraceSummary Including(RequestTrace trace)
    {
        var operations = Including(Operations, trace.Operation);
        var callers = Including(Callers, trace.Caller);
        return operations == Operations && callers == Callers ? this : this with { Operations = operations, Callers = callers };
    }

    /// <summary>Returns a summary that also has the names from older traces, newest first, as far as there is room.</summary>
    internal TraceSummary IncludingOlder(IEnumerable<string> operations, IEnumerable<string> callers) =>
        this with { Operations = IncludingOlder(Operations, operations), Callers = IncludingOlder(Callers, callers) };

    private static ImmutableArray<string> IncludingOlder(ImmutableArray<string> names, IEnumerable<string> older) =>
        names.InsertRange(0, older.Where(name => !names.Contains(name)).Take(MaxNames - names.Length).Reverse());

    private static ImmutableArray<string> Including(ImmutableArray<string> names, string? name) =>
        name is null || names.Contains(name) ? names : [.. names.TakeLast(MaxNames - 1), name];
}
