namespace DaprDynamo.StateStore.State;

/// <summary>
/// Tells the next process until when this one's writes may be proposed. The time is the modification time of an empty file, so a change is
/// atomic, and needs no disk space. It is not synced, because a machine takes longer to restart than a limit lasts. Thread-safe.
/// </summary>
internal sealed partial class LatestLimitFile(string folder, ILogger logger)
{
    /// <summary>Saving a slightly later time keeps the changes to one per second.</summary>
    private static readonly TimeSpan Headroom = TimeSpan.FromSeconds(1);

    private readonly string _path = Path.Combine(folder, "latest-write-limit");
    private readonly Lock _lock = new();
    private DateTimeOffset _saved;

    /// <returns>A time in the distant past if there is no file.</returns>
    internal DateTimeOffset Read() => File.GetLastWriteTimeUtc(_path);

    /// <summary>Raises the saved time. A failure is only logged, because the write matters more than a restart during it.</summary>
    internal void RaiseTo(DateTimeOffset limit)
    {
        lock (_lock)
        {
            if (limit <= _saved)
            {
                return;
            }

            _saved = limit + Headroom;
            try
            {
                using var file = File.OpenHandle(_path, FileMode.OpenOrCreate, FileAccess.Write);
                File.SetLastWriteTimeUtc(file, _saved.UtcDateTime);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                LogNotSaved(logger, _path, failure.Message);
            }
        }
    }

    internal void Delete() => File.Delete(_path);

    [LoggerMessage(LogLevel.Warning, "Cannot write {Path}, so a restart now could let a slow write overtake a later one. {Cause}")]
    private static partial void LogNotSaved(ILogger logger, string path, string cause);
}
