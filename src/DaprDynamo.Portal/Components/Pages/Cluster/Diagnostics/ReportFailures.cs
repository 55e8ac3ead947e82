using System.Net;
using DaprDynamo.Client;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Classifies a failed request for a node's diagnostics. If the portal calls the node through Dapr, the node cannot report an outage of its
/// own sidecar, so the only evidence is the error message of the portal's sidecar.
/// </summary>
internal static class ReportFailures
{
    // Excerpts from the messages of Dapr 1.17, which returns all these errors with status 500.
    private static readonly (string Excerpt, ReportFailure Failure)[] DaprErrors =
    [
        ("app channel", ReportFailure.OnlySidecarResponds),
        ("app is not in a healthy state", ReportFailure.OnlySidecarResponds),
        ("code = Unavailable", ReportFailure.SidecarUnreachable),
        ("code = DeadlineExceeded", ReportFailure.TimedOut),
        ("no healthy services found", ReportFailure.NotFoundByDapr),
        ("failed to query healthy consul services", ReportFailure.NotFoundByDapr),
        ("couldn't find service", ReportFailure.NotFoundByDapr),
    ];

    internal static ReportFailure Classify(DaprDynamoException failure) => failure switch
    {
        { InnerException: OperationCanceledException } => ReportFailure.TimedOut,
        { Status: HttpStatusCode.InternalServerError, ProblemType: null } => DaprErrors
            .Where(error => failure.Message.Contains(error.Excerpt, StringComparison.Ordinal))
            .Select(error => error.Failure)
            .FirstOrDefault(ReportFailure.Failed),
        _ => ReportFailure.Failed,
    };
}
