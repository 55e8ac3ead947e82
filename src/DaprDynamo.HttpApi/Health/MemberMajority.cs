using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Counts the members that respond. It decides both whether <c>recover</c> is advised, and whether it may run.</summary>
/// <param name="Responding">The number of owners that respond.</param>
/// <param name="Owners">The number of members that own partitions, including those whose removal is unfinished.</param>
public readonly record struct MemberMajority(int Responding, int Owners)
{
    /// <summary>Half is not enough, because the other half may be serving behind a network partition.</summary>
    public bool IsReached => Responding * 2 > Owners;

    public static MemberMajority Of(MembersResponse members)
    {
        var owners = members.Members.Where(OwnsPartitions).ToList();
        return new(owners.Count(owner => !IsLost(owner)), owners.Count);
    }

    /// <summary>Returns whether a member is in the ring. <see cref="RingResponse.Members"/> also lists nodes that wait to join.</summary>
    public static bool OwnsPartitions(MemberResponse member) => member is { State: MemberState.Ready or MemberState.Leaving };

    public static bool IsLost(MemberResponse member) => MemberConditions.Of(member).IsLost();
}
