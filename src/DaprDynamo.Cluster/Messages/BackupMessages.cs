using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// Pauses the linearizable writes that the receiver proposes, unless it has done so for this ID already. The receiver responds once it
/// holds no uncommitted write or decision.
/// </summary>
/// <param name="Id">Identifies the pause. A pause that has ended does not begin again.</param>
/// <param name="Prefix">The keys' prefix; null for all keys.</param>
/// <param name="RingDigest">The ring that the backup relies on.</param>
/// <param name="Client">The named client that asks for the pause; null for any other caller.</param>
internal sealed record PauseWrites(OperationId Id, Key? Prefix, ulong RingDigest, string? Client = null)
    : PeerRequest(RequestPriority.Client, readsStoredData: true);

/// <summary>
/// The response to <see cref="PauseWrites"/>. Two are equal only if the responder has voted for no write or decision in between.
/// </summary>
/// <param name="ProcessRunId">Changes when the responder restarts.</param>
/// <param name="Mark">Grows with each such vote, and with each new pause.</param>
internal sealed record WritesPaused(ulong ProcessRunId, long Mark) : PeerResponse;

/// <summary>Ends a pause before it ends by itself.</summary>
internal sealed record ResumeWrites(OperationId Id) : PeerRequest(RequestPriority.Client);

/// <summary>The response to <see cref="ResumeWrites"/>.</summary>
internal sealed record WritesResumed : PeerResponse;
