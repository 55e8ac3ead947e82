using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Network;

/// <summary>
/// One request between two nodes on the simulated network, with its response. If the network duplicates the request, each copy is handled
/// independently, and the sender uses the first response.
/// </summary>
internal sealed class RequestExchange(
    Simulator simulator, SimulatedNetwork network, SimulatedProcess sender, string from, string to, PeerRequest request, TimeSpan remaining)
{
    // The time until the sender notices a refused or reset connection.
    private static readonly TimeSpan RefusalDelay = TimeSpan.FromMilliseconds(1);

    private readonly string _requestTypeName = request.GetType().Name;

    // Whether this request and its response are serialized and parsed, as on a real network. To save time, only every sixteenth is.
    private readonly bool _isSerialized = network.Counts.Requests % 16 == 0;

    // The response that the sender awaits. Running its continuations inline is safe: only simulator events of the sender's process complete
    // it, so they run in that process.
    private readonly TaskCompletionSource<PeerResponse> _response = new();
    private bool _wasDelivered;
    private CancellationTokenRegistration _cancellation;
    private ScheduledEvent? _timeout;

    internal Task<PeerResponse> SendAsync(CancellationToken cancellationToken)
    {
        network.Counts.Requests++;
        _timeout =
            simulator.Schedule(
                remaining, sender, () => Complete(new PeerFailure(PeerFailureKind.NoAnswer, $"{to} did not answer in time.")));
        if (cancellationToken.CanBeCanceled)
        {
            _cancellation = cancellationToken.UnsafeRegister(
                static (self, token) => ((RequestExchange)self!).Cancel(token), this);
        }

        var duplicate = network.PickDuplicateDelay();
        Transmit(network.PickDelay(from, to), isDuplicate: false);
        if (duplicate is { } delay)
        {
            Transmit(delay, isDuplicate: true);
        }

        return _response.Task;
    }

    /// <summary>Called when the receiver crashes while handling the request, so that no response will come.</summary>
    internal void OnReceiverCrashed()
    {
        network.MessagesInFlight--;
        if (network.Options.CrashResetsConnections)
        {
            simulator.Schedule(
                RefusalDelay, sender, () => Complete(new PeerFailure(PeerFailureKind.NoAnswer, $"{to} closed the connection.")));
        }
    }

    private void Transmit(TimeSpan delay, bool isDuplicate)
    {
        if (IsRequestTooLarge() || network.ShouldDrop(from, to))
        {
            network.Trace("lost", from, to, _requestTypeName);
            return;
        }

        network.MessagesInFlight++;
        simulator.Schedule(delay, null, () => DeliverRequest(isDuplicate));
    }

    private bool IsRequestTooLarge() =>
        network.Conditions.LosesLargeMessages(from, to) && request.Encode().SizeBytes > NetworkConditions.MaxSmallMessageSizeBytes;

    private bool IsTooLarge(PeerResponse response) =>
        network.Conditions.LosesLargeMessages(to, from) && response.Encode().SizeBytes > NetworkConditions.MaxSmallMessageSizeBytes;

    private void DeliverRequest(bool isDuplicate)
    {
        if (network.ListenerAt(to) is not { } receiver || network.IsDeliverable?.Invoke(to, request) == false)
        {
            network.Trace("refused", from, to, _requestTypeName);
            network.MessagesInFlight--;
            if (!isDuplicate && !network.Conditions.IsCut(to, from))
            {
                // Report "unreachable" only if no copy of the request was delivered, because that result promises the sender that nothing
                // was executed.
                var kind = _wasDelivered ? PeerFailureKind.NoAnswer : PeerFailureKind.Unreachable;
                simulator.Schedule(RefusalDelay, sender, () => Complete(new PeerFailure(kind, $"{to} is down.")));
            }

            return;
        }

        _wasDelivered = true;
        network.Trace(isDuplicate ? "again" : "deliver", from, to, _requestTypeName);
        receiver.RequestsInProgress.Add(this);
        network.OnRequestArriving?.Invoke(request);
        simulator.Schedule(TimeSpan.Zero, receiver.Process, () => _ = WorkAsync(receiver));
    }

    private async Task WorkAsync(NetworkEndpoint receiver)
    {
        using var gone = network.Options.TimeoutCancelsHandlers ? new CancellationTokenSource() : null;
        var cancellation = gone is null ? null : simulator.Schedule(remaining, receiver.Process, gone.Cancel);
        var response = await HandleAsync(receiver, gone?.Token ?? CancellationToken.None);
        if (cancellation is not null)
        {
            Simulator.Cancel(cancellation);
        }

        simulator.RequireInsideProcess(receiver.Process, $"a response to {_requestTypeName}");
        receiver.RequestsInProgress.Remove(this);
        network.MessagesInFlight--;
        if (response is not null && network.OnResponseSending is not null)
        {
            foreach (var (part, its) in request.PairWith(response))
            {
                network.OnResponseSending?.Invoke(to, part, its);
            }
        }

        if (response is not null && !IsTooLarge(response) && !network.ShouldDrop(to, from))
        {
            network.MessagesInFlight++;
            simulator.Schedule(network.PickDelay(to, from), null, () => DeliverResponse(response));
        }
    }

    private async Task<PeerResponse?> HandleAsync(NetworkEndpoint receiver, CancellationToken gone)
    {
        try
        {
            var arrived = _isSerialized ? PeerRequest.Decode(request.Encode().ToArray(), request.SenderId, sender.Id) : request;
            return await receiver.Handler.HandleAsync(arrived, Deadline.After(remaining, receiver.Clock), gone);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (Exception failure)
        {
            if (failure is not StoreException)
            {
                simulator.Fail($"{to} threw while handling {_requestTypeName} from {from}: {failure}");
            }

            return new PeerFailure(PeerFailureKind.Failed, failure.Message);
        }
    }

    // Delivers the response to the sender. The message stops counting as in flight now, but the sender receives it in a separate simulator
    // event, because the sender's process may be paused or dead.
    private void DeliverResponse(PeerResponse response)
    {
        network.MessagesInFlight--;
        network.Trace("answer", to, from, response is PeerFailure failure ? failure.Kind.ToString() : response.GetType().Name);
        simulator.Schedule(
            TimeSpan.Zero, sender, () => Complete(_isSerialized ? PeerResponse.Decode(response.Encode().ToArray()) : response));
    }

    private void Cancel(CancellationToken token)
    {
        simulator.RequireSimulationThread("a cancelled request");
        Simulator.Cancel(_timeout!);
        _response.TrySetCanceled(token);
    }

    private void Complete(PeerResponse response)
    {
        Simulator.Cancel(_timeout!);
        _cancellation.Unregister();
        _response.TrySetResult(response);
    }
}
