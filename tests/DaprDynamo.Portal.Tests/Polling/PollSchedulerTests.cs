using System.Collections.Concurrent;
using DaprDynamo.Portal.Polling;
using Xunit;

namespace DaprDynamo.Portal.Tests.Polling;

public sealed class PollSchedulerTests
{
    private readonly Source _source = new();
    private readonly ConcurrentQueue<string> _log = [];

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Job_that_hangs_or_throws_does_not_hold_up_another_one()
    {
        _source.Jobs =
        [
            new("hang", cancellationToken => new TaskCompletionSource<TimeSpan>().Task.WaitAsync(cancellationToken)),
            new("throw", _ => throw new InvalidOperationException()) { OnFailure = () => _log.Enqueue("failed") },
            PollJob.Every(TimeSpan.FromMilliseconds(50), "work", () => _log.Enqueue("worked")),
        ];

        await using var polls = await RunningPolls.StartAsync(_source);

        await WaitUntilAsync(() => _log.Count(entry => entry == "failed") >= 2 && _log.Count(entry => entry == "worked") >= 2);
    }

    [Fact]
    public async Task Inputs_that_change_during_a_run_cause_another_run_with_the_new_job()
    {
        var release = new TaskCompletionSource();
        _source.Jobs = [Job("first", _ => release.Task)];
        await using var polls = await RunningPolls.StartAsync(_source);
        await WaitUntilAsync(() => _log.Count == 1);

        await _source.ChangeAsync([Job("second", _ => Task.CompletedTask)]);
        release.SetResult();

        await WaitUntilAsync(() => _log.SequenceEqual(["first", "second"]));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Job_that_is_listed_again_waits_until_its_cancelled_run_has_ended()
    {
        var release = new TaskCompletionSource();
        var token = CancellationToken.None;
        _source.Jobs = [Job("first", HoldAsync)];
        await using var polls = await RunningPolls.StartAsync(_source);
        await WaitUntilAsync(() => token.CanBeCanceled);

        await _source.ChangeAsync([]);
        await _source.ChangeAsync([Job("second", _ => Task.CompletedTask)]);
        Assert.True(token.IsCancellationRequested);
        Assert.Equal(["first"], _log);
        release.SetResult();

        await WaitUntilAsync(() => _log.SequenceEqual(["first", "second"]));

        Task HoldAsync(CancellationToken cancellationToken)
        {
            token = cancellationToken;
            return release.Task;
        }
    }

    /// <summary>Creates a job that logs its inputs, and then runs again only if they change.</summary>
    private PollJob Job(string inputs, Func<CancellationToken, Task> work)
    {
        return new("job", RunAsync) { Inputs = inputs };

        async Task<TimeSpan> RunAsync(CancellationToken cancellationToken)
        {
            _log.Enqueue(inputs);
            await work(cancellationToken);
            return Timeout.InfiniteTimeSpan;
        }
    }

    private Task WaitUntilAsync(Func<bool> condition) => Poll.UntilAsync(condition, () => string.Join(", ", _log.Take(20)));

    private sealed class Source : IPollSource
    {
        private int _listCount;

        internal IReadOnlyList<PollJob> Jobs { get; set; } = [];

        public IEnumerable<PollJob> ListJobs()
        {
            Interlocked.Increment(ref _listCount);
            return Jobs;
        }

        /// <summary>Replaces the jobs, and waits until the scheduler has applied them.</summary>
        internal Task ChangeAsync(IReadOnlyList<PollJob> jobs)
        {
            Jobs = jobs;
            var applied = Interlocked.Add(ref _listCount, 0) + 2;
            return Poll.UntilAsync(() => Volatile.Read(ref _listCount) >= applied, () => "The scheduler does not list the jobs.");
        }
    }
}
