namespace DaprDynamo.Disk;

/// <summary>Waits for a file that another program holds for a moment, as virus scanners and backup agents do.</summary>
public static class HeldFiles
{
    private const int MaxRetries = 20;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs a file operation, and repeats it for two seconds while the file is held. It blocks the thread.</summary>
    /// <exception cref="IOException">The operation failed; see <see cref="DiskErrors.IsHeld"/>.</exception>
    public static T Retry<T>(Func<T> operation)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                return operation();
            }
            catch (IOException error) when (DiskErrors.IsHeld(error) && retries < MaxRetries)
            {
                Thread.Sleep(RetryDelay);
            }
        }
    }

    /// <inheritdoc cref="Retry{T}"/>
    public static void Retry(Action operation) => Retry(() =>
    {
        operation();
        return true;
    });
}
