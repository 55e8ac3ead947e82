using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Bootstraps a node that belongs to no cluster. It asks the seeds for their cluster, and joins the oldest one that is reported. If there
/// is none, it creates the cluster, provided that <see cref="MembershipOptions.Creation"/> allows it, and the
/// <see cref="IBootstrapRegistry"/> or the <see cref="BootstrapElection"/> selects this node.
/// </summary>
internal sealed class ClusterBootstrapper(
    NodeContext node, LocalRecords records, PeerStatusTable statuses, IReplicaTransport transport, Random random)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly BootstrapElection _election = new(node.Members, node.Clock.ProcessRunId, node.Time);

    // The seeds that reported having no cluster either, each with its node ID and the timestamp of that request.
    private readonly Dictionary<Seed, (string NodeId, long QueriedAt)> _unjoinedSeeds = [];
    private long? _searchingSince;

    // The last rejection by each seed that has not since reported having no cluster. A seed that rejects this node's settings or token may
    // hold the data, even while it does not respond. A node that has lost its disk would serve an empty second cluster beside it.
    private readonly Dictionary<string, string> _rejectionsBySeedName = new(StringComparer.Ordinal);

    /// <summary>
    /// The nodes outside the seed list that this node met while they, too, were searching for a cluster. They may have created a second
    /// one since, so <see cref="SeedMonitor"/> checks them like seeds.
    /// </summary>
    internal IReadOnlyList<Seed> NodesMetWithoutCluster { get; private set; } = [];

    /// <summary>Runs one round of the search: contacts the seeds, then joins a cluster, creates one, or keeps waiting.</summary>
    /// <param name="round">The number of this round, starting at 1.</param>
    /// <returns>Whether the node now belongs to a cluster, and if not, why.</returns>
    internal async Task<StepResult> RunRoundAsync(int round, CancellationToken stopping)
    {
        var sentAt = node.Time.GetTimestamp();
        _searchingSince ??= sentAt;
        var discovered = await node.Members.Options.Discovery.DiscoverAsync(stopping);
        var others =
            _election.KnownNodes.Where(met => !_unjoinedSeeds.Values.Any(unjoined => unjoined.NodeId == met.NodeId)).Select(SeedOf);
        var responses = await QueryAsync([.. discovered.Seeds, .. others], stopping);
        NodesMetWithoutCluster = [.. responses.Skip(discovered.Seeds.Count).Select(static pair => pair.Seed)];
        var clusters = responses.Select(static pair => pair.Response).OfType<MembersSynced>();
        if (clusters.MinBy(static cluster => ClusterIds.CreatedAt(cluster.ClusterId)) is { } found)
        {
            return await JoinAsync(found, stopping);
        }

        var seeds = responses[..discovered.Seeds.Count];
        foreach (var (seed, seedResponse) in seeds)
        {
            if (seedResponse is ClusterNotFound notFound)
            {
                _unjoinedSeeds[seed] = (notFound.Self.NodeId, sentAt);
                _rejectionsBySeedName.Remove(seed.Name);
            }
            else if (seedResponse is PeerFailure { Kind: PeerFailureKind.Refused })
            {
                _rejectionsBySeedName[seed.Name] = DescribeFailure((seed, seedResponse));
            }
        }

        var isFirstSeedSelf = seeds is [{ Response: ClusterNotFound first }, ..] && _election.IsSelf(first.Self);
        _election.EndSearchRound(
            isFirstSeed: discovered.IsSelfFirstSeed || isFirstSeedSelf,
            hasUnconfirmedSeeds: !discovered.Seeds.All(RecentlyReportedNoCluster));
        if (discovered.Error is { } lookupError)
        {
            return ReportWaiting(lookupError);
        }

        var failures = seeds.Where(pair => pair.Response is not ClusterNotFound).Select(DescribeFailure).ToList();
        var reasons = _rejectionsBySeedName.Values.Except(failures, StringComparer.Ordinal)
            .Select(rejection => $"{rejection.TrimEnd('.')}. That seed has not responded since, and may hold the data.")
            .Concat(failures)
            .ToList();
        var unresponsive = seeds.Where(pair => SeedMayBelongToCluster(pair.Response)).Select(pair => pair.Seed).ToList();
        var permission = CheckCreationSetting(discovered, seeds);
        if (!permission.IsDenied && _rejectionsBySeedName.Count == 0 && HasSearchedLongEnough(round, discovered, unresponsive))
        {
            try
            {
                var election = await ElectSelfAsync(unresponsive.Count > 0, stopping);
                if (!election.IsDenied)
                {
                    await CreateClusterAsync();
                    return StepResult.Done;
                }

                reasons.Add(election.Reason);
            }
            finally
            {
                _election.WithdrawCandidacy();
            }
        }

        // Pick the seed failure to report. Prefer one that the transport has logged, because such a failure needs an operator's attention.
        // The other seeds are probably just waiting for a cluster to form, as this node is.
        var loggedFailure = seeds.Where(pair => pair.Response is PeerFailure { IsLogged: true }).Select(DescribeFailure).FirstOrDefault();
        var message = $"No seed has joined a cluster yet. {SummarizeFailures(reasons, loggedFailure)}".TrimEnd();
        message = permission.IsDenied ? $"{message.TrimEnd('.')}. {permission.Reason}" : message;
        return loggedFailure is null ? ReportWaiting(message) : StepResult.Blocked(message);
    }

    /// <summary>
    /// Returns whether a seed may belong to the cluster that this node is looking for: it has not said that it has no cluster, has not
    /// rejected this node, and is not some other service.
    /// </summary>
    private static bool SeedMayBelongToCluster(PeerResponse response) =>
        response is not (ClusterNotFound or PeerFailure { Kind: PeerFailureKind.Refused } or PeerFailure { IsFromNonNodeService: true });

    /// <summary>
    /// A node that has lost its disk cannot tell a new cluster from one that is down. A majority of the seeds can, unless it has lost its
    /// disks too. One seed may be a name for any number of nodes, so a node never suffices alone. The nodes behind such a name are no part
    /// of that majority, because they may have just been added.
    /// </summary>
    private Approval CheckCreationSetting(DiscoveryResult discovered, List<(Seed Seed, PeerResponse Response)> seeds)
    {
        var emptyIdsByEntry = seeds.GroupBy(static pair => pair.Seed.ListedName, static pair => pair.Response, StringComparer.Ordinal)
            .Select(static entry => entry.OfType<ClusterNotFound>().Select(static empty => empty.Self.NodeId).ToHashSet())
            .Concat(discovered.IsSelfFirstSeed ? [[node.SelfId]] : [])
            .ToList();
        var needed = Math.Max(2, (emptyIdsByEntry.Count / 2) + 1);
        var hasEnoughNodes = CountNodes([.. emptyIdsByEntry, [node.SelfId]]) >= needed;
        var singleNodes = emptyIdsByEntry.FindAll(static nodeIds => nodeIds.Count <= 1);
        var hasMajority = singleNodes.Count == 0 || CountNodes(singleNodes) * 2 > singleNodes.Count;
        return node.Members.Options.Creation switch
        {
            ClusterCreation.Never => Approval.Denied("Dynamo:CreateCluster is Never, so this node waits for a member."),

            // A registry remembers a cluster that is down.
            _ when node.Members.Options.Discovery is IBootstrapRegistry => Approval.Granted,
            ClusterCreation.WithSeedMajority when !hasEnoughNodes || !hasMajority => Approval.Denied(
                $"This node waits for a member, or for {needed} seeds without a cluster, including most of those that are listed "
                + "individually. For a cluster of one node, remove Dynamo:Seeds."),
            _ => Approval.Granted,
        };

        static int CountNodes(List<HashSet<string>> entries) => entries.SelectMany(static nodeIds => nodeIds).ToHashSet().Count;
    }

    /// <summary>Returns whether the node may stop waiting for an existing cluster and try to create one.</summary>
    private bool HasSearchedLongEnough(int round, DiscoveryResult discovered, List<Seed> unresponsive)
    {
        if (round < BootstrapElection.MinSeedQueryRoundsBeforeVoting || unresponsive.Exists(seed => seed.MustRespondBeforeBootstrap))
        {
            return false;
        }

        var mayFindMoreNodes = unresponsive.Count > 0 || (discovered.MayResolveMoreSeeds && _election.KnownNodes.IsEmpty);
        return !mayFindMoreNodes || node.Time.GetElapsedTime(_searchingSince!.Value) >= BootstrapElection.UnresponsiveTimeout;
    }

    /// <summary>Asks seeds which cluster they belong to, a few seeds at a time.</summary>
    /// <param name="onBatch">Receives each batch's responses and the timestamp of its requests. Returns false to ask no more seeds.</param>
    internal async Task<List<(Seed Seed, PeerResponse Response)>> AskForClusterAsync(
        IEnumerable<Seed> seeds, Func<PeerResponse[], long, bool> onBatch, CancellationToken stopping)
    {
        var responses = new List<(Seed Seed, PeerResponse Response)>();
        foreach (var batch in seeds.Chunk(node.Options.Capacity.MaxConcurrentSeedRequests))
        {
            var sentAt = node.Time.GetTimestamp();
            var batchResponses = await Task.WhenAll(batch.Select(async seed =>
                await QueryAsync(seed, _election.FindClusterRequest, Deadline.After(RequestTimeout, node.Time), stopping)));
            responses.AddRange(batch.Zip(batchResponses));
            var continues = onBatch(batchResponses, sentAt);
            if (!continues)
            {
                break;
            }
        }

        return responses;
    }

    /// <summary>Sends a request to a seed, which need not be a member.</summary>
    internal Task<PeerResponse> QueryAsync(Seed seed, PeerRequest request, Deadline deadline, CancellationToken stopping)
    {
        // Wrap the seed in a placeholder member record. The transport addresses peers by member record, but uses only its ID and address.
        var placeholder = new MemberRecord(seed.Name, seed.Address, Zone: "", MemberState.New, Incarnation: 0, Version: 0, Tokens: []);
        return transport.SendAsync(placeholder, request with { SenderId = node.SelfId }, deadline, stopping);
    }

    /// <summary>Responds to another node's request to find a cluster, while this node has no cluster either.</summary>
    internal PeerResponse Respond(FindCluster request) => _election.Respond(request);

    /// <summary>Asks the seeds until one reports a cluster, and tells the election of those that have none.</summary>
    private Task<List<(Seed Seed, PeerResponse Response)>> QueryAsync(IReadOnlyList<Seed> seeds, CancellationToken stopping) =>
        AskForClusterAsync(
            seeds,
            (responses, sentAt) =>
            {
                foreach (var notFound in responses.OfType<ClusterNotFound>().Where(notFound => !_election.IsSelf(notFound.Self)))
                {
                    _election.RecordResponse(notFound, sentAt);
                }

                return !responses.OfType<MembersSynced>().Any();
            },
            stopping);

    /// <summary>Tries to become the bootstrap node: through the registry if there is one, otherwise by election.</summary>
    private async Task<Approval> ElectSelfAsync(bool hasUnresponsiveSeeds, CancellationToken stopping)
    {
        if (node.Members.Options.Discovery is IBootstrapRegistry registry)
        {
            return await registry.RegisterAsync(hasUnresponsiveSeeds, stopping);
        }

        var candidacy = _election.BecomeCandidate();
        if (candidacy.IsDenied)
        {
            return candidacy;
        }

        var voters = _election.ResponsiveNodes;
        var votes = await QueryAsync([.. voters.Select(SeedOf)], stopping);
        foreach (var vote in votes)
        {
            if (vote.Response is not ClusterNotFound response)
            {
                return Approval.Denied(DescribeFailure(vote));
            }

            if (response.Reason is { } reason)
            {
                return Approval.Denied(reason);
            }
        }

        return _election.ConfirmCandidacy(voters);
    }

    /// <summary>
    /// Returns whether a seed recently reported that it has no cluster either. The report may be outdated, but the election asks the seed
    /// again before the cluster is created.
    /// </summary>
    private bool RecentlyReportedNoCluster(Seed seed) =>
        _unjoinedSeeds.TryGetValue(seed, out var unjoined)
            && node.Time.GetElapsedTime(unjoined.QueriedAt) < BootstrapElection.UnresponsiveTimeout;

    private static Seed SeedOf(UnjoinedNode node) => new(node.NodeId, node.Address);

    private static string DescribeFailure((Seed Seed, PeerResponse Response) pair) => pair.Response switch
    {
        PeerFailure failure when failure.Detail.StartsWith(pair.Seed.Name, StringComparison.Ordinal) => failure.Detail,
        PeerFailure failure => $"{pair.Seed.Name}: {failure.Detail}",
        MembersSynced => $"{pair.Seed.Name} has just joined a cluster.",
        _ => $"{pair.Seed.Name} sent an invalid response.",
    };

    /// <summary>Creates a cluster with this node as its only member.</summary>
    internal async Task CreateClusterAsync()
    {
        var bootstrapRecord = node.Members.CreateNewMemberRecord(node.Members.Current) with
        {
            Replaces = null,
            NewestSupportedFeature = node.Members.Options.HoldsUpgrade ? Feature.Release9Held : Feature.Release9,
        };
        var settings = node.Members.Options.Settings;
        var clusterId = ClusterIds.Create(node.SelfId, node.Time.GetUtcNow(), random.Next());
        var creator = RingPlans.Bootstrap(settings.Space, settings.Quorum.Replicas, bootstrapRecord);
        await node.Members.AdoptClusterAsync(clusterId, [creator], SeedCheck.Begin(hasCreatedCluster: true));
        node.Logger.LogInformation("{NodeId} created the cluster {Cluster}", node.SelfId, node.Members.Options.Settings.Name);
    }

    private async Task<StepResult> JoinAsync(MembersSynced found, CancellationToken stopping)
    {
        var view = new ClusterView(node.Members.Options.Settings, found.Records);
        var releases = await new ReleaseCheck(node.Members.Options, transport, node.Time).CheckAsync(view, stopping);
        if (releases.IsDenied)
        {
            return WarnAndReportJoinBlocked(releases.Reason);
        }

        var earlier = view.Members.GetValueOrDefault(node.SelfId);
        if (earlier is { IsInCluster: true } && earlier.Address != node.Members.Address && statuses[node.SelfId] is null)
        {
            var isIdInUse = await IsRespondingAsync(earlier);
            if (isIdInUse)
            {
                return WarnAndReportJoinBlocked(
                    $"Another node named {node.SelfId} is already running at {earlier.Address}. "
                    + "Stop that node, or give this node a different Dynamo:NodeId.");
            }
        }

        if (view.MemberIds.Length >= MemberGossip.MaxMembers && earlier is null)
        {
            return WarnAndReportJoinBlocked($"The cluster already has the maximum of {MemberGossip.MaxMembers} members.");
        }

        if (earlier is not null)
        {
            // The cluster already knows this node's ID, so switch to a new storage generation (the random number in each of its dots). The
            // data directory may be a backup from before the node first joined. With the old generation, the node would then reuse dots
            // that it has issued since that backup.
            await records.RenewStorageGenerationAsync(random);
        }

        var self = CreateRecordForEmptyStore(view);
        if (self.State is MemberState.Ready or MemberState.Leaving)
        {
            // Persist that all partitions must be copied again, and only then persist the membership. In this order, the empty store is
            // never mistaken for a complete copy, either by this node after a crash or by peers that copy from it.
            await node.Recovery.SaveTransferAsync(static task => task.IsRefill ? task : task.WithNewRefill());
        }

        node.Members.MayRejoin = self.State == MemberState.Left || self.IsRemoved;
        await node.Members.AdoptClusterAsync(found.ClusterId, [.. found.Records, self], SeedCheck.Begin(hasCreatedCluster: false));
        node.Logger.LogInformation(
            "{NodeId} discovered the cluster {Cluster} with {Members} members",
            node.SelfId, node.Members.Options.Settings.Name, view.MemberIds.Length);
        return StepResult.Done;
    }

    /// <summary>
    /// Builds this node's member record when it starts with an empty store. If the node owned tokens with a previous disk, it keeps them,
    /// and must copy their partitions from the other replicas again.
    /// </summary>
    private MemberRecord CreateRecordForEmptyStore(ClusterView view) => view.Members.GetValueOrDefault(node.SelfId) switch
    {
        null => node.Members.CreateNewMemberRecord(view),
        // This node had left or been removed, so keep its old member record for now. That record says which members inherit its tokens, and
        // the ring depends on it until they have claimed those tokens in their own records.
        { State: MemberState.Left } or { IsRemoved: true } => view.Members[node.SelfId],
        { State: MemberState.Ready or MemberState.Leaving } earlier => earlier.WithNextDiskGeneration() with
        {
            Address = node.Members.Address,
            Incarnation = RingPlans.IncarnationForRejoin(view.Members.Values, earlier),
            NewestSupportedFeature = node.Members.FeatureToAnnounce(view),
        },
        { State: MemberState.Pending } earlier =>
            node.Members.CreateNewMemberRecord(view) with { RingChangeStepCount = earlier.RingChangeStepCount + 1 },
        _ => node.Members.CreateNewMemberRecord(view),
    };

    private async Task<bool> IsRespondingAsync(MemberRecord record)
    {
        var ping = Ping.Instance with { SenderId = node.SelfId };
        var response = await transport.SendAsync(record, ping, Deadline.After(RequestTimeout, node.Time), CancellationToken.None);
        return response is Pong;
    }

    /// <summary>Shortens a list of reasons to one message: the most useful reason if there is one, otherwise the first.</summary>
    private static string SummarizeFailures(List<string> failures, string? mostUseful) =>
        failures.Count < 2
            ? string.Concat(failures)
            : $"{(mostUseful ?? failures[0]).TrimEnd('.')}. This is one of {failures.Count} reasons why this node has no cluster yet.";

    /// <summary>
    /// Logs what the node is waiting for during a normal cluster startup, and returns a blocked result with that message.
    /// </summary>
    private StepResult ReportWaiting(string message)
    {
        node.Alerts.ReportWaiting("search", message);
        return StepResult.Blocked(message);
    }

    /// <summary>
    /// Logs a warning about a problem that needs an operator, and returns a result that marks joining the cluster as blocked.
    /// </summary>
    private StepResult WarnAndReportJoinBlocked(string message)
    {
        node.Alerts.Warn("join", message);
        return StepResult.Blocked(message);
    }
}
