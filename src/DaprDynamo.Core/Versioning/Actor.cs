namespace DaprDynamo.Core.Versioning;

/// <summary>
/// The identity under which a node increments its counter in version vectors.
/// <para>
/// A node may continue a counter only while it remembers the counter's last value for the key. It loses all counters with its disk, so each
/// data directory has a random <paramref name="Generation"/>. It loses one key's counter when it hands off or reaps the record, so it uses
/// a new <paramref name="Epoch"/> when it first coordinates a write to a record. Otherwise it could reuse a dot, or a new write could
/// appear to supersede older writes that it never saw.
/// </para>
/// </summary>
/// <param name="Generation">A random number, generated when the node's data directory is created.</param>
/// <param name="Epoch">A number from 1 that the node allocates, unique within the generation; or <see cref="PaxosEpoch"/>.</param>
public readonly record struct Actor(string NodeId, ulong Generation, ulong Epoch) : IComparable<Actor>
{
    /// <summary>The epoch of all linearizable writes. They need no other, because one durable counter numbers them for all keys.</summary>
    public const ulong PaxosEpoch = 0;

    /// <summary>Orders actors by node ID, generation and epoch. The order has no causal meaning.</summary>
    public int CompareTo(Actor other)
    {
        var byNode = string.CompareOrdinal(NodeId, other.NodeId);
        if (byNode != 0)
        {
            return byNode;
        }

        var byGeneration = Generation.CompareTo(other.Generation);
        return byGeneration != 0 ? byGeneration : Epoch.CompareTo(other.Epoch);
    }

    /// <summary>Whether the left actor comes before the right one.</summary>
    public static bool operator <(Actor left, Actor right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left actor comes after the right one.</summary>
    public static bool operator >(Actor left, Actor right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left actor is the right one or comes before it.</summary>
    public static bool operator <=(Actor left, Actor right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left actor is the right one or comes after it.</summary>
    public static bool operator >=(Actor left, Actor right) => left.CompareTo(right) >= 0;

    /// <summary>Formats the actor for logs and the portal, as <c>node/generation/epoch</c>.</summary>
    public override string ToString() =>
        string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{NodeId}/{Generation:x}/{Epoch}");
}
