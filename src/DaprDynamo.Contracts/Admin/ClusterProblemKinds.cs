namespace DaprDynamo.Contracts.Admin;

/// <summary>The values of <see cref="ClusterProblem.Kind"/> that nodes of this release report.</summary>
public static class ClusterProblemKinds
{
    /// <summary>The node rejects all requests, because it is starting or is not a member.</summary>
    /// <remarks>All requests to it fail. If it is not just starting, start the other members, and read its log.</remarks>
    public const string NotServing = "not-serving";

    /// <summary>The node reaches too few working members for any read or write quorum.</summary>
    /// <remarks>Reads or writes fail for all keys. Start or repair the members that have problems, or free space on their disks.</remarks>
    public const string NoQuorum = "no-quorum";

    /// <summary>Some partitions have fewer available copies than a quorum.</summary>
    /// <remarks>Reads of their keys may fail or miss writes. Start or repair the members that have problems.</remarks>
    public const string TooFewCopies = "too-few-copies";

    /// <summary>Some partitions lack the replicas that linearizable operations need.</summary>
    /// <remarks>Conditional writes, overwrites, transactions and strong reads of their keys fail. Start or repair those replicas.</remarks>
    public const string NoMajority = "no-majority";

    /// <summary>The node has corrupt records that no replica could restore, and that no operator has acknowledged.</summary>
    /// <remarks>
    /// The keys read as absent. List them with <c>daprdynamo lost-records</c>, write or restore them, and acknowledge the loss.
    /// </remarks>
    public const string RecordsLost = "records-lost";

    /// <summary>A member was removed, but is running.</summary>
    /// <remarks>Clients that use it fail, or write to a second cluster. Stop it, and empty its data directory.</remarks>
    public const string RemovedMemberRunning = "removed-member-running";

    /// <summary>The node has created or joined a second cluster because it did not find its own, and has stopped serving.</summary>
    /// <remarks>
    /// Its writes are intact, but the older cluster lacks them. Find out which cluster has your data before you erase anything.
    /// </remarks>
    public const string SecondCluster = "second-cluster";

    /// <summary>A second process runs as the member, for example from a copy of its data directory. Only one of them serves.</summary>
    /// <remarks>Requests that reach the duplicate get 503. Stop it, and keep it from starting again.</remarks>
    public const string DuplicateProcess = "duplicate-process";

    /// <summary>Half or more of the members do not respond, so no node can join or leave.</summary>
    /// <remarks>
    /// Start them. If they are permanently lost, make sure that they cannot start again, and run <c>daprdynamo recover</c>.
    /// </remarks>
    public const string MostMembersDown = "most-members-down";

    /// <summary>A member does not respond.</summary>
    /// <remarks>Keys have fewer copies. Start the node, or repair its network. If it is permanently lost, replace or remove it.</remarks>
    public const string MemberDown = "member-down";

    /// <summary>The node's Dapr sidecar does not respond, or cannot be found through Consul.</summary>
    /// <remarks>Other nodes cannot connect to it. Start the sidecar and the host's Consul agent, and read their logs.</remarks>
    public const string SidecarUnavailable = "sidecar-unavailable";

    /// <summary>A member's disk is stalled or failing.</summary>
    /// <remarks>
    /// Remove the cause that the node's or the kernel's log names, and restart the node. If the disk is broken, replace the volume.
    /// </remarks>
    public const string DiskFaulty = "disk-faulty";

    /// <summary>A member's disk has rejected a write for lack of space.</summary>
    /// <remarks>
    /// The node still serves reads and deletes. If too few nodes have space, writes fail. Enlarge the volume, add nodes, or find data to
    /// delete with <c>daprdynamo du</c>.
    /// </remarks>
    public const string DiskFull = "disk-full";

    /// <summary>Less than a tenth of the node's volume is free.</summary>
    /// <remarks>Enlarge the volume, add nodes, or find data to delete with <c>daprdynamo du</c>.</remarks>
    public const string DiskNearlyFull = "disk-nearly-full";

    /// <summary>A member responds, but is not ready.</summary>
    /// <remarks>Its copies may lack recent writes. Keep the other nodes running until it has caught up.</remarks>
    public const string NotReady = "not-ready";

