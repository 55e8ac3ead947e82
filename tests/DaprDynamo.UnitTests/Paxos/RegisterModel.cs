using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.UnitTests.Paxos;

/// <summary>
/// A randomized model of Paxos for one key, with three replicas and three proposers that repeatedly write and delete. Messages are
/// reordered, delayed, duplicated and lost. Registers are reaped, corrupted, lost with their disk, and restored. The invariant is that
/// every chosen proposal includes the effects of all proposals chosen before it.
/// </summary>
internal sealed class RegisterModel(int seed)
{
    private const int Count = 3;
    private const int Majority = 2;

    private readonly Random _random = new(seed);
    private readonly List<Action> _inFlight = [];
    private readonly Replica[] _replicas = [.. Enumerable.Range(0, Count).Select(i => new Replica($"{i}"))];
    private readonly Proposer[] _proposers = [.. Enumerable.Range(0, Count).Select(_ => new Proposer())];
    private readonly List<Proposal> _chosen = [];
    private DottedVersionVectorSet _reaped = DottedVersionVectorSet.Empty;
    private ulong _lastId;

    /// <summary>The number of proposals that were chosen.</summary>
    internal int Committed => _chosen.Count;

    /// <summary>The number of times that a replica deleted its Paxos register together with the key's tombstone.</summary>
    internal int Dropped { get; private set; }

    /// <summary>Describes the first violation of the invariant; null if there was none.</summary>
    internal string? Violation { get; private set; }

    internal void Run(int steps)
    {
        for (var step = 0; step < steps && Violation is null; step++)
        {
            var kind = _random.Next(100);
            if (_inFlight.Count > 0 && kind < 88)
            {
                var next = _random.Next(_inFlight.Count);
                var message = _inFlight[next];
                if (_random.Next(10) > 0)
                {
                    _inFlight.RemoveAt(next);
                }

                if (_random.Next(20) > 0)
                {
                    message();
                }
            }
            else if (kind < 96)
            {
                StartProposal(_random.Next(Count));
            }
            else if (kind == 96)
            {
                Reap();
            }
            else if (_replicas.All(replica => !replica.IsRecovering))
            {
                LoseState(_random.Next(Count), isDiskLost: kind == 97);
            }
        }
    }

    /// <summary>Makes a proposer either reuse its prepared ballot for another proposal, or run phase 1 with a new ballot.</summary>
    private void StartProposal(int at)
    {
        var proposer = _proposers[at];
        var own = _replicas[at];
        if (proposer is { LastProposalId: not null, CanReuseBallot: true } && _random.Next(3) > 0)
        {
            Propose(proposer, proposer.MergedRecord.Merge(own.Record), isNew: true);
            return;
        }

        var ballot = new Ballot(Math.Max(proposer.HighestSeenBallotNumber, own.Register.PromisedBallot.Number) + 1, ++_lastId);
        proposer.LastProposalId = null;
        proposer.MergedRecord = own.Record;
        proposer.Round = new();
        var promises = new Dictionary<string, Register>();
        SendToAll(proposer, proposer.Round, replica =>
        {
            proposer.HighestSeenBallotNumber = Math.Max(proposer.HighestSeenBallotNumber, replica.Register.PromisedBallot.Number);
            if (replica.Register.Promise(ballot) is not { } promised)
            {
                return null;
            }

            replica.Register = promised;
            var record = replica.Record;
            return () =>
            {
                promises[replica.Name] = promised;
                proposer.MergedRecord = proposer.MergedRecord.Merge(record);
            };
        }, () =>
        {
            proposer.LastProposalId = new(ballot, 0);
            var inProgress =
                InProgressProposal.Find([[.. _replicas.Select(static replica => replica.Name)]], name => promises.GetValueOrDefault(name));
            Propose(proposer, inProgress?.NewRecord ?? proposer.MergedRecord, isNew: inProgress is null);
        }, quorum: _random.Next(2) == 0 ? Majority : Count);
    }

