using Microsoft.Extensions.Logging;

namespace DaprDynamo.TestKit.Fakes;

/// <summary>
/// Blocks the thread that logs the first message. If that message reports a corrupt file, the file operation hangs as it would on an
/// unresponsive disk.
/// </summary>
public sealed class HangingLogger<T> : ILogger<T>, IDisposable
{
    private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new();

    /// <summary>Completes when a thread is blocked.</summary>
    public Task Blocked => _blocked.Task;

    public void Dispose() => Release();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Hang();

    /// <summary>Blocks the first caller until <see cref="Release"/>.</summary>
    /// <returns>Whether the caller was blocked.</returns>
    public bool Hang()
    {
        var isFirst = _blocked.TrySetResult();
        if (isFirst)
        {
            _released.Task.Wait();
        }

        return isFirst;
    }

    public void Release() => _released.TrySetResult();
}
