using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>Supplies the display texts for traces, with fallbacks for values that only newer nodes report.</summary>
public static class RequestLabels
{
    /// <summary>The request statuses and their labels.</summary>
    public static IReadOnlyList<(RequestStatus Status, string Label)> Statuses { get; } =
    [
        (RequestStatus.Found, "Found"),
        (RequestStatus.NotFound, "Not found"),
        (RequestStatus.Created, "Created"),
        (RequestStatus.Written, "Written"),
        (RequestStatus.Deleted, "Deleted"),
        (RequestStatus.AlreadyExists, "Already exists"),
        (RequestStatus.ConditionFailed, "Condition failed"),
        (RequestStatus.TooManySiblings, "Too many siblings"),
        (RequestStatus.QuorumNotReached, "Quorum not reached"),
        (RequestStatus.Overloaded, "Overloaded"),
        (RequestStatus.GivenUp, "Cancelled by client"),
        (RequestStatus.StoreFull, "Disk full"),
        (RequestStatus.Failed, "Failed"),
        (RequestStatus.NotServing, "Node not ready"),
        (RequestStatus.NotSupportedYet, "Not supported yet"),
        (RequestStatus.LeftOut, "Left out of its batch"),
        (RequestStatus.Unknown, "Unknown"),
    ];

    /// <summary>Returns a request status's label.</summary>
    public static string OfStatus(RequestStatus status) => Statuses.First(known => known.Status == status).Label;

    /// <summary>Returns the severity with which a request's status is displayed.</summary>
    public static Tone ToneOf(RequestEvent request)
    {
        return request switch
        {
            { IsFailure: true } => Tone.Bad,
            { Status: RequestStatus.TooManySiblings or RequestStatus.NotServing } => Tone.Warn,
            { Status: RequestStatus.NotFound or RequestStatus.AlreadyExists or RequestStatus.ConditionFailed } => Tone.Unknown,
            { Status: RequestStatus.GivenUp or RequestStatus.Unknown } => Tone.Unknown,
            _ => Tone.Good,
        };
    }

    /// <summary>Returns a call's label, such as "read from". The caller appends the target node's name.</summary>
    public static string LabelOfCall(RequestCall call)
    {
        return call switch
        {
            { Phase: "writeBack" } => "write-back to",
            { Phase: "read" } => "read from",
            { Phase: { } phase } => $"{phase} on",
            { Kind: RequestCallKind.Read, ServesId: { } serves } => $"fallback read for {serves} from",
            { Kind: RequestCallKind.Read, IsHedge: true } => "hedged read from",
            { Kind: RequestCallKind.Read } => "read from",
            { Kind: RequestCallKind.Write } => "write to",
            { Kind: RequestCallKind.Hint, ServesId: { } serves } => $"hint for {serves} stored on",
            { Kind: RequestCallKind.Hint } => "hint stored on",
            { Kind: RequestCallKind.Repair } => "repair of",
            { Kind: RequestCallKind.Coordinate } => "forwarded to",
            _ => "request to",
        };
    }

    /// <summary>Says how many nodes responded. Fallbacks and a ring change's new owners respond too, but are not replicas.</summary>
    internal static string OfResponders(RequestEvent request) => request.Answered.Count > request.Replicas
        ? $"{request.Replicas}; with fallbacks or new owners, {request.Answered.Count} nodes responded (quorum: {request.Needed})"
        : $"{request.Answered.Count} of {request.Replicas} had responded by the end (quorum: {request.Needed})";

    /// <summary>Returns the severity and label of a call's outcome.</summary>
    public static (Tone Tone, string Label) OfOutcome(RequestCall call)
    {
        return call.Outcome switch
        {
            null => (Tone.Warn, "no response yet"),
            RequestCallOutcome.Ok => (Tone.Good, "responded"),
            RequestCallOutcome.GivenUp => (Tone.Unknown, "no longer needed"),
            RequestCallOutcome.Unreachable => (Tone.Bad, "unreachable"),
            RequestCallOutcome.NoAnswer => (Tone.Bad, "no response"),
            RequestCallOutcome.Overloaded => (Tone.Bad, "overloaded"),
            RequestCallOutcome.StoreFull => (Tone.Bad, "disk full"),
            RequestCallOutcome.Refused => (Tone.Bad, "rejected"),
            RequestCallOutcome.Failed => (Tone.Bad, "failed"),
            RequestCallOutcome.Stale => (Tone.Warn, "arrived too late"),
            RequestCallOutcome.StaleView => (Tone.Warn, "ring has changed"),
            RequestCallOutcome.NotCopied => (Tone.Warn, "still copying"),
            _ => (Tone.Unknown, "unknown outcome"),
        };
    }

    /// <summary>Returns an explanation of a call's purpose.</summary>
    public static string Explain(RequestCall call)
    {
        return call switch
        {
            { Phase: "read" } =>
                "Paxos read: the coordinator reads the key from a majority of its replicas, to learn the latest value without proposing.",
            { Phase: "prepare" } => "Paxos phase 1: the coordinator asks a majority of the replicas to promise its ballot. "
                + "Later writes to the key reuse the ballot and skip this phase.",
            { Phase: "accept" } =>
                "Paxos phase 2: the coordinator proposes the new record. It is chosen as soon as a majority of the replicas accepts it.",
            { Phase: "commit" } => "Paxos commit: the replicas store the chosen record. The write is acknowledged once a quorum has it.",
            { Phase: "writeBack" } => "The coordinator stores the value that it read on a majority, so that no later read misses it.",
            { Phase: "observe" } => "This node reads the keys for which it is the proposer, without locking them. "
                + "The transaction reads all keys twice, and succeeds if none has changed.",
            { Phase: "begin" } => "The transaction registers or renews its attempt at the anchor, the key that stores its outcome.",
            { Phase: "intent" } => "This node checks the conditions of the keys for which it is the proposer, and locks those keys. "
                + "It waits if another transaction has locked one.",
            { Phase: "decide" } => "The anchor checks its own conditions and stores the outcome. This is the transaction's commit point.",
            { Phase: "apply" } => "The transaction has committed. This node makes its writes visible, and unlocks the keys.",
            { Phase: "abort" } => "A condition has failed, or an older transaction needs a key. This node unlocks the keys unchanged.",
            { IsHedge: true } => "A replica was slow, so the coordinator also sent the request to this node. "
                + "The coordinator uses whichever response arrives first.",
            { Kind: RequestCallKind.Coordinate } =>
                "The node that received the request forwarded it to the replica that coordinates such operations on this key.",
            { Kind: RequestCallKind.Read } => "The coordinator reads from only as many replicas as the quorum requires.",
            { Kind: RequestCallKind.Write } =>
                "The coordinator sends the value to all replicas, and responds as soon as a quorum of replicas has stored the value.",
            { Kind: RequestCallKind.Hint } =>
                "A replica was unreachable, so this node keeps the write (as a hint) until it can deliver the write to that replica.",
            { Kind: RequestCallKind.Repair } => "The replica was stale, so read repair updated it in the background.",
            _ => "The portal does not recognize this type of call. Upgrade the portal to the same release as the nodes.",
        };
    }
}
