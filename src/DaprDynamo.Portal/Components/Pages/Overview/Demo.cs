using System.Globalization;
using System.Security.Claims;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>The state of the portal's demo.</summary>
/// <param name="IsRunning">Whether it is writing keys or generating traffic.</param>
/// <param name="Error">The error that aborted the last run; null if there was none.</param>
internal sealed record DemoState(bool IsRunning, string? Error);

/// <summary>
/// Writes sample keys under <c>demo/</c> and generates light traffic for one minute, for first-time users. Only one run is active per
/// portal. Thread-safe.
/// </summary>
internal sealed class Demo(PortalKeys keys, AuditLog audit, TimeProvider time) : IChangeSource, IDisposable
{
    internal const string ConflictKey = Prefix + "cart/ada";
    internal const int KeyCount = 200;

    private const string Prefix = "demo/";
    private const string DeviceCategory = "device";
    private const int MaxWriters = 4;
    private const double ReadRequestFraction = 0.7;

    private static readonly TimeSpan TrafficDuration = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PauseBetweenRequests = TimeSpan.FromMilliseconds(70);
    private static readonly string[] SampleKeyCategories = ["cart", "user", "order", "inventory", DeviceCategory];
    private static readonly string[] Sites = ["berlin", "lisbon", "osaka", "toronto"];

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private CancellationTokenSource? _runCancellation;
    private volatile DemoState _state = new(IsRunning: false, Error: null);

    internal DemoState State => _state;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Starts a run in the background, unless one is already active.</summary>
    internal async Task BeginAsync(ClaimsPrincipal user)
    {
        var run = new CancellationTokenSource();
        lock (_lock)
        {
            if (_runCancellation is not null)
            {
                run.Dispose();
                return;
            }

            _runCancellation = run;
            _state = new(IsRunning: true, Error: null);
        }

        _subscribers.Notify();
        await audit.WriteAsync(user, $"load {KeyCount} sample keys under {Prefix} and generate traffic", "started");
        _ = RunAsync(run);
    }

    /// <summary>Stops the run. The sample keys are not deleted.</summary>
    internal async Task StopAsync(ClaimsPrincipal user)
    {
        Cancel();
        await audit.WriteAsync(user, "stop demo traffic", "done");
    }

    /// <summary>Creates siblings by writing two values with the same vector clock, as two concurrent clients would.</summary>
    /// <exception cref="DaprDynamoException">A read or write failed.</exception>
    internal async Task CreateSiblingsAsync(ClaimsPrincipal user)
    {
        var outcome = "failed";
        try
        {
            await keys.CreateAsync(ConflictKey, CreateCartJson("milk"));
            var clock = (await keys.GetAsync(ConflictKey, quorum: null, CancellationToken.None)).Clock
                ?? throw new DaprDynamoException($"Another client deleted the key {ConflictKey}. Try again.");
            await keys.PutAsync(ConflictKey, CreateCartJson("milk", "bread"), clock);
            await keys.PutAsync(ConflictKey, CreateCartJson("milk", "eggs"), clock);
            outcome = "done";
        }
        finally
        {
            await audit.WriteAsync(user, $"create a conflict on key {ConflictKey}", outcome);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Cancel();

    private static JsonElement CreateCartJson(params string[] items) => JsonSerializer.SerializeToElement(new { customer = "Ada", items });

    private static string CategoryOf(int number) => SampleKeyCategories[number % SampleKeyCategories.Length];

    private static string CreateSampleKey(int number) => FormattableString.Invariant($"{Prefix}{CategoryOf(number)}/{1000 + number}");

    private JsonElement CreateSampleValue(int number) => CategoryOf(number) == DeviceCategory
        ? CreateDevice(number / SampleKeyCategories.Length)
        : JsonSerializer.SerializeToElement(new { sample = true, number, total = Math.Round(Random.Shared.NextDouble() * 100, 2) });

    // Every site has offline devices, and a device keeps its site and state, so that the manual's filter always finds the same keys.
    private JsonElement CreateDevice(int device)
    {
        var online = device % 3 != 0;
        var lastSeen = time.GetUtcNow().AddHours(online ? 0 : -1 - device);
        return JsonSerializer.SerializeToElement(new
        {
            site = Sites[device % Sites.Length],
            online,
            battery = online ? Random.Shared.Next(5, 101) : Random.Shared.Next(20),
            lastSeen = lastSeen.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
        });
    }

    private void Cancel()
    {
        lock (_lock)
        {
            _runCancellation?.Cancel();
        }
    }

    private async Task RunAsync(CancellationTokenSource run)
    {
        string? error = null;
        try
        {
            await Parallel.ForEachAsync(
                Enumerable.Range(0, KeyCount),
                new ParallelOptions { MaxDegreeOfParallelism = MaxWriters, CancellationToken = run.Token },
                async (number, _) => await keys.CreateAsync(CreateSampleKey(number), CreateSampleValue(number)));
            for (var until = time.GetUtcNow() + TrafficDuration; time.GetUtcNow() < until;)
            {
                await SendRequestAsync(Random.Shared.Next(KeyCount));
                await Task.Delay(PauseBetweenRequests, time, run.Token);
            }
        }
        catch (OperationCanceledException) when (run.IsCancellationRequested)
        {
            // Ignore the cancellation: a user stopped the demo, or the portal is shutting down.
        }
        catch (DaprDynamoException failure)
        {
            error = failure.Message;
        }
        finally
        {
            lock (_lock)
            {
                _runCancellation = null;
                _state = new(IsRunning: false, error);
                run.Dispose();
            }

            _subscribers.Notify();
        }
    }

    private async Task SendRequestAsync(int number)
    {
        try
        {
            var read = await keys.GetAsync(CreateSampleKey(number), quorum: null, CancellationToken.None);
            if (read.Clock is { } clock && Random.Shared.NextDouble() > ReadRequestFraction)
            {
                await keys.PutAsync(CreateSampleKey(number), CreateSampleValue(number), clock);
            }
        }
        catch (DaprDynamoException)
        {
            // Ignore failed requests, which are expected during a demo: the user may have stopped a node or deleted the key.
        }
    }
}
