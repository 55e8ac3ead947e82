/*
 * A write that is acknowledged before its commit, and a quorum read that begins at any time.
 *
 * Replica 0 proposes. It abandons the write if a peer rejects it. The write is followed by a proposal without a record, whose commit
 * clears a replica's mark without delivering the write. If all replicas have accepted the write, its commit is deferred, and the next
 * proposal may overtake it. Any request may be lost or delayed. The read must see the write if it began after the acknowledgement, and
 * must not see a write that is not chosen or is abandoned later.
 *
 * Each of these macros removes one rule of the engine, and makes the assertion fail:
 *   ACK_ON_MAJORITY     the write is acknowledged before all replicas have accepted it (KeyProposer.OnVotesGathered)
 *   RECORD_BEFORE_MARK  a replica reads its record first (LocalReplica)
 *   NO_SECOND_READ      one unmarked replica is trusted to have the write (PendingWrite.ReadAgain)
 *   FIRST_READ_DROPPED  the second read replaces the first instead of adding to it (RunningOperation.FirstRead)
 *   NO_COMMIT_WAIT      a read whose replicas are all marked only reads again (PendingWrite.MustResolve)
 *   OWN_VOTE_COUNTS     a read trusts the votes of any majority (UncommittedWrite)
 *   OWN_REJECTION       the proposer abandons the write because its own replica has rejected it (KeyProposer.OnNotChosen)
 *   PREDECESSOR_DROPPED an accept replaces its predecessor without committing it (Acceptor.AcceptAfterPredecessor)
 */

#define Has(set, n) (((set) >> (n)) & 1)
#define Size(set) (Has(set, 0) + Has(set, 1) + Has(set, 2))

/* Sets of replicas are bit masks. */
byte accepted, rejected, stored, marked;
byte acceptedEmpty;
bool isAcknowledged, isAbandoned, isSeen, isCommitDeferred;

#define PEERS 6
#define IsChosen (Size(accepted) >= 2 && !isAbandoned)
#define IsCommitted (Size(stored) >= 2)

#ifdef ACK_ON_MAJORITY
#define MayAcknowledge IsChosen
#else
#define MayAcknowledge (Size(accepted) == 3 || IsCommitted)
#endif

#ifdef OWN_REJECTION
#define MayAbandon (rejected != 0)
#else
#define MayAbandon (rejected & PEERS)
#endif

#ifdef OWN_VOTE_COUNTS
#define AreFinal(votes) (Size(votes) >= 2)
#else
#define AreFinal(votes) ((votes & PEERS) == PEERS)
#endif

active [3] proctype Replica()
{
    byte self = 1 << _pid;
end:
    do
    :: d_step { !((accepted | rejected | stored | acceptedEmpty) & self) -> accepted = accepted | self; marked = marked | self }
    :: d_step { !((accepted | rejected) & self) -> rejected = rejected | self }
    :: d_step {
           IsChosen && !(stored & self) ->
           stored = stored | self;
           marked = (acceptedEmpty & self -> marked : marked & ~self)
       }

    /* The key's next proposal waits until a majority has committed the write, unless that is abandoned. */
    :: d_step { (IsCommitted || isAbandoned) && !(acceptedEmpty & self) -> acceptedEmpty = acceptedEmpty | self; marked = marked | self }

    /* PendingCommit.MayBeOverlappedBy: it does not wait for a deferred commit, but names the write as its predecessor. */
    :: d_step {
           isCommitDeferred && !(acceptedEmpty & self) ->
#ifdef PREDECESSOR_DROPPED
           acceptedEmpty = acceptedEmpty | self;
           marked = marked | self
#else
           /* A replica that holds the predecessor commits it. One that has not committed it then rejects the accept. */
           stored = stored | (accepted & self);
           acceptedEmpty = acceptedEmpty | (stored & self);
           marked = marked | (stored & self)
#endif
       }

    /* The commit of the next proposal. */
    :: d_step { Size(acceptedEmpty) >= 2 && (marked & self) -> marked = marked & ~self }
    od
}

active proctype Proposer()
{
end:
    if
    :: MayAcknowledge -> d_step { isAcknowledged = true; isCommitDeferred = (Size(accepted) == 3) }
    :: atomic { MayAbandon && stored == 0 -> isAbandoned = true; assert(!isSeen) }
    fi
}

inline ReadReplica(n)
{
#ifdef RECORD_BEFORE_MARK
    isFound = isFound || Has(stored, n);
    marks = marks + Has(marked, n)
#else
    marks = marks + Has(marked, n);
    isFound = isFound || Has(stored, n)
#endif
}

inline ReadQuorum()
{
    select (first : 0 .. 2);
    ReadReplica(first);
    if
    :: ReadReplica((first + 1) % 3)
    :: ReadReplica((first + 2) % 3)
    fi
}

/* Reads a replica's register and then its record, unless the request is lost. */
inline ReadVote(n)
{
    if
    :: skip
    :: d_step {
           isUnmarked = isUnmarked || !Has(marked, n);
           forNext = forNext | (marked & acceptedEmpty & 1 << n);
           forWrite = forWrite | (marked & ~acceptedEmpty & 1 << n)
       };
       isFound = isFound || Has(stored, n)
    fi
}

active proctype Reader()
{
    bool mustFind, isFound, isUnmarked;
    byte first, marks, forWrite, forNext;

    mustFind = isAcknowledged;
    ReadQuorum();
    if
    :: marks == 0
    :: marks == 1 ->
#ifdef FIRST_READ_DROPPED
        isFound = false;
#endif
#ifndef NO_SECOND_READ
        ReadQuorum()
#else
        skip
#endif
    :: marks == 2 ->
        isFound = false;
        ReadVote(0);
        ReadVote(1);
        ReadVote(2);
        if
        :: isUnmarked || (forWrite != 0 && forNext != 0) || (forWrite == 0 && AreFinal(forNext))
        :: !isUnmarked && forNext == 0 && AreFinal(forWrite) -> isFound = true
        :: else ->
#ifndef NO_COMMIT_WAIT
            /* A strong read returns only when a chosen proposal is on a majority. */
end:        IsCommitted || !IsChosen;
#endif
            isFound = false
        fi;
        ReadQuorum()
    fi;

    atomic { isSeen = isFound; assert((!mustFind || isFound) && (!isFound || IsChosen)) }
}
