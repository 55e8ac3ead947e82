namespace DaprDynamo.Client.Locks;

/// <summary>A lease that a fake client returns. It needs no store, and is held until it is disposed or the test cancels it.</summary>
internal sealed class SimulatedLease : ILease
{
    private readonly CancellationTokenSource _holderCancellation;
    private readonly Lazy<Task> _releaseTask;

    internal SimulatedLease(string name, Action? onRelease, CancellationToken lost)
    {
        _holderCancellation = CancellationTokenSource.CreateLinkedTokenSource(lost);
        _releaseTask = new(() => ReleaseAsync(onRelease));
        Name = name;
        CancellationToken = _holderCancellation.Token;
    }

    public string Name { get; }

    public string ETag => "\"simulated\"";

    public CancellationToken CancellationToken { get; }

    public bool IsHeld => !CancellationToken.IsCancellationRequested;

    public ValueTask DisposeAsync() => new(_releaseTask.Value);

    private async Task ReleaseAsync(Action? onRelease)
    {
        // As with a real lease, the token is cancelled before the release, and a callback that throws does not prevent the release.
        await _holderCancellation.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _holderCancellation.Dispose();
        onRelease?.Invoke();
    }
}
