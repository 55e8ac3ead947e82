using System.CommandLine;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>members</c> command: prints the cluster's members and their states.</summary>
internal static class MembersCommand
{
    internal static Command Create(CommandSet set)
    {
        var all = new Option<bool>("--all") { Description = "Include nodes that have left or were removed." };
        return set.ConfigureAdminApiCommand(new Command(
            "members", "Shows the nodes of the cluster.") { all }, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var response = await cluster.Admin.ReadMembersAsync(cluster.Node, run.Stopping);
            var members = response.Members.Where(member => run.ValueOf(all) || member.State != MemberState.Left).ToList();
            await run.PrintAsync(members.Select(member => MemberLine.Of(member, response)), CreateMemberTable(members));
            string?[] summaries = run.IsJson ? [] : [response.Zones?.Summary, response.Upgrade?.Summary];
            foreach (var summary in summaries.OfType<string>())
            {
                await run.Terminal.Out.WriteLineAsync(PlainText.EscapeControlCharacters(summary));
            }

            await run.Terminal.WriteMessagesAsync(ListProblems(response).OfType<string>());
            return ExitCodes.Success;
        });
    }

    private static IEnumerable<string?> ListProblems(MembersResponse response) =>
    [
        response.NotReadyReason ?? response.Trouble,
        response.ChangeWaitsFor,
        .. response.Members.Where(member => member is { IsSelf: false, ChangeWaitsFor: not null })
            .Select(member => $"{member.NodeId} is waiting: {member.ChangeWaitsFor}"),
        .. response.Members.Where(MemberConditions.IsWaitingToLeave).Select(member =>
            $"{member.NodeId} leaves as soon as it can. To keep it, run 'daprdynamo leave {member.NodeId} --cancel'."),
        .. response.Members.Select(member => member.Warning),
        response.Zones?.Warning,
    ];

    private static Table CreateMemberTable(IReadOnlyList<MemberResponse> members)
    {
        var table = new Table().Border(TableBorder.Rounded).AddColumns("Node", "State", "Zone", "Address")
            .AddColumn("Disk", column => column.RightAligned().NoWrap());
        foreach (var member in members)
        {
            var zone = member.ConfiguredZone is { } configured ? $"{member.Zone} (configured: {configured})" : member.Zone;
            var disk = member.DiskUsedPercent is { } percent ? $"{percent} %" : "-";
            table.AddRow(Cell(member.NodeId), new Markup(StateOf(member)), Cell(zone), Cell(member.Address.TrimEnd('/')), Cell(disk));
        }

        return table;
    }

    private static string StateOf(MemberResponse member)
    {
        var condition = MemberConditions.Of(member);
        var color = condition switch
        {
            MemberCondition.Ready => "green",
            >= MemberCondition.BeingRemoved => "grey",
            >= MemberCondition.DiskFull => "red",
            _ => "yellow",
        };
        var progress = member.Transfer is { } copy ? $", {copy.PartitionsDone} of {copy.PartitionsTotal} partitions copied" : "";
        var label = (condition, member.IsWaitingToLeave()) switch
        {
            (MemberCondition.Leaving, true) => "Waiting to leave",
            (_, true) => $"{MemberConditions.LabelOf(condition)}, waiting to leave",
            _ => MemberConditions.LabelOf(condition),
        };
        return $"[{color}]{label}{progress}[/]";
    }

    private static Text Cell(string text) => new(PlainText.EscapeControlCharacters(text));

    private sealed record MemberLine(
        string Node, string State, bool Answers, string Zone, string Address, bool Removed, bool? Ready, string? Disk, bool? CanRollBack,
        string? ConfiguredZone, bool? SurvivesZoneLoss, int? DiskUsedPercent, string Condition, bool WaitsToLeave)
    {
        internal static MemberLine Of(MemberResponse member, MembersResponse cluster) => new(
            member.NodeId, member.State.ToString(), member.Health != MemberHealth.Suspect, member.Zone, member.Address.TrimEnd('/'),
            member.IsRemoved, member.IsReady, member.Disk?.ToString(), cluster.Upgrade?.CanRollBack, member.ConfiguredZone,
            cluster.Zones?.SurvivesZoneLoss, member.DiskUsedPercent, MemberConditions.Of(member).ToString(), member.IsWaitingToLeave());
    }
}
