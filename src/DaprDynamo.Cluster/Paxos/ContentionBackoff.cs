namespace DaprDynamo.Cluster.Paxos;

/// <summary>The random pause that keeps rivals for a key from preempting each other forever.</summary>
internal static class ContentionBackoff
{
    private const double AttemptsUntilMax = 10;
    private static readonly TimeSpan Max = TimeSpan.FromMilliseconds(50);

    /// <summary>Picks a pause that grows with the number of attempts. It locks the generator, which all keys share.</summary>
    internal static TimeSpan After(int attempts, Random random)
    {
        lock (random)
        {
            return Max * Math.Min(1, attempts / AttemptsUntilMax) * random.NextDouble();
        }
    }
}
