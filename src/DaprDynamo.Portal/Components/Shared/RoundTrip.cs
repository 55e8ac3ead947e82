using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Lets <c>inputs.js</c> wait for the server's response to an event, for which Blazor gives scripts no promise.</summary>
public static class RoundTrip
{
    /// <summary>Does no work: a circuit handles messages in order, so this returns after the handlers of earlier events have run.</summary>
    [JSInvokable("CompleteRoundTrip")]
    public static void Complete()
    {
    }
}
