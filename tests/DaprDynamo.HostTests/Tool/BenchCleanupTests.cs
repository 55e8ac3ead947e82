using System.Collections.Concurrent;
using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.Tool.Load;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

public sealed class BenchCleanupTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Theory]
    [InlineData("POST")]
    [InlineData("PUT")]
    public async Task Write_in_flight_at_the_end_completes_before_the_keys_are_deleted(string method)
    {
        using var stop = new CancellationTokenSource();
        ConcurrentQueue<string> completed = [];
        using var handler = new InterceptingHandler(async (request, forward) =>
        {
            if (request.Method.Method == method)
            {
                await stop.CancelAsync();
            }

            var response = await forward();
            completed.Enqueue(request.Method.Method);
            return response;
        });
        var plan = new LoadPlan(TestTimeout.Max, Connections: 1, Keys: 1, ValueSizeBytes: 8, ReadPercent: 0);

        await new LoadTest(store.Client(handler), plan, _ => { }).RunAsync(stop.Token);

        Assert.Equal([method, "DELETE"], completed.Where(one => one != "GET").TakeLast(2));
    }
}
