using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>A failed command as its user is told about it.</summary>
/// <param name="Sentence">What is wrong; null when there is nothing to say.</param>
/// <param name="ExitCode">One of <see cref="ExitCodes"/>.</param>
internal sealed record Failure(string? Sentence, int ExitCode)
{
    // What writing to a pipe ends with whose reader has gone.
    private const int BrokenPipe = 32;

    /// <summary>Recognizes a failure; null for one that is a fault of the tool.</summary>
    /// <param name="exception">What the command ended with.</param>
    /// <param name="isChange">Whether the command changes something, so that a lost answer leaves its outcome open.</param>
    internal static Failure? Of(Exception exception, bool isChange) => exception switch
    {
        ToolException known => new(known.Message, known.ExitCode),
        DaprDynamoException { Outcome: OperationOutcome.Unknown } unknown when isChange && IsFromRequest(unknown) =>
            new(unknown.Message, ExitCodes.OutcomeUnknown),
        DaprDynamoUnauthorizedException => new(
            "The token is missing or wrong. Pass --api-token to read or write keys, or --cluster-token to manage nodes. "
            + "A token saved with 'config set' is not used if --address differs from the saved address.",
            ExitCodes.Unauthorized),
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
            "The server does not support this command. Set --address to a node, not to the portal.", ExitCodes.BadArguments),
        DaprDynamoRequestException { Status: System.Net.HttpStatusCode.Conflict } refused => new(refused.Message, ExitCodes.Failed),
        DaprDynamoRequestException wrong => new(wrong.Message, ExitCodes.BadArguments),
        DaprDynamoException other => new(other.Message, ExitCodes.Failed),
        IOException { HResult: BrokenPipe } => new(null, ExitCodes.Done),
        IOException or UnauthorizedAccessException => new(exception.Message, ExitCodes.Failed),
        _ => null,
    };

    /// <summary>False for the tool's own exceptions, which have no request whose outcome could be unknown.</summary>
    private static bool IsFromRequest(DaprDynamoException failure) => failure is DaprDynamoUnavailableException or { Status: not null };
}