    private void Propose(Proposer proposer, DottedVersionVectorSet known, bool isNew)
    {
        var id = proposer.LastProposalId!.Value with { Step = proposer.LastProposalId.Value.Step + 1 };
        proposer.LastProposalId = id;
        var dot = new Dot(RegisterSamples.Writer, ++_lastId);
        var change = isNew ? DeleteOrOverwrite(known, dot) : known;
        var proposal = new Proposal(id, change, []);

        // Decide whether the proposer may make another proposal with the same ballot even if this one is not known to be chosen. It may if
        // this proposal is its own new one, because no other node can learn that it was chosen. If the proposal was recovered from an
        // earlier proposer, it must be chosen before the ballot is reused.
        proposer.CanReuseBallot = isNew;
        proposer.Round = new();
        SendToAll(proposer, proposer.Round, replica =>
        {
            var guarded = replica.ApplyFence(change);
            var isStale = isNew && !change.Context.Descends(replica.Record.Merge(guarded).Context);
            var accepted = isStale ? null : replica.Register.Accept(proposal);
            if (accepted is null)
            {
                proposer.HighestSeenBallotNumber = Math.Max(proposer.HighestSeenBallotNumber, replica.Register.PromisedBallot.Number);
                return null;
            }

            replica.Register = accepted;
            return () => { };
        }, () =>
        {
            CheckInvariant(proposal);
            proposer.CanReuseBallot = true;
            proposer.MergedRecord = proposer.MergedRecord.Merge(change);
            SendToAll(proposer, new(), replica =>
            {
                replica.Register = replica.Register.Commit(id, []);
                replica.Record = replica.Record.Merge(replica.ApplyFence(change));
                return null;
            }, () => { });
        });
    }

    private DottedVersionVectorSet DeleteOrOverwrite(DottedVersionVectorSet record, Dot dot) => _random.Next(3) == 0
        ? record.Delete(record.Context)
        : DottedVersionVectorSet.FromParts(record.Context.With(dot), [new Sibling(dot, default)]);

    /// <summary>
    /// Checks a newly chosen proposal against all other chosen ones: of any two, the later must include the effects of the earlier.
    /// </summary>
    private void CheckInvariant(Proposal proposal)
    {
        var conflicting = _chosen.Find(other => other.Id > proposal.Id ? !Includes(other, proposal) : !Includes(proposal, other));
        Violation ??= conflicting is null
            ? null
            : $"{proposal.Id} {proposal.NewRecord} and {conflicting.Id} {conflicting.NewRecord} were both chosen, "
                + $"but the later omits the earlier";
        _chosen.Add(proposal);

        // Returns whether the later proposal includes the effects of the earlier one. It may omit reaped tombstones, but must not resurrect
        // a value that the earlier one deleted.
        bool Includes(Proposal later, Proposal earlier) =>
            later.NewRecord.Merge(_reaped).Merge(earlier.NewRecord).Equals(later.NewRecord.Merge(_reaped))
            && later.NewRecord.Siblings.All(
                value => earlier.NewRecord.Siblings.Contains(value) || !earlier.NewRecord.Context.Contains(value.Dot));
    }

    /// <summary>
    /// Tries to reap a tombstone and its registers. Every replica must confirm that it holds the same tombstone and no in-progress
    /// proposal. The replicas then drop their registers at different times.
    /// </summary>
    private void Reap()
    {
        var record = _replicas[_random.Next(Count)].Record;
        if (!record.IsTombstone)
        {
            return;
        }

        var confirmed = new HashSet<Replica>();
        var invalidatedUpTo = 0UL;
        foreach (var replica in _replicas)
        {
            _inFlight.Add(() =>
            {
                replica.Fence = replica.Fence.Merge(record);
                replica.IsReaped = false;
                if (replica.IsRecovering || replica.Register.Accepted is not null || !replica.Record.Equals(record))
                {
                    return;
                }

                replica.Register = replica.Register.InvalidateBallots();
                invalidatedUpTo = Math.Max(invalidatedUpTo, replica.Register.PromisedBallot.Number);
                var isFirstConfirmation = confirmed.Add(replica);
                if (!isFirstConfirmation || confirmed.Count < Count)
                {
                    return;
                }

                _inFlight.AddRange(_replicas.Select(target => (Action)(() =>
                {
                    target.IsReaped |= target.Fence.Equals(record);
                    if (!target.IsRecovering && target.Record.Equals(record) && target.Register is { Accepted: null } closed
                        && closed.InvalidateBallots() == closed)
                    {
                        _reaped = _reaped.Merge(record);
                        Dropped++;
                        target.Record = DottedVersionVectorSet.Empty;
                        target.Register = Register.ForKeyWithoutRegister(invalidatedUpTo);
                    }
                })));
            });
        }
    }

