using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>A client that repeatedly lists a random range, at times with a filter, and requests each page from any node.</summary>
internal sealed class SimulatedLister(
    Simulator simulator, SimulatedCluster cluster, History history, ListOptions? options, SeedStreams streams)
{
    // As many as an index can serve.
    private const int MaxEqualities = 16;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly List<ReceivedListing> _listings = [];
    private readonly Random _random = streams.Open("lister");
    private readonly IndexChanger _indexChanger = new(simulator, cluster, streams.Open("indexes"));
    private bool _isOver;

    /// <summary>The listings that completed.</summary>
    internal IReadOnlyList<ReceivedListing> Listings => _listings;

    internal void Start()
    {
        if (options is not null)
        {
            BeginNextListing();
        }
    }

    internal void End() => _isOver = true;

    private void BeginNextListing() =>
        simulator.Schedule(_random.Exponential(options!.IntervalMean), null, () => ReadPage(NextListing(), after: null));

    private ReceivedListing NextListing()
    {
        var list = new ReceivedListing(simulator.Now, NextRange());
        return options!.FilterShare > 0 && _random.Chance(options.FilterShare)
            ? list with { Filter = NextFilter(), IsStrong = _random.Chance(0.2) }
            : list;
    }

    /// <summary>Prefers recent values, because replicas are most likely to disagree about those.</summary>
    private NumberFilter NextFilter()
    {
        var border = Math.Max(1, history.NextNumber - _random.Next(40));
        var written = history.Entries.Where(static entry => entry.Value is not null).Select(static entry => entry.Number);
        var recent = written.TakeLast(_random.Pick([MaxEqualities, 100])).Where(_ => _random.Chance(0.8)).DefaultIfEmpty(border);
        return new(_random.Next(4) switch
        {
            0 => [(border, int.MaxValue)],
            1 => [(0, border)],
            _ => [.. recent.Take(MaxEqualities).Select(static number => (number, number))],
        });
    }

    /// <summary>Most ranges are wide, because a listing shows only the faults of its own keys.</summary>
    private ScanRange NextRange()
    {
        Key?[] bounds = [NextBound(), NextBound()];
        var (start, end) = bounds[0] > bounds[1] && bounds[1] is not null ? (bounds[1], bounds[0]) : (bounds[0], bounds[1]);
        var prefix = _random.Chance(0.1) ? Key.FromText("key-1") : null;
        return new ScanRange(prefix) { Start = start, End = end, IsReversed = _random.Chance(0.5) };
    }

    private Key? NextBound() => _random.Chance(0.2) ? Key.FromText($"key-{_random.Next(1, 20)}") : null;

    private void ReadPage(ReceivedListing list, Key? after)
    {
        if (_isOver)
        {
            return;
        }

        if (options!.UsesIndex)
        {
            _indexChanger.ChangeIfDue();
        }

        var node = _random.Pick(cluster.Nodes);
        var rest = list.Range.ContinueAfter(after);
        var isAnswered = false;

        // End the wait for this page after a timeout, because the node may crash before it responds.
        simulator.Schedule(Timeout * 1.5, null, () => Take(null));
        if (node is { Process: { } process, Engine.NotServingReason: null })
        {
            simulator.Schedule(_random.BetweenMs(0.05, 0.5), process, () => _ = ServeAsync(node, list, rest, Respond));
        }

        void Respond(KeyPage page) => simulator.Schedule(_random.BetweenMs(0.05, 0.5), null, () => Take(page));

        void Take(KeyPage? page)
        {
            if (isAnswered)
            {
                return;
            }

            isAnswered = true;
            if (page is not { PartitionsBelowReadQuorum.IsEmpty: true })
            {
                // The page failed, or may lack keys because too few replicas responded. Discard the listing and start a new one.
                BeginNextListing();
                return;
            }

            list.Keys.AddRange(page.Keys.Select(listed => listed.Key));
            list.Pages.Add($"{node.NodeId} up to {page.ContinueAfter?.ToString() ?? "the end"}");
            if (page.ContinueAfter is { } next)
            {
                ReadPage(list, next);
                return;
            }

            list.EndedAt = simulator.Now;
            _listings.Add(list);
            BeginNextListing();
        }
    }

    private async Task ServeAsync(SimulatedNode node, ReceivedListing list, ScanRange range, Action<KeyPage> answer)
    {
        if (node.Engine is not { } engine)
        {
            return;
        }

        try
        {
            answer(
                await engine.Keys.FindKeysAsync(
                    range, list.Filter?.Filter, options!.PageLimit, ScanEffort.Thorough, new(Quorum: null, list.IsStrong),
                    Deadline.After(Timeout, node.Clock!), CancellationToken.None));
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while listing keys: {failure}");
        }
    }
}
