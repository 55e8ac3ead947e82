using System.Globalization;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// A ballot (proposal number) for one key. An acceptor that has promised a ballot rejects all lower ones (Lamport, "Paxos Made Simple",
/// 2001).
/// </summary>
/// <param name="Number">Higher than the number of every ballot that the proposer has seen.</param>
/// <param name="ProposerId">Makes the ballot unique: incremented from a random number that the node picks when it starts.</param>
public readonly record struct Ballot(ulong Number, ulong ProposerId) : IComparable<Ballot>
{
    /// <summary>Lower than every ballot in use.</summary>
    public static readonly Ballot None;

    /// <summary>Returns the highest ballot with a number. No node proposes with it: promising it only invalidates lower ballots.</summary>
    public static Ballot Last(ulong number) => new(number, ulong.MaxValue);

    /// <summary>Whether this is the highest ballot with its number; see <see cref="Last"/>.</summary>
    public bool IsLast => ProposerId == ulong.MaxValue;

    /// <summary>Orders ballots by number, then proposer.</summary>
    public int CompareTo(Ballot other) => Number == other.Number ? ProposerId.CompareTo(other.ProposerId) : Number.CompareTo(other.Number);

    /// <summary>Whether the left ballot is lower.</summary>
    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left ballot is higher.</summary>
    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left ballot is not higher.</summary>
    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left ballot is not lower.</summary>
    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    /// <summary>Formats the ballot for logs.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Number}/{ProposerId:x}");
}
