using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>The parameters shared by all Paxos rounds (read, prepare, accept and commit) of one attempt to execute a batch.</summary>
/// <param name="View">The ring view that the batch uses.</param>
/// <param name="StartedAt">A timestamp from before the attempt read anything; see <see cref="ClockEcho"/>.</param>
/// <param name="Deadline">When to stop waiting.</param>
/// <param name="Traces">The traces of those operations of the batch whose calls are recorded.</param>
internal sealed record RoundContext(ClusterView View, Key Key, long StartedAt, Deadline Deadline, ImmutableArray<TracedCalls> Traces)
{
    /// <summary>The size of the proposer's record if it is large, otherwise 0. Acceptors reserve memory for loading their copies.</summary>
    internal int RecordSizeBytes { get; init; }

    /// <summary>The size of the largest record that an acceptor may return.</summary>
    internal int ReadLimitBytes { get; init; } = int.MaxValue;

    /// <summary>Records the start of a request in the trace of every operation that depends on it.</summary>
    /// <returns>Null if there are no traces.</returns>
    internal OperationTrace.InFlightCall[]? BeginCalls(string nodeId, PaxosPhase phase, bool isHedge)
    {
        var kind = phase switch
        {
            PaxosPhase.Read or PaxosPhase.Prepare => CallKind.Read,
            PaxosPhase.WriteBack => CallKind.Repair,
            _ => CallKind.Write,
        };
        var calls = Traces.IsEmpty ? null : new OperationTrace.InFlightCall[Traces.Length];
        for (var i = 0; i < Traces.Length; i++)
        {
            calls![i] = Traces[i].Begin(nodeId, kind, fallbackForId: null, isHedge, phase)!;
        }

        return calls;
    }
}
