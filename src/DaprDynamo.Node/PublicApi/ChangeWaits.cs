using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Lets a read wait until there is something new: <c>GET /v1/{key}?wait=30</c>. It waits while it would say what the client knows already: 304 to
/// <c>If-None-Match</c>, or 404 without it. Meanwhile it keeps no place from others.
/// </summary>
internal sealed class ChangeWaits(RunningNode running, WatchPlaces places, TimeProvider time)
{
    private const long MaxWaitMs = KeyApi.MaxWaitSeconds * 1000L;
    private static readonly TimeSpan EndsAreSeenAfter = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromMilliseconds(500);

    private static readonly Problem BadWait = Problem.BadRequest(
        $"'wait' must be a whole number of seconds from 1 to {KeyApi.MaxWaitSeconds}. "
        + $"It is valid only on reads, and cannot be combined with 'ttl'.");

    /// <summary>Reads how long a request may wait; false when it says so in a wrong way.</summary>
    /// <param name="request">The request.</param>
    /// <param name="wait">How long; null when it does not wait.</param>
    /// <param name="problem">What is wrong.</param>
    internal static bool TryRead(HttpRequest request, out TimeSpan? wait, [NotNullWhen(false)] out Problem? problem)
    {
        (wait, problem) = (null, null);
        var text = request.Query[KeyApi.WaitParameter];
        if (text.Count == 0)
        {
            return true;
        }

        var isGood = text is [{ Length: > 0 and <= 3 } digits] && !digits.AsSpan().ContainsAnyExceptInRange('0', '9')
            && int.Parse(digits, System.Globalization.CultureInfo.InvariantCulture) is var seconds and >= 1 and <= KeyApi.MaxWaitSeconds
            && (wait = TimeSpan.FromSeconds(seconds)) is not null;
        problem = isGood && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) && !request.Query.ContainsKey(KeyApi.TimeToLiveParameter) ? null : BadWait;
        return problem is null;
    }

    /// <summary>Reads a key until it has something new for the client, or the time is over.</summary>
    /// <param name="context">The request.</param>
    /// <param name="read">What it asks for.</param>
    /// <param name="known">What the client knows already.</param>
    /// <param name="wait">How long it may wait.</param>
    /// <param name="readAsync">Reads the key as a request without a wait does; null when that has been answered already.</param>
    /// <returns>The last that was read; null when the request has been answered already.</returns>
    internal async Task<OperationResult?> ReadAsync(HttpContext context, ReadKey read, Preconditions known, TimeSpan wait, Func<Task<OperationResult?>> readAsync)
    {
        if (running.Node is { NotServingReason: null, CanWatch: false })
        {
            await WatchPlaces.NotSupportedYet.WriteAsync(context);
            return null;
        }

        using var place = places.TryEnter();
        if (place is null)
        {
            await Problem.Overloaded.WriteAsync(context);
            return null;
        }

        var until = Deadline.After(wait, time);
        using var watch = running.Node.Watch(read);
        using var over = places.EndWith(context.RequestAborted);
        OperationResult? last = null;
        try
        {
            // The watch first: what changes after the read is not missed.
            await watch.BeginAsync(over.Token);
            last = await readAsync();
            var isUnread = false;
            while (last is not null && SaysNothingNew(known, last) && !until.HasPassed(time))
            {
                // Values may be large, and many may wait.
                last = last with { Versions = last.Versions.WithoutValues() };

                // Nobody tells a change twice: when it could not be read, it is read again soon.
                var (next, ends) = isUnread ? (until.Or(Deadline.After(TryAgainAfter, time)), true) : NextLook(last, until);
                if (await watch.WaitAsync(next, over.Token) || ends)
                {
                    var now = await watch.ReadAsync();
                    (last, isUnread) = (now ?? last, now is null);
                }
            }
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            // The node stops: the client asks another, which knows as much.
            last ??= await readAsync();
        }

        return last;
    }

    /// <summary>Until when to wait for a change: a value may end before, which the key's replicas need not tell in time.</summary>
    private (Deadline Until, bool Ends) NextLook(OperationResult last, Deadline until)
    {
        var end = last.Versions.FirstExpiresAtMs;
        if (end == 0)
        {
            return (until, false);
        }

        // Without the cluster time, the value may expire at any moment.
        var delay = running.Node.TimeMs is { } now
            ? TimeSpan.FromMilliseconds(Math.Clamp(end - now, 0, MaxWaitMs)) + EndsAreSeenAfter
            : TryAgainAfter;
        var next = Deadline.After(delay, time);
        return next.Timestamp < until.Timestamp ? (next, true) : (until, false);
    }

    private static bool SaysNothingNew(Preconditions known, OperationResult result) => result.Status switch
    {
        OperationStatus.Found => known.NoneMatch?.IsMetBy(result.Versions) == false && known.Match?.IsMetBy(result.Versions) != false,
        OperationStatus.NotFound => !known.AreGiven,
        _ => false,
    };
}
