using DaprDynamo.Backup.Archives;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>The message and exit code of a failed command.</summary>
/// <param name="Message">The error message; null to print nothing.</param>
/// <param name="ExitCode">One of <see cref="ExitCodes"/>.</param>
internal sealed record Failure(string? Message, int ExitCode)
{
    private const string LateChangeWarning = "The outcome is unknown: the change may still take effect.";

    /// <summary>Maps an exception to a message and an exit code. Returns null for an unexpected exception, which indicates a bug.</summary>
    /// <param name="exception">The exception that the command threw.</param>
    /// <param name="isMutating">Whether the command writes. If so, a lost response means that the outcome is unknown.</param>
    internal static Failure? FromException(Exception exception, bool isMutating) => exception switch
    {
        ToolException known => new(known.Message, known.ExitCode),
        ArchiveException store => new(store.Message, store.IsBadRequest ? ExitCodes.BadArguments : ExitCodes.Failed),
        DaprDynamoException { Outcome: OperationOutcome.Unknown } unknown when isMutating && IsFromRequest(unknown) =>
            new($"{unknown.Message.TrimEnd('.')}. {LateChangeWarning}", ExitCodes.OutcomeUnknown),
        DaprDynamoUnauthorizedException => new(
            "The token is missing or wrong. Pass --api-token to read or write keys, or --cluster-token to manage nodes. "
            + $"A token saved with 'config set' is used only if every address is a saved one. The server says: {exception.Message}",
            ExitCodes.Unauthorized),
        DaprDynamoException { ProblemType: ProblemTypes.MissingRight } denied => new(denied.Message, ExitCodes.Unauthorized),
        DaprDynamoUnavailableException
        {
            InnerException: HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
            },
        } => new($"{exception.Message.TrimEnd('.')}. Start that node, or pass another node's URL with --address.", ExitCodes.Unavailable),
        DaprDynamoOverloadedException or QuorumNotReachedException or DaprDynamoUnavailableException =>
            new(exception.Message, ExitCodes.Unavailable),
        DaprDynamoRequestException { ProblemType: ProblemTypes.NoSuchPath } => new(
            "The server does not support this command. Set --address to a node, not to the portal.",
            ExitCodes.BadArguments),
        DaprDynamoRequestException { Status: System.Net.HttpStatusCode.Conflict } conflict => new(conflict.Message, ExitCodes.Failed),
        DaprDynamoRequestException invalid => new(invalid.Message, ExitCodes.BadArguments),
        DaprDynamoException other => new(other.Message, ExitCodes.Failed),
        // Report these exceptions as usage errors: the client validates these arguments, which come from the command line, before it sends
        // a request.
        ArgumentException { ParamName: "key" or "prefix" or "after" or "range" or "options" or "from" or "etag" or "ttl" } invalid =>
            new(invalid.Message, ExitCodes.BadArguments),
        // A closed pipe is a success: the reader has all that it wants, as in 'watch | head -1'.
        IOException error when StandardOutput.IsClosedPipe(error) => new(null, ExitCodes.Success),
        IOException or UnauthorizedAccessException => new(exception.Message, ExitCodes.Failed),
        _ => null,
    };

    /// <summary>Whether the exception comes from an HTTP request. Only then can a write have an unknown outcome.</summary>
    private static bool IsFromRequest(DaprDynamoException failure) => failure is DaprDynamoUnavailableException or { Status: not null };
}
