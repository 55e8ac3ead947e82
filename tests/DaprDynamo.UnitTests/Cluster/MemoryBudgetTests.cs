using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public sealed class MemoryBudgetTests
{
    private const int CapacityBytes = 100;
    private const int ExemptSizeBytes = 10;

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryBudget _budget;

    public MemoryBudgetTests() => _budget = new(CapacityBytes, ExemptSizeBytes, _time) { MaxWaiters = 2 };

    [Fact]
    public async Task Waiters_are_served_in_order_and_small_requests_do_not_wait()
    {
        using var holder = await ReserveAsync(60);
        using var first = _budget.CreateLease();
        using var second = _budget.CreateLease();
        var firstWait = first.GrowToAsync(80, Deadline.Never).AsTask();
        var secondWait = second.GrowToAsync(30, Deadline.Never).AsTask();

        using var third = _budget.CreateLease();
        Assert.False(await third.GrowToAsync(20, Deadline.Never));
        using var small = await ReserveAsync(ExemptSizeBytes);
        holder.Dispose();

        Assert.True(await firstWait);
        Assert.Equal(CapacityBytes - 80, _budget.AvailableSizeBytes);
        first.Resize(70);
        Assert.True(await secondWait);
    }

    [Fact]
    public async Task Two_leases_that_grow_beyond_the_capacity_do_not_deadlock()
    {
        using var first = await ReserveAsync(50);
        using var second = await ReserveAsync(50);

        var firstWait = first.GrowToAsync(2 * CapacityBytes, Deadline.Never).AsTask();
        var secondWait = second.GrowToAsync(2 * CapacityBytes, Deadline.Never).AsTask();

        Assert.True(await firstWait);
        first.Dispose();
        Assert.True(await secondWait);
    }

    [Fact]
    public async Task Wait_that_times_out_reserves_nothing_and_unblocks_the_next()
    {
        using var holder = await ReserveAsync(60);
        using var first = _budget.CreateLease();
        using var second = _budget.CreateLease();
        var firstWait = first.GrowToAsync(80, Deadline.After(TimeSpan.FromSeconds(1), _time)).AsTask();
        var secondWait = second.GrowToAsync(30, Deadline.Never).AsTask();

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal((false, true), (await firstWait, await secondWait));
        Assert.Equal(CapacityBytes - 60 - 30, _budget.AvailableSizeBytes);
    }

    [Fact]
    public async Task Disposed_lease_cannot_hold_memory_again()
    {
        var lease = await ReserveAsync(60);

        lease.Dispose();
        lease.Resize(60);

        Assert.Equal(CapacityBytes, _budget.AvailableSizeBytes);
    }

    private async Task<MemoryLease> ReserveAsync(long sizeBytes)
    {
        var lease = _budget.CreateLease();
        Assert.True(await lease.GrowToAsync(sizeBytes, Deadline.Never));
        return lease;
    }
}
