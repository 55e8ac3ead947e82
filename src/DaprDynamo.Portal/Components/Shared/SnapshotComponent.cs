using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// The base class of components that show live data. It subscribes to <see cref="SnapshotPublisher"/>, and renders only if the part of the
/// snapshot that the component displays has changed. It does no work while nothing changes, or while the browser tab is hidden.
/// </summary>
public abstract class SnapshotComponent : ComponentBase, IAsyncDisposable
{
    private static readonly object UnknownState = new();

    private readonly CancellationTokenSource _disposal = new();
    private readonly ChangeSignal _signal = new();
    private readonly List<IDisposable> _subscriptions = [];
    private Task? _refreshLoop;
    private ITimer? _scheduledRefresh;

    // Unknown until the first live update. Initialization reads other sources before it could select a state, which may then be newer.
    private object? _renderedState = UnknownState;
    private int _isRenderRequested;

    protected SnapshotComponent() => DisposalToken = _disposal.Token;

    /// <summary>The portal's clock.</summary>
    [Inject]
    protected TimeProvider Time { get; set; } = default!;

    /// <summary>The snapshot to display. It does not change during a render.</summary>
    protected PortalSnapshot Snapshot { get; private set; } = PortalSnapshot.Empty;

    /// <summary>A token that is cancelled when the component is disposed. Work that ends later may still read it.</summary>
    protected CancellationToken DisposalToken { get; }

    /// <summary>The minimum time between two live updates.</summary>
    protected virtual TimeSpan RefreshInterval => TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Whether <see cref="SelectState"/> reads <see cref="PortalSnapshot.Traces"/>. Only then do new traces wake the component, because
    /// waking every component of every open page several times per second is expensive. It is read once, before the parameters are set.
    /// </summary>
    protected virtual bool ShowsTraces => false;

    [Inject]
    private SnapshotPublisher Publisher { get; set; } = default!;

    [Inject]
    private PageVisibility Visibility { get; set; } = default!;

    /// <inheritdoc/>
    public override Task SetParametersAsync(ParameterView parameters)
    {
        if (_refreshLoop is not null)
        {
            var update = base.SetParametersAsync(parameters);

            // If the new parameters select another state, no later state counts as rendered. The next snapshot could otherwise select the
            // earlier state again, and would not be displayed.
            _renderedState = Equals(SelectState(Snapshot), _renderedState) ? _renderedState : UnknownState;
            return update;
        }

        // Subscribe before reading the snapshot, so that no change between the two steps is missed.
        SubscribeTo(ShowsTraces ? Publisher : Publisher.ChangesExceptTraces);
        SubscribeTo(Visibility);
        Snapshot = Publisher.Current;
        _refreshLoop = Task.CompletedTask;
        var initialization = base.SetParametersAsync(parameters);
        _refreshLoop = ReportFailureAsync(RefreshOnChangeAsync());
        return initialization;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _subscriptions.ForEach(subscription => subscription.Dispose());
        _scheduledRefresh?.Dispose();
        await _disposal.CancelAsync();
        await (_refreshLoop ?? Task.CompletedTask);
        _disposal.Dispose();
        await DisposeCoreAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>
    /// Returns the data that the component displays, such as a part of the snapshot or a tuple of parts. The component renders when the
    /// result no longer equals the previous one. The method runs after every change, so it must be cheap and have no side effects.
    /// </summary>
    protected abstract object? SelectState(PortalSnapshot snapshot);

    /// <summary>Called before a live update renders. Override it to derive the displayed data from <see cref="Snapshot"/>.</summary>
    protected virtual void OnChanged()
    {
    }

    /// <summary>Releases the derived component's resources after live updates have stopped.</summary>
    protected virtual ValueTask DisposeCoreAsync() => ValueTask.CompletedTask;

    /// <summary>Also evaluates <see cref="SelectState"/> whenever another source changes, until the component is disposed.</summary>
    protected void SubscribeTo(IChangeSource source) => SubscribeTo(source, _signal.Set);

    /// <summary>Calls an action whenever a source changes, until the component is disposed.</summary>
    protected void SubscribeTo(IChangeSource source, Action onChanged) => _subscriptions.Add(source.Subscribe(onChanged));

    /// <summary>
    /// Requests a live update even if no data has changed, as for the next frame of an animation or the next second of a countdown. It
    /// replaces an earlier request that is still waiting.
    /// </summary>
    protected void RefreshAfter(TimeSpan delay)
    {
        _scheduledRefresh?.Dispose();
        _scheduledRefresh = Time.CreateTimer(_ => RequestRefresh(), state: null, delay, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Requests a live update as soon as <see cref="RefreshInterval"/> allows. Any thread may call this method.</summary>
    protected void RequestRefresh()
    {
        Interlocked.Exchange(ref _isRenderRequested, 1);
        _signal.Set();
    }

    /// <summary>Awaits work that no event handler awaits, and passes its failure to the error boundary.</summary>
    protected async Task ReportFailureAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception failure) when (failure is OperationCanceledException or ObjectDisposedException)
        {
            // The component was disposed.
        }
        catch (Exception failure) when (!DisposalToken.IsCancellationRequested)
        {
            await DispatchExceptionAsync(failure);
        }
    }

    private async Task RefreshOnChangeAsync()
    {
        while (true)
        {
            await _signal.WaitAsync(DisposalToken);
            if (!Visibility.IsVisible)
            {
                continue;
            }

            var pause = Task.Delay(RefreshInterval, Time, DisposalToken);
            await InvokeAsync(Refresh);
            await pause;
        }
    }

    private void Refresh()
    {
        Snapshot = Publisher.Current;
        var state = SelectState(Snapshot);
        var isRequested = Interlocked.Exchange(ref _isRenderRequested, 0) == 1;
        if (isRequested || !Equals(state, _renderedState))
        {
            _renderedState = state;
            OnChanged();
            StateHasChanged();
        }
    }
}
