using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;

namespace DaprDynamo.UnitTests.Client.Locks;

/// <summary>
/// Base class of the lock tests: a client and a fake store on a fake clock. With <see cref="Ttl"/>, a lease is valid for 25 seconds and is
/// renewed after 8.3 seconds.
/// </summary>
public abstract class LockTest : IDisposable
{
    private protected const string Name = "lock";
    private protected const string Rival = "\"rival\"";
    private protected static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    private const int StepMs = 100;

    protected LockTest()
    {
        Store = new(Time);
        Http = new(Store) { Timeout = Timeout.InfiniteTimeSpan };
        Client = new(Http, new() { BaseAddress = new("http://store"), TimeoutMs = 600_000 }, Time, Logger);
    }

    private protected StallingTime Time { get; } = new();

    private protected FakeLogger<DaprDynamoClient> Logger { get; } = new();

    private protected FakeLockStore Store { get; }

    private protected HttpClient Http { get; }

    private protected DaprDynamoClient Client { get; }

    public void Dispose()
    {
        Http.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static Task<T> Completed<T>(Task<T> task) => task.WithTimeoutAsync(() => "The call did not complete.");

    private protected Task<LockLease> AcquireAsync() => Completed(Client.AcquireLockAsync(Name, Ttl));

    /// <summary>Advances the clock outside xunit's synchronization context, so that timers' continuations run before it returns.</summary>
    private protected Task AdvanceAsync(double seconds) => Task.Run(() =>
    {
        for (var step = 0; step < Math.Round(seconds * 1000 / StepMs); step++)
        {
            Time.Advance(TimeSpan.FromMilliseconds(StepMs));
        }
    });

    /// <summary>
    /// Advances the fake clock in small steps until a task completes. Use it for tasks that continue on the thread pool, for example after
    /// a cancellation.
    /// </summary>
    private protected Task AdvanceUntilAsync(Task task) => Poll.UntilAsync(
        async () =>
        {
            await AdvanceAsync(0.5);
            return task.IsCompleted;
        },
        () => "The call did not complete.");

    private protected Task WarnedAsync(string text) => Poll.UntilAsync(
        () => Logger.Warnings().Any(message => message.Contains(text, StringComparison.Ordinal)),
        () => $"No warning contains '{text}': {string.Join('\n', Logger.Warnings())}");

    /// <summary>A fake clock whose timestamps can run ahead of its timers, as they do after a pause of the process.</summary>
    private protected sealed class StallingTime : FakeTimeProvider
    {
        internal TimeSpan TimerLag { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + TimerLag.Ticks;
    }
}
