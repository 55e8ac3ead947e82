using System.Globalization;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Listing;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.PublicApi.Watches;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.PublicApi;

/// <summary>Handles the requests for a range of keys: <c>GET /v1</c> lists or watches them, and <c>DELETE /v1</c> deletes them.</summary>
internal sealed class ListEndpoints(
    NodeOptions options, KeyListBuilder list, PrefixDeleter deletion, ChangeStreamEndpoint changes, AdmissionControl admission,
    RequestBodyReader bodies, LargeResponseSender sender)
{
    /// <summary>Maps the routes in the group <c>/v1</c>.</summary>
    internal void Map(RouteGroupBuilder api)
    {
        api.MapGet("", ListAsync).ExcludeFromDescription();
        api.MapDelete("", DeleteAsync).ExcludeFromDescription();
    }

    private async Task ListAsync(HttpContext context)
    {
        if (RequestDescription.Of(context.Request).IsStream)
        {
            await changes.StreamAsync(context);
            return;
        }

        var read = await ListRequest.ReadAsync(context.Request, KeyEndpoint.List, bodies);
        if (!read.TryGet(out var request, out var problem))
        {
            await problem.WriteAsync(context);
            return;
        }

        using var scope = admission.Begin(context);
        if (request.OnlyCounts)
        {
            await CountAsync(context, request, scope);
            return;
        }

        var isAdmitted = await scope.TryAdmitAsync(Demand.OfPage(request.Limit, isFiltered: request.Filter is not null));
        if (!isAdmitted)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        var scanned = await list.ScanAsync(request, scope.Deadline, context.RequestAborted);
        if (!scanned.TryGet(out var page, out problem))
        {
            scope.ReleasePermit();
            await RespondAsync(context, (default, problem), isLarge: false);
            return;
        }

        var sizeBytes = request.IncludesValues ? Math.Min(page.ValuesSizeBytes, KeyApi.MaxPageSizeBytes) : 0;
        var isReserved = await scope.Response.GrowToAsync(sizeBytes, page.Deadline);
        if (!isReserved)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        var response = await list.BuildAsync(request, page, context.RequestAborted);
        scope.ReleasePermit();
        await RespondAsync(context, response, isLarge: sizeBytes > MemoryPlan.MaxSmallResponseSizeBytes);
    }

    private async Task CountAsync(HttpContext context, ListRequest request, AdmissionScope scope)
    {
        var counted = await deletion.RunAsync(request, scope, RequestCaller.Describe(context), context.RequestAborted);
        scope.ReleasePermit();
        var response = new KeyNamePageResponse
        {
            Keys = [],
            Count = counted.Count,
            Next = counted.Next?.ToString(),
            Indexed = request.Filter is null ? null : counted.IsIndexed,
            IndexablePath = request.Filter?.IndexablePath?.Text,
        };
        var body = JsonSerializer.SerializeToUtf8Bytes(response, ApiJson.Context.KeyNamePageResponse);
        await RespondAsync(context, (body, counted.Problem), isLarge: false);
    }

    private Task RespondAsync(HttpContext context, (ReadOnlyMemory<byte> Body, Problem? Problem) response, bool isLarge)
    {
        context.Response.Headers[KeyApi.CoordinatorHeader] = options.NodeId;
        if (response.Problem is { } problem)
        {
            return problem.WriteAsync(context);
        }

        context.Response.ContentType = "application/json";
        context.Response.ContentLength = response.Body.Length;
        return isLarge
            ? sender.SendAsync(context, response.Body)
            : context.Response.Body.WriteAsync(response.Body, context.RequestAborted).AsTask();
    }

    private async Task DeleteAsync(HttpContext context)
    {
        var read = await ListRequest.ReadAsync(context.Request, KeyEndpoint.DeletePrefix, bodies);
        if (!read.TryGet(out var request, out var problem))
        {
            await problem.WriteAsync(context);
            return;
        }

        using var scope = admission.Begin(context);
        var deleted = await deletion.RunAsync(request, scope, RequestCaller.Describe(context), context.RequestAborted);
        scope.ReleasePermit();
        context.Response.Headers[KeyApi.CoordinatorHeader] = options.NodeId;
        if (deleted.Problem is { } failure)
        {
            await WithDeletedKeyCount(failure, deleted.Count, request.OnlyCounts).WriteAsync(context);
            return;
        }

        var message = deleted.Next switch
        {
            not null => "The time limit was reached, and more keys may remain. "
                + "To continue, send the request again with 'after' set to the value of 'next'.",
            _ when request.OnlyCounts => "The keys were only counted. Nothing was deleted.",
            _ => "Deleted.",
        };
        var response = new PrefixDeleteResponse { Message = message, Count = deleted.Count, Next = deleted.Next?.ToString() };
        var body = JsonSerializer.SerializeToUtf8Bytes(response, ApiJson.Context.PrefixDeleteResponse);
        await Results.Bytes(body, "application/json; charset=utf-8").ExecuteAsync(context);
    }

    /// <summary>
    /// Adds to the error response how many keys were deleted (or counted, in a dry run) before the failure. If there were none, the error
    /// is returned unchanged.
    /// </summary>
    private static Problem WithDeletedKeyCount(Problem failure, long count, bool isDryRun) => count == 0 ? failure : failure with
    {
        Detail = string.Create(
            CultureInfo.InvariantCulture,
            $"{failure.Detail} {count} keys were {(isDryRun ? "counted" : "deleted")} before the failure. "
            + $"Send the request again to continue."),
        WriteExtraJsonProperties = writer => writer.WriteNumber("count", count),
    };
}
