using System.CommandLine;
using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>ok-to-stop</c> command: checks whether it is safe to stop a node or to erase its disk.</summary>
internal static class OkToStopCommand
{
    private const int DefaultTimeoutSeconds = 3_600;
    private const int MaxTimeoutSeconds = 7 * 24 * 3_600;
    private const int MaxPartitionsShown = 20;

    internal static Command Create(CommandSet set)
    {
        var node = new Argument<string?>("node")
        {
            Description = "ID of the node. Default: the node at --address, if that is a single one.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var disk = new Option<bool>("--disk")
        {
            Description = "Exit with 0 only if it is safe to erase the node's disk. By default, 0 means that it is safe to stop the node.",
        };
        var wait = new Option<bool>("--wait") { Description = "Repeat the check until it reports 'safe'." };
        var timeout = new Option<int>("--timeout")
        {
            Description = "Maximum time to wait with --wait, in seconds.",
            DefaultValueFactory = _ => DefaultTimeoutSeconds,
        };
        var command = new Command("ok-to-stop", "Checks whether it is safe to stop a node now, and whether it is safe to erase its disk.")
        {
            node, disk, wait, timeout.InRange(1, MaxTimeoutSeconds),
        };
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            if (run.Parsed.GetResult(timeout) is { Implicit: false } && !run.ValueOf(wait))
            {
                throw new ToolException("--timeout applies only to --wait.", ExitCodes.BadArguments);
            }

            if (run.ValueOf(node) is null && run.Connection.Value.Addresses.Count != 1)
            {
                throw new ToolException("Specify the node to check, such as node-1, or give only its --address.", ExitCodes.BadArguments);
            }

            SafetyResponse Select(OkToStopResponse response) => run.ValueOf(disk) ? response.LoseDisk : response.Stop;
            var checks = new StopSafetyChecker(await run.FindClusterAsync(), run.ValueOf(node), Select);
            var limit = run.ValueOf(wait) ? TimeSpan.FromSeconds(run.ValueOf(timeout)) : TimeSpan.Zero;
            var result = await run.Terminal.ShowProgressAsync("Checking", show => checks.RunAsync(limit, show, run.Stopping));
            var stop = Describe($"Stop {result.NodeId}", result.Stop);
            await run.PrintAsync(result, stop.Concat(Describe($"Erase the disk of {result.NodeId}", result.LoseDisk)));
            return Select(result).Verdict switch
            {
                SafetyVerdict.Safe => ExitCodes.Success,
                SafetyVerdict.Unsafe => ExitCodes.Unsafe,
                _ => ExitCodes.SafetyUnknown,
            };
        });
    }

    private static IEnumerable<string> Describe(string action, SafetyResponse safety)
    {
        var verdict = safety.Verdict switch { SafetyVerdict.Safe => "safe", SafetyVerdict.Unsafe => "NOT safe", _ => "unknown" };
        yield return $"{action}: {verdict}";
        foreach (var reason in safety.Reasons)
        {
            yield return $"  {reason}";
        }

        if (safety.PartitionsAtRisk.Count > 0)
        {
            var rest = safety.PartitionsAtRisk.Count > MaxPartitionsShown ? ", ... (--json lists all)" : "";
            var shown = string.Join(", ", safety.PartitionsAtRisk.Take(MaxPartitionsShown));
            yield return string.Create(
                CultureInfo.InvariantCulture, $"  Partitions at risk ({safety.PartitionsAtRisk.Count}): {shown}{rest}");
        }
    }
}
