namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>A startup failure that the operator can fix. Only the message is shown, so it must be a complete sentence.</summary>
public sealed class StartupFailureException : Exception
{
    /// <summary>Creates an exception with the given exit code.</summary>
    public StartupFailureException(string message, int exitCode, Exception? innerException = null)
        : base(message, innerException) => ExitCode = exitCode;

    /// <summary>Creates an exception with exit code <see cref="StartupFailure.ExitCodeFailed"/>.</summary>
    public StartupFailureException(string message, Exception? innerException = null)
        : this(message, StartupFailure.ExitCodeFailed, innerException)
    {
    }

    /// <summary>The process's exit code.</summary>
    public int ExitCode { get; }
}
