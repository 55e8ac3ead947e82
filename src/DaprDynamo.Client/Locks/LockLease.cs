using DaprDynamo.Client.Locks;

namespace DaprDynamo.Client;

/// <summary>
/// A distributed lock that this process has acquired. The lease renews itself in the background until it is disposed or lost, so always
/// dispose it. The client logs a warning if the lease is garbage collected before that. This class is thread-safe.
/// </summary>
/// <remarks>
/// The lock is exclusive under three conditions: the holder is not paused, the holder stops its work when <see cref="CancellationToken"/>
/// is cancelled, and the clocks of the holder and the nodes are reasonably accurate. A process that is paused for longer than the TTL can
/// resume its work while another client holds the lock. The lease has no fencing token (an increasing number that would let another system
/// reject such late work), so protect your data with conditional writes, or with a transaction that checks <see cref="ETag"/>.
/// </remarks>
public sealed class LockLease : IAsyncDisposable
{
    private readonly ILease _lease;

    /// <summary>Creates a lease for a fake <see cref="IDaprDynamoClient"/>. The lease holds no lock in any cluster.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="onRelease">Called once, when the lease is disposed; null to do nothing.</param>
    /// <param name="lost">Cancel this token to simulate the loss of the lock.</param>
    public LockLease(string name, Action? onRelease = null, CancellationToken lost = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        _lease = new SimulatedLease(name, onRelease, lost);
    }

    internal LockLease(ILease lease) => _lease = lease;

    /// <summary>The name of the lock, which is its key.</summary>
    public string Name => _lease.Name;

    /// <summary>
    /// The ETag of the lock's key, which renewals do not change. Pass it with <see cref="Name"/> to <see cref="KeyTransaction.Check"/>, so
    /// that the transaction commits only while this lease holds the lock.
    /// </summary>
    public string ETag => _lease.ETag;

    /// <summary>
    /// A token that is cancelled when the holder must stop its work. This happens if no renewal succeeds before the lease's deadline, if a
    /// renewal finds that the lock is lost, or just before <see cref="DisposeAsync"/> releases the lock. Pass the token to all work that
    /// the lock protects.
    /// </summary>
    /// <remarks>
    /// Each successful acquisition or renewal keeps the lease valid for 90% of the TTL, minus two seconds: for example, 25 seconds for a
    /// TTL of 30 seconds. This time is measured on a monotonic clock, from the moment the client first tried to send that acquisition or
    /// renewal. The token's callbacks run on the thread pool, and any exception that they throw is logged.
    /// </remarks>
    public CancellationToken CancellationToken => _lease.CancellationToken;

    /// <summary>
    /// Whether the lease is still valid; once false, it stays false. This property checks the current time on each call. It is therefore
    /// accurate even if <see cref="CancellationToken"/> is cancelled late, for example because the process was paused.
    /// </summary>
    public bool IsHeld => _lease.IsHeld;

    /// <summary>
    /// Cancels <see cref="CancellationToken"/>, and then releases the lock unless another client has since acquired it. This method takes
    /// at most five seconds and never throws: if the release fails, a warning is logged and the lock expires after its TTL. Further calls
    /// wait for the first call to complete.
    /// </summary>
    public ValueTask DisposeAsync() => _lease.DisposeAsync();
}
