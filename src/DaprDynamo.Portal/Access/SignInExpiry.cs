using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Ends expired sign-ins and closes their streams. It polls instead of setting timers, because a timer would ignore adjustments
/// of the system clock.
/// </summary>
internal sealed class SignInExpiry(SignInRegistry signIns) : IPollSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public IEnumerable<PollJob> ListJobs() => [new("end expired sign-ins", EndExpiredAsync)];

    private async Task<TimeSpan> EndExpiredAsync(CancellationToken cancellationToken)
    {
        await signIns.EndExpiredAsync();
        return PollInterval;
    }
}
