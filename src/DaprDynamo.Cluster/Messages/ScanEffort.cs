namespace DaprDynamo.Cluster.Messages;

/// <summary>How thoroughly a listing verifies a page of keys.</summary>
public enum ScanEffort
{
    /// <summary>
    /// Returns quickly, and reports what is incomplete. Meant for operators who inspect a cluster while some nodes are down.
    /// </summary>
    Quick,

    /// <summary>
    /// The listing resolves disagreements between replicas, so that a page has exactly the keys that quorum reads would find, unless it
    /// reports <see cref="KeyPage.PartitionsBelowReadQuorum"/>.
    /// </summary>
    Thorough,

    /// <summary>
    /// Like <see cref="Thorough"/>, but does not verify keys on which the replicas disagree, so the page may include keys that have already
    /// been deleted. Meant for callers that read or delete each key anyway.
    /// </summary>
    Candidates,

    /// <summary>
    /// Like <see cref="Candidates"/>, but asks every replica instead of a read quorum, and reports those that did not respond in
    /// <see cref="KeyPage.UnreadReplicaIds"/>. Meant for backups, which must also find writes that only one replica has.
    /// </summary>
    AllReplicas,
}
