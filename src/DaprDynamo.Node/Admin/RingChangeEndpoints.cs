using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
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
        admin.MapGet("/plan", GetPlanAsync).AddEndpointFilter(RequireRingAsync).WithName("getPlan")
            .Produces<PlanResponse>().Produces(400).Produces(409).WithSummary("Preview a join, leave, removal, replacement or rebalance");
        admin.MapPost("/leave", Leave).AddEndpointFilter(RequireRingAsync).WithName("leave")
            .Produces<ChangeResponse>(202).Produces(400).Produces(409)
            .WithSummary("Transfer this node's data to other members and leave the cluster, or cancel its join. With 'force', even if the "
                + "data will not fit");
        admin.MapPost("/leave/cancel", CancelLeaveAsync).AddEndpointFilter(RequireRingAsync).WithName("cancelLeave")
            .Produces<ChangeResponse>().Produces(409).Produces(507).WithSummary("Cancel this node's leave while it waits or copies");
        admin.MapPost("/members/{id}/remove", RemoveAsync).AddEndpointFilter(RequireRingAsync).WithName("removeMember")
            .Produces<ChangeResponse>(202).Produces(400).Produces(404).Produces(409)
            .WithSummary("Remove a dead member. With 'force', the member is removed even if it is still running or holds the only copy of "
                + "some data");
        admin.MapPost("/rebalance", RebalanceAsync).AddEndpointFilter(RequireRingAsync).WithName("rebalance")
            .Produces<ChangeResponse>().Produces<ChangeResponse>(202).Produces(400).Produces(409)
            .WithSummary("Apply the configured zones, and rebalance the cluster. With 'force', even if the data will not fit");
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

    private IResult Leave(bool force = false)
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

        var approval = running.Node.Admin.Leave(force);
        if (approval.IsDenied)
        {
            return new ProblemResult(Problem.Conflict(approval.Reason));
        }

        return Accepted(own.State is MemberState.New or MemberState.Pending
            ? $"{own.NodeId} is cancelling its join. See /admin/members for progress."
            : $"{own.NodeId} will leave the cluster as soon as no other ring change is in progress. See /admin/members for progress.");
    }

    private async Task<IResult> CancelLeaveAsync()
    {
        try
        {
            var approval = await running.Node.Admin.CancelLeaveAsync();
            return approval.IsDenied
                ? new ProblemResult(Problem.Conflict(approval.Reason))
                : Results.Ok(new ChangeResponse($"The leave was cancelled. {running.Membership.SelfId} remains a member."));
        }
        catch (StoreFullException)
        {
            return new ProblemResult(Problem.DiskFull);
        }
    }

    private async Task<IResult> RemoveAsync(string id, CancellationToken cancellationToken, bool force = false)
    {
        var risk = plan.AssessRemoval(id);
        var spaceWarning = await FindSpaceWarningAsync(new(Remove: id), cancellationToken);
        var result = await running.Node.Admin.RemoveAsync(id, force);
        if (result is not RingChangeRejected { Reason: var reason })
        {
            var message = $"{id} is being removed. See /admin/members for progress. {risk.Describe()} {spaceWarning}".TrimEnd();
            return Results.Accepted(
                uri: null, new ChangeResponse(message) { PartitionsAtRisk = risk.PartitionsAtRisk, PartitionsLost = risk.PartitionsLost });
        }

        var isMember = running.Membership.Current.Members.GetValueOrDefault(id) is { IsInCluster: true };
        return new ProblemResult(
            isMember ? Problem.Conflict(reason) : new Problem(StatusCodes.Status404NotFound, ProblemTypes.NoSuchPath, reason));
    }

    private async Task<IResult> RebalanceAsync(CancellationToken cancellationToken, bool force = false)
    {
        var spaceWarning = force ? null : await FindSpaceWarningAsync(new(Rebalance: true), cancellationToken);
        if (spaceWarning is not null)
        {
            return new ProblemResult(Problem.Conflict($"{spaceWarning} Add a node, enlarge the volumes, or force the rebalance."));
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
            RingAlreadyBalanced => Results.Ok(new ChangeResponse($"The cluster is already balanced. {zoneWarning}".TrimEnd())),
        };
    }

    /// <returns>Null if the data fits, or if the change cannot be previewed. The engine then says why it cannot start.</returns>
    private async Task<string?> FindSpaceWarningAsync(PlanRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return (await plan.ReadAsync(request, cancellationToken)).SpaceWarning;
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Responds with 409 if the node has no ring to change, because it has not joined a cluster or is a duplicate.</summary>
    private async ValueTask<object?> RequireRingAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        running.Membership.Current.Members.IsEmpty || running.Node.HasYielded
            ? new ProblemResult(Problem.Conflict(running.Node.NotServingReason ?? "The node has not joined a cluster yet."))
            : await next(context);

    private static IResult Accepted(string message) => Results.Accepted(uri: null, new ChangeResponse(message));
}
