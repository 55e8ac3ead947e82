using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>How a node that belongs to no cluster finds one: asks those it was told of, and forms one itself when that is its part.</summary>
internal sealed class ClusterSearch(NodeContext node, LocalReplica local, PeerStatuses statuses, IReplicaTransport transport, Random random)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IntroductionTimeout = TimeSpan.FromMilliseconds(500);

    private readonly FounderElection _election = new(node.Members, node.Clock.Session, node.Time);

    // Seeds that look for a cluster too: who they are, and when they were last asked and said so.
    private readonly Dictionary<Seed, (string NodeId, long AskedAt)> _seekers = [];
    private long? _searchingSince;

    // Seeds that were silent when this node found or created its cluster.
    private List<Seed> _silentSeeds = [];

    /// <summary>Asks once whether anybody knows the cluster; joins it, or forms one when it is time for that.</summary>
    /// <param name="round">How often it has been asked, this time included.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>Why there is no cluster yet, in a sentence; null when there is.</returns>
    internal async Task<string?> LookAsync(int round, CancellationToken stopping)
    {
        var askedAt = node.Time.GetTimestamp();
        var since = _searchingSince ??= askedAt;
        var discovered = await node.Members.Options.Discovery.LookAsync(stopping);
        var others = _election.Met.Where(met => !_seekers.Values.Any(seeker => seeker.NodeId == met.NodeId)).Select(SeedOf);
        var answers = await AskAsync([.. discovered.Seeds, .. others], stopping);
        // Once a cluster is found nobody else is asked.
        _silentSeeds = [.. SilentIn(answers), .. discovered.Seeds.Skip(answers.Count)];
        if (answers.Select(pair => pair.Answer).OfType<MembersSynced>().FirstOrDefault() is { } found)
        {
            return await JoinAsync(found);
        }

        var seeds = answers[..discovered.Seeds.Count];
        foreach (var (seed, answer) in seeds)
        {
            if (answer is ClusterNotFound sought)
            {
                _seekers[seed] = (sought.Self.NodeId, askedAt);
            }
        }

        _election.EndRound(
            isFirst: discovered.IsSelfFirst || seeds is [{ Answer: ClusterNotFound first }, ..] && _election.IsSelf(first.Self),
            missesSeeds: !discovered.Seeds.All(HasSoughtLately));
        if (discovered.Reason is { } trouble)
        {
            return Wait(trouble);
        }

        var refusals = seeds.Where(pair => pair.Answer is not ClusterNotFound).Select(DescribeRefusal).ToList();
        var silent = seeds.FindAll(pair =>
            pair.Answer is not (ClusterNotFound or PeerFailure { Kind: PeerFailureKind.Refused } or PeerFailure { IsFromNoNode: true }));
        var someAreSilent = silent.Count > 0;
        var mayWait = someAreSilent || (discovered.MayGrow && _election.Met.IsEmpty);
        if (round >= FounderElection.RoundsBeforeForming && !silent.Exists(pair => pair.Seed.MustAnswer)
            && (!mayWait || node.Time.GetElapsedTime(since) >= FounderElection.SilenceTimeout))
        {
            try
            {
                if (await ReasonAgainstFormingAsync(someAreSilent, stopping) is not { } reason)
                {
                    await FormAsync();
                    return null;
                }

                refusals.Add(reason);
            }
            finally
            {
                _election.Withdraw();
            }
        }

        // Those that have been told to the log are what the operator is to mend: the others only wait like this node.
        var told = seeds.Find(pair => pair.Answer is PeerFailure { IsTold: true });
        return Wait($"No seed has joined a cluster yet. {ShortOf(refusals, told.Answer is null ? null : DescribeRefusal(told))}".TrimEnd(), isTold: told.Answer is not null);
    }

    /// <summary>
    /// Makes the node known to seeds that have been silent so far. One that starts late may have been told of no member, and would create a
    /// second cluster with others like it.
    /// </summary>
    internal async Task IntroduceAsync(CancellationToken stopping)
    {
        if (_silentSeeds.Count > 0)
        {
            var answers = await Task.WhenAll(_silentSeeds.Take(node.Options.Capacity.ConcurrentSeeds).Select(async seed =>
                (seed, await AskAsync(seed, _election.Question, Deadline.After(IntroductionTimeout, node.Time), stopping))));

            // Those that are still silent go to the end of the line.
            _silentSeeds = [.. _silentSeeds.Skip(node.Options.Capacity.ConcurrentSeeds), .. SilentIn(answers)];
        }
    }

    /// <summary>Asks a seed.</summary>
    internal Task<PeerAnswer> AskAsync(Seed seed, PeerRequest request, Deadline deadline, CancellationToken stopping) => transport.SendAsync(
        new MemberRecord(seed.Name, seed.Address, "", MemberState.New, 0, 0, []), request with { SenderId = node.SelfId }, deadline, stopping);

    /// <summary>This node's part when another looks for its cluster, and this one has none either.</summary>
    internal PeerAnswer Answer(FindCluster request) => _election.Answer(request);

    /// <summary>Asks some nodes for their cluster, a few at a time and no more once one has told.</summary>
    private async Task<List<(Seed Seed, PeerAnswer Answer)>> AskAsync(IReadOnlyList<Seed> seeds, CancellationToken stopping)
    {
        var answers = new List<(Seed Seed, PeerAnswer Answer)>();
        foreach (var some in seeds.Chunk(node.Options.Capacity.ConcurrentSeeds))
        {
            var askedAt = node.Time.GetTimestamp();
            answers.AddRange(await Task.WhenAll(some.Select(async seed =>
                (seed, await AskAsync(seed, _election.Question, Deadline.After(AskTimeout, node.Time), stopping)))));
            foreach (var sought in answers.TakeLast(some.Length).Select(pair => pair.Answer).OfType<ClusterNotFound>().Where(sought => !_election.IsSelf(sought.Self)))
            {
                _election.Hear(sought, askedAt);
            }

            if (answers.Exists(pair => pair.Answer is MembersSynced))
            {
                break;
            }
        }

        return answers;
    }

    private static IEnumerable<Seed> SilentIn(IEnumerable<(Seed Seed, PeerAnswer Answer)> answers) =>
        answers.Where(pair => pair.Answer is PeerFailure { Kind: not PeerFailureKind.Refused }).Select(pair => pair.Seed);

    private async Task<string?> ReasonAgainstFormingAsync(bool someAreSilent, CancellationToken stopping)
    {
        if (node.Members.Options.Discovery is IFounderRegistry register)
        {
            return await register.ReasonAgainstFormingAsync(someAreSilent, stopping);
        }

        if (_election.Stand() is { } reason)
        {
            return reason;
        }

        var others = _election.Others;
        var answers = await AskAsync([.. others.Select(SeedOf)], stopping);
        return answers.Select(pair => pair.Answer is ClusterNotFound sought ? sought.Reason : DescribeRefusal(pair)).FirstOrDefault(refusal => refusal is not null)
            ?? _election.Reconsider(others);
    }

    /// <summary>Whether a seed has said lately that it looks for a cluster too. It is asked once more before one is formed.</summary>
    private bool HasSoughtLately(Seed seed) => _seekers.TryGetValue(seed, out var seeker) && node.Time.GetElapsedTime(seeker.AskedAt) < FounderElection.SilenceTimeout;

    private static Seed SeedOf(UnjoinedNode node) => new(node.NodeId, node.Address);

    private static string DescribeRefusal((Seed Seed, PeerAnswer Answer) pair) => pair.Answer switch
    {
        PeerFailure failure => failure.Detail.StartsWith(pair.Seed.Name, StringComparison.Ordinal) ? failure.Detail : $"{pair.Seed.Name}: {failure.Detail}",
        MembersSynced => $"{pair.Seed.Name} has just joined a cluster.",
        _ => $"{pair.Seed.Name} sent an invalid response.",
    };

    /// <summary>Forms a cluster of one.</summary>
    internal async Task FormAsync()
    {
        var alone = node.Members.Newcomer(node.Members.Current) with { Replaces = null };
        var settings = node.Members.Options.Settings;
        var formation = $"{node.SelfId}-{random.NextInt64():x16}";
        await node.Members.AdoptAsync(formation, [RingPlans.Form(settings.Space, settings.Quorum.Replicas, alone)]);
        node.Logger.LogInformation("{NodeId} created the cluster {Cluster}", node.SelfId, node.Members.Options.Settings.Name);
    }

    private async Task<string?> JoinAsync(MembersSynced found)
    {
        var view = new ClusterView(node.Members.Options.Settings, found.Records);
        var earlier = view.Members.GetValueOrDefault(node.SelfId);
        if (earlier is { IsPresent: true } && earlier.Address != node.Members.Address && statuses[node.SelfId] is null && await AnswersAsync(earlier))
        {
            return Warn(
                $"Another node named {node.SelfId} is already running at {earlier.Address}. "
                + "Stop that node, or give this node a different Dynamo:NodeId.");
        }

        if (view.Present.Length >= MemberGossip.MaxMembers && earlier is null)
        {
            return Warn($"The cluster already has the maximum of {MemberGossip.MaxMembers} members.");
        }

        if (earlier is not null)
        {
            // The folder may be a copy from before the node joined, under whose generation it has counted since.
            await local.Records.RenewGenerationAsync(random);
        }

        var self = NewLifeIn(view);
        if (self.State is MemberState.Ready or MemberState.Leaving)
        {
            // First of all: the node must never again take for whole what it holds. Nor must others, who may be about to copy it from a
            // member that they take out.
            await local.Ledger.BeginRefillAsync();
        }

        node.Members.MayReturn = self.State == MemberState.Left || self.IsRemoved;
        await node.Members.AdoptAsync(found.Formation, [.. found.Records, self]);
        node.Logger.LogInformation("{NodeId} discovered the cluster {Cluster} with {Members} members", node.SelfId, node.Members.Options.Settings.Name, view.Present.Length);
        return null;
    }

    /// <summary>The own record of a node that starts with an empty store: what an earlier life with another disk claimed it still claims, and is to hold again.</summary>
    private MemberRecord NewLifeIn(ClusterView view) => view.Members.GetValueOrDefault(node.SelfId) switch
    {
        null => node.Members.Newcomer(view),
        // The others still use what it left them, until it stands in their own records.
        { State: MemberState.Left } or { IsRemoved: true } => view.Members[node.SelfId],
        { State: MemberState.Ready or MemberState.Leaving } earlier => earlier.NextLife() with
        {
            Address = node.Members.Address,
            Incarnation = RingPlans.IncarnationOnReturn(view.Members.Values, earlier),
        },
        { State: MemberState.Pending } earlier => node.Members.Newcomer(view) with { RingSteps = earlier.RingSteps + 1 },
        _ => node.Members.Newcomer(view),
    };

    private async Task<bool> AnswersAsync(MemberRecord record) =>
        await transport.SendAsync(record, Ping.Instance with { SenderId = node.SelfId }, Deadline.After(AskTimeout, node.Time), CancellationToken.None) is Pong;

    /// <summary>One reason is enough to begin with: the most telling one, or the first.</summary>
    private static string ShortOf(List<string> refusals, string? mostTelling) =>
        refusals.Count < 2
            ? string.Concat(refusals)
            : $"{mostTelling ?? refusals[0]} This is one of {refusals.Count} reasons why this node has not joined or created a cluster.";

    private string Wait(string sentence, bool isTold = false)
    {
        if (!isTold)
        {
            node.Alerts.ReportWaiting("search", sentence);
        }

        return sentence;
    }

    /// <summary>Tells of what does not pass by itself.</summary>
    private string Warn(string sentence)
    {
        node.Alerts.Warn("join", sentence);
        return sentence;
    }
}
