namespace DaprDynamo.Client.Http;

/// <summary>Exponential backoff with full jitter. The jitter keeps clients that have collided from colliding again.</summary>
internal static class Backoff
{
    private const int InitialDelayMs = 8;
    private const int MaxDelayMs = 1_000;

    /// <summary>Returns the delay before the next attempt, given the number of attempts so far (1 or more).</summary>
    internal static TimeSpan DelayAfterAttempts(int tries, int maxDelayMs = MaxDelayMs) =>
        TimeSpan.FromMilliseconds(Random.Shared.NextDouble() * Math.Min(maxDelayMs, InitialDelayMs * Math.Pow(2, tries - 1)));
}