    /// <summary>A member lacks data of some of its partitions.</summary>
    /// <remarks>
    /// These copies count towards no majority. Keep the other replicas running. Start those that are down, or remove them if they are lost.
    /// </remarks>
    public const string IncompleteCopies = "incomplete-copies";

    /// <summary>The node does not know the cluster time.</summary>
    /// <remarks>
    /// Requests for values with a TTL, such as locks, fail there. Start the members that are down, and synchronize the clocks.
    /// </remarks>
    public const string ClusterTimeUnknown = "cluster-time-unknown";

    /// <summary>A member is joining, leaving, rebalancing or being removed.</summary>
    /// <remarks>Stop no node until the change completes. <c>daprdynamo members</c> shows its progress, and what it waits for.</remarks>
    public const string RingChange = "ring-change";

    /// <summary>A member was asked to leave, but cannot start yet, for example because most members are down.</summary>
    /// <remarks>The leave starts by itself as soon as it can. <c>daprdynamo leave NODE --cancel</c> withdraws it.</remarks>
    public const string LeaveWaiting = "leave-waiting";

    /// <summary>The ring has fewer members than a key should have replicas.</summary>
    /// <remarks>The failure of one node makes keys unavailable. Add nodes.</remarks>
    public const string TooFewMembers = "too-few-members";

    /// <summary>The cluster has several zones, and the loss of one would leave partitions without a majority.</summary>
    /// <remarks>Spread the nodes over three or more zones, and run <c>daprdynamo rebalance</c>.</remarks>
    public const string ZoneLossNotSurvived = "zone-loss-not-survived";

    /// <summary>The members' zones are missing, not in effect or uneven.</summary>
    /// <remarks>The loss of a zone may do more harm than intended. The problem's own text names the setting to change.</remarks>
    public const string ZoneSettings = "zone-settings";

    /// <summary>The last backup that was reported to any member is too old. It is not reported before the first backup.</summary>
    /// <remarks>
    /// A restore would lose all later writes. Read the output of the scheduled or continuous backup. The limit is
    /// <c>Dynamo:MaxBackupAgeHours</c>, or the interval of a continuous backup plus one hour if that is less.
    /// </remarks>
    public const string BackupOld = "backup-old";

    /// <summary>The process is near its memory limit.</summary>
    /// <remarks>The node may reject requests, or be killed. Raise its memory limit.</remarks>
    public const string MemoryLow = "memory-low";

    /// <summary>The process is near its limit of open files.</summary>
    /// <remarks>The node may be unable to accept connections. Raise the limit, or reduce the clients' connections.</remarks>
    public const string FileDescriptorsLow = "file-descriptors-low";

    /// <summary>The process was paused, collected garbage for long, or is at its CPU limit.</summary>
    /// <remarks>Its requests take longer. Give the node more memory or CPU, or look for swapping or a suspended virtual machine.</remarks>
    public const string ProcessStalled = "process-stalled";

    /// <summary>The node's writes take long to become durable.</summary>
    /// <remarks>Check the volume's I/O limits, and whether other programs use the same disk.</remarks>
    public const string SlowDisk = "slow-disk";

    /// <summary>Heartbeats to a member are slow.</summary>
    /// <remarks>
    /// Check the CPU load at both ends, and then the network and any sidecar. Give distant nodes their own <c>Dynamo:Zone</c>.
    /// </remarks>
    public const string SlowLink = "slow-link";

    /// <summary>The processors of the node's machine are saturated.</summary>
    /// <remarks>Move other programs off the machine, or give it more processors.</remarks>
    public const string HostBusy = "host-busy";

    /// <summary>A transaction has locked a key for a long time.</summary>
    /// <remarks>
    /// Linearizable operations on its keys wait or fail. Start the members that are down. If all are up, make the transactions smaller.
    /// </remarks>
    public const string TransactionStuck = "transaction-stuck";

    /// <summary>Key requests have failed in the last minute.</summary>
    /// <remarks>
    /// Correct any other problem, or find the cause in the portal's traces and the node's log. If the node is overloaded, reduce the load
    /// or add nodes.
    /// </remarks>
    public const string RequestsFailing = "requests-failing";

