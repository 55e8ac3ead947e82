using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.Admin;

/// <summary>The <c>/admin</c> endpoints through which operators review and acknowledge this node's lost records.</summary>
internal sealed class LostRecordEndpoints(RunningNode running)
{
    /// <summary>The name of the acknowledgement in the OpenAPI document and the audit log.</summary>
    internal const string AcknowledgeName = "acknowledgeLostRecords";

    internal void Map(IEndpointRouteBuilder admin)
    {
        admin.MapGet("/lost-records", Get).WithName("getLostRecords").WithSummary(
            "List this node's corrupt records that no replica could restore");
        admin.MapPost("/lost-records/acknowledge", AcknowledgeAsync).WithName(AcknowledgeName)
            .Produces<ChangeResponse>().Produces(400).Produces(409).Produces(507)
            .WithSummary("Stop reporting this node's lost records. 'total' must be the total that the node last reported");
    }

    private LostRecordsResponse Get()
    {
        var lost = running.Node.Admin.LostRecords;
        return new()
        {
            NodeId = running.Membership.SelfId,
            Total = lost.Total,
            Unacknowledged = lost.Unacknowledged,
            Keys = [.. lost.Keys.Select(static key => key.ToString())],
        };
    }

    private async Task<IResult> AcknowledgeAsync(long? total = null)
    {
        if (total is not >= 0)
        {
            return new ProblemResult(Problem.BadRequest("'total' must be the total from GET /admin/lost-records."));
        }

        try
        {
            var isAcknowledged = await running.Node.Admin.AcknowledgeLostRecordsAsync(total.Value);
            return isAcknowledged
                ? Results.Ok(new ChangeResponse($"The lost records of {running.Membership.SelfId} are acknowledged."))
                : new ProblemResult(Problem.Conflict("'total' is not the node's current total. Review its lost records again."));
        }
        catch (StoreFullException)
        {
            return new ProblemResult(Problem.DiskFull);
        }
    }
}
