using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// Asks a peer to accept the sending process as a member. The peer relays the claim to the process that it reaches as that member.
/// </summary>
/// <param name="RivalRunId">The other process that the claimant has met; 0 for none. It proves that both ran at the same time.</param>
/// <param name="HasYielded">Whether the claimant has stopped serving, and only reports that it still runs.</param>
internal sealed record ClaimMember(string ClusterId, string NodeId, MemberProcess Claimant, ulong RivalRunId, bool HasYielded)
    : PeerRequest(RequestPriority.Heartbeat, allowsNonMembers: true)
{
    internal static ClaimMember ClaimFields(ref FieldCodec f, ClaimMember? m) => new(
        f.Text(1, m?.ClusterId),
        f.NodeId(2, m?.NodeId),
        f.LengthDelimitedField(3, m?.Claimant, ProcessFields) ?? throw FieldCodec.CreateMissingFieldException("claimant"),
        f.Fixed64(4, m?.RivalRunId),
        f.Flag(5, m?.HasYielded));

    internal static MemberProcess ProcessFields(ref FieldCodec f, MemberProcess? m) => new(
        f.Fixed64(1, m?.RunId),
        f.Text(2, m?.Location),
        f.Number(3, m?.Incarnation),
        f.Flag(4, m?.IsEstablished),
        f.Number(5, m?.SupporterCount),
        f.Flag(6, m?.IsRestored),
        f.SignedNumber(7, m?.StartedAtMs));
}

/// <summary>The response to <see cref="ClaimMember"/>.</summary>
/// <param name="Rival">Another process that runs as the member; null if there is none, so that the claim is granted.</param>
internal sealed record ClaimChecked(MemberProcess? Rival) : PeerResponse
{
    internal static readonly ClaimChecked Granted = new(Rival: null);
}
