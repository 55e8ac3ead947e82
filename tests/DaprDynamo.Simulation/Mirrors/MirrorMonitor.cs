using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>
/// Runs the mirrors (clients that watch a key prefix), and compares their copies with the nodes' disks. A connected mirror's key may differ
/// from the store for only a few seconds without an event. That is checked throughout a run without faults, and otherwise once the replicas
/// have converged. At the end of the run, no key may differ.
/// </summary>
internal sealed class MirrorMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions run, SeedStreams streams) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long a watching client may lag behind the store in a run without faults. Reporting an expiry alone takes about two seconds.
    /// </summary>
    private static readonly TimeSpan MaxHealthyDelay = TimeSpan.FromSeconds(4);

    /// <summary>
    /// How long a watching client may lag behind the store after the replicas have converged. It allows for slow messages, and for retries
    /// of the requests that were in flight when the faults ended.
    /// </summary>
    private static readonly TimeSpan MaxConvergedDelay = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan MaxCatchUpTime = TimeSpan.FromSeconds(60);

    private readonly List<SimulatedMirror> _mirrors = [];
    private readonly Dictionary<(SimulatedMirror Mirror, Key Key), TimeSpan> _differsSince = [];
    private readonly List<string> _violations = [];
    private LostWrites? _lostWrites;
    private TimeSpan? _maxDelay = run.Mirrors?.Guarantee == MirrorGuarantee.Healthy ? MaxHealthyDelay : null;
    private bool _mirrorsMatchStore;
    private bool _isOver;

    internal MirrorLog Log { get; } = new();

    internal StoredStates States { get; } = new();

    /// <summary>How many records and hints the nodes have stored; 0 in a run without mirrors.</summary>
    internal int StoreCount { get; private set; }

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => run.Mirrors is null ? Excuses.NoMirrors : null;

    internal void Start()
    {
        if (run.Mirrors is not { } options)
        {
            return;
        }

        _lostWrites = new LostWrites(cluster, States);
        cluster.OnNodeAdded += Observe;
        foreach (var node in cluster.Nodes)
        {
            Observe(node);
        }

        _mirrors.AddRange(Enumerable.Range(1, options.Count).Select(number => $"mirror-{number}")
            .Select(name => new SimulatedMirror(name, simulator, cluster, options, Log, streams.Open(name))));
        _mirrors.ForEach(static mirror => mirror.Start());
        Poll();
    }

    internal void OnFaultsHealed() => _mirrors.ForEach(static mirror => mirror.OnFaultsHealed());

    // With tiny pages, a stream reads one log entry per round trip, so the backlog of a long run takes longer.
    internal void OnReplicasConverged() => _maxDelay ??= run.Engine.Watches.PageSizeBytes < 1000 ? MaxCatchUpTime : MaxConvergedDelay;

    /// <summary>
    /// Waits until every watching client (mirror) is connected and has the same ETags as the store, and then disconnects them all. Reports
    /// a violation if that takes too long.
    /// </summary>
    internal void AwaitCatchUpAndDisconnect()
    {
        if (_mirrors.Count > 0 && !simulator.RunUntil(() => _mirrorsMatchStore, MaxCatchUpTime, run.MaxEvents))
        {
            var first = Differences().Select(difference => Describe(difference.Mirror, difference.Key)).FirstOrDefault();
            Report($"MirrorsEqualTheStore: {first ?? "a mirror has no stream after healing."}");
        }

        _isOver = true;
        _mirrors.ForEach(static mirror => mirror.End());
    }

    private void Observe(SimulatedNode node)
    {
        node.Disk.HintStored += (key, hint) =>
        {
            States.AddHint(key, hint, simulator.Now);
            Add(node, "hint", key, hint);
        };
        node.Disk.RecordStored += OnStored;
        node.Disk.CorruptionChanged += (key, restored) =>
        {
            _lostWrites!.OnCorrupted(node, key);
            OnStored(key, restored ?? DottedVersionVectorSet.Empty);
        };

        void OnStored(Key key, DottedVersionVectorSet record)
        {
            Add(node, "record", key, record);
            _lostWrites!.OnStored(node, key, record);
        }
    }

    private void Add(SimulatedNode node, string what, Key key, DottedVersionVectorSet record)
    {
        StoreCount++;
        States.Add(key, record, simulator.Now);
        simulator.Trace.Write(
            simulator.NowTicks, node.NodeId, $"stores {what} '{key}' {RecordTag.Of(record)} {record} {ExpiriesOf(record)}");
    }

    private void Poll()
    {
        if (_isOver)
        {
            return;
        }

        simulator.Schedule(PollInterval, null, Poll);
        if (_maxDelay is not { } maxDelay)
        {
            return;
        }

        var differences = Differences().ToList();
        _mirrorsMatchStore = differences.Count == 0 && _mirrors.TrueForAll(static mirror => mirror.StreamOpenFor > TimeSpan.Zero);
        foreach (var resolved in _differsSince.Keys.Except(differences).ToList())
        {
            _differsSince.Remove(resolved);
        }

        foreach (var (mirror, key) in differences)
        {
            _differsSince.TryAdd((mirror, key), simulator.Now);
            var delays = (Store: simulator.Now - _differsSince[(mirror, key)], Event: simulator.Now - mirror[key].Since);
            if (delays.Store > maxDelay && delays.Event > maxDelay && mirror.StreamOpenFor > maxDelay)
            {
                Report($"MirrorsEqualTheStore: {Describe(mirror, key)}");
            }
        }
    }

    private IEnumerable<(SimulatedMirror Mirror, Key Key)> Differences()
    {
        var view = cluster.View;
        return from key in States.Keys
               where run.Mirrors!.Prefix is not { } prefix || key.Utf8.Span.StartsWith(prefix.Utf8.Span)
               let tag = RecordTag.Of(RecordOf(key, view.PreferenceListOf(key).ReplicaIds))
               from mirror in _mirrors
               where mirror[key].Tag != tag && !_lostWrites!.HasLostWrite(key)
               select (mirror, key);
    }

    private DottedVersionVectorSet RecordOf(Key key, IReadOnlyList<string> replicas) => cluster.Nodes
        .Where(node => replicas.Contains(node.NodeId))
        .Select(node => StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty)
        .Aggregate(DottedVersionVectorSet.Empty, static (all, record) => all.Merge(record))
        .WithoutExpired(SimulatedClock.UnixMsAt(simulator.Now));

    private string Describe(SimulatedMirror mirror, Key key)
    {
        var record = RecordOf(key, cluster.View.PreferenceListOf(key).ReplicaIds);
        var held = FormattableString.Invariant($"'{mirror[key].Tag}' since {mirror[key].Since.TotalSeconds:F3} s");
        var stored = $"'{RecordTag.Of(record)}' {record}";
        return FormattableString.Invariant($"key '{key}': at {simulator.Now.TotalSeconds:F3} s {mirror.Name} has {held}, not {stored}.");
    }

    /// <summary>Formats the expiry times of a record's values for the trace, in seconds since the start of the run.</summary>
    private static string ExpiriesOf(DottedVersionVectorSet record) => string.Join(' ', record.Siblings
        .Where(static sibling => sibling.ExpiresAtMs != 0)
        .Select(
            static sibling => FormattableString.Invariant($"expires {(sibling.ExpiresAtMs - SimulatedClock.UnixMsAt(default)) / 1000.0}")));

    private void Report(string violation)
    {
        if (_violations.Count == 0)
        {
            _violations.Add(violation);
        }
    }
}
