using DaprDynamo.Node.PublicApi.Admission;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

/// <summary>Tests the adaptive concurrency limit against a simulated node that serves requests from a single FIFO queue.</summary>
public class AdaptiveLimitTests
{
    private const int Max = 2048;

    private static readonly TimeSpan Target = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(50)]
    [InlineData(400)]
    [InlineData(5_000)]
    public void Throughput_stays_near_capacity_when_the_load_is_four_times_the_capacity(int capacity)
    {
        var node = new SimulatedNode(new AdaptiveLimit(Max, Target));

        node.Run(seconds: 10, _ => capacity, load: capacity * 4);
        var goodput = node.Run(seconds: 20, _ => capacity, load: capacity * 4);

        Assert.InRange(goodput, capacity * 0.8, capacity * 1.05);
        Assert.Equal(0, node.TimedOut);
    }

    [Fact]
    public void Admitted_requests_do_not_time_out_after_a_sudden_slowdown()
    {
        var node = new SimulatedNode(new AdaptiveLimit(Max, Target));
        node.Run(seconds: 10, _ => 5_000, load: 20_000);

        var goodput = node.Run(seconds: 30, _ => 1_000, load: 4_000);

        Assert.InRange(goodput, 1_000 * 0.8, 1_000 * 1.05);
        Assert.Equal(0, node.TimedOut);
    }

    [Fact]
    public void No_request_is_rejected_while_the_load_is_below_the_nodes_capacity()
    {
        var node = new SimulatedNode(new AdaptiveLimit(Max, Target));

        node.Run(seconds: 20, _ => 1_000, load: 800);

        Assert.Equal(0, node.Rejected);
    }

    [Fact]
    public void Timeouts_of_a_fifth_of_all_requests_do_not_lower_the_concurrency_limit()
    {
        var limit = new AdaptiveLimit(Max, Target);
        var before = limit.Current;

        for (var i = 0; i < 10_000; i++)
        {
            limit.RecordLatencyAndAdjustLimit(
                i % 5 == 0 ? RequestTimeout : TimeSpan.FromMilliseconds(10), limit.DecreaseCount, limit.Current);
        }

        Assert.InRange(limit.Current, before, Max);
    }

    [Fact]
    public void Limit_decreases_only_once_when_many_concurrent_operations_are_slow()
    {
        var limit = new AdaptiveLimit(Max, Target);
        var decreases = limit.DecreaseCount;

        for (var i = 0; i < 10_000; i++)
        {
            limit.RecordLatencyAndAdjustLimit(RequestTimeout, decreases, limit.Current);
        }

        Assert.Equal(1, limit.DecreaseCount);
    }

    /// <summary>Simulates a node with Poisson arrivals. Rejecting a request costs 1/50 of the time needed to serve one.</summary>
    private sealed class SimulatedNode(AdaptiveLimit limit)
    {
        private const double RejectionCost = 1 / 50.0;

        private readonly Random _random = new(20);
        private readonly Queue<(double BeganAt, double EndsAt, int Cuts)> _queue = [];
        private double _now;
        private double _freeAt;

        internal int Rejected { get; private set; }

        internal int TimedOut { get; private set; }

        /// <summary>
        /// Advances the simulation, and returns the goodput: the operations per second that completed before the timeout.
        /// </summary>
        internal double Run(double seconds, Func<double, double> capacity, double load)
        {
            var end = _now + seconds;
            var done = 0;
            while (_now < end)
            {
                _now -= Math.Log(1 - _random.NextDouble()) / load;
                while (_queue.TryPeek(out var first) && first.EndsAt <= _now)
                {
                    var latency = TimeSpan.FromSeconds(first.EndsAt - first.BeganAt);
                    limit.RecordLatencyAndAdjustLimit(latency, first.Cuts, _queue.Count);
                    _queue.Dequeue();
                    if (latency <= RequestTimeout)
                    {
                        done++;
                    }
                    else
                    {
                        TimedOut++;
                    }
                }

                var isAdmitted = _queue.Count < limit.Current;
                _freeAt = Math.Max(_freeAt, _now) + ((isAdmitted ? 1 : RejectionCost) / capacity(_now));
                if (isAdmitted)
                {
                    _queue.Enqueue((_now, _freeAt, limit.DecreaseCount));
                }
                else
                {
                    Rejected++;
                }
            }

            return done / seconds;
        }
    }
}
