using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Network;

/// <summary>A listening node: its process, its clock and its request handler.</summary>
internal sealed record NetworkEndpoint(string NodeId, SimulatedProcess Process, TimeProvider Clock, IPeerRequestHandler Handler)
{
    /// <summary>The requests that the node is handling, in order of arrival.</summary>
    internal List<RequestExchange> RequestsInProgress { get; } = [];

    /// <summary>Whether the node rejects new requests, because it is stopping.</summary>
    internal bool IsDraining { get; set; }
}

/// <summary>Carries messages between nodes, and delays, duplicates, reorders or drops them regardless of their content.</summary>
/// <param name="simulator">The simulator that schedules the deliveries.</param>
/// <param name="random">The source of all delays and faults.</param>
/// <param name="options">The latencies and fault rates.</param>
internal sealed class SimulatedNetwork(Simulator simulator, Random random, NetworkOptions options)
{
    private readonly Dictionary<string, NetworkEndpoint> _listening = new(StringComparer.Ordinal);

    internal NetworkOptions Options => options;

    internal NetworkConditions Conditions { get; } = new();

    internal NetworkCounts Counts { get; } = new();

    /// <summary>Called when a request is delivered, just before the receiver handles it.</summary>
    internal Action<PeerRequest>? OnRequestArriving { get; set; }

    /// <summary>Called with the sender and the receiver of each request that is sent.</summary>
    internal Action<string, string, PeerRequest>? OnRequestSending { get; set; }

    /// <summary>Called with the responding node, the request and the response when a response is sent.</summary>
    internal Action<string, PeerRequest, PeerResponse>? OnResponseSending { get; set; }

    /// <summary>The number of messages in transit or being handled. It must be zero at the end of a run.</summary>
    internal int MessagesInFlight { get; set; }

    /// <summary>Decides, from its receiver and its content, whether an arriving request is delivered; null to deliver all.</summary>
    internal Func<string, PeerRequest, bool>? IsDeliverable { get; set; }

    internal void Listen(NetworkEndpoint endpoint) => _listening.Add(endpoint.NodeId, endpoint);

    /// <summary>Removes a crashed node's endpoint, and abandons the requests that it was handling.</summary>
    internal void StopListening(string nodeId)
    {
        if (_listening.Remove(nodeId, out var endpoint))
        {
            foreach (var exchange in endpoint.RequestsInProgress)
            {
                exchange.OnReceiverCrashed();
            }
        }
    }

    internal NetworkEndpoint? ListenerAt(string nodeId) =>
        _listening.GetValueOrDefault(nodeId) is { IsDraining: false } endpoint ? endpoint : null;

    /// <summary>Decides whether a message is lost, either because of a network partition or at random.</summary>
    internal bool ShouldDrop(string from, string to)
    {
        if (Conditions.IsCut(from, to))
        {
            Counts.Cut++;
            return true;
        }

        if (Conditions.IsUnreliable && random.Chance(options.LossProbability + Conditions.ExtraLossProbability))
        {
            Counts.Lost++;
            return true;
        }

        return false;
    }

    /// <summary>Decides at random whether the sender's queue rejects a request.</summary>
    internal bool ShouldRejectAsOverloaded()
    {
        var overloaded = Conditions.IsUnreliable && random.Chance(options.OverloadProbability);
        Counts.Overloads += overloaded ? 1 : 0;
        return overloaded;
    }

    /// <summary>Picks the latency of a message.</summary>
    internal TimeSpan PickDelay(string from, string to)
    {
        var delay = random.Between(options.MinDelay, options.MaxDelay) + Conditions.ExtraLatencyOf(from) + Conditions.ExtraLatencyOf(to);
        if (random.Chance(options.StragglerProbability) && Conditions.HasStragglers)
        {
            Counts.Stragglers++;
            delay += random.Between(TimeSpan.Zero, options.MaxStragglerDelay);
        }

        return delay < options.MessageLifetime ? delay : options.MessageLifetime;
    }

    /// <summary>Decides at random whether a request is duplicated.</summary>
    /// <returns>The latency of the duplicate; null if there is none.</returns>
    internal TimeSpan? PickDuplicateDelay()
    {
        if (!Conditions.IsUnreliable || !random.Chance(options.DuplicateProbability))
        {
            return null;
        }

        Counts.Duplicated++;
        if (random.Chance(options.LateDuplicateProbability))
        {
            Counts.LateDuplicates++;
            return random.Between(options.MaxDelay, options.MessageLifetime);
        }

        return random.Between(options.MinDelay, options.MaxDelay * 4);
    }

    /// <summary>
    /// Adds a network event to the run's trace and to its digest (event hash). The digest omits the message's type name, so that renaming a
    /// type does not change it.
    /// </summary>
    internal void Trace(string what, string from, string to, string type)
    {
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add(what);
        simulator.Digest.Add(from);
        simulator.Digest.Add(to);
        simulator.Trace.Write(simulator.NowTicks, to, $"{what} {type} from {from}");
    }
}
