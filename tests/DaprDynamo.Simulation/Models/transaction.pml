/*
 * The commit of a transaction against its abort, with one intent and an anchor on three acceptors.
 *
 * The anchor's first proposer has ballot 1, and remembers the attempt. Two more take over at any time, with the ballots 2 and 3. Any
 * request may be lost or delayed, and any process may stop. The intent's proposer asks any of them for the outcome, and acts on the
 * response later. In the end, the intent must be committed exactly if the anchor's write is.
 *
 * Each of these macros removes one rule of the engine, and makes an assertion fail:
 *   ABORT_AFTER_READ    an attempt counts as ended once a majority shows no decision, without a later proposal (StepExecution)
 *   DECISION_FIRST      the decision is committed before its intent (StepClient.FinishAsync)
 *   DECIDE_AFTER_ABORT  the first proposer decides an attempt that it has aborted in memory (OpenAttempts)
 */

#define NONE 0
#define DECISION 1
#define EMPTY 2

#define LOCKED 0
#define COMMITTED 1
#define ABORTED 2

/* The anchor's registers. A proposal's ID is its ballot. */
byte promised[3] = 1;
byte acceptedId[3], accepted[3], committedId[3];

byte intent = LOCKED;
bool isOpen = true;
bool isAnchorWritten, isToldCommitted, isToldEnded;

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
           isAnchorWritten = isAnchorWritten || value == DECISION;
           votes++;
           assert(!isAnchorWritten || intent != ABORTED)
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

    Prepare(0); Prepare(1); Prepare(2);
    votes >= 2;
    d_step { value = (newestId > newestCommit -> value : EMPTY); newestId = 0; newestCommit = 0 };
#ifdef ABORT_AFTER_READ
    isToldEnded = isToldEnded || value == EMPTY;
#endif
    Propose()
}

active proctype IntentProposer()
{
    if
    :: isToldCommitted -> intent = COMMITTED
    :: isToldEnded -> atomic { intent = ABORTED; assert(isToldCommitted == false) }
    fi
}

init
{
    atomic { run LaterProposer(2); run LaterProposer(3) }
}
