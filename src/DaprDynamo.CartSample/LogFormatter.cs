using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace DaprDynamo.CartSample;

/// <summary>
/// Logs a failed call to the sidecar as its status, without a stack trace. Such failures are routine: "dapr run" stops the sidecar before
/// the application, and the SDK then logs the end of its workflow stream as an error.
/// </summary>
internal sealed class LogFormatter() : ConsoleFormatter(nameof(LogFormatter))
{
    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var isFromGrpcClient = logEntry.Category.StartsWith("Grpc.", StringComparison.Ordinal);
        var cause = logEntry.Exception switch
        {
            null => "",
            RpcException call => $" (Dapr sidecar: {call.StatusCode}, {call.Status.Detail})",
            var transport when isFromGrpcClient => $" (Dapr sidecar: {transport.Message})",
            var other => $"{Environment.NewLine}{other}",
        };
        textWriter.WriteLine($"{logEntry.LogLevel}: {logEntry.Formatter(logEntry.State, logEntry.Exception)}{cause}");
    }
}
