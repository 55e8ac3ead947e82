namespace DaprDynamo.Core.Paxos;

/// <summary>
/// Identifies one proposal for a key. As in Multi-Paxos, a proposer makes a sequence of proposals with one ballot. Each builds on the state
/// that the chosen proposals before it produced.
/// </summary>
/// <param name="Step">Orders the proposals of one ballot. It starts above 0, and may skip numbers.</param>
public readonly record struct ProposalId(Ballot Ballot, ulong Step) : IComparable<ProposalId>
{
    /// <summary>The value for "no proposal", which is lower than the ID of every real proposal.</summary>
    public static readonly ProposalId None;

    /// <summary>Orders proposals by ballot, then step.</summary>
    public int CompareTo(ProposalId other) => Ballot == other.Ballot ? Step.CompareTo(other.Step) : Ballot.CompareTo(other.Ballot);

    /// <summary>Whether the left proposal is older.</summary>
    public static bool operator <(ProposalId left, ProposalId right) => left.CompareTo(right) < 0;

    /// <summary>Whether the left proposal is newer.</summary>
    public static bool operator >(ProposalId left, ProposalId right) => left.CompareTo(right) > 0;

    /// <summary>Whether the left proposal is not newer.</summary>
    public static bool operator <=(ProposalId left, ProposalId right) => left.CompareTo(right) <= 0;

    /// <summary>Whether the left proposal is not older.</summary>
    public static bool operator >=(ProposalId left, ProposalId right) => left.CompareTo(right) >= 0;

    /// <summary>Formats the ID for logs.</summary>
    public override string ToString() => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Ballot}#{Step}");
}
