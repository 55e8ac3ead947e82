using System.Globalization;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// A Paxos ballot (proposal number) for one key. An acceptor that has promised a ballot rejects all lower ones (Lamport, "Paxos Made
/// Simple", 2001).
/// </summary>
/// <param name="Number">The main part of the ballot. A proposer picks a number higher than that of every ballot that it has seen.</param>
/// <param name="ProposerId">The tie-breaker that makes the ballot unique. A node takes it from a counter that starts at a random value each
/// time the node starts.</param>
public readonly record struct Ballot(ulong Number, ulong ProposerId) : IComparable<Ballot>
{
    /// <summary>The value for "no ballot", which is lower than every ballot that a proposer uses.</summary>
    public static readonly Ballot None;

    /// <summary>
    /// Returns the highest possible ballot with the given number. No proposer uses such a ballot. An acceptor stores it as its promise in
    /// order to reject every ballot with this number or a lower one.
    /// </summary>
    public static Ballot HighestWithNumber(ulong number) => new(number, ulong.MaxValue);

    /// <summary>
    /// Whether this ballot has the maximum proposer ID, which makes it the highest of all ballots with the same ballot number. No proposer
    /// uses such a ballot; an acceptor promises it only to reject all lower ones.
    /// </summary>
    public bool HasMaxProposerId => ProposerId == ulong.MaxValue;

    /// <summary>Returns the higher of two ballots.</summary>
    public static Ballot Max(Ballot left, Ballot right) => left > right ? left : right;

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
