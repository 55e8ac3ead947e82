namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>Shows the progress of work that a component awaits. Blazor itself renders only at an event handler's start and end.</summary>
internal static class ProgressDisplay
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Calls <paramref name="render"/> at intervals until the work has ended, and rethrows the work's failure.</summary>
    internal static async Task ShowAsync(Task work, Action render, TimeProvider time)
    {
        while (!work.IsCompleted)
        {
            render();
            await work.WaitAsync(Interval, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await work;
    }
}
