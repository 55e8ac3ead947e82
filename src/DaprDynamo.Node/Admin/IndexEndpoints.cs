using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.Admin;

/// <summary>The <c>/admin</c> endpoints that list, add and remove the cluster's indexes.</summary>
internal sealed class IndexEndpoints(RunningNode running)
{
    internal const string AddName = "addIndex";
    internal const string RemoveName = "removeIndex";

    internal void Map(IEndpointRouteBuilder admin)
    {
        admin.MapGet("/indexes", ListAsync).WithName("getIndexes").WithSummary(
            "List the indexes that make filters fast, and the members that have not built them yet");
        admin.MapPut("/indexes", AddAsync).WithName(AddName)
            .Produces<ChangeResponse>().Produces(400).Produces(409).Produces(503).Produces(507)
            .WithSummary("Add an index of 'path', such as @.site, in the values under 'prefix'. The members build it in the background");
        admin.MapDelete("/indexes", RemoveAsync).WithName(RemoveName)
            .Produces<ChangeResponse>().Produces(400).Produces(409).Produces(503).Produces(507)
            .WithSummary("Remove the index of 'path' in the values under 'prefix'");
    }

    private async Task<IndexesResponse> ListAsync(CancellationToken cancellationToken) => new()
    {
        Indexes =
        [
            .. (await running.Node.Indexes.ListAsync(cancellationToken)).Select(static status => new IndexResponse
            {
                Prefix = status.Index.Prefix?.ToString() ?? "",
                Path = status.Index.Path.Text,
                PendingNodes = status.PendingNodeIds,
            }),
        ],
    };

    private Task<IResult> AddAsync(string? prefix = null, string? path = null) =>
        ChangeAsync(prefix, path, async index => await running.Node.Indexes.AddAsync(index) switch
        {
            IndexChangeResult.Changed => Ok($"Added {Describe(index)}. The nodes build it in the background."),
            IndexChangeResult.Unchanged => Ok($"The cluster already has {Describe(index)}."),
            _ => Conflict($"A cluster can have at most {IndexCatalog.MaxIndexCount} indexes. Remove one first."),
        });

    private Task<IResult> RemoveAsync(string? prefix = null, string? path = null) =>
        ChangeAsync(prefix, path, async index => await running.Node.Indexes.RemoveAsync(index) switch
        {
            IndexChangeResult.Changed => Ok($"Removed {Describe(index)}."),
            _ => Conflict($"The cluster does not have {Describe(index)}."),
        });

    private async Task<IResult> ChangeAsync(string? prefix, string? path, Func<IndexDefinition, Task<IResult>> change)
    {
        if (prefix is null || path is null)
        {
            return new ProblemResult(Problem.BadRequest("'prefix' and 'path' are required. An empty prefix selects all keys."));
        }

        if (!AdminEndpoints.TryParseOptionalKey(prefix, out var prefixKey))
        {
            return new ProblemResult(Problem.BadKey("'prefix' must be at most 1,024 bytes of UTF-8."));
        }

        if (running.Node.NotServingReason is { } reason)
        {
            return new ProblemResult(Problem.NotServing(reason));
        }

        try
        {
            return await change(new(prefixKey, IndexedPath.Parse(path)));
        }
        catch (FormatException failure)
        {
            return new ProblemResult(Problem.BadRequest($"'path' must be like @.site or @.address.city. {failure.Message}"));
        }
        catch (StoreFullException)
        {
            return new ProblemResult(Problem.DiskFull);
        }
    }

    private static string Describe(IndexDefinition index) =>
        $"the index of {index.Path.Text} for {(index.Prefix is null ? "all keys" : $"the prefix '{index.Prefix}'")}";

    private static IResult Ok(string message) => Results.Ok(new ChangeResponse(message));

    private static ProblemResult Conflict(string detail) => new(Problem.Conflict(detail));
}
