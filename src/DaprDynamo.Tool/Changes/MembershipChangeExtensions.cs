using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

/// <summary>Runs membership changes with a progress display. Ctrl-C stops the wait, but not the change.</summary>
internal static class MembershipChangeExtensions
{
    /// <summary>Runs a membership change on the local cluster through its control API, which also starts and stops the nodes.</summary>
    internal static Task<T> ChangeLocalMembershipAsync<T>(this Invocation run, Func<LocalMembershipChanger, Task<T>> change) =>
        run.RunWithProgressAsync(async show =>
        {
            using var cluster = new ControlClient(run.LocalPort);
            return await change(new LocalMembershipChanger(cluster, show));
        });

    /// <summary>Runs a membership change on a local or remote cluster through the admin API of its nodes.</summary>
    internal static Task ChangeMembersAsync(this Invocation run, ClusterClients cluster, Func<MembershipChanger, Task> change) =>
        run.RunWithProgressAsync(async show =>
        {
            await change(new MembershipChanger(cluster, show));
            return true;
        });

    /// <summary>Runs a membership change through the admin API, and returns its result.</summary>
    internal static Task<T> ChangeMembersAsync<T>(this Invocation run, ClusterClients cluster, Func<MembershipChanger, Task<T>> change) =>
        run.RunWithProgressAsync(show => change(new MembershipChanger(cluster, show)));

    private static async Task<T> RunWithProgressAsync<T>(this Invocation run, Func<Action<string>, Task<T>> change)
    {
        try
        {
            return await run.Terminal.ShowProgressAsync("Contacting the cluster", change);
        }
        catch (OperationCanceledException) when (run.Stopping.IsCancellationRequested)
        {
            throw new ToolException("Stopped waiting. The cluster continues the change in the background.", ExitCodes.Interrupted);
        }
    }
}

/// <summary>A completed membership change, as <c>--json</c> prints it.</summary>
/// <param name="Change">The name of the command, or <c>cancel-leave</c>.</param>
/// <param name="Node">The ID of the node that joined, left or was removed; null for a rebalance.</param>
/// <param name="Address">The address of a node that was added to the local cluster; otherwise null.</param>
internal sealed record ChangeReport(string Change, string? Node = null, string? Address = null);
