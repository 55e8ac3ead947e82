/*
 * The quorums of one key through a join, while another member's leave starts and is aborted. Every node has a view of its own.
 *
 * A node saves each step before it announces it, and gossip between any two nodes may happen at any time or never. That covers network
 * partitions, and crashes between saving and announcing. The join waits for no member, as if it believed any of them to be down, and may be
 * aborted while it copies. A read that begins after a write was acknowledged must see it. Paxos needs the same intersection of its rounds.
 *
 *   node 0 leaves, but only ever aborts    replicas {0, 1, 2}
 *   node 3 joins, and replaces OUTGOING    replicas {0, 1, 2, 3} without OUTGOING, which is 0 or 2
 *
 * The leave's new replicas are left out, because the further quorum that they add could only make a request fail.
 *
 * Each of these macros removes one rule of the engine, and makes the assertion fail:
 *   EPOCHS_ONLY     rings are adjacent if their epochs are (RingStep)
 *   NO_STEP_COUNTS  the digest covers only the epoch and the rings, so any abort passes for that of the join (RingStep)
 *   FENCE_BY_EPOCH  the fence is an epoch, so the steps of another member lift the previous ring over it (RingEpochTracker)
 *   NO_RECHECK      a write that passed the gate before the fence is acknowledged after it (RingGate)
 *   NO_DRAIN        a replica is copied while its own write with an earlier ring is in flight (TransferSource)
 *   SKIPS_QUORUM    a copy skips two of the three replicas (RingChangeBarrier)
 *   SINGLE_READ_SET a read asks only the replicas that serve reads (ReplicaQuorum)
 */

#define NODES 4
#define LEAVER 0
#define JOINER 3
#ifndef OUTGOING
#define OUTGOING 0
#endif

/* A view holds the state of each member's change. Merging takes the higher state. */
#define NONE 0
#define COPYING 1
#define SWITCHED 2
#define DONE 3
#define ABORTED 4
#define View(leave, join) ((leave) * 8 + (join))
#define Leave(v) ((v) / 8)
#define Join(v) ((v) % 8)
#define StepCount(state) (state == ABORTED -> 2 : state)
#define Epoch(v) (StepCount(Leave(v)) + StepCount(Join(v)))
#define IsChanging(state) (state == COPYING || state == SWITCHED)
#define Max(a, b) (a > b -> a : b)

/* Sets of nodes are bit masks. */
#define OLD_SET 7
#define NEW_SET (15 - (1 << OUTGOING))
#define Has(set, n) (((set) >> (n)) & 1)
#define Size(set) (Has(set, 0) + Has(set, 1) + Has(set, 2) + Has(set, 3))
#define FromSet(v) (Join(v) == DONE -> NEW_SET : OLD_SET)
#define ToSet(v) (Join(v) == NONE || Join(v) == ABORTED -> OLD_SET : NEW_SET)
#define ReadSet(v) (Join(v) == SWITCHED -> NEW_SET : FromSet(v))
#define IsJointQuorum(votes, v) (Size((votes) & FromSet(v)) >= 2 && Size((votes) & ToSet(v)) >= 2)
#ifdef SINGLE_READ_SET
#define IsReadQuorum(votes, v) (Size((votes) & ReadSet(v)) >= 2)
#else
#define IsReadQuorum(votes, v) IsJointQuorum(votes, v)
#endif

/* RingStep: one member's change is one step further, and the other member's is equal and not in progress. */
#define IsStep(a, b) ((b == a + 1 && b != ABORTED) || (a == COPYING && b == ABORTED))
#define IsStepOfOneChange(a, b) ((Leave(a) == Leave(b) && !IsChanging(Leave(a)) && IsStep(Join(a), Join(b))) \
    || (Join(a) == Join(b) && !IsChanging(Join(a)) && IsStep(Leave(a), Leave(b))))
#if defined(EPOCHS_ONLY)
#define IsSame(a, b) (Epoch(a) == Epoch(b))
#define Precedes(a, b) (Epoch(a) + 1 == Epoch(b))
#elif defined(NO_STEP_COUNTS)
#define IsSame(a, b) (a == b)
#define Precedes(a, b) (IsStepOfOneChange(a, b) || (a == View(NONE, COPYING) && b == View(ABORTED, NONE)))
#else
#define IsSame(a, b) (a == b)
#define Precedes(a, b) IsStepOfOneChange(a, b)
#endif

byte view[NODES];

/* Above 0 once a node has served the copy. */
byte fence[NODES];
byte stored;

/* The request in flight: first the write, then the read. */
byte coordinator, requestView;
bool isWriting;

