using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Client.Settings;

/// <summary>The logger of clients that exist before the host. It keeps their first warnings until the host starts. Thread-safe.</summary>
internal sealed class StartupLogger : ILogger<DaprDynamoClient>
{
    private const int MaxKeptEntries = 32;

    private readonly List<Action<ILogger>> _kept = [];
    private volatile ILogger? _target;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => _target?.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => _target?.IsEnabled(logLevel) ?? true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (_kept)
        {
            if (_target is null && _kept.Count < MaxKeptEntries)
            {
                _kept.Add(target => target.Log(logLevel, eventId, state, exception, formatter));
                return;
            }
        }

        _target?.Log(logLevel, eventId, state, exception, formatter);
    }

    private void Attach(ILogger target)
    {
        lock (_kept)
        {
            _target = target;
            _kept.ForEach(log => log(target));
            _kept.Clear();
        }
    }

    /// <summary>Connects the logger to the host's.</summary>
    internal sealed class Attachment(StartupLogger logger, ILogger target) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            logger.Attach(target);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
