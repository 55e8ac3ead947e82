using System.Collections.Concurrent;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Tracks which peers are suspect and how fast each responds, based on the results of requests and heartbeats. The verdict is local to this
/// node, and never changes the ring.
/// <para>
/// A refused connection makes a peer suspect immediately. A timeout may be a lost message, so it takes two. Any response clears the
/// suspicion. Requests avoid suspects, but heartbeats continue, so a peer is used again as soon as it responds to one.
/// </para>
/// </summary>
internal sealed class FailureDetector(string selfId, TimeProvider time, TimeSpan minHedgeDelay, TimeSpan maxHedgeDelay)
{
    /// <summary>How often a caller that waits for a peer checks whether the peer has become suspect.</summary>
    internal static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private const double MaxSuspicion = 1;
    private const double SuspicionPerTimeout = 0.5;
    private const int BundleHedgeDelayMultiplier = 10;

    private static readonly TimeSpan LatencyRetention = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, PeerState> _peers = new(StringComparer.Ordinal);

    /// <summary>The longest time to wait for a slow peer before a hedged request is sent to another one.</summary>
    internal TimeSpan MaxHedgeDelay => maxHedgeDelay;

    /// <summary>Whether a member is probably down, so that requests should avoid it. A node never suspects itself.</summary>
    internal bool IsSuspect(string nodeId) => nodeId != selfId && StateOf(nodeId).Suspicion >= MaxSuspicion;

    /// <summary>Whether a request to the peer has timed out or lost its connection, and the peer has responded to none since.</summary>
    internal bool HasUnansweredRequest(string nodeId) => StateOf(nodeId).Suspicion > 0;

    /// <summary>Whether the peer has responded to no request, including heartbeats, for this long.</summary>
    internal bool IsSilentFor(string nodeId, TimeSpan duration) =>
        StateOf(nodeId) is { LastResponseAt: not long.MinValue and var respondedAt } && time.GetElapsedTime(respondedAt) >= duration;

    /// <summary>Whether a read has stopped waiting for the peer, and the peer has responded to no request since.</summary>
    internal bool HasLateRead(string nodeId) => StateOf(nodeId).HasLateRead;

    /// <summary>How long the peer has been suspect; null if it is not.</summary>
    internal TimeSpan? GetSuspicionDuration(string nodeId) =>
        StateOf(nodeId) is { SuspectSince: { } since } ? time.GetElapsedTime(since) : null;

    /// <summary>Records the result of a request, unless the peer had no chance to respond.</summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="response">The response or failure.</param>
    /// <param name="startedAt">The timestamp at which the request was sent.</param>
    /// <param name="isPaxosRead">Whether the request read an acceptor's state without a ballot, and so did not wait for a write.</param>
    /// <param name="timeout">How long the request could wait; null if it had a heartbeat's time.</param>
    internal void Observe(string nodeId, PeerResponse response, long startedAt, bool isPaxosRead = false, TimeSpan? timeout = null)
    {
        // Ignore the timeout of a request that started just before its deadline. It occurs at every peer, and
        // would make all of them suspect.
        var hadTooLittleTime = response is PeerFailure { Kind: PeerFailureKind.NoAnswer } && timeout < HedgeDelay(nodeId);
        if (hadTooLittleTime || response is PeerFailure { WasNeverSent: true })
        {
            return;
        }

        var isSingleRead = response is ReplicaRead || (isPaxosRead && response is AcceptorResponse);
        var now = time.GetTimestamp();
        var observation = new Observation(response, isSingleRead, startedAt, now, time.GetElapsedTime(startedAt, now).TotalMilliseconds);
        _peers.AddOrUpdate(
            nodeId,
            static (_, observation) => PeerState.Unknown.WithObservation(observation),
            static (_, state, observation) => state.WithObservation(observation),
            observation);
    }

    /// <summary>Records that a read has outlasted the longest hedge delay, so that the next reads prefer other replicas.</summary>
    internal void ObserveLateRead(string nodeId) => _peers.AddOrUpdate(
        nodeId,
        static (_, late) => PeerState.Unknown with { MeanMs = late.Ms, ReadAt = late.At, HasLateRead = true },
        static (_, state, late) => state with { MeanMs = Math.Max(state.MeanMs, late.Ms), ReadAt = late.At, HasLateRead = true },
        (Ms: maxHedgeDelay.TotalMilliseconds, At: time.GetTimestamp()));

