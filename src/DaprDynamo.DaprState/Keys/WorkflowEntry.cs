using System.Globalization;

namespace DaprDynamo.DaprState.Keys;

/// <summary>An entry of a list whose length a workflow's metadata holds: an event, a signature or a certificate.</summary>
/// <param name="List">The start of the name, such as <c>history-</c>.</param>
public sealed record WorkflowEntry(string List, int Index)
{
    /// <summary>The length of the longest list that Dapr loads.</summary>
    internal const int MaxCount = 1_000_000;

    /// <param name="name">The last part of a workflow's key.</param>
    /// <returns>Null for a name that is not an entry's.</returns>
    public static WorkflowEntry? Parse(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var list = name[..(name.LastIndexOf('-') + 1)];
        var isList = list is WorkflowKey.HistoryPrefix or WorkflowKey.InboxPrefix or WorkflowKey.SignaturePrefix
            or WorkflowKey.CertificatePrefix or WorkflowKey.ExternalCertificatePrefix;
        var isNumbered = int.TryParse(name.AsSpan(list.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var index);
        return isList && isNumbered ? new(list, index) : null;
    }

    public override string ToString() => List + Index.ToString("D6", CultureInfo.InvariantCulture);
}
