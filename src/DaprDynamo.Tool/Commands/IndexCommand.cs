using System.CommandLine;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>index</c> commands: add, list and remove the indexes that make filters fast.</summary>
internal static class IndexCommand
{
    internal static Command Create(CommandSet set) => new("index", "Manages the indexes that make filters by value fast.")
    {
        CreateChange(set, "add", "Adds an index, which the nodes build in the background.", AddAsync),
        CreateList(set),
        CreateChange(set, "remove", "Removes an index.", RemoveAsync),
    };

    private static Task<ChangeResponse> AddAsync(ClusterClients cluster, ValueIndex index, CancellationToken cancellationToken) =>
        cluster.Admin.AddIndexAsync(cluster.Node, index, cancellationToken);

    private static Task<ChangeResponse> RemoveAsync(ClusterClients cluster, ValueIndex index, CancellationToken cancellationToken) =>
        cluster.Admin.RemoveIndexAsync(cluster.Node, index, cancellationToken);

    private static Command CreateChange(
        CommandSet set, string name, string description, Func<ClusterClients, ValueIndex, CancellationToken, Task<ChangeResponse>> change)
    {
        var prefix = new Argument<string>("prefix") { Description = "The prefix of the indexed keys; \"\" for all keys." };
        var path = new Argument<string>("path") { Description = "The indexed part of each value, such as @.site." };
        return set.ConfigureAdminApiCommand(new Command(name, description) { prefix, path }, isMutating: true, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var response = await change(cluster, new(run.ValueOf(prefix), run.ValueOf(path)), run.Stopping);
            await run.PrintAsync(response, response.Message);
            return ExitCodes.Success;
        });
    }

    private static Command CreateList(CommandSet set) => set.ConfigureAdminApiCommand(
        new Command("list", "Lists the indexes, and the nodes that have not built them yet."), isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var indexes = (await cluster.Admin.ReadIndexesAsync(cluster.Node, run.Stopping)).Indexes;
            await (indexes.Count == 0
                ? run.PrintAsync(indexes, "The cluster has no indexes.")
                : run.PrintAsync(indexes, CreateTable(indexes)));
            return ExitCodes.Success;
        });

    private static Table CreateTable(IEnumerable<IndexResponse> indexes)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("Prefix", "Path", "State");
        foreach (var index in indexes)
        {
            var state = index.PendingNodes.Count == 0 ? "ready" : $"waiting for {string.Join(", ", index.PendingNodes)}";
            string[] cells = [index.Prefix.Length == 0 ? "(all keys)" : index.Prefix, index.Path, state];
            table.AddRow(cells.Select(static cell => new Text(PlainText.EscapeControlCharacters(cell))));
        }

        return table;
    }
}
