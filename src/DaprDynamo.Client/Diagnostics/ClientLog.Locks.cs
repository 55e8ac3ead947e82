using Microsoft.Extensions.Logging;

namespace DaprDynamo.Client.Diagnostics;

/// <content>Logs warnings about distributed locks. Warnings that can occur only once per lease, such as the loss of the lock, are not
/// rate-limited.</content>
internal sealed partial class ClientLog
{
    internal void WarnRetryingLockAcquisition(string name, Exception failure) =>
        LogRateLimited(nameof(WarnRetryingLockAcquisition), () => LogAcquireRetries(logger, name, failure.Message));

    internal void WarnRetryingLockRenewal(string name, Exception failure) =>
        LogRateLimited(nameof(WarnRetryingLockRenewal), () => LogRenewalRetries(logger, name, failure.Message));

    internal void WarnLockLost(string name, string reason) => LogLockLost(logger, name, reason);

    internal void WarnLockReleaseFailed(string name, Exception failure) =>
        LogReleaseFailed(logger, name, failure is OperationCanceledException ? "The cluster did not respond in time." : failure.Message);

    internal void WarnLeaseUnreferenced(string name) => LogLeaseUnreferenced(logger, name);

    internal void WarnLeaseCallbackFailed(string name, Exception failure) => LogLeaseCallbackFailed(logger, name, failure);

    [LoggerMessage(20, LogLevel.Warning, "Acquiring the lock '{Name}' failed and is being retried: {Reason}")]
    private static partial void LogAcquireRetries(ILogger logger, string name, string reason);

    [LoggerMessage(21, LogLevel.Warning, "Renewing the lock '{Name}' failed and is being retried: {Reason}")]
    private static partial void LogRenewalRetries(ILogger logger, string name, string reason);

    [LoggerMessage(22, LogLevel.Warning, "The lock '{Name}' is lost: {Reason}.")]
    private static partial void LogLockLost(ILogger logger, string name, string reason);

    [LoggerMessage(23, LogLevel.Warning, "The lock '{Name}' could not be released, and may block other clients until it expires: {Reason}")]
    private static partial void LogReleaseFailed(ILogger logger, string name, string reason);

    [LoggerMessage(24, LogLevel.Warning, "A cancellation callback for the lock '{Name}' threw an exception.")]
    private static partial void LogLeaseCallbackFailed(ILogger logger, string name, Exception exception);

    [LoggerMessage(25, LogLevel.Warning,
        "The lease of the lock '{Name}' is no longer referenced, but was not disposed, so the lock is renewed until the process exits. "
        + "Keep the lease in an 'await using' variable or in a field.")]
    private static partial void LogLeaseUnreferenced(ILogger logger, string name);
}
