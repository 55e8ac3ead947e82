namespace DaprDynamo.Disk;

/// <summary>Classifies the operating system's error codes for disk operations.</summary>
public static class DiskErrors
{
    private const int ErrnoNotPermitted = 1;
    private const int ErrnoInterrupted = 4;
    private const int ErrnoAccessDenied = 13;
    private const int ErrnoInvalidArgument = 22;
    private const int ErrnoInappropriateControl = 25;
    private const int ErrnoNoSpace = 28;

    // The high bits of an HRESULT that wraps a Win32 error code. .NET reports Windows errors with this prefix, and SQLite reports them
    // without it.
    private const int Win32HResultPrefix = unchecked((int)0x80070000);
    private const int WindowsSharingViolation = 32;
    private const int WindowsLockViolation = 33;
    private const int WindowsHandleDiskFull = 39;
    private const int WindowsDiskFull = 112;
    private const int WindowsQuotaExceeded = 1295;

    private static readonly int ErrnoWouldBlock = OperatingSystem.IsLinux() ? 11 : 35;
    private static readonly int ErrnoQuotaExceeded = OperatingSystem.IsLinux() ? 122 : 69;

    // ENOSYS, ENOTSUP and EOPNOTSUPP. The last two are the same on Linux.
    private static readonly int[] ErrnosNotImplemented = OperatingSystem.IsLinux() ? [38, 95] : [78, 45, 102];

    /// <summary>Whether the disk is full or the user's quota is exceeded.</summary>
    public static bool IsDiskFull(int error) => OperatingSystem.IsWindows()
        ? (error & ~Win32HResultPrefix) is WindowsDiskFull or WindowsHandleDiskFull or WindowsQuotaExceeded
        : error == ErrnoNoSpace || error == ErrnoQuotaExceeded;

    /// <inheritdoc cref="IsDiskFull(int)"/>
    public static bool IsDiskFull(Exception error) => error is IOException && IsDiskFull(error.HResult);

    /// <summary>Whether another program has the file open or locked.</summary>
    public static bool IsHeld(Exception error) => error is IOException && (OperatingSystem.IsWindows()
        ? (error.HResult & ~Win32HResultPrefix) is WindowsSharingViolation or WindowsLockViolation
        : error.HResult == ErrnoWouldBlock);

    /// <summary>Whether an exception is one of those with which .NET reports a failed file operation.</summary>
    public static bool IsFileError(Exception error) => error is IOException or UnauthorizedAccessException;

    /// <summary>Recognizes the Unix error EFBIG, as on FAT32 at 4 GiB. .NET reports it as an invalid argument, without its code.</summary>
    public static bool IsFileTooLarge(Exception error) =>
        error is ArgumentOutOfRangeException && error.Message.Contains("too large for the file system", StringComparison.Ordinal);

    /// <summary>Whether a signal interrupted the call (EINTR), so that it should be retried.</summary>
    internal static bool IsInterrupted(int error) => error == ErrnoInterrupted;

    internal static bool IsDenied(int error) => error is ErrnoNotPermitted or ErrnoAccessDenied;

    /// <summary>Whether the file system does not offer the call.</summary>
    internal static bool IsUnsupported(int error) =>
        error is ErrnoInvalidArgument or ErrnoInappropriateControl || ErrnosNotImplemented.Contains(error);
}
