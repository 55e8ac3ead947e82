using Microsoft.Extensions.Logging;

namespace DaprDynamo.Client.Diagnostics;

/// <content>Logs warnings about the keys that hold an application's settings. No message contains a setting's value.</content>
internal sealed partial class ClientLog
{
    internal void WarnSettingsUnavailable(string key, string problem) =>
        LogRateLimited($"{nameof(WarnSettingsUnavailable)} {key}", () => LogSettingsKept(logger, problem));

    internal void WarnSettingsRejected(string problem) => LogSettingsKept(logger, problem);

    // Only the exception's type is logged, because the message of a failed binding quotes the value.
    internal void WarnSettingsListenerFailed(string key, Exception failure) =>
        LogSettingsListenerFailed(logger, key, failure.GetBaseException().GetType().Name);

    [LoggerMessage(30, LogLevel.Warning, "The last good settings stay in use. {Problem}")]
    private static partial void LogSettingsKept(ILogger logger, string problem);

    [LoggerMessage(31, LogLevel.Warning,
        "The settings of the key '{Key}' have changed, but a listener threw {ExceptionType}. "
        + "Check that each setting has the type of its option, and is valid.")]
    private static partial void LogSettingsListenerFailed(ILogger logger, string key, string exceptionType);
}
