using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;
using MemberState = DaprDynamo.Core.Membership.MemberState;

namespace DaprDynamo.Node.Admin;

/// <summary>The <c>/admin</c> endpoints through which operators and the portal preview and start ring changes.</summary>
internal sealed class RingChangeEndpoints(RunningNode running, PlanReport plan, Rebalancing rebalancing)
{
    internal void Map(IEndpointRouteBuilder admin)
    {
        admin.MapGet("/plan", GetPlanAsync).WithName("getPlan").Produces<PlanResponse>().Produces(400).Produces(409).WithSummary(
            "Preview a join, leave, removal, replacement or rebalance");
        admin.MapPost("/leave", Leave).WithName("leave").Produces<ChangeResponse>(202).Produces(409).WithSummary(
            "Transfer this node's data to other members and leave the cluster, or cancel its join");
        admin.MapPost("/members/{id}/remove", RemoveAsync).WithName("removeMember")
            .Produces<ChangeResponse>(202).Produces(400).Produces(404).Produces(409)
            .WithSummary("Remove a dead member. With 'force', the member is removed even if it is still running or holds the only copy of "
                + "some data");
        admin.MapPost("/rebalance", RebalanceAsync).WithName("rebalance")
            .Produces<ChangeResponse>().Produces<ChangeResponse>(202).Produces(409)
            .WithSummary("Apply the configured zones, and rebalance the cluster");
    }

    private async Task<IResult> GetPlanAsync(
        CancellationToken cancellationToken,
        string? join = null,
        string? zone = null,
        string? leave = null,
        string? remove = null,
        string? replace = null,
        string? by = null,
        bool rebalance = false)
    {
        if (NotJoinedProblem is { } notJoined)
        {
            return notJoined;
        }

        try
        {
            return Results.Ok(await plan.ReadAsync(new(join, zone, leave, remove, replace, by, rebalance), cancellationToken));
        }
        catch (ArgumentException invalid)
        {
            return new ProblemResult(Problem.BadRequest(invalid.Message));
        }
        catch (InvalidOperationException conflict)
        {
            return new ProblemResult(Problem.Conflict(conflict.Message));
        }
    }

    private IResult Leave()
    {
        var view = running.Membership.Current;
        var own = view.Members.GetValueOrDefault(running.Membership.SelfId);
        if (own is not { IsInCluster: true })
        {
            return new ProblemResult(Problem.Conflict("The node is not a member, so it cannot leave."));
        }

        if (own.State == MemberState.Ready && view.Ring.NewRing.Members.Length < 2)
        {
            return new ProblemResult(Problem.Conflict("The last member cannot leave."));
        }

        running.Node.Admin.Leave();
        return Accepted(own.State is MemberState.New or MemberState.Pending
            ? $"{own.NodeId} is cancelling its join. See /admin/members for progress."
            : $"{own.NodeId} will leave the cluster as soon as no other ring change is in progress. See /admin/members for progress.");
    }

    private async Task<IResult> RemoveAsync(string id, bool force = false)
    {
        if (NotJoinedProblem is { } notJoined)
        {
            return notJoined;
        }

        var result = await running.Node.Admin.RemoveAsync(id, force);
        if (result is not RingChangeRejected { Reason: var reason })
        {
            return Accepted($"{id} is being removed. See /admin/members for progress.");
        }

        var isMember = running.Membership.Current.Members.GetValueOrDefault(id) is { IsInCluster: true };
        return new ProblemResult(
            isMember ? Problem.Conflict(reason) : new Problem(StatusCodes.Status404NotFound, ProblemTypes.NoSuchPath, reason));
    }

    private async Task<IResult> RebalanceAsync()
    {
        if (NotJoinedProblem is { } notJoined)
        {
            return notJoined;
        }

        var view = running.Membership.Current;
        var zoneWarning = ZonesReport.DescribeMismatch(view, running);
        return await rebalancing.BeginAsync() switch
        {
            RingChangeStarted when view.PendingZones.CanBeApplied =>
                Accepted("Rebalancing has started. The members move to their configured zones."),
            RingChangeStarted started => Accepted(
                $"Rebalancing has started. {started.NodeId} is the first node to take over partitions. {zoneWarning}".TrimEnd()),
            RingChangeRejected rejected => new ProblemResult(Problem.Conflict(rejected.Reason)),
            _ => Results.Ok(new ChangeResponse($"The cluster is already balanced. {zoneWarning}".TrimEnd())),
        };
    }

    /// <summary>
    /// The 409 response of a node that has not joined a cluster yet, and so has no ring to change; null if it has joined.
    /// </summary>
    private ProblemResult? NotJoinedProblem => running.Membership.Current.Members.IsEmpty
        ? new(Problem.Conflict(running.Node.NotServingReason ?? "The node has not joined a cluster yet."))
        : null;

    private static IResult Accepted(string message) => Results.Accepted(uri: null, new ChangeResponse(message));
}
