using DaprDynamo.Client;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Runs the changes that a component's buttons request, one at a time, and keeps the error for display. Use it only on the component's
/// synchronization context.
/// </summary>
internal sealed class UserAction
{
    internal bool IsRunning { get; private set; }

    /// <summary>Why the latest change failed; null if it did not.</summary>
    internal string? Error { get; private set; }

    internal async Task RunAsync(Func<Task> change)
    {
        // The second click of a double click arrives before the browser has disabled the button.
        if (IsRunning)
        {
            return;
        }

        IsRunning = true;
        Error = null;
        try
        {
            await change();
        }
        catch (DaprDynamoException failure)
        {
            Error = failure.Message;
        }
        finally
        {
            IsRunning = false;
        }
    }
}
