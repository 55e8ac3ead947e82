using DaprDynamo.Cluster.Transactions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests the length of the pause after a failed recovery.</summary>
public sealed class RecoveryBackoffTests
{
    private const int JobId = 1;

    private readonly FakeTimeProvider _time = new();
    private readonly RecoveryBackoff<int> _backoff;

    public RecoveryBackoffTests() => _backoff = new(_time);

    [Fact]
    public async Task Pause_grows_with_each_failure_up_to_ten_seconds()
    {
        foreach (var expectedSeconds in new[] { 3, 6, 9, 10, 10 })
        {
            await RunAsync(seconds: 3, succeeds: false);
            Assert.Equal(expectedSeconds, WaitOutPause());
        }
    }

    [Fact]
    public async Task Success_resets_the_pause()
    {
        await RunAsync(seconds: 3, succeeds: false);
        await RunAsync(seconds: 3, succeeds: true);
        Assert.Equal(0, WaitOutPause());

        await RunAsync(seconds: 2, succeeds: false);
        Assert.Equal(2, WaitOutPause());
    }

    [Fact]
    public async Task Pause_is_kept_only_while_its_job_is_needed()
    {
        await RunAsync(seconds: 3, succeeds: false);

        _backoff.ForgetAllExcept([JobId]);
        Assert.True(_backoff.IsPausing(JobId));

        _backoff.ForgetAllExcept([JobId + 1]);
        Assert.False(_backoff.IsPausing(JobId));
    }

    private Task<bool> RunAsync(int seconds, bool succeeds) => _backoff.RunAsync(JobId, () =>
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return Task.FromResult(succeeds);
    });

    /// <returns>The length of the pause in seconds, up to a minute.</returns>
    private int WaitOutPause()
    {
        var seconds = 0;
        for (; seconds < 60 && _backoff.IsPausing(JobId); seconds++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return seconds;
    }
}
