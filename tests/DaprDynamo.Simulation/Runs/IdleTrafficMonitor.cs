using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Progress;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that an idle cluster sends little traffic: heartbeats, periodic anti-entropy, and a few requests per tombstone.
/// </summary>
internal sealed class IdleTrafficMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    // The number of requests of one type that a node may send to one peer on top of the steady rate. It is three times the largest burst
    // that was observed from correct nodes.
    private const int MaxBurstRequests = 40;
    private const double MaxRequestsPerSecond = 4;
    private const int MaxBurstPerKey = 10;
    private const string PaxosRead = "Paxos read";

    private readonly Dictionary<(string From, string To, string What, Key? Key), int> _sent = [];
    private readonly List<string> _violations = [];
    private TimeSpan _beganAt;
    private int _loggedChanges;

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => _beganAt == default ? Excuses.NotConverged : null;

    /// <summary>
    /// The number of extra requests that an idle node may send because watching clients are still reading old change log entries. It is
    /// nonzero only in runs with tiny change log pages, where catching up takes many seconds.
    /// </summary>
    private int WatchBacklogRequestAllowance =>
        options is { Mirrors: { } mirrors, Engine.Watches.PageSizeBytes: < 1000 } ? mirrors.Count * _loggedChanges : 0;

    /// <param name="loggedChanges">How many entries the nodes have logged so far. Each can cause a read in each watch stream.</param>
    internal void Start(int loggedChanges)
    {
        _loggedChanges = loggedChanges;
        _beganAt = simulator.Now;
        cluster.Network.OnRequestSending += Count;
    }

    /// <summary>Stops counting, and checks the counts against the limits.</summary>
    internal void End()
    {
        cluster.Network.OnRequestSending -= Count;
        var seconds = (simulator.Now - _beganAt).TotalSeconds;
        // Allow for retries: a node asks again whether a tombstone may be reaped after every tenth of the grace period, but at most once
        // per second.
        var retries = seconds / Math.Max(1, options.Engine.TombstoneGraceMs / 10_000.0);

        // Allow more anti-entropy requests if the hash tree roots of all partitions do not fit into one request.
        var rootPages = Math.Ceiling((double)options.Partitions / options.Engine.Capacity.MaxPartitionsPerComparison);
        foreach (var ((from, to, what, key), count) in _sent)
        {
            var pages = what == nameof(CompareRoots) ? rootPages : 1;
            var limit = key is null ? pages * (MaxBurstRequests + (seconds * MaxRequestsPerSecond)) : MaxBurstPerKey + retries;

            // Each intent of an interrupted transaction asks the anchor for the outcome, which takes a read but no ballot.
            limit += what == PaxosRead ? ProgressCheck.MaxTransactionKeys : 0;
            limit += what is nameof(ReadReplica) or nameof(ReadChanges) ? WatchBacklogRequestAllowance : 0;

            // Exempt heartbeats from the limit, and also the probes of missing seeds, which are sent as often as heartbeats.
            if (what is not (nameof(Ping) or nameof(FindCluster)) && count > limit)
            {
                _violations.Add(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{nameof(IdleTrafficMonitor)}: {from} sent {count} {what} requests to {to} in {seconds:F1} s "
                        + $"without client traffic{(key is null ? "" : $", for {key}")}."));
            }
        }
    }

    private void Count(string from, string to, PeerRequest request)
    {
        // Count each tombstone separately, so that batching does not affect the result, and so each key of an interrupted transaction.
        IEnumerable<Key?> keys = request switch
        {
            ConfirmTombstones confirm => confirm.Tombstones.Select(Key? (tombstone) => tombstone.Key),
            IAcceptorRequest { Key: var locked } when ProgressCheck.IsProbeKey(locked) => [locked],
            _ => [null],
        };
        foreach (var key in keys)
        {
            var isReadOfKey = key is not null && request is PrepareRequest prepare && prepare.Ballot == Ballot.None;
            var sent = (from, to, isReadOfKey ? PaxosRead : request.GetType().Name, key);
            _sent[sent] = _sent.GetValueOrDefault(sent) + 1;
        }
    }
}
