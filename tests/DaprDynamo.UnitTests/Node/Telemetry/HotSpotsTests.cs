using System.Diagnostics.Metrics;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Telemetry;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public sealed class HotSpotsTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly HotSpots _hotSpots;

    public HotSpotsTests() => _hotSpots = new HotSpots(_time);

    public void Dispose() => _hotSpots.Dispose();

    [Fact]
    public void Hot_keys_among_many_others_are_found_within_their_error_bounds()
    {
        var counts = new Dictionary<string, long>();
        for (var number = 0; number < 60_000; number++)
        {
            var key = (number % 10, number > 40_000) switch { (0, _) => "always", (1, true) => "lately", _ => $"once-{number}" };
            counts[key] = counts.GetValueOrDefault(key) + 1;
            _hotSpots.RecordKey(Key.FromText(key));
            _time.Advance(number == 30_000 ? HotSpots.PeriodDuration : TimeSpan.Zero);
        }

        var keys = _hotSpots.Read().Keys;

        Assert.Equal(60_000, keys.Total);
        Assert.Equal(["always", "lately"], keys.Items.Take(2).Select(item => item.Name));
        Assert.All(keys.Items, item => Assert.InRange(counts[item.Name], item.Count, item.Count + item.MaxError));
        Assert.InRange(keys.MaxUnlistedCount, 1, keys.Total / 100);
    }

    [Fact]
    public void Sketch_keeps_a_fixed_number_of_names_and_loses_no_concurrent_count()
    {
        var sketch = new HeavyHitterSketch();
        Parallel.For(0, 20_000, number => sketch.Add(Key.FromText($"key-{number}").Utf8.Span));
        Assert.Equal((20_000, HeavyHitterSketch.Capacity), (sketch.Read().Total, sketch.Read().Items.Count));
    }

    [Theory]
    [InlineData("cart", "")]
    [InlineData("cart/", "")]
    [InlineData("cart/ä/7/items", "cart/ cart/ä/")]
    [InlineData("shop||cart:42", "shop|| shop||cart:")]
    public void Key_counts_for_its_first_two_prefixes(string key, string expected)
    {
        _hotSpots.RecordKey(Key.FromText(key));
        Assert.Equal(expected, string.Join(' ', _hotSpots.Read().Prefixes.Items.Select(item => item.Name)));
    }

    [Fact]
    public void Key_is_dropped_after_two_periods()
    {
        _hotSpots.RecordKey(Key.FromText("cart"));
        _time.Advance(HotSpots.PeriodDuration);
        Assert.Equal([new HotItemResponse("cart", 1, 0)], _hotSpots.Read().Keys.Items);
        _time.Advance(HotSpots.PeriodDuration);
        Assert.Empty(_hotSpots.Read().Keys.Items);
    }

    [Fact]
    public void Counting_a_request_allocates_nothing()
    {
        using var meter = new Meter("test");
        var statistics = new RequestStatistics(meter);
        var key = Key.FromText("shop||cart:42");
        var request = new CompletedKeyRequest(new DefaultHttpContext(), KeyOperationNames.Get, 200, TimeSpan.FromMilliseconds(1));
        var execution = new RequestExecution([new("get", key, IsLinearizable: false, new(RequestStatus.Found))], request.Duration);
        Count();

        var before = GC.GetAllocatedBytesForCurrentThread();
        Count();

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);

        void Count()
        {
            _hotSpots.RecordKey(key);
            _hotSpots.RecordCaller("curl/8.5.0 at 10.0.0.7");
            statistics.Add(request, execution);
        }
    }
}
