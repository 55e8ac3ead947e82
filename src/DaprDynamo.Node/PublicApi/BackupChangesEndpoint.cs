using System.Text.Json;
using DaprDynamo.Cluster.Backups;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HttpApi.Docs;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.OpenApi;

namespace DaprDynamo.Node.PublicApi;

/// <summary>Handles <c>POST /backups/changes</c>, which runs one round of <see cref="BackupService"/>.</summary>
internal sealed class BackupChangesEndpoint(
    RunningNode running, AdmissionControl admission, LargeResponseSender sender, TimeProvider time, ILogger<BackupChangesEndpoint> logger)
{
    internal void Map(IEndpointRouteBuilder routes, IEndpointFilter access) =>
        routes.MapPost(KeyApi.BackupChangesPath, HandleAsync).AddEndpointFilter(access).WithTags("Nodes").WithName("readBackupChanges")
            .RejectUnknownOptions([.. BackupRoundParser.Parameters.Select(static parameter => parameter.Name)])
            .Produces<BackupChangesResponse>().Produces(StatusCodes.Status400BadRequest).Produces(StatusCodes.Status503ServiceUnavailable)
            .WithSummary("Read the keys that have changed during a backup, and pause writes briefly to make it consistent")
            .AddOpenApiOperationTransformer(static (operation, _, _) =>
            {
                operation.Parameters = [.. BackupRoundParser.Parameters.Select(Describe)];
                return Task.CompletedTask;
            });

    private static OpenApiParameter Describe((string Name, string Description) parameter) => new()
    {
        Name = parameter.Name,
        In = ParameterLocation.Query,
        Description = parameter.Description,
        Schema = parameter.Name == KeyApi.PauseParameter ? ApiParameter.CreateFlagSchema() : new() { Type = JsonSchemaType.String },
    };

    private static BackupChangesResponse ToResponse(BackupRound round) => new()
    {
        Keys = [.. round.Changes.Select(static change => ToEntry(change.Key, change.Value))],
        Position = round.Position?.ToString(),
        IsCaughtUp = round.IsCaughtUp,
        Obstacle = round.Obstacle?.Reason,
        IsObstaclePermanent = round.Obstacle?.IsPermanent == true,
        ConsistentAt = ToTime(round.ConsistentAtMs ?? 0),
        PauseMs = (int)Math.Ceiling(round.Pause.TotalMilliseconds),
    };

    private static KeyEntryResponse ToEntry(Key key, DottedVersionVectorSet record) => new()
    {
        Key = key.ToString(),
        Value = [.. record.Values.Select(static value => new RawJson(value))],
        ExpiresAt = ToTime(record.ExpiresAtMs),
        Expiries = record.Siblings.Length == 1 || record.EarliestExpiresAtMs == 0 ? null : [.. record.ValueExpiriesMs.Select(ToTime)],
    };

    private static DateTimeOffset? ToTime(long unixMs) => unixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(unixMs);

    // The token makes this a route handler, which the OpenAPI document describes, and not a bare request delegate.
    private async Task HandleAsync(HttpContext context, CancellationToken aborted)
    {
        if (!BackupRoundParser.Parse(context.Request).TryGet(out var request, out var problem))
        {
            await problem.WriteAsync(context);
            return;
        }

        if (running.Node.NotServingReason is { } reason)
        {
            await Problem.NotServing(reason).WriteAsync(context);
            return;
        }

        // Reserve the memory in advance, so that a pause never waits for it.
        using var scope = admission.Begin(context);
        var isAdmitted = await scope.TryAdmitAsync(Demand.OfPage(KeyApi.MaxPageLimit));
        var isReserved = isAdmitted && await scope.Response.GrowToAsync(request.MaxSizeBytes, scope.Deadline);
        if (!isReserved)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        var round = await running.Node.Backups.RunRoundAsync(request, Deadline.After(scope.Deadline.Remaining(time) / 2, time), aborted);
        scope.ReleasePermit();
        if (round.Pause > TimeSpan.Zero)
        {
            logger.LogInformation(
                "A backup by {Caller} paused writes for {PauseMs:F0} ms. {Outcome}",
                RequestCaller.Describe(context), round.Pause.TotalMilliseconds, round.Obstacle?.Reason ?? "It is consistent.");
        }

        var body = JsonSerializer.SerializeToUtf8Bytes(ToResponse(round), ApiJson.Context.BackupChangesResponse);
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = body.Length;
        await sender.SendAsync(context, body);
    }
}
