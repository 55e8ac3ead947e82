using DaprDynamo.Node.Configuration;
using DaprDynamo.Simulation.Scale;
using DaprDynamo.Transport.Frames;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Keeps the simulator's <c>scale</c> command working, and checks it against figures that follow from the design.</summary>
public sealed class ScaleTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public void Ten_nodes_have_the_documented_traffic_and_fan_out()
    {
        using var run = new ScaleRun(nodeCount: 10, ScaleRun.DefaultPartitions);

        var figures = run.Measure().ToDictionary(figure => figure.Name, figure => figure.Value);

        Assert.InRange(figures["Idle: heartbeats per node and second"], 16, 20);
        Assert.Equal(0, figures["Idle: gossip bytes per node and second"]);
        Assert.InRange(figures["Links per node, inbound and outbound"], 2 * 9, 4 * 9);
        Assert.InRange(figures["List: other nodes asked for one page"], 1, 9);
        Assert.Equal(9, figures["Watch: other nodes polled"]);
    }

    [Fact]
    public void Scale_run_uses_the_real_frame_header_size_and_default_partition_count()
    {
        Assert.Equal(FrameCodec.HeaderSizeBytes, TrafficMeter.FrameHeaderSizeBytes);
        Assert.Equal(ScaleRun.DefaultPartitions, new NodeOptions().Partitions);
    }
}