    /// <summary>Key requests were rejected repeatedly in the last minute.</summary>
    /// <remarks>
    /// Give the caller a valid token (401) or the missing right (403), or slow it down (429). The portal's traces show the status.
    /// </remarks>
    public const string RequestsRejected = "requests-rejected";

    /// <summary>Key requests were slow in the last minute.</summary>
    /// <remarks>More than 1 % took over 500 ms. Look for a node with a slow disk, link or process. If all are busy, add nodes.</remarks>
    public const string RequestsSlow = "requests-slow";

    /// <summary>The node holds writes that a member has missed.</summary>
    /// <remarks>They are delivered once that member responds and has disk space. Start or replace it.</remarks>
    public const string HintsPending = "hints-pending";

    /// <summary>A member keeps many deleted and expired keys from being removed.</summary>
    /// <remarks>Those keys fill the disks of all nodes. Start, repair or replace the member.</remarks>
    public const string ReapingOverdue = "reaping-overdue";

    /// <summary>The node has recently dropped log events.</summary>
    /// <remarks>
    /// The log may lack audit events. For Seq, the node's console gives the cause. For the console, check the program that reads it.
    /// </remarks>
    public const string LogEventsDropped = "log-events-dropped";

    /// <summary>A secret file, a named client or an edit of the node's tokens is invalid, and not in effect.</summary>
    /// <remarks>Correct the setting or the file before the node restarts. <c>daprdynamo tokens</c> lists all errors.</remarks>
    public const string SecretsInvalid = "secrets-invalid";

    /// <summary>The node has named clients, but its admin API needs no token.</summary>
    /// <remarks>
    /// Anyone who reaches the node can read all keys there. Set <c>Dynamo:ClusterToken</c> on all nodes and <c>Portal:ClusterToken</c> on
    /// the portal, and restart them.
    /// </remarks>
    public const string AdminApiOpen = "admin-api-open";

    /// <summary>A TLS certificate that the node presents or trusts has expired, or expires soon.</summary>
    /// <remarks>New connections fail once it has expired. Renew it, or remove a CA that is no longer used from its file.</remarks>
    public const string CertificateExpiring = "certificate-expiring";

    /// <summary>A certificate file of the node was replaced by one that cannot be used.</summary>
    /// <remarks>The earlier content stays in use until a restart. Correct the file, which is reloaded within seconds.</remarks>
    public const string CertificateInvalid = "certificate-invalid";

    /// <summary>A member is running, but new connections to it fail because of TLS.</summary>
    /// <remarks>
    /// Open connections work until a restart. Give each node a valid certificate for its advertised host, from a CA in every node's
    /// <c>Dynamo:PeerAuthority</c>.
    /// </remarks>
    public const string TlsHandshakeFailed = "tls-handshake-failed";

    /// <summary>The node has found a bug in itself since it started, and has failed the affected operation.</summary>
    /// <remarks>Report the bug with the node's log, and then restart the node.</remarks>
    public const string InvariantViolated = "invariant-violated";

    /// <summary>A background loop of the node is stuck, or keeps failing.</summary>
    /// <remarks>
    /// Its work, such as repairing replicas, is not being done. Check the node's log and disk. If neither shows a cause, restart the node.
    /// </remarks>
    public const string LoopStalled = "loop-stalled";

    /// <summary>All kinds, in the order in which lists show problems of equal severity.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        NotServing, NoQuorum, TooFewCopies, NoMajority, RecordsLost, RemovedMemberRunning, SecondCluster, DuplicateProcess,
        MostMembersDown, MemberDown,
        SidecarUnavailable, DiskFaulty, DiskFull, DiskNearlyFull, NotReady, IncompleteCopies, ClusterTimeUnknown, RingChange, LeaveWaiting,
        TooFewMembers, ZoneLossNotSurvived, ZoneSettings, BackupOld, MemoryLow, FileDescriptorsLow, ProcessStalled, SlowDisk, SlowLink,
        HostBusy, TransactionStuck, RequestsFailing, RequestsRejected, RequestsSlow, HintsPending, ReapingOverdue, LogEventsDropped,
        SecretsInvalid, AdminApiOpen, CertificateExpiring, CertificateInvalid, TlsHandshakeFailed, InvariantViolated, LoopStalled,
    ];
}
