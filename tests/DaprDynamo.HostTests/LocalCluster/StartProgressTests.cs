using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.LocalCluster;

public sealed class StartProgressTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Startup_is_not_reported_as_stalled_while_it_makes_progress()
    {
        var progress = new StartProgress(_time);
        for (var step = 0; step < 100; step++)
        {
            _time.Advance(StartProgress.StallTimeout);
            Assert.False(progress.IsStalled($"step {step}"));
        }
    }

    [Fact]
    public void Slow_start_reports_progress_at_intervals_that_grow_to_30_seconds()
    {
        var progress = new StartProgress(_time);
        Assert.False(progress.TryClaimProgressReport());
        List<int> shownAt = [];
        for (var second = 1; second <= 180; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            if (progress.TryClaimProgressReport())
            {
                shownAt.Add(second);
            }
        }

        Assert.Equal([2, 6, 14, 30, 60, 90, 120, 150, 180], shownAt);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Progress_lines_count_the_nodes_without_describing_each_one()
    {
        await using var nodes = new LocalNodeManager(
            new() { NodeCount = 3, IsNodeCountSpecified = true, Port = LoopbackPorts.FindFreeRange(4), DataDirectory = null });
        var progress = new StartProgress(_time);
        var reportInterval = TimeSpan.FromSeconds(30);
        List<string> lines = [];
        _time.Advance(reportInterval);

        await nodes.StartAsync(progress, Show, CancellationToken.None).WithTimeoutAsync(() => string.Join('\n', lines));

        Assert.Equal(["0 of 3 nodes have started.", "1 of 3 nodes have started.", "2 of 3 nodes have started."], lines[..^1]);
        Assert.Matches(@"^[0-3] of 3 nodes are ready\.$", lines[^1]);

        // Make the next line due immediately, up to the first one about readiness.
        void Show(string line)
        {
            lines.Add(line);
            _time.Advance(lines.Count <= 3 ? reportInterval : TimeSpan.Zero);
        }
    }

    [Fact]
    public void Startup_is_reported_as_stalled_after_the_time_limit_without_progress()
    {
        var progress = new StartProgress(_time);
        Assert.False(progress.IsStalled("node-1 is Starting."));

        _time.Advance(StartProgress.StallTimeout);
        Assert.False(progress.IsStalled("node-1 is Starting."));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(progress.IsStalled("node-1 is Starting."));
    }
}
