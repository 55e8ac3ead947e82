namespace DaprDynamo.Tool.Output;

/// <summary>An expected failure of a command. The tool prints only the message, without a stack trace.</summary>
/// <param name="message">The cause in complete sentences, with a remedy if one is known.</param>
/// <param name="exitCode">One of <see cref="ExitCodes"/>.</param>
internal sealed class ToolException(string message, int exitCode = ExitCodes.Failed) : Exception(message)
{
    internal int ExitCode { get; } = exitCode;
}
