using System.Text.RegularExpressions;

namespace DaprDynamo.Client.Http;

/// <summary>Decides from a Dapr sidecar's error message whether the request may have reached the application.</summary>
internal static partial class SidecarFailure
{
    private static readonly string[] ConnectionFailureMessages =
    [
        "connection refused",
        "no healthy services found",
        "failed to query healthy consul services",
        "app is not in a healthy state",
        "app channel is not initialized",
        "no such host",
        "failed to resolve",
        "couldn't find service",
        "error while dialing",
        // Match this error and the next only with the prefix "connect:", which proves that no connection was established. With the prefix
        // "read tcp", the same errors occur on an open connection, where the request may have arrived.
        "connect: no route to host",
        "connect: network is unreachable",
    ];

    /// <summary>
    /// Classifies the message of a 500 response that a sidecar generated. Returns false only if the request certainly did not arrive, for
    /// example because the connection was refused.
    /// </summary>
    /// <param name="message">The sidecar's error message.</param>
    internal static bool MayHaveBeenDelivered(string message)
    {
        // If the sidecar has retried, assume that the request may have arrived. Its message describes only the last attempt, and an earlier
        // one may have been delivered.
        if (FailedAfterRetriesPattern().IsMatch(message))
        {
            return true;
        }

        var isConnectionFailure = DialTimeoutPattern().IsMatch(message)
            || Array.Exists(ConnectionFailureMessages, reason => message.Contains(reason, StringComparison.OrdinalIgnoreCase));
        return !isConnectionFailure;
    }

    [GeneratedRegex("dial tcp [^ ]+: i/o timeout", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex DialTimeoutPattern();

    [GeneratedRegex("after [1-9][0-9]* retries", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex FailedAfterRetriesPattern();
}
