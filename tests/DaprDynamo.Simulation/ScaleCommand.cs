using System.CommandLine;
using System.Numerics;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Scale;

namespace DaprDynamo.Simulation;

/// <summary>The <c>scale</c> command, which measures clusters that are too large to run as real processes on one machine.</summary>
internal static class ScaleCommand
{
    // A run kills two nodes, and needs a majority afterwards. It also adds one node, which must fit below the limit of members.
    private const int MinNodes = 5;
    private const int MaxNodes = MemberGossip.MaxMembers - 1;

    // Each node's ring takes memory in proportion to nodes times partitions, and all nodes share this process.
    private const int MaxChosenPartitions = 1024;
    private const int ChosenPartitionsPerNode = 16;

    internal static Command Create()
    {
        var sizes = new Option<int[]>("--nodes")
        {
            Description = $"The sizes of the clusters, from {MinNodes} to {MaxNodes}.",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [10, 50, 200],
        };
        var partitions = new Option<int?>("--partitions")
        {
            Description = $"The number of partitions. The default is at least {ChosenPartitionsPerNode} per node, "
                + $"but from {ScaleRun.DefaultPartitions} to {MaxChosenPartitions}.",
        };
        var command = new Command("scale", "Measures idle traffic, failure detection, a join, a list and a watch in large clusters.")
        {
            sizes, partitions,
        };
        command.SetAction(parsed => Run(parsed.GetValue(sizes)!, parsed.GetValue(partitions)));
        return command;
    }

    private static int Run(int[] sizes, int? partitions)
    {
        if (FindProblem(sizes, partitions) is { } problem)
        {
            Console.Error.WriteLine(problem);
            return 1;
        }

        foreach (var nodes in sizes)
        {
            using var run = new ScaleRun(nodes, partitions ?? ChoosePartitions(nodes));
            foreach (var figure in run.Measure())
            {
                Console.WriteLine(figure);
            }

            Console.WriteLine();
        }

        return 0;
    }

    private static string? FindProblem(int[] sizes, int? partitions)
    {
        if (sizes.Any(nodes => nodes is < MinNodes or > MaxNodes))
        {
            return $"--nodes must be from {MinNodes} to {MaxNodes}.";
        }

        return partitions is { } count && (!BitOperations.IsPow2(count) || count > PartitionSpace.MaxCount || count <= sizes.Max())
            ? $"--partitions must be a power of two, above the number of nodes and at most {PartitionSpace.MaxCount}."
            : null;
    }

    private static int ChoosePartitions(int nodes) => Math.Clamp(
        (int)BitOperations.RoundUpToPowerOf2((uint)(nodes * ChosenPartitionsPerNode)), ScaleRun.DefaultPartitions, MaxChosenPartitions);
}
