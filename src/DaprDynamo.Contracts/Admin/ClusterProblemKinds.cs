namespace DaprDynamo.Contracts.Admin;

/// <summary>The values of <see cref="ClusterProblem.Kind"/> that nodes of this release report.</summary>
public static class ClusterProblemKinds
{
    /// <summary>The node rejects all requests, because it is starting or is not a member.</summary>
    public const string NotServing = "not-serving";

    /// <summary>The node reaches too few working members for any read or write quorum.</summary>
    public const string NoQuorum = "no-quorum";

    /// <summary>Some partitions have fewer available copies than a quorum.</summary>
    public const string TooFewCopies = "too-few-copies";

    /// <summary>Some partitions lack the replicas that linearizable operations need.</summary>
    public const string NoMajority = "no-majority";

    /// <summary>The node has corrupt records that no replica could restore, and that no operator has acknowledged.</summary>
    public const string RecordsLost = "records-lost";

    /// <summary>A member was removed, but is running.</summary>
    public const string RemovedMemberRunning = "removed-member-running";

    /// <summary>The node has created or joined a second cluster while its seeds were down, and has stopped serving.</summary>
    public const string SecondCluster = "second-cluster";

    /// <summary>A second process runs as the member, for example from a copy of its data directory. Only one of them serves.</summary>
    public const string DuplicateProcess = "duplicate-process";

    /// <summary>Half or more of the members do not respond, so no node can join or leave.</summary>
    public const string MostMembersDown = "most-members-down";

    /// <summary>A member does not respond.</summary>
    public const string MemberDown = "member-down";

    /// <summary>The node's Dapr sidecar does not respond, or cannot be found through Consul.</summary>
    public const string SidecarUnavailable = "sidecar-unavailable";

    /// <summary>A member's disk is stalled or failing.</summary>
    public const string DiskFaulty = "disk-faulty";

    /// <summary>A member's disk has rejected a write for lack of space.</summary>
    public const string DiskFull = "disk-full";

    /// <summary>Less than a tenth of the node's volume is free.</summary>
    public const string DiskNearlyFull = "disk-nearly-full";

    /// <summary>A member responds, but is not ready.</summary>
    public const string NotReady = "not-ready";

    /// <summary>A member lacks data of some of its partitions.</summary>
    public const string IncompleteCopies = "incomplete-copies";

    /// <summary>The node does not know the cluster time.</summary>
    public const string ClusterTimeUnknown = "cluster-time-unknown";

    /// <summary>A member is joining, leaving, rebalancing or being removed.</summary>
    public const string RingChange = "ring-change";

    /// <summary>The ring has fewer members than a key should have replicas.</summary>
    public const string TooFewMembers = "too-few-members";

    /// <summary>The cluster has several zones, and the loss of one would leave partitions without a majority.</summary>
    public const string ZoneLossNotSurvived = "zone-loss-not-survived";

    /// <summary>The members' zones are missing, not in effect or uneven.</summary>
    public const string ZoneSettings = "zone-settings";

    /// <summary>The last backup that was reported to any member is too old.</summary>
    public const string BackupOld = "backup-old";

    /// <summary>The process is near its memory limit.</summary>
    public const string MemoryLow = "memory-low";

    /// <summary>The process is near its limit of open files.</summary>
    public const string FileDescriptorsLow = "file-descriptors-low";

    /// <summary>The process was paused, collected garbage for long, or is at its CPU limit.</summary>
    public const string ProcessStalled = "process-stalled";

    /// <summary>The node's writes take long to become durable.</summary>
    public const string SlowDisk = "slow-disk";

    /// <summary>Heartbeats to a member are slow.</summary>
    public const string SlowLink = "slow-link";

    /// <summary>The processors of the node's machine are saturated.</summary>
    public const string HostBusy = "host-busy";

    /// <summary>A transaction has locked a key for a long time.</summary>
    public const string TransactionStuck = "transaction-stuck";

    /// <summary>Key requests have failed in the last minute.</summary>
    public const string RequestsFailing = "requests-failing";

    /// <summary>Key requests were rejected repeatedly in the last minute.</summary>
    public const string RequestsRejected = "requests-rejected";

    /// <summary>Key requests were slow in the last minute.</summary>
    public const string RequestsSlow = "requests-slow";

    /// <summary>The node holds writes that a member has missed.</summary>
    public const string HintsPending = "hints-pending";

    /// <summary>A member keeps many deleted and expired keys from being removed.</summary>
    public const string ReapingOverdue = "reaping-overdue";

    /// <summary>The node has recently dropped log events.</summary>
    public const string LogEventsDropped = "log-events-dropped";

    /// <summary>A secret file, a named client or an edit of the node's tokens is invalid, and not in effect.</summary>
    public const string SecretsInvalid = "secrets-invalid";

    /// <summary>The node has named clients, but its admin API needs no token.</summary>
    public const string AdminApiOpen = "admin-api-open";

    /// <summary>A TLS certificate that the node presents or trusts has expired, or expires soon.</summary>
    public const string CertificateExpiring = "certificate-expiring";

    /// <summary>A certificate file of the node was replaced by one that cannot be used.</summary>
    public const string CertificateInvalid = "certificate-invalid";

    /// <summary>A member is running, but new connections to it fail because of TLS.</summary>
    public const string TlsHandshakeFailed = "tls-handshake-failed";

    /// <summary>The node has found a bug in itself since it started, and has failed the affected operation.</summary>
    public const string InvariantViolated = "invariant-violated";

    /// <summary>A background loop of the node is stuck, or keeps failing.</summary>
    public const string LoopStalled = "loop-stalled";

    /// <summary>All kinds, in the order in which lists show problems of equal severity.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        NotServing, NoQuorum, TooFewCopies, NoMajority, RecordsLost, RemovedMemberRunning, SecondCluster, DuplicateProcess,
        MostMembersDown, MemberDown,
        SidecarUnavailable, DiskFaulty, DiskFull, DiskNearlyFull, NotReady, IncompleteCopies, ClusterTimeUnknown, RingChange,
        TooFewMembers, ZoneLossNotSurvived, ZoneSettings, BackupOld, MemoryLow, FileDescriptorsLow, ProcessStalled, SlowDisk, SlowLink,
        HostBusy, TransactionStuck, RequestsFailing, RequestsRejected, RequestsSlow, HintsPending, ReapingOverdue, LogEventsDropped,
        SecretsInvalid, AdminApiOpen, CertificateExpiring, CertificateInvalid, TlsHandshakeFailed, InvariantViolated, LoopStalled,
    ];
}
