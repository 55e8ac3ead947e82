using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>A client that repeatedly lists all keys or a random range, and requests each page from a random node.</summary>
internal sealed class SimulatedLister(Simulator simulator, SimulatedCluster cluster, ListOptions? options, Random random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly List<ReceivedListing> _listings = [];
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
        simulator.Schedule(
            random.Exponential(options!.IntervalMean), null, () => ReadPage(new ReceivedListing(simulator.Now, NextRange()), after: null));

    /// <summary>Most ranges are wide, because a listing shows only the faults of its own keys.</summary>
    private ScanRange NextRange()
    {
        Key?[] bounds = [NextBound(), NextBound()];
        var (start, end) = bounds[0] > bounds[1] && bounds[1] is not null ? (bounds[1], bounds[0]) : (bounds[0], bounds[1]);
        var prefix = random.Chance(0.1) ? Key.FromText("key-1") : null;
        return new ScanRange(prefix) { Start = start, End = end, IsReversed = random.Chance(0.5) };
    }

    private Key? NextBound() => random.Chance(0.2) ? Key.FromText($"key-{random.Next(1, 20)}") : null;

    private void ReadPage(ReceivedListing list, Key? after)
    {
        if (_isOver)
        {
            return;
        }

        var node = random.Pick(cluster.Nodes);
        var rest = list.Range.ContinueAfter(after);
        var isAnswered = false;

        // End the wait for this page after a timeout, because the node may crash before it responds.
        simulator.Schedule(Timeout * 1.5, null, () => Take(null));
        if (node is { Process: { } process, Engine.NotServingReason: null })
        {
            simulator.Schedule(
                random.BetweenMs(0.05, 0.5),
                process,
                () => _ = ServeAsync(node, rest, page => simulator.Schedule(random.BetweenMs(0.05, 0.5), null, () => Take(page))));
        }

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

    private async Task ServeAsync(SimulatedNode node, ScanRange range, Action<KeyPage> answer)
    {
        if (node.Engine is not { } engine)
        {
            return;
        }

        try
        {
            answer(
                await engine.Keys.ListKeysAsync(
                    range, options!.PageLimit, ScanEffort.Thorough, Deadline.After(Timeout, node.Clock!), CancellationToken.None));
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while listing keys: {failure}");
        }
    }
}
