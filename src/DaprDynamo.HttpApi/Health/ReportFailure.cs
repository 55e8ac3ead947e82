using System.Net;

namespace DaprDynamo.HttpApi.Health;

/// <summary>The reason why the portal or the tool did not get a report from a node.</summary>
public enum ReportFailure
{
    /// <summary>The request got no response in time.</summary>
    TimedOut,

    /// <summary>The node's Dapr sidecar responded, but could not pass the request to the node.</summary>
    OnlySidecarResponds,

    /// <summary>The portal's Dapr sidecar could not connect to the node's sidecar.</summary>
    SidecarUnreachable,

    /// <summary>Dapr's name resolution found no healthy instance of the node.</summary>
    NotFoundByDapr,

    /// <summary>The connection failed, or the response was another error.</summary>
    Failed,
}

/// <summary>
/// Classifies a failed request for a node's report. If the portal calls the node through Dapr, the node cannot report an outage of its
/// own sidecar, so the only evidence is the error message of the portal's sidecar.
/// </summary>
public static class ReportFailures
{
    /// <summary>The last step of the remedy for a sidecar that Consul does not list.</summary>
    public const string LostRegistrationAdvice =
        "A running node restores a lost Consul registration within 30 seconds; otherwise read its log, and restart the sidecar.";

    internal const string NotInConsulExcerpt = "no healthy services found";
    internal const string ConsulDownExcerpt = "failed to query healthy consul services";

    // Excerpts from the messages of Dapr 1.17, which returns all these errors with status 500.
    private static readonly (string Excerpt, ReportFailure Failure)[] DaprErrors =
    [
        ("app channel", ReportFailure.OnlySidecarResponds),
        ("app is not in a healthy state", ReportFailure.OnlySidecarResponds),
        ("code = Unavailable", ReportFailure.SidecarUnreachable),
        ("code = DeadlineExceeded", ReportFailure.TimedOut),
        (NotInConsulExcerpt, ReportFailure.NotFoundByDapr),
        (ConsulDownExcerpt, ReportFailure.NotFoundByDapr),
        ("couldn't find service", ReportFailure.NotFoundByDapr),
    ];

    /// <param name="status">The status of the response; null if there was none.</param>
    /// <param name="problemType">The type of the response's problem details, which only a node sends.</param>
    public static ReportFailure Classify(Exception failure, HttpStatusCode? status, string? problemType) => failure switch
    {
        { InnerException: OperationCanceledException } => ReportFailure.TimedOut,
        not null when status == HttpStatusCode.InternalServerError && problemType is null => DaprErrors
            .Where(error => failure.Message.Contains(error.Excerpt, StringComparison.Ordinal))
            .Select(error => error.Failure)
            .FirstOrDefault(ReportFailure.Failed),
        _ => ReportFailure.Failed,
    };
}
