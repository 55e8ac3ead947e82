using System.Globalization;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Quorum;

/// <summary>
/// The replication factor N and the quorum sizes R and W (Dynamo, section 4.5). With R + W &gt; N, every read quorum intersects every write
/// quorum, so a read sees the newest acknowledged write, provided that no fallback took the place of a replica in either quorum.
/// </summary>
public sealed record QuorumSettings
{
    /// <summary>The maximum replication factor.</summary>
    public const int MaxReplicas = 16;

    /// <summary>Validates and creates the settings.</summary>
    /// <param name="replicas">N, 1 to <see cref="MaxReplicas"/>.</param>
    /// <param name="readQuorum">R, 1 to N.</param>
    /// <param name="writeQuorum">W, 1 to N.</param>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of its range.</exception>
    public QuorumSettings(int replicas, int readQuorum, int writeQuorum)
    {
        RequireInRange(nameof(replicas), replicas, MaxReplicas);
        RequireInRange(nameof(readQuorum), readQuorum, replicas);
        RequireInRange(nameof(writeQuorum), writeQuorum, replicas);
        Replicas = replicas;
        ReadQuorum = readQuorum;
        WriteQuorum = writeQuorum;
    }

    /// <summary>N: the number of members that store each key.</summary>
    public int Replicas { get; }

    /// <summary>R: the number of responses that a read needs, unless the request overrides it.</summary>
    public int ReadQuorum { get; }

    /// <summary>W: the number of durable acknowledgements that a write needs, unless the request overrides it.</summary>
    public int WriteQuorum { get; }

    /// <summary>Returns the quorum size for one request.</summary>
    /// <param name="requested">The quorum that the request specifies; null for the default. A value above N means N.</param>
    /// <param name="defaultQuorum">The default, R or W.</param>
    public int EffectiveQuorum(int? requested, int defaultQuorum) => Math.Min(requested ?? defaultQuorum, Replicas);

    /// <summary>Returns whether so many replicas are a quorum that others intersect: a majority, or R or W if R + W &gt; N.</summary>
    public bool IsIntersectingQuorum(int count) =>
        count >= Majority.Of(Replicas) || (ReadQuorum + WriteQuorum > Replicas && count >= Math.Min(ReadQuorum, WriteQuorum));

    private static void RequireInRange(string name, int value, int max)
    {
        if (value < 1 || value > max)
        {
            throw new ArgumentOutOfRangeException(name, value, string.Create(CultureInfo.InvariantCulture, $"must be 1 to {max}"));
        }
    }
}
