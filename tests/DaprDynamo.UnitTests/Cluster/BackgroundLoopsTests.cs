using System.Threading.Channels;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public sealed class BackgroundLoopsTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _never = new();
    private readonly FakeTimeProvider _time = new();
    private readonly FakeLogger _log = new();
    private readonly BackgroundLoops _loops;

    public BackgroundLoopsTests() => _loops = new(_time, _log);

    private LoopStatus Status => Assert.Single(_loops.Read());

    [Fact]
    public void Pass_that_hangs_is_stuck_after_five_minutes_but_not_after_a_freeze()
    {
        Start(async (loop, stopping) =>
        {
            await loop.DelayAsync(Minute, stopping);
            await _never.Task;
        });

        _time.Advance(TimeSpan.FromDays(1));
        Pass(minutes: 4);
        Assert.False(Status.IsStuck);
        Pass(minutes: 1);
        Assert.Equal(new("test", null, 0, IsStuck: true, IsFailing: false), Status);
    }

    [Fact]
    public void Loops_that_wait_for_work_have_ended_or_advance_in_a_long_pass_are_not_stuck()
    {
        Start(async (loop, _) => await loop.IdleAsync(_never.Task));
        Start(async (loop, stopping) => await loop.IdleAsync(Channel.CreateUnbounded<int>().Reader.ReadAsync(stopping)));
        Start((_, _) => Task.CompletedTask);
        Start(async (_, stopping) =>
        {
            while (true)
            {
                await new BackgroundThrottle(_time).PauseAfterStepAsync(stepStartedAt: 0, stopping);
            }
        });
        Start((_, _) => _never.Task);

        Pass(minutes: 20);

        Assert.Equal([false, false, false, false, true], _loops.Read().Select(loop => loop.IsStuck));
    }

    [Fact]
    public void Loop_that_throws_for_a_minute_is_failing_until_it_completes_a_pass()
    {
        var work = Task.FromException(new InvalidOperationException());
        Start(async (loop, _) =>
        {
            await work;
            loop.CompletePass();
        });
        _time.Advance(TimeSpan.FromSeconds(1));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((3, false), (Status.FailureCount, Status.IsFailing));
        Assert.EndsWith("the loop test", Assert.Single(_log.Collector.GetSnapshot()).Message, StringComparison.Ordinal);

        Pass(minutes: 1);
        Assert.True(Status.IsFailing);

        work = Task.CompletedTask;
        Pass(minutes: 1);
        Assert.Equal(new("test", _time.GetUtcNow(), 0, IsStuck: false, IsFailing: false), Status);
    }

    [Fact]
    public void Observed_loop_is_stuck_only_once_its_passes_have_begun_and_stopped()
    {
        var completePass = _loops.Observe("test");
        Pass(minutes: 5);
        Assert.False(Status.IsStuck);

        completePass();
        Pass(minutes: 5);
        Assert.True(Status.IsStuck);
    }

    private void Start(Func<BackgroundLoop, CancellationToken, Task> run)
    {
        // Without a context, the loop continues inside the call that advances the time.
        SynchronizationContext.SetSynchronizationContext(null);
        _ = _loops.RunAsync(new("test", run), CancellationToken.None);
    }

    private void Pass(int minutes)
    {
        for (var i = 0; i < minutes; i++)
        {
            _loops.Sample(Minute);
            _time.Advance(Minute);
        }
    }
}
