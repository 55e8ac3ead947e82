using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.SimulationTests.Cluster;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

public sealed class ProposalQueueTableTests : IAsyncLifetime
{
    private const int Limit = 100;

    private readonly ProposalQueueTable _table =
        new(new PaxosLimits { MaxIdleQueues = Limit }, TimeProvider.System, onProposalForgotten: static () => { });
    private ClusterView _view = null!;

    public async Task InitializeAsync() => _view = (await IdleNode.CreateAsync()).Members.Current;

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(20)]
    public void Table_stays_at_its_limit_while_clients_add_keys_and_reuse_old_ones(int reusesPerNewKey)
    {
        var random = new Random(reusesPerNewKey);
        for (var i = 0; i < 50 * Limit; i++)
        {
            RunOperation($"new/{i}");
            for (var reuse = 0; reuse < reusesPerNewKey; reuse++)
            {
                RunOperation($"old/{random.Next(Limit)}");
            }
        }

        Assert.Equal(Limit, _table.Count);
    }

    [Fact]
    public void Frequently_used_key_keeps_its_queue_during_a_scan()
    {
        var used = RunOperation("used");

        for (var i = 0; i < Limit; i++)
        {
            Scan($"later/{i}", Limit / 10);

            Assert.Same(used, RunOperation("used"));
        }
    }

    [Fact]
    public void Busy_queues_are_kept_beyond_the_limit_until_they_are_idle()
    {
        var busy = Enumerable.Range(0, 2 * Limit).Select(i => StartOperation($"busy/{i}")).ToList();
        Scan("during", Limit);
        Assert.All(busy, queue => Assert.Same(queue, _table.GetOrCreate(queue.Key)));

        busy.ForEach(FinishOperation);
        Scan("after", Limit);

        Assert.Equal(Limit, _table.Count);
    }

    private static void FinishOperation(ProposalQueue queue)
    {
        Assert.Single(queue.DequeueBatch());
        Assert.Empty(queue.DequeueBatch());
    }

    private void Scan(string prefix, int keys)
    {
        for (var i = 0; i < keys; i++)
        {
            RunOperation($"{prefix}/{i}");
        }
    }

    private ProposalQueue RunOperation(string key)
    {
        var queue = StartOperation(key);
        FinishOperation(queue);
        return queue;
    }

    private ProposalQueue StartOperation(string key)
    {
        var queue = _table.GetOrCreate(Key.FromText(key));
        var read = new QueuedOperation(new(_view, new ReadKey(queue.Key, null), Deadline.Never, Trace: null));
        Assert.Equal(EnqueueResult.WorkerNeeded, queue.Enqueue(read));
        return queue;
    }
}
