using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Configuration;

namespace DaprDynamo.Client.Settings;

/// <summary>
/// Loads the settings in a key, and follows the key while a provider is attached. A long poll can report an old value, or none, so it is
/// only a signal: settings come from strong reads. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Nothing disposes a source. Its fields hold no timer or wait handle.")]
internal sealed class SettingsSource(DaprDynamoClient client, string key, DaprDynamoConfigurationOptions options) : IConfigurationSource
{
    private const int MaxRetryDelayMs = 2_000;

    // A frozen node is noticed only when its poll is overdue, and the settings are stale until then.
    private const int PollWaitSeconds = 5;

    // Reads take turns, because of two concurrent ones the older could be applied last.
    private readonly SemaphoreSlim _turn = new(1);
    private readonly HashSet<SettingsProvider> _providers = [];
    private CancellationTokenSource? _following;
    private volatile SettingsDocument? _document;

    // The ETag that was last read, even if its value was rejected. A poll with an older one would return at once.
    private volatile string? _tag;
    private volatile string? _readProblem;
    private volatile string? _valueProblem;

    internal string Key => key;

    /// <summary>The last good settings; null before the first load. The instance changes only if a setting differs.</summary>
    internal SettingsDocument? Document => _document;

    /// <summary>Why the settings may be stale; null if they are current.</summary>
    internal string? Problem => _readProblem ?? _valueProblem;

    private ClientLog Log => client.KeyConnection.Log;

    public IConfigurationProvider Build(IConfigurationBuilder builder) => new SettingsProvider(this);

    /// <summary>Reads the key. Only the first load throws; later ones keep the last good settings.</summary>
    internal void Load()
    {
        if (_document is null)
        {
            BlockingCall.Run(LoadFirstAsync);
            return;
        }

        BlockingCall.Run(() => RefreshAsync(waitsForChange: false, CancellationToken.None));
        UpdateProviders();
    }

    internal void Attach(SettingsProvider provider)
    {
        lock (_providers)
        {
            _providers.Add(provider);
            if (options.ReloadsOnChange && _following is null)
            {
                _following = new();

                // The loop must not inherit the caller's trace or blocking call.
                ThreadPool.UnsafeQueueUserWorkItem(stopping => _ = FollowAsync(stopping), _following.Token, preferLocal: false);
            }
        }
    }

    internal void Detach(SettingsProvider provider)
    {
        lock (_providers)
        {
            _providers.Remove(provider);
            if (_providers.Count == 0)
            {
                _ = _following?.CancelAsync();
                _following = null;
            }
        }
    }

    private async Task LoadFirstAsync()
    {
        var timers = BlockingCall.TimersOf(client.Time);
        using var deadline = new CancellationTokenSource(options.StartupTimeout, timers);
        Exception? lastFailure = null;
        for (var tries = 1; !deadline.IsCancellationRequested; tries++)
        {
            try
            {
                await ReadAsync(deadline.Token).ConfigureAwait(false);
                if (_document is null)
                {
                    throw new InvalidOperationException(_valueProblem);
                }

                return;
            }
            catch (DaprDynamoException failure) when (!failure.IsOutage)
            {
                throw new InvalidOperationException(Describe(failure), failure);
            }
            catch (DaprDynamoException failure)
            {
                lastFailure = failure;
            }
            catch (OperationCanceledException) when (deadline.IsCancellationRequested)
            {
                break;
            }

            await Task.Delay(Backoff.DelayAfterAttempts(tries), timers, deadline.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw new InvalidOperationException(
            $"The settings key '{key}' could not be read within {options.StartupTimeout}. Check the address, and that a majority of the "
            + $"nodes is running, or raise StartupTimeout. {lastFailure?.Message ?? "No node has responded."}",
            lastFailure);
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        for (var tries = 0; !stopping.IsCancellationRequested;)
        {
            var (startedAt, tag) = (client.Time.GetTimestamp(), _tag);

            // After a failure, only a read proves that the settings are current.
            await RefreshAsync(waitsForChange: _readProblem is null, stopping).ConfigureAwait(false);
            UpdateProviders();

            // Back off after a failure, and while the poll reports a change that the read does not confirm.
            var isIdle = client.Time.GetElapsedTime(startedAt).TotalSeconds >= PollWaitSeconds / 2.0;
            tries = isIdle || _tag != tag ? 0 : tries + 1;
            if (tries > 0)
            {
                await Task.Delay(Backoff.DelayAfterAttempts(tries, MaxRetryDelayMs), client.Time, stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Reads the key, if necessary after a long poll. It reports every failure instead of throwing.</summary>
    private async Task RefreshAsync(bool waitsForChange, CancellationToken stopping)
    {
        try
        {
            if (!waitsForChange || await client.PollOnceAsync(key, _tag, PollWaitSeconds, stopping).ConfigureAwait(false))
            {
                await ReadAsync(stopping).ConfigureAwait(false);
            }
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            // The last provider was disposed.
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            var problem = Describe(failure);
            _readProblem = problem;
            Log.WarnSettingsUnavailable(key, problem);
        }
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var read = await client.GetRawAsync(key, cancellationToken).ConfigureAwait(false);
            if (_document is null || read.ETag != _tag)
            {
                _tag = read.ETag;
                Apply(read.Siblings);
            }

            _readProblem = null;
        }
        finally
        {
            _turn.Release();
        }
    }

    private void Apply(IReadOnlyList<RawJson> siblings)
    {
        try
        {
            var next = SettingsDocument.Parse(key, siblings, options.IsOptional);
            _document = _document?.HasSameValues(next) == true ? _document : next;
            _valueProblem = null;
        }
        catch (FormatException invalid)
        {
            _valueProblem = invalid.Message;
            if (_document is not null)
            {
                Log.WarnSettingsRejected(invalid.Message);
            }
        }
    }

    private void UpdateProviders()
    {
        SettingsProvider[] providers;
        lock (_providers)
        {
            providers = [.. _providers];
        }

        foreach (var provider in providers)
        {
            try
            {
                provider.Update();
            }
            catch (AggregateException failure)
            {
                Log.WarnSettingsListenerFailed(key, failure.Flatten().InnerExceptions[0]);
            }
        }
    }

    private string Describe(Exception failure)
    {
        var remedy = failure is DaprDynamoException { IsOutage: false }
            ? "Check the address, and that the token may read the key."
            : "Check that a majority of the nodes is running.";
        return $"The settings key '{key}' cannot be read. {remedy} {failure.Message}";
    }
}
