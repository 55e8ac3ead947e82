using System.Security.Claims;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.Authorization;

namespace DaprDynamo.Portal.Restarts;

/// <summary>
/// Holds the portal's one rolling restart, which all pages share. It authorizes the operators' commands, and records every step in the
/// audit log. <see cref="RestartDriver"/> supplies the observations. Thread-safe.
/// </summary>
/// <remarks>Each command returns the reason for its rejection, or null if it was accepted.</remarks>
internal sealed class RestartGuide(AuditLog audit, LiveCluster cluster, IAuthorizationService authorization, TimeProvider time)
    : IChangeSource, IDisposable
{
    private const string AuditAction = "rolling restart";

    // Identifies the entries of rolling restarts among the audit log's long-running actions.
    private const string AuditMarker = "restart=rolling";
    private const string OutOfDateRejection = "The rolling restart has moved on. Check its current state.";

    private readonly SemaphoreSlim _lock = new(1, 1);
    private readonly ChangeNotifier _subscribers = new();
    private volatile RollingRestart? _current;

    /// <summary>The rolling restart that is in progress or ended last; null if there has been none since the portal started.</summary>
    internal RollingRestart? Current => _current;

    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    public void Dispose() => _lock.Dispose();

    /// <summary>Starts a rolling restart of the given members, in the given order.</summary>
    internal Task<string?> StartAsync(ClaimsPrincipal user, IReadOnlyList<string> nodeIds)
    {
        var what = $"{AuditAction} of {string.Join(", ", nodeIds)}";
        return ExecuteCommandAsync(user, what, async () =>
        {
            if (_current is { Outcome: null } running)
            {
                return $"{running.Entry.Who} has already started a rolling restart.";
            }

            if (nodeIds.Count == 0 || !nodeIds.All(cluster.Current.Nodes.ContainsKey))
            {
                return "Select at least one node, and only members of the cluster.";
            }

            var entry = await audit.BeginAsync(user, what, AuditMarker);
            Publish(new RollingRestart(entry, [.. nodeIds.Distinct(StringComparer.Ordinal).Select(nodeId => new NodeRestart(nodeId))]));
            return null;
        });
    }

    /// <summary>Ends the rolling restart. Nodes are left as they are.</summary>
    internal Task<string?> CancelAsync(ClaimsPrincipal user)
    {
        const string what = $"cancel the {AuditAction}";
        return ExecuteCommandAsync(user, what, async () =>
        {
            if (_current is not { Outcome: null } running)
            {
                return OutOfDateRejection;
            }

            await audit.WriteAsync(user, what, "done");
            await EndAsync(running, RestartOutcome.Cancelled);
            return null;
        });
    }

    /// <summary>Ends a node's turn without waiting for it. The next node's stop check still takes this node's state into account.</summary>
    internal Task<string?> SkipAsync(ClaimsPrincipal user, string nodeId) =>
        ChangeCurrentNodeAsync(user, $"skip {nodeId} in the {AuditAction}", nodeId, node => node with
        {
            Stage = RestartStage.Skipped,
            StageSince = time.GetUtcNow(),
            Reason = $"Skipped by {user.Identity?.Name}",
        });

    /// <summary>Allows a node to be stopped although its check cannot say "safe"; see <see cref="NodeRestart.CanAcceptRisk"/>.</summary>
    internal Task<string?> AcceptRiskAsync(ClaimsPrincipal user, string nodeId) =>
        ChangeCurrentNodeAsync(user, $"accept the risk of stopping {nodeId}", nodeId, node => node with { IsRiskAccepted = true });

    /// <summary>Changes the node whose turn it is, unless an operator has ended that turn since the caller read the state.</summary>
    /// <param name="basis">The state that the caller read before it queried or switched the node.</param>
    /// <param name="change">Derives the node's new state.</param>
    /// <returns>The node's new state; null if its turn had ended.</returns>
    internal async Task<NodeRestart?> UpdateNodeAsync(RollingRestart basis, Func<NodeRestart, NodeRestart> change)
    {
        await _lock.WaitAsync();
        try
        {
            if (_current is not { CurrentNode: { } node } running
                || running.Entry != basis.Entry
                || node.NodeId != basis.CurrentNode?.NodeId)
            {
                return null;
            }

            var next = change(node);
            if (next.IsFinished)
            {
                var outcome = next.Stage == RestartStage.Done ? "done" : "skipped: no longer a member";
                await audit.WriteAsync(running.Entry.Who, $"restart {node.NodeId}", outcome, running.Entry.From);
            }

            await ReplaceNodeAsync(running, node, next);
            return next;
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Records an outcome for the rolling restarts that were in progress when the portal last stopped.</summary>
    internal async Task RecordInterruptedRestartsAsync()
    {
        await _lock.WaitAsync();
        try
        {
            var pending = (await audit.ReadPendingAsync()).Where(entry => entry.Watched == AuditMarker);
            foreach (var entry in pending.Where(entry => entry.Id != _current?.Entry.Id))
            {
                await audit.EndAsync(entry, "interrupted by a restart of the portal");
            }
        }
        finally
        {
            _lock.Release();
        }
    }

    // The command names its node, so that two operators who click at the same time cannot affect two nodes.
    private Task<string?> ChangeCurrentNodeAsync(ClaimsPrincipal user, string what, string nodeId, Func<NodeRestart, NodeRestart> change) =>
        ExecuteCommandAsync(user, what, async () =>
        {
            if (_current is not { CurrentNode: { } node } running || node.NodeId != nodeId)
            {
                return OutOfDateRejection;
            }

            await audit.WriteAsync(user, what, "done");
            await ReplaceNodeAsync(running, node, change(node));
            return null;
        });

    private async Task<string?> ExecuteCommandAsync(ClaimsPrincipal user, string what, Func<Task<string?>> command)
    {
        var access = await authorization.AuthorizeAsync(user, resource: null, Policies.ModifyPolicy);
        await _lock.WaitAsync();
        try
        {
            var rejection = access.Succeeded ? await command() : "You have read-only access.";
            if (rejection is not null)
            {
                await audit.WriteAsync(user, what, $"rejected: {rejection}");
            }

            return rejection;
        }
        finally
        {
            _lock.Release();
        }
    }

    private async Task ReplaceNodeAsync(RollingRestart running, NodeRestart node, NodeRestart replacement)
    {
        var next = running with { Nodes = running.Nodes.Replace(node, replacement) };
        if (RestartRules.FindOutcome(next, time.GetUtcNow()) is { } outcome)
        {
            await EndAsync(next, outcome);
        }
        else if (replacement != node)
        {
            Publish(next);
        }
    }

    private async Task EndAsync(RollingRestart running, RestartOutcome outcome)
    {
        var word = outcome switch
        {
            RestartOutcome.Done => "done",
            RestartOutcome.Cancelled => "cancelled",
            _ => "timed out",
        };
        await audit.EndAsync(running.Entry, $"{word} ({running.RestartedCount} of {running.Nodes.Count} restarted)");
        Publish(running with { Outcome = outcome });
    }

    private void Publish(RollingRestart next)
    {
        _current = next;
        _subscribers.Notify();
    }
}
