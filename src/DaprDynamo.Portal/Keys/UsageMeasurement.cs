using DaprDynamo.Backup.Usage;
using DaprDynamo.Client;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>The results and the progress of a <see cref="UsageMeasurement"/> at one moment.</summary>
/// <param name="State">Paused if the user has cancelled the measurement.</param>
/// <param name="Error">Why it has failed; null in every other state.</param>
/// <param name="StartedAt">When it began. Later changes may be missing.</param>
public sealed record MeasuredUsage(UsageReport Report, ListingState State, string? Error, DateTimeOffset StartedAt)
{
    private readonly Dictionary<string, FolderUsage> _folderByPath =
        Report.Folders.ToDictionary(static folder => folder.Path, StringComparer.Ordinal);

    /// <returns>Null if the scan has not reached the folder, or the folder is too small or too deep to be reported.</returns>
    public FolderUsage? Find(string path) => _folderByPath.GetValueOrDefault(path);
}

/// <summary>A page's <see cref="UsageScan"/>, which the user can cancel and continue. Use it only on the page's context.</summary>
/// <param name="onChanged">Called after each page of keys, and when the state changes.</param>
internal sealed class UsageMeasurement(
    PortalKeys keys, KeyScope readable, string prefix, FolderDelimiters delimiters, TimeProvider time, Action onChanged) : IDisposable
{
    /// <summary>The number of folders that are kept of each level. The tree offers to measure any other folder separately.</summary>
    internal const int MaxFoldersPerLevel = 2000;

    // An actor's state is three levels deep, and its name may contain more delimiters.
    private const int Depth = 6;
    private const int MaxKeys = 10;

    private readonly DateTimeOffset _startedAt = time.GetUtcNow();

    // Report a failure without waiting for the cluster to recover, because the user can continue with a click.
    private readonly UsageScan _scan = keys.CreateUsageScan(new()
    {
        Prefix = prefix,
        ReadablePrefixes = readable.Within(prefix),
        Delimiters = delimiters,
        Depth = Depth,
        MaxFoldersPerLevel = MaxFoldersPerLevel,
        MaxKeys = MaxKeys,
        RetryTimeout = TimeSpan.Zero,
    });

    private readonly LatestQuery _run = new();
    private ListingState _state = ListingState.Paused;
    private string? _error;

    internal (string Prefix, FolderDelimiters Delimiters) Scope => (prefix, delimiters);

    public void Dispose() => _run.Cancel();

    internal MeasuredUsage CreateSnapshot() => new(_scan.CreateReport(), _state, _error, _startedAt);

    /// <summary>Starts or continues the scan, unless it is running.</summary>
    internal async Task RunAsync()
    {
        if (_state == ListingState.Reading)
        {
            return;
        }

        SetState(ListingState.Reading);
        try
        {
            var isComplete = await _run.TryRunAsync(token => _scan.RunAsync(_ => onChanged(), token), CancellationToken.None);
            if (isComplete)
            {
                SetState(ListingState.Complete);
            }
        }
        catch (Exception failure) when (failure is DaprDynamoException or ArgumentException)
        {
            SetState(ListingState.Failed, failure.Message);
        }
    }

    internal void Cancel()
    {
        if (_state == ListingState.Reading)
        {
            _run.Cancel();
            SetState(ListingState.Paused);
        }
    }

    private void SetState(ListingState state, string? error = null)
    {
        (_state, _error) = (state, error);
        onChanged();
    }
}
