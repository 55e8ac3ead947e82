using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Events;

/// <summary>The lengths of an instance's lists, as its metadata states them.</summary>
internal sealed record WorkflowLengths(int History, int Inbox, int Signatures, int Certificates, int ExternalCertificates)
{
    internal IEnumerable<string> InboxNames => NamesOf(WorkflowKey.InboxPrefix, 0, Inbox);

    /// <summary>Returns the names of the signatures and certificates that were added. Like the history, their lists only grow.</summary>
    /// <param name="earlier">Lengths of the same execution; null for all names.</param>
    internal IEnumerable<string> SigningNamesSince(WorkflowLengths? earlier) =>
        NamesOf(WorkflowKey.SignaturePrefix, earlier?.Signatures ?? 0, Signatures)
            .Concat(NamesOf(WorkflowKey.CertificatePrefix, earlier?.Certificates ?? 0, Certificates))
            .Concat(NamesOf(WorkflowKey.ExternalCertificatePrefix, earlier?.ExternalCertificates ?? 0, ExternalCertificates));

    private static IEnumerable<string> NamesOf(string list, int start, int end) =>
        Enumerable.Range(0, end).Skip(start).Select(index => WorkflowKey.EntryName(list, index));
}
