using DaprDynamo.Cluster.Paxos;
using DaprDynamo.SimulationTests.Cluster;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

public sealed class ProposerDriverTests
{
    [Fact]
    public async Task Pass_that_fails_outside_a_key_is_retried_without_another_event()
    {
        var clock = new FailingClock();
        var node = await IdleNode.CreateAsync(clock);

        // A driver without keys performs no I/O.
        ProposerServices services = new(
            node, RingEpochs: null!, Acceptors: null!, Replicas: null!, Detector: null!, Loader: null!, new ProposerIds(session: 1));
        var driver = new ProposerDriver(services, number: 1, new Random(1));
        clock.FailsNextRead = true;

        await driver.WhenIdleAsync().WithTimeoutAsync();

        Assert.False(clock.FailsNextRead);
    }

    private sealed class FailingClock : TimeProvider
    {
        internal bool FailsNextRead { get; set; }

        public override long GetTimestamp()
        {
            if (FailsNextRead)
            {
                FailsNextRead = false;
                throw new InvalidOperationException("An injected error.");
            }

            return base.GetTimestamp();
        }
    }
}