#ifdef FENCE_BY_EPOCH
#define FenceOf(v) Epoch(v)
#define IsFenced(n) (Epoch(requestView) < fence[n])
#else
#define FenceOf(v) 1
#define IsFenced(n) (fence[n] > 0 && Join(view[n]) == COPYING)
#endif

/* RingGate. A coordinator's own replica bypasses it. */
#define IsAdmitted(n) (n == coordinator || IsSame(requestView, view[n]) || Precedes(view[n], requestView) \
    || (Precedes(requestView, view[n]) && !IsFenced(n)))
#define IsAsked(n) (Has(FromSet(requestView) | ToSet(requestView), n) && !Has(votes, n))

inline Begin()
{
    if
    :: coordinator = 0
    :: coordinator = 1
    :: coordinator = 2
    :: coordinator = 3
    fi;
    requestView = view[coordinator];
    votes = 0
}

/* Passing the gate and reaching the disk are separate steps. */
inline Write(n)
{
    IsAsked(n) && IsAdmitted(n);
    d_step {
        stored = stored | 1 << n;
#ifdef NO_RECHECK
        votes = votes | 1 << n
#else
        votes = (IsAdmitted(n) -> votes | 1 << n : votes)
#endif
    }
}

/* The outgoing owner may delete its copy once it knows of the join's end (OrphanedRecordCleaner). */
#define Lacks(n) (!Has(stored, n) || (n == OUTGOING && Join(view[n]) == DONE))
#define EmptyResponse(n) ((IsAdmitted(n) && Lacks(n)) << n)

active proctype Client()
{
    byte votes;

    atomic { Begin(); isWriting = true }
    do
    :: Write(0)
    :: Write(1)
    :: Write(2)
    :: Write(3)
    :: atomic { IsJointQuorum(votes, requestView) -> isWriting = false; coordinator = 0; requestView = 0; votes = 0; break }
    od;

    /* The read is one step, which keeps the search small. A slow reader behaves like one whose gossip is late. */
    atomic {
        Begin();
        votes = EmptyResponse(0) | EmptyResponse(1) | EmptyResponse(2) | EmptyResponse(3);
        assert(IsReadQuorum(votes, requestView) == false);
        coordinator = 0; requestView = 0; votes = 0
    }
}

#ifdef NO_DRAIN
#define IsDrained(n) true
#else
#define IsDrained(n) !(isWriting && coordinator == n && requestView != view[n])
#endif

/* TransferSource. */
inline Copy(n)
{
    d_step {
        Join(view[JOINER]) == COPYING && fence[n] == 0 && IsSame(view[JOINER], view[n]) && IsDrained(n) ->
        fence[n] = FenceOf(view[n]);
        stored = stored | Has(stored, n) << JOINER
    }
}

/* PartitionCopier: the outgoing owner suffices. Without it, the copy needs both others. */
#define SourceCount ((fence[0] > 0) + (fence[1] > 0) + (fence[2] > 0))
#ifdef SKIPS_QUORUM
#define IsCopied (SourceCount >= 1)
#else
#define IsCopied (fence[OUTGOING] > 0 || SourceCount >= 2)
#endif

inline Gossip(from, to)
{
    d_step {
        Leave(view[from]) > Leave(view[to]) || Join(view[from]) > Join(view[to]) ->
        view[to] = View(Max(Leave(view[from]), Leave(view[to])), Max(Join(view[from]), Join(view[to])))
    }
}

inline SaveLeave(before, after)
{
    d_step { Leave(view[LEAVER]) == before -> view[LEAVER] = View(after, Join(view[LEAVER])) }
}

inline SaveJoin(before, after, condition)
{
    d_step { Join(view[JOINER]) == before && condition -> view[JOINER] = View(Leave(view[JOINER]), after) }
}

active proctype Members()
{
    do
    :: SaveLeave(NONE, COPYING)
    :: SaveLeave(COPYING, ABORTED)
    :: SaveJoin(NONE, COPYING, true)
    :: SaveJoin(COPYING, ABORTED, true)
    :: SaveJoin(COPYING, SWITCHED, IsCopied)
    :: SaveJoin(SWITCHED, DONE, true)
    :: Copy(0)
    :: Copy(1)
    :: Copy(2)
    :: Gossip(0, 1) :: Gossip(0, 2) :: Gossip(0, 3)
    :: Gossip(1, 0) :: Gossip(1, 2) :: Gossip(1, 3)
    :: Gossip(2, 0) :: Gossip(2, 1) :: Gossip(2, 3)
    :: Gossip(3, 0) :: Gossip(3, 1) :: Gossip(3, 2)
    od
}
