using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Scheduling;

/// <summary>The code of a background loop, and the name under which operators see it.</summary>
/// <param name="RunAsync">Runs until its token is cancelled, or until it will never have work again.</param>
public sealed record NamedLoop(string Name, Func<BackgroundLoop, CancellationToken, Task> RunAsync);

/// <summary>Runs the background loops of the engine or of its host, restarts those that throw, and reports their state.</summary>
public sealed class BackgroundLoops(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<BackgroundLoop> _loops = new();

    /// <summary>Runs a loop until it returns or the token is cancelled. Never throws.</summary>
    public async Task RunAsync(NamedLoop named, CancellationToken stopping)
    {
        var loop = Add(named.Name);
        loop.MakeCurrent();
        var nextLog = Deadline.After(TimeSpan.Zero, time);
        for (var delay = TimeSpan.Zero; ; delay = RestartDelay)
        {
            try
            {
                await loop.DelayAsync(delay, stopping);
                await named.RunAsync(loop, stopping);
                break;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (Exception failure)
            {
                loop.FailPass();
                if (nextLog.HasPassed(time))
                {
                    nextLog = Deadline.After(LogInterval, time);
                    logger.LogError(failure, "Background task failed; restarting the loop {Loop}", named.Name);
                }
            }
        }

        loop.SetWorking(false);
    }

    /// <summary>Tracks a loop that has its own thread or timer. After its first pass, it counts as stuck once the passes stop.</summary>
    /// <returns>The callback for each completed pass.</returns>
    public Action Observe(string name)
    {
        var loop = Add(name);
        return () =>
        {
            loop.CompletePass();
            loop.SetWorking(true);
        };
    }

    /// <summary>Advances the time by which the loops are judged. Call it periodically, with the intended interval.</summary>
    public void Sample(TimeSpan interval)
    {
        foreach (var loop in _loops)
        {
            loop.Sample(interval);
        }
    }

    public IReadOnlyList<LoopStatus> Read() => [.. _loops.Select(static loop => loop.Read())];

    /// <summary>Tracks a loop that runs by itself, and reports its own state.</summary>
    internal BackgroundLoop Add(string name)
    {
        var loop = new BackgroundLoop(name, time);
        _loops.Enqueue(loop);
        return loop;
    }
}
