using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Routing;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>
/// Remembers that a page must update its URL later. It forgets that when the user leaves the page, which is rendered for another round
/// trip, because the update would undo the navigation.
/// </summary>
internal sealed class PendingUrlUpdate(NavigationManager navigation) : IDisposable
{
    // Registered only while an update is pending, because it makes each link wait for the server.
    private IDisposable? _handler;

    internal void Request() => _handler ??= navigation.RegisterLocationChangingHandler(CancelIfLeavingAsync);

    /// <summary>Returns whether an update was pending. The caller must then make it.</summary>
    internal bool TryTake()
    {
        var wasPending = _handler is not null;
        Dispose();
        return wasPending;
    }

    public void Dispose()
    {
        _handler?.Dispose();
        _handler = null;
    }

    private ValueTask CancelIfLeavingAsync(LocationChangingContext change)
    {
        if (navigation.ToAbsoluteUri(change.TargetLocation).AbsolutePath != new Uri(navigation.Uri).AbsolutePath)
        {
            Dispose();
        }

        return ValueTask.CompletedTask;
    }
}