    /// <summary>
    /// How long to wait for a read before also sending it to another replica: the peer's mean latency plus four times the deviation, like
    /// TCP's retransmission timeout (RFC 6298), clamped to the configured range.
    /// </summary>
    internal TimeSpan HedgeDelay(string nodeId)
    {
        var state = StateOf(nodeId);
        var delay = TimeSpan.FromMilliseconds(state.MeanMs + (4 * state.DeviationMs));
        return delay < minHedgeDelay ? minHedgeDelay : AtMostMaxHedgeDelay(delay);
    }

    /// <summary>
    /// Returns the hedge delay for a read that shares a message with other requests. It is longer than for a single read, because the
    /// peer's response waits for all of them.
    /// </summary>
    internal TimeSpan BundleHedgeDelay(string nodeId) => AtMostMaxHedgeDelay(HedgeDelay(nodeId) * BundleHedgeDelayMultiplier);

    /// <summary>
    /// Returns the peer's recent write latency in milliseconds. Returns 0 if there is no recent sample, so that a peer that was once slow
    /// is eventually tried again.
    /// </summary>
    internal double GetWriteLatencyMs(string nodeId) =>
        StateOf(nodeId) is { WroteAt: { } wroteAt } peer && time.GetElapsedTime(wroteAt) <= LatencyRetention ? peer.WriteMs : 0;

    /// <summary>
    /// The peer's recent read latency in milliseconds; 0 if there is no recent sample, so that a slow peer is tried again.
    /// </summary>
    internal double GetReadLatencyMs(string nodeId) =>
        StateOf(nodeId) is { ReadAt: { } readAt } peer && time.GetElapsedTime(readAt) <= LatencyRetention ? peer.MeanMs : 0;

    private TimeSpan AtMostMaxHedgeDelay(TimeSpan delay) => delay > maxHedgeDelay ? maxHedgeDelay : delay;

    private PeerState StateOf(string nodeId) => _peers.GetValueOrDefault(nodeId, PeerState.Unknown);

    private readonly record struct Observation(PeerResponse Response, bool IsSingleRead, long StartedAt, long EndedAt, double DurationMs);

    private sealed record PeerState(
        double MeanMs,
        double DeviationMs,
        long? ReadAt,
        double WriteMs,
        long? WroteAt,
        double Suspicion,
        long? SuspectSince,
        long LastResponseAt)
    {
        // The state of a peer that has not been contacted yet. Its latency estimates are those of a healthy peer under load.
        public static readonly PeerState Unknown = new(
            MeanMs: 20, DeviationMs: 20, ReadAt: null, WriteMs: 0, WroteAt: null, Suspicion: 0, SuspectSince: null,
            LastResponseAt: long.MinValue);

        public bool HasLateRead { get; init; }

        /// <summary>
        /// Whether the response's latency is mostly that of a durable write, which makes it a sample of the peer's disk speed.
        /// </summary>
        private static bool IsDurableWriteResponse(PeerResponse response) =>
            response is ReplicaMerged or OperationCoordinated { Result: OperationResult { HasWritten: true } }
            || (response is ResponseBundle { Responses: [var first, ..] } && IsDurableWriteResponse(first));

        public PeerState WithObservation(Observation observation)
        {
            if (observation.Response is PeerFailure { Kind: PeerFailureKind.Unreachable or PeerFailureKind.NoAnswer } failure)
            {
                // Ignore the failure of a request that was sent before the peer's latest response: the peer was alive since.
                var isOutdated = observation.StartedAt < LastResponseAt;
                var weight = failure.Kind == PeerFailureKind.Unreachable ? MaxSuspicion : SuspicionPerTimeout;
                var suspicion = isOutdated ? Suspicion : Math.Min(MaxSuspicion, Suspicion + weight);
                return this with
                {
                    Suspicion = suspicion,
                    SuspectSince = suspicion < MaxSuspicion ? null : SuspectSince ?? observation.EndedAt,
                };
            }

            // Update the read latency estimate only from single reads. Other requests, including bundles of reads, vary too much in
            // duration, and the estimate determines when a read is hedged.
            var errorMs = observation.IsSingleRead ? observation.DurationMs - MeanMs : 0;
            var deviation = observation.IsSingleRead ? DeviationMs + ((Math.Abs(errorMs) - DeviationMs) / 4) : DeviationMs;
            var readAt = observation.IsSingleRead ? observation.EndedAt : ReadAt;
            var next = new PeerState(
                MeanMs + (errorMs / 8), deviation, readAt, WriteMs, WroteAt, Suspicion: 0, SuspectSince: null,
                LastResponseAt: observation.EndedAt);
            return !IsDurableWriteResponse(observation.Response) ? next : next with
            {
                WriteMs = WroteAt is null ? observation.DurationMs : WriteMs + ((observation.DurationMs - WriteMs) / 8),
                WroteAt = observation.EndedAt,
            };
        }
    }
}
