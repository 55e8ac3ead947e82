using System.Globalization;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Progress;

/// <summary>Sends probes one after the other, and retries each as a client would, until it succeeds or its time is up.</summary>
internal sealed class ProbeClient(Simulator simulator, long maxEvents)
{
    private static readonly TimeSpan MaxWaitTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RivalThinkTime = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The probes so far, each with the time at which it was first sent.</summary>
    internal List<(Probe Probe, TimeSpan SentAt)> Sent { get; } = [];

    internal int RetryCount { get; private set; }

    /// <summary>Starts one attempt, and does not wait for its outcome.</summary>
    internal void SendOnce(Probe probe, SimulatedNode node)
    {
        Sent.Add((probe, simulator.Now));
        simulator.Schedule(TimeSpan.Zero, node.Process, () => _ = AttemptAsync(probe, node));
    }

    /// <summary>Runs the simulation until the probe has succeeded at a node.</summary>
    /// <param name="pickNode">Returns the node for a rival.</param>
    /// <returns>Why it has not; null if it has.</returns>
    internal string? Run(Probe probe, SimulatedNode node, Func<SimulatedNode> pickNode)
    {
        Sent.Add((probe, simulator.Now));
        var failures = new List<string>();
        Task<bool>? running = null;
        var isOver = false;
        List<Task> rivals = [];
        foreach (var rival in probe.Rivals)
        {
            var rivalNode = pickNode();
            simulator.Schedule(TimeSpan.Zero, rivalNode.Process, () => rivals.Add(RepeatAsync(rival, rivalNode, () => isOver)));
        }

        simulator.Schedule(TimeSpan.Zero, node.Process, () => running = RetryAsync(probe, node, failures));
        simulator.RunUntil(() => running is { IsCompleted: true }, MaxWaitTime, maxEvents);
        isOver = true;
        simulator.RunUntil(() => rivals.TrueForAll(static rival => rival.IsCompleted), Probe.RequestTimeout + RetryDelay, maxEvents);
        return running is { IsCompletedSuccessfully: true, Result: true } ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"{probe} did not succeed at {node.NodeId} by {simulator.Now.TotalSeconds:F3} s: {string.Join(", ", failures.Distinct())}.");
    }

    private async Task RepeatAsync(Probe rival, SimulatedNode node, Func<bool> isOver)
    {
        while (!isOver())
        {
            await AttemptAsync(rival, node);
            await Task.Delay(RivalThinkTime, node.Clock!);
        }
    }

    private async Task<bool> RetryAsync(Probe probe, SimulatedNode node, List<string> failures)
    {
        var endsAt = simulator.Now + probe.RetryTime;
        while (simulator.Now < endsAt)
        {
            var failure = await AttemptAsync(probe, node);
            if (failure is null)
            {
                return true;
            }

            failures.Add(failure);
            RetryCount++;
            await Task.Delay(RetryDelay, node.Clock!);
        }

        return false;
    }

    private async Task<string?> AttemptAsync(Probe probe, SimulatedNode node)
    {
        if (node.Engine is not { } engine)
        {
            return "the node is down";
        }

        using var request = node.Process!.BeginRequest();
        try
        {
            simulator.Trace.Write(simulator.NowTicks, "probe", $"{probe} is sent to {node.NodeId}");
            var failure = await probe.SendAsync(engine, node.Clock!);
            simulator.Digest.Add(simulator.NowTicks);
            simulator.Trace.Write(simulator.NowTicks, "probe", $"{probe} ends: {failure ?? "success"}");
            return failure;
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while executing {probe}: {failure}");
            return null;
        }
    }
}
