using DaprDynamo.Contracts.Admin;
using DaprDynamo.ServiceDefaults.Credentials;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Finds the certificates of a node or portal that need attention. Open connections outlive them, and so hide the fault.</summary>
public static class CertificateRules
{
    private const string PortalName = "the portal";

    /// <summary>Lists the problems of one host.</summary>
    /// <param name="nodeId">The node that has the certificates; null for the portal.</param>
    public static IEnumerable<ClusterProblem> List(CertificateState state, string? nodeId)
    {
        return
        [
            .. state.ListExpiring().Select(lifetime => DescribeExpiry(lifetime, lifetime.NotAfter < state.Now, nodeId)),
            .. state.FileErrors.Select(error => DescribeInvalidFile(error, nodeId)),
        ];
    }

    private static ClusterProblem DescribeExpiry(CertificateLifetime lifetime, bool hasExpired, string? nodeId) => Create(
        CertificateExpiring, Warning, nodeId, $"{NameCertificate(nodeId)} {(hasExpired ? "has expired" : "expires soon")}",
        detail: FormattableString.Invariant(
            $"On {nodeId ?? PortalName}, \"{lifetime.Subject}\" in {lifetime.Setting} is not valid after {lifetime.NotAfter:u}."),
        impact: "New connections that depend on it fail once it has expired, although open ones keep working.",
        [
            new("Renew the certificate, or remove a CA that is no longer used from its file."),
            new("Only certificates for Consul, and those from a certificate store, need a restart."),
        ]);

    private static ClusterProblem DescribeInvalidFile(string error, string? nodeId) => Create(
        CertificateInvalid, Warning, nodeId, $"{NameCertificate(nodeId)} cannot be reloaded",
        detail: $"On {nodeId ?? PortalName}, {error.TrimEnd('.')}.",
        impact: "The earlier content stays in use until a restart. Then the process does not start, or its connections fail.",
        [new("Correct the file. It is reloaded within seconds.")]);

    // Problems are merged by their title, and the portal's must not be attributed to the nodes.
    private static string NameCertificate(string? nodeId) => nodeId is null ? "The portal's certificate" : "A certificate";
}
