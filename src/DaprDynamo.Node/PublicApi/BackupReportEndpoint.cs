using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Handles <c>POST /backups</c>. Only the program that makes a backup knows whether its file was stored. It reports the backup's age, so
/// that its clock does not matter.
/// </summary>
internal sealed class BackupReportEndpoint(LastBackup lastBackup, TimeProvider time)
{
    private const int MaxAgeSeconds = 365 * 24 * 60 * 60;

    internal void Map(IEndpointRouteBuilder routes, IEndpointFilter access) =>
        routes.MapPost(KeyApi.BackupsPath, HandleAsync).AddEndpointFilter(access).RejectUnknownOptions().WithTags("Nodes")
            .WithName("reportBackup").Produces(StatusCodes.Status204NoContent).Produces(StatusCodes.Status400BadRequest)
            .Produces(StatusCodes.Status403Forbidden).Produces(StatusCodes.Status507InsufficientStorage)
            .WithSummary("Report a complete backup of all keys, for monitoring. 'ageSeconds' is the time since it began, and "
                + "'intervalSeconds' the time between two moments of a continuous backup, which is expected until a report gives 0");

    private async Task<IResult> HandleAsync(HttpContext context, int? ageSeconds = null, int? intervalSeconds = null)
    {
        // A caller who could not have made the backup must not silence its alert.
        if (context.GetRights().CheckPrefix(KeyRight.Read, prefix: null) is { } denial)
        {
            return new ProblemResult(denial);
        }

        if (ageSeconds is not (>= 0 and <= MaxAgeSeconds))
        {
            return new ProblemResult(Problem.BadRequest("'ageSeconds' must be the whole seconds since the backup began, up to a year."));
        }

        if (intervalSeconds < 0)
        {
            return new ProblemResult(Problem.BadRequest("'intervalSeconds' must not be negative."));
        }

        try
        {
            await lastBackup.RecordAsync(time.GetUtcNow().AddSeconds(-ageSeconds.Value), intervalSeconds);
            return Results.NoContent();
        }
        catch (StoreFullException)
        {
            return new ProblemResult(new Problem(507, ProblemTypes.StoreFull, "The node's disk is full, so a restart forgets the backup."));
        }
    }
}
