using DaprDynamo.LocalCluster.Changes;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.LocalCluster.Control;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>What the commands that change the cluster's members have in common.</summary>
internal static class ChangeRun
{
    /// <summary>Changes the local cluster, which knows more of its nodes than they do themselves.</summary>
    internal static Task<T> ChangeLocalAsync<T>(this Invocation run, Func<LocalChanges, Task<T>> change) => run.FollowAsync(async show =>
    {
        using var cluster = new ControlClient(run.LocalPort);
        return await change(new LocalChanges(cluster, show));
    });

    /// <summary>Changes any cluster.</summary>
    internal static Task ChangeMembersAsync(this Invocation run, ClusterClients cluster, Func<MemberChanges, Task> change) => run.FollowAsync(async show =>
    {
        await change(new MemberChanges(cluster, show));
        return true;
    });

    private static async Task<T> FollowAsync<T>(this Invocation run, Func<Action<string>, Task<T>> change)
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

/// <summary>A change of the cluster that is done, as the tool prints it for scripts.</summary>
/// <param name="Change">The command.</param>
/// <param name="Node">Whom it was about; null for a rebalance.</param>
/// <param name="Address">Where a new node of the local cluster is reached; else null.</param>
internal sealed record ChangeReport(string Change, string? Node = null, string? Address = null);
