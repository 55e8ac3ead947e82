using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Node.PublicApi.Admission;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

/// <summary>
/// Tests how <see cref="LargeValueRisk"/> decides whether a single-key operation must reserve memory from the engine's budget.
/// </summary>
public sealed class LargeValueRiskTests : IDisposable
{
    private const int Safe = 8;

    private readonly FakeTimeProvider _time = new();
    private readonly LargeValueRisk _risk;

    public LargeValueRiskTests() => _risk = new(_time, Safe);

    [Fact]
    public void Operation_reserves_response_memory_only_when_concurrency_exceeds_the_limit()
    {
        Assert.False(_risk.RecordStartAndCheckIfThrottled(Safe));
        Assert.True(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
    }

    [Fact]
    public void Large_result_ends_the_exemption_of_operations_from_reserving_response_memory()
    {
        RunSmallOperationsUntilExempt();

        _risk.RecordResultSize(OperationStatus.Found, ResponseMemory.MaxSizeBytesWithoutReservation + 1);

        Assert.True(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
    }

    [Fact]
    public void Burst_of_operations_must_reserve_memory_after_an_idle_period()
    {
        RunSmallOperationsUntilExempt();

        _time.Advance(LargeValueRisk.MinGapBetweenBursts * 2);

        Assert.True(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
    }

    [Fact]
    public void Memory_reservation_is_skipped_again_after_enough_small_results()
    {
        RunSmallOperationsUntilExempt();

        _risk.RecordResultSize(OperationStatus.Found, ResponseMemory.MaxSizeBytesWithoutReservation + 1);
        for (var i = 0; i < LargeValueRisk.SmallResultsToOffsetLargeResult; i++)
        {
            _risk.RecordResultSize(OperationStatus.Found, 1);
        }

        Assert.False(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
    }

    [Theory]
    [InlineData(OperationStatus.Deleted)]
    [InlineData(OperationStatus.Failed)]
    [InlineData(OperationStatus.QuorumNotReached)]
    public void Results_without_values_do_not_exempt_later_operations_from_reserving_memory(OperationStatus status)
    {
        for (var i = 0; i <= LargeValueRisk.SmallResultsToAssumeLowRisk; i++)
        {
            Assert.True(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
            _risk.RecordResultSize(status, 0);
        }
    }

    [Fact]
    public async Task Operation_over_the_concurrency_limit_waits_for_a_permit_or_times_out()
    {
        var timeout = TimeSpan.FromSeconds(4);
        var deadline = Deadline.After(timeout, _time);
        List<IDisposable?> permits = [];
        for (var i = 0; i < Safe; i++)
        {
            permits.Add(await _risk.AcquirePermitAsync(deadline, CancellationToken.None));
        }

        var first = _risk.AcquirePermitAsync(deadline, CancellationToken.None).AsTask();
        var second = _risk.AcquirePermitAsync(deadline, CancellationToken.None).AsTask();
        Assert.False(first.IsCompleted);

        permits[0]!.Dispose();
        Assert.NotNull(await first);
        _time.Advance(timeout / 2);
        Assert.Null(await second);
    }

    public void Dispose() => _risk.Dispose();

    private void RunSmallOperationsUntilExempt()
    {
        for (var i = 0; i < LargeValueRisk.SmallResultsToAssumeLowRisk; i++)
        {
            Assert.True(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
            _risk.RecordResultSize(OperationStatus.Found, ResponseMemory.MaxSizeBytesWithoutReservation);
        }

        Assert.False(_risk.RecordStartAndCheckIfThrottled(Safe + 1));
    }
}
