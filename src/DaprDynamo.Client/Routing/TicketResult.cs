using System.Runtime.CompilerServices;

namespace DaprDynamo.Client.Routing;

/// <summary>The next step for a request whose <see cref="QueueTicket"/> ends without a result.</summary>
internal enum NextStep
{
    /// <summary>The request has its turn, and is to be sent alone.</summary>
    SendAlone,

    /// <summary>The request had no effect in its batch, and must wait for another turn, in <see cref="QueueLane.Blocked"/>.</summary>
    QueueAgain,
}

/// <summary>
/// Either the result of a queued request, or the next step to get one. A <c>union</c> declaration would box both cases for every request.
/// Patterns use <c>TryGetValue</c>, and so box nothing.
/// </summary>
[Union]
internal readonly struct TicketResult
{
    private readonly SendResult _result;
    private readonly NextStep? _step;

    public TicketResult(SendResult result) => _result = result;

    public TicketResult(NextStep step) => _step = step;

    public object Value => _step is { } step ? step : _result;

    public bool TryGetValue(out SendResult result)
    {
        result = _result;
        return _step is null;
    }

    public bool TryGetValue(out NextStep step)
    {
        step = _step.GetValueOrDefault();
        return _step is not null;
    }
}
