using System.Security.Claims;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Keys;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>
/// Sample data and a minute of gentle traffic, for people who see the portal for the first time. All of it is below <c>demo/</c>, and
/// there is one at a time for the whole portal. Safe to use from many threads.
/// </summary>
internal sealed class Demo(KeyService keys, AuditLog audit, TimeProvider time) : IDisposable
{
    internal const string ConflictKey = Prefix + "cart/ada";
    internal const int KeyCount = 200;

    private const string Prefix = "demo/";
    private const int MaxWriters = 4;
    private const double ReadShare = 0.7;

    private static readonly TimeSpan TrafficFor = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(70);
    private static readonly string[] Kinds = ["cart", "user", "order", "inventory"];

    private readonly Lock _lock = new();
    private CancellationTokenSource? _run;
    private long _version;

    /// <summary>Grows when it begins, ends or fails.</summary>
    internal long Version => Interlocked.Read(ref _version);

    /// <summary>Whether it writes or reads at present.</summary>
    internal bool IsRunning
    {
        get
        {
            lock (_lock)
            {
                return _run is not null;
            }
        }
    }

    /// <summary>Why it ended before its time, in a sentence; null when it did not.</summary>
    internal string? Trouble { get; private set; }

    /// <summary>Writes the sample data and begins the traffic, unless it runs already.</summary>
    internal async Task BeginAsync(ClaimsPrincipal user)
    {
        var run = new CancellationTokenSource();
        lock (_lock)
        {
            if (_run is not null)
            {
                run.Dispose();
                return;
            }

            (_run, Trouble) = (run, null);
        }

        Interlocked.Increment(ref _version);
        await audit.WriteAsync(user, $"load {KeyCount} sample keys under {Prefix} and generate traffic", "started");
        _ = RunAsync(run);
    }

    /// <summary>Ends the traffic. What was written stays.</summary>
    internal async Task StopAsync(ClaimsPrincipal user)
    {
        Cancel();
        await audit.WriteAsync(user, "stop demo traffic", "done");
    }

    /// <summary>Writes two values of one key as two clients do that do not know of each other.</summary>
    /// <exception cref="DaprDynamoException">The store did not take them; the message says why.</exception>
    internal async Task MakeConflictAsync(ClaimsPrincipal user)
    {
        var outcome = "failed";
        try
        {
            await keys.CreateAsync(ConflictKey, Cart("milk"), quorum: null);
            var clock = (await keys.GetAsync(ConflictKey, quorum: null, CancellationToken.None)).Clock
                ?? throw new DaprDynamoException($"Another client deleted the key {ConflictKey}. Try again.");
            await keys.PutAsync(ConflictKey, Cart("milk", "bread"), clock, quorum: null);
            await keys.PutAsync(ConflictKey, Cart("milk", "eggs"), clock, quorum: null);
            outcome = "done";
        }
        finally
        {
            await audit.WriteAsync(user, $"create a conflict on key {ConflictKey}", outcome);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Cancel();

    private static JsonElement Cart(params string[] items) => JsonSerializer.SerializeToElement(new { customer = "Ada", items });

    private static string KeyOf(int number) => FormattableString.Invariant($"{Prefix}{Kinds[number % Kinds.Length]}/{1000 + number}");

    private static JsonElement ValueOf(int number) =>
        JsonSerializer.SerializeToElement(new { sample = true, number, total = Math.Round(Random.Shared.NextDouble() * 100, 2) });

    private void Cancel()
    {
        lock (_lock)
        {
            _run?.Cancel();
        }
    }

    private async Task RunAsync(CancellationTokenSource run)
    {
        try
        {
            await Parallel.ForEachAsync(
                Enumerable.Range(0, KeyCount),
                new ParallelOptions { MaxDegreeOfParallelism = MaxWriters, CancellationToken = run.Token },
                async (number, _) => await keys.CreateAsync(KeyOf(number), ValueOf(number), quorum: null));
            for (var until = time.GetUtcNow() + TrafficFor; time.GetUtcNow() < until;)
            {
                await AskAsync(Random.Shared.Next(KeyCount));
                await Task.Delay(Pause, time, run.Token);
            }
        }
        catch (OperationCanceledException) when (run.IsCancellationRequested)
        {
            // Stopped by somebody, or with the portal.
        }
        catch (DaprDynamoException failure)
        {
            Trouble = failure.Message;
        }
        finally
        {
            lock (_lock)
            {
                _run = null;
                run.Dispose();
            }

            Interlocked.Increment(ref _version);
        }
    }

    private async Task AskAsync(int number)
    {
        try
        {
            var read = await keys.GetAsync(KeyOf(number), quorum: null, CancellationToken.None);
            if (read.Clock is { } clock && Random.Shared.NextDouble() > ReadShare)
            {
                await keys.PutAsync(KeyOf(number), ValueOf(number), clock, quorum: null);
            }
        }
        catch (DaprDynamoException)
        {
            // Somebody may have stopped a node to see just that, or deleted the key.
        }
    }
}
