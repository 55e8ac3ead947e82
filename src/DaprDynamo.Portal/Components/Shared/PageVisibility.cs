using DaprDynamo.Portal.Live;
using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Tracks whether a circuit's browser tab is visible and connected. Live components do not render otherwise.</summary>
public sealed class PageVisibility : IChangeSource, IDisposable
{
    private readonly ChangeNotifier _subscribers = new();
    private readonly DotNetObjectReference<PageVisibility> _self;
    private volatile bool _isVisible = true;
    private volatile bool _isConnected = true;

    /// <summary>Creates an instance that assumes a visible tab until the browser reports otherwise.</summary>
    public PageVisibility() => _self = DotNetObjectReference.Create(this);

    /// <summary>Whether the tab is visible and connected.</summary>
    public bool IsVisible => _isVisible && _isConnected;

    /// <summary>Records whether the circuit is connected to the browser.</summary>
    internal void SetConnected(bool isConnected)
    {
        _isConnected = isConnected;
        _subscribers.Notify();
    }

    /// <summary>Called by portal.js when the tab is shown or hidden.</summary>
    [JSInvokable]
    public Task ChangeAsync(bool isVisible)
    {
        _isVisible = isVisible;
        _subscribers.Notify();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <inheritdoc/>
    public void Dispose() => _self.Dispose();

    internal ValueTask SubscribeToVisibilityAsync(IJSRuntime js) => js.InvokeVoidAsync("daprDynamo.watchVisibility", _self);
}
