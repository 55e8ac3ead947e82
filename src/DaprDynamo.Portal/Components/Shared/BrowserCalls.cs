using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Runs JavaScript calls that no longer matter once the user has left the page.</summary>
internal static class BrowserCalls
{
    internal static async Task IgnoreDisconnectAsync(Func<ValueTask> calls)
    {
        try
        {
            await calls();
        }
        catch (Exception failure) when (failure is JSDisconnectedException or OperationCanceledException or ObjectDisposedException)
        {
            // The browser has disconnected, or the component was disposed.
        }
    }

    /// <summary>Releases the browser's objects. A reference is null if the user left the page before its script had loaded.</summary>
    internal static async ValueTask ReleaseAsync(params IJSObjectReference?[] references)
    {
        foreach (var reference in references.OfType<IJSObjectReference>())
        {
            await IgnoreDisconnectAsync(reference.DisposeAsync);
        }
    }
}
