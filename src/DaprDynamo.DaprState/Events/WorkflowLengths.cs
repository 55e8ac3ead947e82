using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Events;

/// <summary>The lengths of an instance's lists, as its metadata states them.</summary>
internal sealed record WorkflowLengths(int History, int Inbox, int Signatures, int Certificates, int ExternalCertificates)
{
    /// <summary>The names that Dapr reads in one request to load the instance.</summary>
    internal IEnumerable<string> LoadedNames => NamesOf(WorkflowKey.InboxPrefix, Inbox)
        .Concat([WorkflowKey.CustomStatusName, WorkflowKey.PropagatedHistoryName])
        .Concat(NamesOf(WorkflowKey.HistoryPrefix, History))
        .Concat(NamesOf(WorkflowKey.SignaturePrefix, Signatures))
        .Concat(NamesOf(WorkflowKey.CertificatePrefix, Certificates))
        .Concat(NamesOf(WorkflowKey.ExternalCertificatePrefix, ExternalCertificates));

    private static IEnumerable<string> NamesOf(string list, int length) =>
        Enumerable.Range(0, length).Select(index => new WorkflowEntry(list, index).ToString());
}
