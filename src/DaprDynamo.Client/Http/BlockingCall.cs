namespace DaprDynamo.Client.Http;

/// <summary>
/// Runs an asynchronous call for a caller that blocks, and lets the blocked thread do the call's I/O. Otherwise each response would need a
/// pool thread, and would wait in the pool's queue behind other blocking callers until the pool had a thread for each of them.
/// </summary>
/// <remarks>
/// The call takes the usual path, with failover, hedging and the application's handlers. At its end, <see cref="BlockingSendHandler"/>
/// hands each attempt to <see cref="SendAsync"/>. A call that never gets there completes on the thread pool.
/// </remarks>
internal sealed class BlockingCall
{
    private static readonly AsyncLocal<BlockingCall?> Current = new();
    private static readonly HttpRequestOptionsKey<BlockingCall> OptionKey = new("DaprDynamo.BlockingCall");

    private readonly Thread _caller = Thread.CurrentThread;

    // Receives the caller's next attempt. It is complete while the caller is sending, and after the caller has returned.
    private volatile TaskCompletionSource<Offer> _nextOffer = new();

    private volatile Task? _completion;

    internal bool IsRunning => _completion is not { IsCompleted: true };

    /// <summary>Whether the current code runs for a blocking call.</summary>
    internal static bool IsCurrent => Current.Value is not null;

    /// <summary>Starts a call, and blocks until it completes.</summary>
    internal static void Run(Func<Task> start)
    {
        var call = new BlockingCall();
        var outer = Current.Value;
        Current.Value = call;
        Task completion;
        try
        {
            // Start on the thread pool if the caller has a context or scheduler. An application's handler could resume there, and its only
            // thread may be the blocked one.
            var hasContext = SynchronizationContext.Current is not null || TaskScheduler.Current != TaskScheduler.Default;
            completion = hasContext ? Task.Run(start) : start();
        }
        finally
        {
            Current.Value = outer;
        }

        call._completion = completion;
        call.SendAttemptsUntil(completion);
        completion.GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="Run(Func{Task})"/>
    internal static T Run<T>(Func<Task<T>> start)
    {
        T result = default!;
        Run(StartAsync);
        return result;

        async Task StartAsync() => result = await start().ConfigureAwait(false);
    }

    /// <summary>Marks a message as an attempt of the current blocking call, if there is one. Its response will be buffered.</summary>
    internal static void Attach(HttpRequestMessage message)
    {
        if (Current.Value is { } call)
        {
            message.Options.Set(OptionKey, call);
        }
    }

    /// <summary>Returns the clock for the current call's timers. A test's clock is never replaced.</summary>
    internal static TimeProvider TimersOf(TimeProvider time) =>
        IsCurrent && time == TimeProvider.System ? OwnThreadTimeProvider.Instance : time;

    /// <returns>Null if no caller blocks on the message.</returns>
    internal static BlockingCall? Of(HttpRequestMessage message) => message.Options.TryGetValue(OptionKey, out var call) ? call : null;

    /// <summary>
    /// Runs a synchronous attempt on the blocked thread. If that thread is still in an earlier attempt, this one is a hedge and gets its
    /// own thread. A hedge that wins cancels the earlier attempt, which releases the caller.
    /// </summary>
    internal Task<HttpResponseMessage> SendAsync(Func<HttpResponseMessage> send)
    {
        var attempt = new Task<HttpResponseMessage>(() => SendAndAcceptNext(send), TaskCreationOptions.LongRunning);
        var offer = new Offer(attempt);
        var isAccepted = _nextOffer.TrySetResult(offer);
        if (!isAccepted)
        {
            offer.StartOnOwnThread();
        }

        return attempt;
    }

    private HttpResponseMessage SendAndAcceptNext(Func<HttpResponseMessage> send)
    {
        try
        {
            return send();
        }
        finally
        {
            // Accept the next attempt before this one completes, because its continuation may fail over.
            if (Thread.CurrentThread == _caller)
            {
                _nextOffer = new();
            }
        }
    }

    private void SendAttemptsUntil(Task completion)
    {
        var isSending = true;
        while (isSending)
        {
            var next = _nextOffer;
            Task.WaitAny(next.Task, completion);
            var isFinished = next.TrySetCanceled();
            isSending = !isFinished && next.Task.Result.TryRunOnThisThread();
        }
    }

    /// <summary>
    /// An attempt that waits for the caller. It gets its own thread if the caller does not take it soon, because the caller may be inside
    /// an application's handler that blocks on this very attempt.
    /// </summary>
    private sealed class Offer
    {
        private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

        private readonly ITimer _timer;
        private Task? _attempt;

        internal Offer(Task attempt)
        {
            _attempt = attempt;
            _timer = OwnThreadTimeProvider.Instance.CreateTimer(
                static offer => ((Offer)offer!).StartOnOwnThread(), this, MaxWait, Timeout.InfiniteTimeSpan);
        }

        internal void StartOnOwnThread()
        {
            var attempt = Interlocked.Exchange(ref _attempt, null);
            attempt?.Start(TaskScheduler.Default);
        }

        /// <returns>False if the attempt has its own thread.</returns>
        internal bool TryRunOnThisThread()
        {
            _timer.Dispose();
            var attempt = Interlocked.Exchange(ref _attempt, null);
            attempt?.RunSynchronously(TaskScheduler.Default);
            return attempt is not null;
        }
    }
}
