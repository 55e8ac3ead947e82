using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>
/// A portal under simulated load: 50 request traces a second, each with a different key, are added directly to its trace log.
/// </summary>
internal sealed class BusyPortal : IAsyncDisposable
{
    private const int RequestsPerBatch = 5;
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(100);

    private readonly TestPortal _portal;
    private readonly CancellationTokenSource _stop = new();
    private Task _traffic = Task.CompletedTask;
    private int _sent;

    private BusyPortal(TestPortal portal) => _portal = portal;

    internal Uri Address => _portal.Address;

    internal TraceLog Traces => _portal.Host.Services.GetRequiredService<TraceLog>();

    /// <summary>Starts the portal and fills its trace log with <paramref name="initialRequests"/> requests from a minute ago.</summary>
    internal static async Task<BusyPortal> StartAsync(int initialRequests)
    {
        var busy = new BusyPortal(await TestPortal.StartAsync([]));
        busy.AddTraces(initialRequests, DateTimeOffset.UtcNow.AddMinutes(-1));
        return busy;
    }

    /// <summary>Starts adding request traces in the background, until the portal is disposed.</summary>
    internal void StartTraffic() => _traffic = Task.Run(async () =>
    {
        using var timer = new PeriodicTimer(BatchInterval);
        while (await timer.WaitForNextTickAsync(_stop.Token))
        {
            AddTraces(RequestsPerBatch, DateTimeOffset.UtcNow);
        }
    });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _traffic.ContinueWith(static _ => { }, TaskScheduler.Default);
        _stop.Dispose();
        await _portal.DisposeAsync();
    }

    private void AddTraces(int count, DateTimeOffset at) => Traces.Add("node-1", Enumerable.Range(0, count).Select(index =>
    {
        var number = ++_sent;
        var request = TestRequests.Put(
            1 + (number * 7919 % 1000),
            TestRequests.Call("node-1", RequestCallKind.Write, 0, 1),
            TestRequests.Call("node-2", RequestCallKind.Write, 0, 1));
        return request with
        {
            Sequence = number,
            Key = $"cart/{number}",
            TraceId = $"{number:x32}",
            At = at.AddMilliseconds(index),
            Coordinator = $"node-{1 + (number % 5)}",
        };
    }).ToList());
}
