using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

public sealed class MemoryPlanTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(64)]
    [InlineData(128)]
    [InlineData(512)]
    [InlineData(1024)]
    [InlineData(2200)]
    [InlineData(16 * 1024)]
    public void Shares_add_up_to_less_than_the_heap(long heapMiB)
    {
        var plan = new MemoryPlan(heapMiB * MiB);
        var withDurableStore = Enum.GetValues<MemoryUse>().Except([MemoryUse.InMemoryStore]);

        Assert.InRange(withDurableStore.Sum(use => plan[use]), 1, heapMiB * MiB * 7 / 8);
    }

    [Theory]
    [InlineData(256)]
    [InlineData(2048)]
    public void Plan_for_the_heap_of_a_container_divides_half_of_its_memory(long containerMiB)
    {
        var plan = MemoryPlan.ForHeapLimit(containerMiB * MiB * 60 / 100);

        Assert.All(Enum.GetValues<MemoryUse>(), use => Assert.Equal(new MemoryPlan(containerMiB * MiB / 2)[use], plan[use]));
    }

    [Theory]
    [InlineData(128, 64)]
    [InlineData(16 * 1024, 1024)]
    public void Store_in_memory_holds_as_much_as_in_release_0_3_0(long heapMiB, long storeMiB) =>
        Assert.Equal(storeMiB * MiB, new MemoryPlan(heapMiB * MiB)[MemoryUse.InMemoryStore]);

    [Fact]
    public void Smallest_node_has_memory_for_a_full_batch_and_two_full_responses()
    {
        var plan = new MemoryPlan(128 * MiB);

        Assert.True(plan[MemoryUse.RequestBodies] >= KeyApi.MaxBatchSizeBytes);
        Assert.True(plan[MemoryUse.Responses] >= 2 * KeyApi.MaxBatchSizeBytes);
    }

    [Theory]
    [InlineData(128, 8, 4)]
    [InlineData(1024, 64, 16)]
    [InlineData(16 * 1024, 64, 32)]
    public void Change_log_and_small_records_follow_the_heap(long heapMiB, long changeLogMiB, int smallRecordKiB)
    {
        var plan = new MemoryPlan(heapMiB * MiB);

        Assert.Equal(changeLogMiB * MiB, plan.CreateWatchLimits().LogSizeBytes);
        Assert.Equal(smallRecordKiB * 1024, plan.CreateCapacityLimits(new NodeOptions().MaxConcurrentRequests).MaxSmallRecordSizeBytes);
    }

    [Theory]
    [InlineData(128, 8)]
    [InlineData(1024, 400)]
    [InlineData(16 * 1024, 1024)]
    public void Record_cache_gets_most_of_any_further_memory(long heapMiB, long cacheMiB) =>
        Assert.Equal(cacheMiB * MiB, new MemoryPlan(heapMiB * MiB)[MemoryUse.RecordCache]);

    [Theory]
    [InlineData(1024)]
    [InlineData(16 * 1024)]
    public void Caches_of_five_nodes_in_one_process_take_under_half_of_its_heap(long heapMiB)
    {
        var plan = new MemoryPlan(heapMiB * MiB, isHeapShared: true);

        Assert.InRange(5 * (plan[MemoryUse.RecordCache] + plan[MemoryUse.IdleBallots]), 1, heapMiB * MiB / 2);
        Assert.InRange(plan[MemoryUse.IdleBallots], 1, 64 * MiB);
    }

    [Fact]
    public void No_share_shrinks_when_the_heap_grows() => Assert.All(Enum.GetValues<MemoryUse>(), use =>
    {
        var shares = Enumerable.Range(1, 200).Select(step => new MemoryPlan(step * 64 * MiB)[use]).ToList();
        Assert.Equal(shares.Order(), shares);
    });

    /// <summary>The simulator tests the engine's defaults, so a large node must run with them.</summary>
    [Fact]
    public void Large_heap_gets_the_default_capacities_of_the_engine() =>
        Assert.Equal(new CapacityLimits(), new MemoryPlan(16 * 1024 * MiB).CreateCapacityLimits(new NodeOptions().MaxConcurrentRequests));
}
