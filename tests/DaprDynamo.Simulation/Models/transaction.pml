/*
 * The commit of a transaction against its abort, with one intent and an anchor on three acceptors, and an atomic read of both keys.
 *
 * The anchor's first proposer has ballot 1, and remembers the attempt. Two more take over at any time, with the ballots 2 and 3. Any
 * request may be lost or delayed, and any process may stop. The intent's proposer asks any of them for the outcome, and acts on the
 * response later. In the end, the intent must be committed exactly if the anchor's write is.
 *
 * The atomic read begins at any time, meets one takeover at most, and locks nothing. It must return both writes or neither, and both if
 * it began after the decision was reported. No key is deleted, so a key's value serves as its state ID.
 *
 * Each of these macros removes one rule of the engine, and makes an assertion fail:
 *   ABORT_AFTER_READ    an attempt counts as ended once a majority shows no decision, without a later proposal (BatchPlanner)
 *   DECISION_FIRST      the decision is committed before its intent (StepClient.FinishAsync)
 *   DECIDE_AFTER_ABORT  the first proposer decides an attempt that it has aborted in memory (OpenAttempts)
 *   NO_SECOND_PASS      an atomic read observes each key once (AtomicRead)
 *   READ_PAST_DECISION  an observation does not wait for an accepted decision (KeyProposer.OnRead)
 */

#define NONE 0
#define DECISION 1
#define EMPTY 2
#define RECORD 3 /* A proposal without a role, which carries the anchor's committed write. */

#define LOCKED 0
#define COMMITTED 1
#define ABORTED 2
#define UNLOCKED 3

/* The anchor's registers. A proposal's ID is its ballot. */
byte promised[3] = 1;
byte acceptedId[3], accepted[3], committedId[3];

/* The anchor's replicas whose record has the write, as a bit mask. */
byte stored;

byte intent = UNLOCKED;
bool isOpen = true;
bool isToldCommitted, isToldEnded;

inline Accept(n)
{
    if
    :: d_step {
           promised[n] <= ballot && committedId[n] < ballot ->
           promised[n] = ballot; acceptedId[n] = ballot; accepted[n] = value; votes++
       }
    :: skip
    fi
}

inline Commit(n)
{
    if
    :: d_step {
           committedId[n] = (committedId[n] < ballot -> ballot : committedId[n]);
           accepted[n] = (acceptedId[n] <= ballot -> NONE : accepted[n]);
           stored = (value == EMPTY -> stored : stored | 1 << n);
           votes++;
           assert(stored == 0 || intent != ABORTED)
       }
    :: skip
    fi
}

/* Gets the value chosen and committed, and answers the intent's proposer. Blocks without a majority. */
inline Propose()
{
    votes = 0;
    Accept(0); Accept(1); Accept(2);
    votes >= 2;
    if
    :: value == DECISION ->
        isToldCommitted = true;
        assert(intent != ABORTED);
#ifndef DECISION_FIRST
        intent == COMMITTED
#endif
    :: else
    fi;
    votes = 0;
    Commit(0); Commit(1); Commit(2);
    votes >= 2;
    isToldEnded = true
}

active proctype FirstProposer()
{
    byte ballot = 1, value = DECISION, votes;

    intent = LOCKED;
    if
    :: atomic { isOpen = false; isToldEnded = true }
    :: skip
    fi;
#ifndef DECIDE_AFTER_ABORT
    isOpen;
#endif
    Propose()
}

inline Prepare(n)
{
    if
    :: d_step {
           promised[n] < ballot ->
           promised[n] = ballot;
           votes++;
           hasWrite = hasWrite || (stored & 1 << n);
           newestCommit = (committedId[n] > newestCommit -> committedId[n] : newestCommit);
           if
           :: accepted[n] != NONE && acceptedId[n] > newestId -> newestId = acceptedId[n]; value = accepted[n]
           :: else
           fi
       }
    :: skip
    fi
}

proctype LaterProposer(byte ballot)
{
    byte value = EMPTY, votes, newestId, newestCommit;
    bool hasWrite;

    Prepare(0); Prepare(1); Prepare(2);
    votes >= 2;
    d_step { value = (newestId > newestCommit -> value : (hasWrite -> RECORD : EMPTY)); newestId = 0; newestCommit = 0; hasWrite = false };
#ifdef ABORT_AFTER_READ
    isToldEnded = isToldEnded || value != DECISION;
#endif
    Propose()
}

active proctype IntentProposer()
{
    if
    :: isToldCommitted -> intent = COMMITTED
    :: intent == LOCKED && isToldEnded -> atomic { intent = ABORTED; assert(isToldCommitted == false) }
    fi
}

/* Register.Merge: a commit on either replica supersedes the earlier proposals on both. */
#define IsOpen(n, other) (accepted[n] != NONE && acceptedId[n] > committedId[other])

#ifdef READ_PAST_DECISION
#define MayReadAnchor(a, b) true
#else
#define MayReadAnchor(a, b) (!IsOpen(a, b) && !IsOpen(b, a))
#endif

/* BatchPlanner.Plan. No macro removes this wait: the read also waits for the decision, which outlasts the intent. */
#define MayReadIntentKey (intent != LOCKED)

/* The bits of a pass's result. */
#define ANCHOR 1
#define INTENT_KEY 2
#define BOTH 3

/* Reads a majority in one step. An open proposal makes the observation wait until a proposer has committed or superseded it. */
inline ReadAnchor(a, b, seen)
{
    d_step {
        !(observed & ANCHOR) && MayReadAnchor(a, b) ->
        observed = observed | ANCHOR;
        seen = (stored & (1 << a | 1 << b) -> seen | ANCHOR : seen)
    }
}

/* Observes the keys in either order. */
inline Pass(seen)
{
    do
    :: ReadAnchor(0, 1, seen)
    :: ReadAnchor(0, 2, seen)
    :: ReadAnchor(1, 2, seen)
    :: d_step {
           !(observed & INTENT_KEY) && MayReadIntentKey ->
           observed = observed | INTENT_KEY;
           seen = (intent == COMMITTED -> seen | INTENT_KEY : seen)
       }
    :: atomic { observed == BOTH -> observed = 0; break }
    od
}

proctype AtomicReader()
{
    bool mustFind;
    byte observed, first, second;

    mustFind = isToldCommitted;
    Pass(first);
#ifdef NO_SECOND_PASS
    second = first;
#else
    Pass(second);
#endif

    /* If the passes differ, the coordinator discards them. */
    atomic { assert(first != second || second == BOTH || (second == 0 && !mustFind)); mustFind = false; first = 0; second = 0 }
}

init
{
    /* The read replaces the third proposer, because both together exceed the verifier's memory limit. */
    atomic {
        run LaterProposer(2);
        if
        :: run LaterProposer(3)
        :: run AtomicReader()
        fi
    }
}
