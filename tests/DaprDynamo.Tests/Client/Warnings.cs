using System.Collections.Concurrent;
using DaprDynamo.Client;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Tests.Client;

/// <summary>Records the warnings of a client.</summary>
internal sealed class Warnings : ILogger<DaprDynamoClient>
{
    internal ConcurrentQueue<string> Messages { get; } = new();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Messages.Enqueue(formatter(state, exception));
        }
    }
}
