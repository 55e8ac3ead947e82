using System.CommandLine;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>tokens</c> command: shows which token values the nodes accept, and whether each is still in use.</summary>
internal static class TokensCommand
{
    internal static Command Create(CommandSet set)
    {
        var node = MemberReports.CreateNodeArgument();
        var command = new Command("tokens", "Shows the tokens that the nodes accept, and when each was last used.") { node };
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var reports = await MemberReports.ReadAsync(
                cluster,
                run.ValueOf(node),
                address => cluster.Admin.ReadTokensAsync(address, run.Stopping),
                static tokens => tokens.NodeId,
                run.Stopping);
            var lines = Summarize(reports);
            await (lines.Count == 0
                ? run.PrintAsync(lines, "The nodes require no token.")
                : run.PrintAsync(lines, CreateTable(lines, reports.Count)));
            await run.Terminal.WriteMessagesAsync(
                reports.SelectMany(report => report.Response.Errors ?? [], (report, error) => $"Invalid on {report.NodeId}: {error}."));
            return ExitCodes.Success;
        });
    }

    private static List<TokenLine> Summarize(IEnumerable<MemberReport<TokensResponse>> reports) =>
    [
        .. from report in reports
           from usage in report.Response.Tokens
           group (report.NodeId, Usage: usage) by (usage.Setting, usage.Fingerprint) into value
           let latest = value.Select(static each => each.Usage).MinBy(static usage => usage.IdleSeconds ?? long.MaxValue)!
           select new TokenLine(
               value.Key.Setting,
               value.Key.Fingerprint,
               [.. value.Select(static each => each.NodeId)],
               latest.IdleSeconds,
               latest.LastCaller,
               value.Sum(static each => each.Usage.OpenConnections)),
    ];

    private static Table CreateTable(List<TokenLine> lines, int nodeCount)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("Setting", "Fingerprint", "Nodes", "Open", "Last used");
        foreach (var line in lines)
        {
            var nodes = line.Nodes.Count == nodeCount ? "all" : string.Join(", ", line.Nodes);
            var lastUse = line.IdleSeconds is { } seconds ? $"{seconds:N0} s ago by {line.LastCaller}" : "never";
            string[] cells = [line.Setting, line.Fingerprint, nodes, $"{line.OpenConnections:N0}", lastUse];
            table.AddRow(cells.Select(static cell => new Text(PlainText.EscapeControlCharacters(cell))));
        }

        return table;
    }

    private sealed record TokenLine(
        string Setting, string Fingerprint, IReadOnlyList<string> Nodes, long? IdleSeconds, string? LastCaller, int OpenConnections);
}
