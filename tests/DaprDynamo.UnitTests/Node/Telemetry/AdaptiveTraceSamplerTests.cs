using System.Diagnostics;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.UnitTests.Cluster;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public class AdaptiveTraceSamplerTests
{
    private readonly ManualTime _time = new();
    private int _traces;

    [Theory]
    [InlineData(5000, 5000)]
    [InlineData(5000, 20_000)]
    public void Busier_node_samples_a_subset_of_the_traces_that_a_less_busy_node_samples(int calmRate, int busyRate)
    {
        var calm = new AdaptiveTraceSampler(_time, 200);
        var busy = new AdaptiveTraceSampler(_time, 200);
        for (var second = 0; second < 2; second++)
        {
            Run(calm, calmRate);
            Run(busy, busyRate);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        List<ActivityTraceId> shared = [.. Enumerable.Range(0, 1000).Select(_ => NextTraceId())];
        var keptCalm = shared.Where(calm.TrySample).ToHashSet();
        var keptBusy = shared.Where(busy.TrySample).ToHashSet();

        Assert.NotEmpty(keptBusy);
        Assert.Subset(keptCalm, keptBusy);
        if (calmRate == busyRate)
        {
            Assert.Equal(keptCalm, keptBusy);
        }
    }

    [Fact]
    public void Trace_sampling_ratio_adapts_to_the_request_rate()
    {
        var sampling = new AdaptiveTraceSampler(_time, 200);
        Assert.Equal(150, Run(sampling, 150));
        Assert.InRange(Run(sampling, 10_000), 200, 1000);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.InRange(Run(sampling, 10_000), 50, 400);
        _time.Advance(TimeSpan.FromSeconds(1));
        Run(sampling, 100);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(150, Run(sampling, 150));
    }

    [Fact]
    public void Sampling_stays_rate_limited_when_all_requests_share_one_trace_ID()
    {
        var sampling = new AdaptiveTraceSampler(_time, 200);
        var traceId = Enumerable.Range(0, 10_000).Select(_ => NextTraceId()).First(id =>
        {
            var busy = new AdaptiveTraceSampler(_time, 1);
            return Enumerable.Range(0, 5).All(_ => busy.TrySample(id));
        });
        Assert.InRange(Enumerable.Range(0, 5000).Count(_ => sampling.TrySample(traceId)), 1, 1000);
    }

    private int Run(AdaptiveTraceSampler sampling, int requests) =>
        Enumerable.Range(0, requests).Count(_ => sampling.TrySample(NextTraceId()));

    /// <summary>Returns sequential trace IDs, as some clients generate them. Sampling must not depend on IDs being random.</summary>
    private ActivityTraceId NextTraceId() => ActivityTraceId.CreateFromString($"{++_traces:x32}");
}
