using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>Whether an attempt has changed its key. Only an operation without an effect is safe to repeat.</summary>
public enum OperationEffect
{
    /// <summary>The attempt has written no value, and never will. A read has this effect even if it has extended an expiry.</summary>
    None,

    /// <summary>The attempt has failed, but may have taken effect, or may still do so.</summary>
    Unknown,

    /// <summary>The attempt has taken effect.</summary>
    Applied,
}

/// <summary>
/// How one attempt to execute an operation has ended: with an <see cref="OperationResult"/>, or with a reason to start again, which never
/// reaches a client.
/// </summary>
/// <param name="Effect">Whether the attempt has changed the key.</param>
public closed record AttemptResult(OperationEffect Effect);

/// <summary>The attempt has stopped before it loaded a record for which it had too little memory.</summary>
/// <param name="RecordSizeBytes">The size of the record; 0 if only the operation's own value is large.</param>
internal sealed record NeedsMemory(int RecordSizeBytes) : AttemptResult(OperationEffect.None);

/// <summary>The attempt's quorum read has met an uncommitted proposal; see <see cref="PendingWrite"/>.</summary>
/// <param name="FirstRead">What to merge into the next read; null if a strong read must first settle the proposal.</param>
/// <param name="Failure">The operation's result if that strong read fails.</param>
internal sealed record MetPendingWrite(DottedVersionVectorSet? FirstRead, OperationResult Failure) : AttemptResult(OperationEffect.None);
