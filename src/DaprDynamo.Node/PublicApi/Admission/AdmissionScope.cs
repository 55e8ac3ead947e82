using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Holds a request's permit, deadline and response memory, and reports its operations. Admit the request only after its body has arrived,
/// and release the permit before writing the response, so that a slow client never holds one.
/// </summary>
internal sealed class AdmissionScope(AdmissionControl control, HttpContext context, MemoryLease response) : IDisposable
{
    private IDisposable? _permit;
    private IReadOnlyList<KeyOperation> _unreported = [];
    private TimeSpan _startedAt;

    /// <summary>The memory for the response's values. A request that has to wait for it gives up its permit.</summary>
    internal MemoryLease Response => response;

    /// <summary>Set by the first admission. Time in a queue counts, because the timeouts of clients and portals rely on it.</summary>
    internal Deadline Deadline { get; private set; }

    /// <inheritdoc cref="RequestExecution.RejectedStatuses"/>
    internal int[] RejectedStatuses { get; set; } = [];

    /// <summary>Takes a permit in place of any earlier one.</summary>
    /// <param name="waitUntil">When the client wants a queued request to be rejected; null for the node's own limit.</param>
    /// <returns>False if the node is overloaded.</returns>
    /// <exception cref="OperationCanceledException">The client disconnected while the request was queued.</exception>
    internal async ValueTask<bool> TryAdmitAsync(Demand demand, Deadline? waitUntil = null)
    {
        ReleasePermit();
        _startedAt = control.Now;
        Deadline = Deadline == default ? control.NewDeadline(demand.ExtraTimeoutMs) : Deadline;
        _permit = await control.EnterAsync(context, demand, Deadline, waitUntil);
        response.PermitToReleaseOnWait = _permit;
        _unreported = _permit is null ? [] : demand.Operations;
        return _permit is not null;
    }

    internal void ReleasePermit()
    {
        _permit?.Dispose();
        _permit = null;
    }

    /// <summary>Releases the permit, and records the outcomes for <see cref="RequestReporter"/>.</summary>
    internal void Complete(ExecutedOperation[] executed)
    {
        ReleasePermit();
        _unreported = [];
        PublicRequest.Of(context).Execution = new(executed, control.Now - _startedAt) { RejectedStatuses = RejectedStatuses };
    }

    /// <summary>Completes a request whose operations all have the same outcome, and no result.</summary>
    internal void Complete(RequestOutcome outcome) =>
        Complete([.. _unreported.Select(operation => ExecutedOperation.Of(operation, outcome))]);

    public void Dispose()
    {
        // Only an exception leaves admitted operations without an outcome.
        if (_unreported.Count > 0)
        {
            Complete(new RequestOutcome(context.RequestAborted.IsCancellationRequested ? RequestStatus.GivenUp : RequestStatus.Failed));
        }

        ReleasePermit();
        response.Dispose();
    }
}
