using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Network;

namespace DaprDynamo.Simulation.Scale;

/// <summary>
/// Counts the messages of the simulated network by the type of their request, with the sizes that they have on a real link. The sizes
/// exclude the headers of TCP/IP and TLS. It counts from its creation until it is disposed of.
/// </summary>
internal sealed class TrafficMeter : IDisposable
{
    /// <summary>The size of the header that the transport puts before each message.</summary>
    internal const int FrameHeaderSizeBytes = 21;

    private readonly SimulatedNetwork _network;
    private readonly Dictionary<Type, Traffic> _trafficByRequestType = [];

    internal TrafficMeter(SimulatedNetwork network)
    {
        _network = network;
        network.OnRequestSending = (from, to, request) =>
        {
            var traffic = TrafficOf(request.GetType());
            var sizeBytes = FrameHeaderSizeBytes + request.Encode().SizeBytes;
            traffic.RequestCount++;
            traffic.SizeBytes += sizeBytes;
            traffic.LatestRequestSizeBytesByLink[(from, to, request.Priority == RequestPriority.Background)] = sizeBytes;
        };
        network.OnResponseSending = (_, request, response) =>
            TrafficOf(request.GetType()).SizeBytes += FrameHeaderSizeBytes + response.Encode().SizeBytes;
    }

    /// <summary>The number of links that were used. A node opens two to a peer: one for background requests, one for the rest.</summary>
    internal int LinkCount =>
        _trafficByRequestType.Values.SelectMany(traffic => traffic.LatestRequestSizeBytesByLink.Keys).Distinct().Count();

    internal Traffic Of<TRequest>()
        where TRequest : PeerRequest => TrafficOf(typeof(TRequest));

    public void Dispose()
    {
        _network.OnRequestSending = null;
        _network.OnResponseSending = null;
    }

    private Traffic TrafficOf(Type requestType)
    {
        if (!_trafficByRequestType.TryGetValue(requestType, out var traffic))
        {
            traffic = new Traffic();
            _trafficByRequestType.Add(requestType, traffic);
        }

        return traffic;
    }

    /// <summary>The requests of one type.</summary>
    internal sealed class Traffic
    {
        internal long RequestCount { get; set; }

        /// <summary>The total size of the requests and their responses.</summary>
        internal long SizeBytes { get; set; }

        internal Dictionary<(string From, string To, bool IsBackground), int> LatestRequestSizeBytesByLink { get; } = [];

        internal int LinkCount => LatestRequestSizeBytesByLink.Count;
    }
}
