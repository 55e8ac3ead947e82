using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Hubs;

/// <summary>
/// Holds the entries of the hub's <c>traces</c> group: one per key operation, as released clients expect. The pages' log cannot provide
/// them, because it has one trace per HTTP request, with a limited number of rows.
/// </summary>
internal sealed class KeyOperationLog
{
    /// <summary>
    /// The entries. All operations of a batch share a trace ID, so a coordinator's report is compared with every entry that has its ID.
    /// </summary>
    internal TraceLog Entries { get; } = new(maxMergeCandidates: TraceLog.CapacityDefault);
}
