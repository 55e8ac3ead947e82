using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Decides whether this process or another one with its node ID continues; <see cref="ProcessGate"/> makes them meet. A process that has
/// yielded stays out until it is restarted. Otherwise a forgotten copy would take over during the member's next restart. Thread-safe.
/// </summary>
internal sealed class OwnClaim(NodeContext node, PeerStatusTable statuses)
{
    private const string AlertName = "duplicate process";

    private readonly long _startedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private volatile MemberProcess? _rival;
    private volatile MemberProcess? _winner;
    private volatile Sighting? _loser;

    internal bool HasYielded => _winner is not null;

    /// <summary>Null unless this process has yielded.</summary>
    internal string? NotServingReason => _winner is not { } winner ? null
        : $"Another process was already running as {node.SelfId}, at {winner.Location}, so this one neither votes nor serves. Stop it. "
            + "To use this one instead, stop the other, and restart this one.";

    /// <summary>Null unless this process has yielded, or one that has yielded to it still runs.</summary>
    internal DuplicateProcess? Duplicate => (_winner, _loser) switch
    {
        ({ } winner, _) => new(winner.Location, Location, IsThisProcess: true),
        (_, { } loser) when node.Time.GetElapsedTime(loser.SeenAt) <= node.Options.UnreachableTimeout => new(Location, loser.Location),
        _ => null,
    };

    private string Location => node.Members.Options.ProcessName is { } name
        ? $"{node.Members.Address.Authority} ({name})"
        : node.Members.Address.Authority;

    internal ClaimMember CreateRequest(string clusterId) =>
        new(clusterId, node.SelfId, Describe(), _rival?.RunId ?? 0, HasYielded) { SenderId = node.SelfId };

    /// <summary>Yields if the other process ranks higher. The caller must have proof that it ran after this one had started.</summary>
    /// <param name="relayId">The peer that has relayed the rival's claim, and so supports this process; null for none.</param>
    internal void Meet(MemberProcess rival, string? relayId = null)
    {
        _rival = rival;
        if (HasYielded || rival.Outranks(Describe(relayId)))
        {
            _winner = rival;
        }

        if (NotServingReason is { } reason)
        {
            node.Alerts.Warn(AlertName, reason);
        }
    }

    /// <summary>Responds to a claim that a peer has relayed.</summary>
    internal ClaimChecked Contest(ClaimMember claim)
    {
        var isForThisMember = claim.NodeId == node.SelfId && claim.ClusterId == node.Members.ClusterId;
        if (!isForThisMember || claim.Claimant.RunId == node.Clock.ProcessRunId)
        {
            return ClaimChecked.Granted;
        }

        // The claim may be a delayed message of this node's previous process, so only a claimant that knows this one has an effect.
        if (claim.RivalRunId != node.Clock.ProcessRunId)
        {
            return new(Describe(claim.SenderId));
        }

        if (claim.HasYielded)
        {
            _loser = new(claim.Claimant.Location, node.Time.GetTimestamp());
            node.Alerts.Warn(AlertName, $"A second process runs as {node.SelfId} at {claim.Claimant.Location}, and was rejected. Stop it.");
        }
        else
        {
            Meet(claim.Claimant, claim.SenderId);
        }

        return HasYielded ? ClaimChecked.Granted : new(Describe(claim.SenderId));
    }

    private MemberProcess Describe(string? relayId = null)
    {
        var own = node.Members.OwnRecord;
        var memberIds = node.Members.Current.MemberIds;
        var hasStarted = own is { IsInCluster: true, IsRemoved: false } && node.Recovery.State.HasCompletedCheck;
        return new(
            node.Clock.ProcessRunId,
            Location,
            own?.Incarnation ?? 0,
            IsEstablished: hasStarted && memberIds.Any(id => statuses.LatestOf(id) is not null),
            SupporterCount: memberIds.Count(id => id == relayId || statuses.TimeSinceResponse(id) <= node.Options.UnreachableTimeout),
            IsRestored: node.Options.IsRestored,
            _startedAtMs);
    }

    private sealed record Sighting(string Location, long SeenAt);
}
