using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.HttpApi.Provisioning;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>recover</c> command: restores service after a majority of the nodes is permanently lost.</summary>
internal static class RecoverCommand
{
    private const string ResumeAdvice = "The recovery may be unfinished. Run 'recover' again.";

    internal static Command Create(CommandSet set)
    {
        var command = new Command("recover", "Restores service after most nodes are lost, by removing all that do not respond.");
        command.Add(set.Yes);
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var (plan, warnings) = await new ClusterRecovery(cluster).PlanAsync(run.Stopping);
            if (plan.Lost.Count == 0)
            {
                await run.PrintAsync(plan, "All members respond, so there is nothing to recover.");
                return ExitCodes.Success;
            }

            var shortage = await new MembershipChanger(cluster, show: static _ => { }).FindSpaceWarningAsync(plan.Lost[0], run.Stopping);
            if (shortage is not null)
            {
                warnings.Add($"{shortage} A recovery cannot be cancelled, so enlarge the volumes first.");
            }

            await run.Terminal.WriteMessagesAsync(plan.Describe().Concat(warnings));

            await run.ConfirmAsync(cluster, $"Permanently remove {string.Join(", ", plan.Lost)}?");

            await ExecuteAsync(run, cluster, plan);
            return ExitCodes.Success;
        });
    }

    private static async Task ExecuteAsync(Invocation run, ClusterClients cluster, RecoveryPlan plan)
    {
        try
        {
            var ring = await run.Terminal.ShowProgressAsync("Recovering", async show =>
            {
                await new ClusterRecovery(cluster).ExecuteAsync(plan, show, run.Stopping);
                return await cluster.Admin.ReadRingAsync(cluster.Node, key: null, run.Stopping);
            });
            var members = await cluster.Admin.ReadMembersAsync(cluster.Node, run.Stopping);
            await run.PrintAsync(plan, $"Removed {string.Join(", ", plan.Lost)}. The cluster serves requests again.");
            await run.Terminal.WriteMessagesAsync(DescribeNextSteps(plan, ring, members));
        }
        catch (OperationCanceledException) when (run.Stopping.IsCancellationRequested)
        {
            throw new ToolException(ResumeAdvice, ExitCodes.Interrupted);
        }
        catch (DaprDynamoException failure)
        {
            // The usual exit codes would claim that nothing was changed.
            throw new ToolException($"{failure.Message} {ResumeAdvice}", ExitCodes.OutcomeUnknown);
        }
    }

    private static IEnumerable<string> DescribeNextSteps(RecoveryPlan plan, RingResponse ring, MembersResponse members)
    {
        var copies = members.Members.Count(MemberMajority.OwnsPartitions);
        if (copies < ring.Replicas)
        {
            yield return $"Each key has only {copies} of {ring.Replicas} copies. Take a backup now. Then add nodes until "
                + $"'members' shows {ring.Replicas} as Ready. Start each with the cluster's tokens and an empty data directory:";
            var start = new NodeStartCommand("NEW_ID", members, ring);
            yield return start.Build();
            if (start.Advice is { } advice)
            {
                yield return advice;
            }
        }

        if (plan.PartitionsLost > 0)
        {
            yield return "To get the keys of the lost partitions back, use 'restore' with an earlier backup.";
        }
    }
}
