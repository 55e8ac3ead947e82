/*
 * A write that is acknowledged before its commit, and a quorum read that begins at any time.
 *
 * The write is followed by a proposal without a record, whose commit clears a replica's mark without delivering the write. Any
 * request may be lost. The read must see the write if it began after the acknowledgement, and must not see it before it is chosen.
 *
 * Each of these macros removes one rule of the engine, and makes the assertion fail:
 *   ACK_ON_MAJORITY     the write is acknowledged before all replicas have accepted it (BatchResponder)
 *   RECORD_BEFORE_MARK  a replica reads its record first (LocalReplica)
 *   NO_SECOND_READ      one unmarked replica is trusted to have the write (PendingWrite.ReadAgain)
 *   FIRST_READ_DROPPED  the second read replaces the first instead of adding to it (RunningOperation.FirstRead)
 *   NO_COMMIT_WAIT      a read whose replicas are all marked only reads again (PendingWrite.MustCommit)
 */

#define Has(set, n) (((set) >> (n)) & 1)
#define Size(set) (Has(set, 0) + Has(set, 1) + Has(set, 2))

/* Sets of replicas are bit masks. */
byte accepted, stored, marked;
byte acceptedEmpty;
bool isAcknowledged;

#define IsChosen (Size(accepted) >= 2)
#define IsCommitted (Size(stored) >= 2)

#ifdef ACK_ON_MAJORITY
#define MayAcknowledge IsChosen
#else
#define MayAcknowledge (Size(accepted) == 3 || IsCommitted)
#endif

active [3] proctype Replica()
{
    byte self = 1 << _pid;
end:
    do
    :: d_step { !((accepted | stored | acceptedEmpty) & self) -> accepted = accepted | self; marked = marked | self }
    :: d_step {
           IsChosen && !(stored & self) ->
           stored = stored | self;
           marked = (acceptedEmpty & self -> marked : marked & ~self)
       }

    /* The key's next proposal waits until a majority has committed the write. */
    :: d_step { IsCommitted && !(acceptedEmpty & self) -> acceptedEmpty = acceptedEmpty | self; marked = marked | self }
    :: d_step { Size(acceptedEmpty) >= 2 && (marked & self) -> marked = marked & ~self }
    od
}

active proctype Proposer()
{
end:
    MayAcknowledge -> isAcknowledged = true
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

active proctype Reader()
{
    bool mustFind, isFound;
    byte first, marks;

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
#ifndef NO_COMMIT_WAIT
        /* A strong read returns only when a chosen proposal is on a majority. */
end:    IsCommitted || !IsChosen;
#endif
        isFound = false;
        ReadQuorum()
    fi;

    assert((!mustFind || isFound) && (!isFound || IsChosen))
}
