using System.Globalization;

namespace DaprDynamo.DaprState.Keys;

/// <summary>
/// A key of a workflow instance, which Dapr stores as an actor. Each event has a numbered key: first in the inbox, and in the history once
/// the application has processed it. The metadata holds the lengths of both, and every transaction of the instance rewrites it.
/// </summary>
public sealed record WorkflowKey(WorkflowId Instance, string Name) : DaprKey(Instance.App.AppId, Name)
{
    public const string MetadataName = "metadata";
    public const string CustomStatusName = "customStatus";
    public const string PropagatedHistoryName = "propagated-history";

    internal const string HistoryPrefix = "history-";
    internal const string InboxPrefix = "inbox-";
    internal const string SignaturePrefix = "signature-";
    internal const string CertificatePrefix = "sigcert-";
    internal const string ExternalCertificatePrefix = "ext-sigcert-";

    /// <summary>Returns the instance whose metadata a key holds; null for every other key.</summary>
    public static WorkflowId? InstanceOfMetadata(string key) =>
        Parse(key) is WorkflowKey { Name: MetadataName } found ? found.Instance : null;

    public static string HistoryName(int index) => EntryName(HistoryPrefix, index);

    public static string InboxName(int index) => EntryName(InboxPrefix, index);

    /// <param name="list">The start of the name, such as <c>history-</c>.</param>
    public static string EntryName(string list, int index) => list + index.ToString("D6", CultureInfo.InvariantCulture);
}

/// <summary>Identifies a workflow instance.</summary>
/// <param name="InstanceId">Any text that the application has chosen, including Dapr's delimiter.</param>
public sealed record WorkflowId(WorkflowApp App, string InstanceId)
{
    public string KeyPrefix => App.KeyPrefix + InstanceId + DaprKey.Delimiter;

    public string MetadataKey => KeyPrefix + WorkflowKey.MetadataName;
}

/// <summary>An application that has workflows. Applications with one ID in different namespaces can share a store.</summary>
public sealed record WorkflowApp(string AppId, string Namespace)
{
    internal const string ActorTypeStart = "dapr.internal.";

    /// <summary>The prefix of the keys of all its instances.</summary>
    public string KeyPrefix => $"{KeyPrefixOfAllNamespaces(AppId)}{Namespace}{ActorTypeEnd(AppId)}{DaprKey.Delimiter}";

    /// <summary>Returns a prefix that the workflow keys of an app ID have in every namespace.</summary>
    public static string KeyPrefixOfAllNamespaces(string appId) => appId + DaprKey.Delimiter + ActorTypeStart;

    /// <returns>Null unless the type is <c>dapr.internal.NAMESPACE.APP.workflow</c>.</returns>
    internal static WorkflowApp? FromActorType(string appId, string type)
    {
        var end = ActorTypeEnd(appId);
        var isWorkflow = type.Length >= ActorTypeStart.Length + end.Length
            && type.StartsWith(ActorTypeStart, StringComparison.Ordinal)
            && type.EndsWith(end, StringComparison.Ordinal);
        return isWorkflow ? new(appId, type[ActorTypeStart.Length..^end.Length]) : null;
    }

    private static string ActorTypeEnd(string appId) => $".{appId}.workflow";
}