    /// <summary>
    /// Makes one replica lose either the key's Paxos state or its whole disk. The replica does not vote until it has copied the state of
    /// both other replicas.
    /// </summary>
    private void LoseState(int at, bool isDiskLost)
    {
        var replica = _replicas[at];
        var others = _replicas.Where((_, i) => i != at).ToList();
        replica.IsRecovering = true;
        replica.IsReaped = false;
        replica.Register = Register.Empty;
        replica.Record = isDiskLost ? DottedVersionVectorSet.Empty : replica.Record;
        if (isDiskLost)
        {
            _proposers[at].Round = new();
            _proposers[at] = new();
        }

        var restored = Register.Empty;
        var activeRounds = _proposers.Select(proposer => proposer.Round).ToList();
        _inFlight.Add(Once(() =>
        {
            // Choose how the lost Paxos state is copied from the other replicas. After a disk loss, first end every Paxos round that may
            // have counted the old disk's vote. After corruption, copy immediately, using a higher ballot that aborts the rounds in
            // progress.
            if (isDiskLost)
            {
                Array.ForEach(_proposers, proposer => proposer.Round = activeRounds.Contains(proposer.Round) ? new() : proposer.Round);
            }

            var last = isDiskLost ? Ballot.None : Ballot.HighestWithNumber(others.Max(other => other.Register.PromisedBallot.Number) + 1);
            _inFlight.AddRange(others.ToList().Select(other => Once(() => Copy(other, last))));
        }));

        void Copy(Replica other, Ballot last)
        {
            if (!isDiskLost)
            {
                if (other.Register.Promise(last) is not { } promised)
                {
                    // The source replica rejected the ballot, because it has promised a higher one in the meantime. Retry copying its Paxos
                    // state with a ballot above that promise.
                    _inFlight.Add(Once(() => Copy(other, Ballot.HighestWithNumber(other.Register.PromisedBallot.Number + 1))));
                    return;
                }

                other.Register = promised;
            }

            restored = restored.Merge(other.Register);
            replica.Record = replica.Record.Merge(replica.ApplyFence(other.Record));
            replica.Fence = replica.Fence.Merge(other.Fence);
            var wasPending = others.Remove(other);
            if (wasPending && others.Count == 0)
            {
                replica.Register = restored;
                replica.IsRecovering = false;
            }
        }
    }

    /// <summary>Wraps a local step so that it runs only once, although the simulated network may duplicate it like a message.</summary>
    private static Action Once(Action action)
    {
        var isDone = false;
        return () =>
        {
            if (!isDone)
            {
                isDone = true;
                action();
            }
        };
    }

    /// <summary>Sends a request to all replicas. Both the requests and the responses pass through the simulated network.</summary>
    /// <param name="proposer">The sender.</param>
    /// <param name="round">Identifies the round. Responses are ignored once the proposer has moved on to another round.</param>
    /// <param name="handleRequest">Runs on the replica. Returns the proposer's handler for the response, or null if the replica
    /// rejects.</param>
    /// <param name="onQuorum">Runs when <paramref name="quorum"/> replicas have granted the request.</param>
    /// <param name="quorum">The size of the quorum.</param>
    private void SendToAll(Proposer proposer, object round, Func<Replica, Action?> handleRequest, Action onQuorum, int quorum = Majority)
    {
        var granted = new HashSet<Replica>();
        foreach (var replica in _replicas)
        {
            _inFlight.Add(() =>
            {
                var handleResponse = replica.IsRecovering ? null : handleRequest(replica);
                if (handleResponse is not null)
                {
                    _inFlight.Add(() =>
                    {
                        if (proposer.Round != round)
                        {
                            return;
                        }

                        var isFirstResponse = granted.Add(replica);
                        if (isFirstResponse && granted.Count <= quorum)
                        {
                            handleResponse();
                            if (granted.Count == quorum)
                            {
                                onQuorum();
                            }
                        }
                    });
                }
            });
        }
    }

    private sealed class Proposer
    {
        public ProposalId? LastProposalId { get; set; }

        public bool CanReuseBallot { get; set; }

        public ulong HighestSeenBallotNumber { get; set; }

        public DottedVersionVectorSet MergedRecord { get; set; } = DottedVersionVectorSet.Empty;

        public object Round { get; set; } = new();
    }

    private sealed class Replica(string name)
    {
        public string Name => name;

        public Register Register { get; set; } = Register.Empty;

        public DottedVersionVectorSet Record { get; set; } = DottedVersionVectorSet.Empty;

        public DottedVersionVectorSet Fence { get; set; } = DottedVersionVectorSet.Empty;

        public bool IsReaped { get; set; }

        public bool IsRecovering { get; set; }

        /// <summary>
        /// Filters already deleted values out of an incoming record, as the engine's tombstone fence does, so that they stay deleted after
        /// their tombstone is reaped.
        /// </summary>
        public DottedVersionVectorSet ApplyFence(DottedVersionVectorSet incoming) =>
            Fence.Merge(incoming) is var guarded && IsReaped && guarded.Equals(Fence) ? DottedVersionVectorSet.Empty : guarded;
    }
}
