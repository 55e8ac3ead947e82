using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>How a request relates to the receipts of earlier requests.</summary>
public enum RetryKind
{
    /// <summary>It has no receipt, and must be executed.</summary>
    FirstAttempt = 0,

    /// <summary>It was executed before. The response comes from its receipt.</summary>
    Replay = 1,

    /// <summary>Its idempotency key was used for a different write.</summary>
    KeyReused = 2,

    /// <summary>It may have been executed before, and its outcome is unknown.</summary>
    Ambiguous = 3,
}

/// <summary>Identifies an idempotent request across its attempts. The default value stands for a request that is not idempotent.</summary>
/// <param name="Id">The id of its receipt.</param>
/// <param name="Fingerprint">A hash of its content, which detects a reused id; 0 if a node of release 0.2.0 forwarded it.</param>
/// <param name="LegacyId">The id that release 0.2.0 computes for it. An earlier attempt may have a receipt under this id.</param>
public readonly record struct RequestIdentity(ulong Id, uint Fingerprint, ulong LegacyId)
{
    /// <summary>
    /// The id that the same write has in the other form of request, alone or in a batch; 0 for none. A client may retry in either form.
    /// </summary>
    public ulong AliasId { get; init; }

    /// <summary>
    /// For one of several identical operations in a batch: the id that it would have if it were alone; otherwise 0. Such operations
    /// differ only by position, so if a client resends some of them, it is unknown which. A receipt under this id detects that case.
    /// </summary>
    public ulong GroupId { get; init; }

    /// <summary>Whether the request is idempotent.</summary>
    public bool IsIdempotent => Id != 0;

    /// <summary>The ids of all receipts that <see cref="Classify"/> needs.</summary>
    public IEnumerable<ulong> LookupIds => new[] { Id, AliasId, GroupId, LegacyId }.Where(static id => id != 0);

    /// <summary>Returns the identity to record while the cluster has a member of release 0.2.0.</summary>
    public RequestIdentity ToLegacy() => new(LegacyId, Fingerprint: 0, LegacyId);

    /// <summary>Decides whether this request is a retry.</summary>
    /// <param name="find">Returns the receipt with an id; null if there is none.</param>
    /// <returns>The verdict, and for <see cref="RetryKind.Replay"/> the receipt.</returns>
    public (RetryKind Kind, Receipt Receipt) Classify(Func<ulong, Receipt?> find)
    {
        ArgumentNullException.ThrowIfNull(find);
        if (!IsIdempotent)
        {
            return (RetryKind.FirstAttempt, default);
        }

        if ((find(Id) ?? find(LegacyId)) is { } receipt)
        {
            return (KindOf(receipt), receipt);
        }

        if (AliasId != 0 && find(AliasId) is { } alias)
        {
            // A write that was first sent alone could be any of several identical ones.
            var kind = GroupId == 0 ? KindOf(alias) : RetryKind.Ambiguous;
            if (kind != RetryKind.KeyReused)
            {
                return (kind, alias);
            }
        }

        var isFromOtherBatch = GroupId != 0 && find(GroupId) is { } group && group != GroupReceipt;
        return (isFromOtherBatch ? RetryKind.Ambiguous : RetryKind.FirstAttempt, default);
    }

    /// <summary>Creates the receipts that record an execution of this request.</summary>
    /// <param name="write">The dot of the write; null if its condition failed.</param>
    /// <param name="expiresAtMs">The expiry that the write set, in milliseconds since 1970; 0 for none.</param>
    public IEnumerable<Receipt> ReceiptsFor(Dot? write, long expiresAtMs)
    {
        if (IsIdempotent)
        {
            yield return new(Id, write) { Fingerprint = Fingerprint, ExpiresAtMs = Fingerprint == 0 ? 0 : expiresAtMs };
        }

        if (GroupId != 0)
        {
            yield return GroupReceipt;
        }
    }

    private Receipt GroupReceipt => Receipt.Unknown(GroupId) with { Fingerprint = Fingerprint };

    private RetryKind KindOf(Receipt receipt)
    {
        if (receipt.IsUnknown)
        {
            return RetryKind.Ambiguous;
        }

        var areComparable = receipt.Fingerprint != 0 && Fingerprint != 0;
        return areComparable && receipt.Fingerprint != Fingerprint ? RetryKind.KeyReused : RetryKind.Replay;
    }
}
