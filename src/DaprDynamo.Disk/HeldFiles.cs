namespace DaprDynamo.Disk;

/// <summary>Waits for a file that another program holds for a moment, as virus scanners and backup agents do.</summary>
public static class HeldFiles
{
    private const int MaxRetries = 20;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs a file operation, and repeats it for two seconds while the file is held. It blocks the thread.</summary>
    /// <exception cref="IOException">The operation failed; see <see cref="DiskErrors.IsHeld"/>.</exception>
    public static T Retry<T>(Func<T> operation) => Retry(operation, OperatingSystem.IsWindows());

    /// <inheritdoc cref="Retry{T}(Func{T})"/>
    public static void Retry(Action operation) => Retry(() =>
    {
        operation();
        return true;
    });

    internal static T Retry<T>(Func<T> operation, bool isWindows)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                return operation();
            }
            catch (Exception error) when (MayBeHeld(error, isWindows) && retries < MaxRetries)
            {
                Thread.Sleep(RetryDelay);
            }
        }
    }

    // Windows reports "access denied" for replacing an open file, so only waiting distinguishes that from a missing permission.
    private static bool MayBeHeld(Exception error, bool isWindows) =>
        DiskErrors.IsHeld(error) || (isWindows && error is UnauthorizedAccessException);
}
