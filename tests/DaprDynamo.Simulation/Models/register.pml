/*
 * One key's Paxos register through a join and then a leave, with a member that is wrongly believed down.
 *
 * Two clients write with the same ETag, so at most one of their values may ever be chosen. Any request may be lost, and a proposer
 * may stop at any step. Node 0 is the member that ring changes skip. Disks never fail, and each proposer uses one ballot.
 * All nodes' rings lie on one sequence of steps, so an epoch names a ring here. ring.pml checks the views that leave that sequence.
 * A deferred commit is a delayed request here. No accept names a predecessor across ring epochs, so pending.pml checks that rule.
 *
 *   ring epoch   0          1, 2                3          4, 5                6
 *   replicas     {0, 1, 2}  copying, switched   {0, 1, 3}  copying, switched   {0, 1}
 *
 * The first change also stands for a leave of node 2 whose successor is node 3. With CANCEL_AT=1 or 4, only the change that begins in
 * that epoch runs, which keeps the search small. It is cancelled while it copies, before or after the transfers, and then runs again.
 * That inserts two epochs: one of copying, and one with the old replicas.
 *
 * Each of these macros removes one rule of the engine, and makes the assertion fail:
 *   NO_FENCE            a replica still votes in the previous ring epoch after it was copied (RingEpochTracker)
 *   NO_RECHECK          a vote that passed the gate before the fence is acknowledged after it (RingGate)
 *   NO_REGISTER_HANDOFF a shrinking replica set hands over records only (LeaveHandoff)
 *   CANCELLED_COPY_KEPT a change skips the transfers that its cancelled attempt has done (TransferTask, LeaveHandoff)
 */

#define NODES 4
#define SKIPPED 0

/* Step maps an epoch to its column in the table above. */
#ifdef CANCEL_AT
#define FIRST_EPOCH (CANCEL_AT - 1)
#define Step(e) (e <= CANCEL_AT -> e : e - 2)
#else
#define FIRST_EPOCH 0
#define Step(e) e
#endif

/* Sets of nodes are bit masks. */
#define Has(set, n) (((set) >> (n)) & 1)
#define Size(set) (Has(set, 0) + Has(set, 1) + Has(set, 2) + Has(set, 3))
#define OldSet(e) (Step(e) < 3 -> 7 : (Step(e) < 6 -> 11 : 3))
#define NewSet(e) (Step(e) < 1 -> 7 : (Step(e) < 4 -> 11 : 3))
#define IsMajority(votes, set) (2 * Size((votes) & set) > Size(set))
#define IsQuorum(votes, e) (IsMajority(votes, OldSet(e)) && IsMajority(votes, NewSet(e)))
#define Max(a, b) (a > b -> a : b)

/* RingGate. A node's own proposer bypasses it, and the skipped member's view may be arbitrarily old. */
#define IsFenced(n) (n != self && epoch < fence[n])
#define IsAdmitted(n) (Has(OldSet(epoch) | NewSet(epoch), n) && !IsFenced(n) \
    && (n == self || n == SKIPPED || epoch + 1 >= confirmedEpoch))

#define IDLE 255

byte newestEpoch = FIRST_EPOCH, confirmedEpoch = FIRST_EPOCH;
byte fence[NODES];
byte activeEpoch[NODES] = IDLE;
byte promised[NODES], acceptedBallot[NODES], acceptedValue[NODES], record[NODES];
bool hasJoinerCopied = (FIRST_EPOCH > 0);
byte chosen;

/* A replica with a committed record fails the proposer's condition, which has the same effect as a proposer that stops. */
inline Promise(n)
{
    d_step {
        !Has(votes, n) && IsAdmitted(n) && ballot >= promised[n] && record[n] == 0 ->
        promised[n] = ballot;
        votes = votes | 1 << n;
        if
        :: n == 3 && !hasJoinerCopied /* An incomplete copy proves nothing. */
        :: else ->
            found = Max(found, acceptedValue[n]);
            mayHaveAccepted = (acceptedBallot[n] == 0 -> mayHaveAccepted & ~(1 << n) : mayHaveAccepted)
        fi
    }
}

/* Passing the gate and reaching the disk are separate steps. */
inline Accept(n)
{
    !Has(votes, n) && !IsQuorum(votes, epoch) && IsAdmitted(n) && promised[n] == ballot;
    d_step {
        if
        :: promised[n] == ballot ->
            acceptedBallot[n] = ballot;
            acceptedValue[n] = value;
#ifdef NO_RECHECK
            votes = votes | 1 << n
#else
            votes = (IsFenced(n) -> votes : votes | 1 << n)
#endif
        :: else
        fi
    }
}

inline Commit(n)
{
    atomic { IsAdmitted(n) -> record[n] = value; acceptedBallot[n] = 0; acceptedValue[n] = 0 }
}

proctype Proposer(byte self; byte ballot)
{
    byte epoch, votes, found, value;
    byte mayHaveAccepted = 15;

    /* A proposer with an outdated view behaves like one that started early and was delayed. */
    atomic { epoch = newestEpoch; activeEpoch[self] = epoch }

    /* Phase 1. With two ballots, a proposer can find only one earlier proposal. */
    do
    :: Promise(0)
    :: Promise(1)
#if FIRST_EPOCH == 0
    :: Promise(2)
#endif
    :: Promise(3)
    :: Has(votes, self) && IsQuorum(votes, epoch) -> break
    :: goto stop
    od;

    /* InProgressProposal.Find: a proposal that provably lacks a majority is abandoned. */
    atomic {
        value = (found != 0 && (IsMajority(mayHaveAccepted, OldSet(epoch)) || IsMajority(mayHaveAccepted, NewSet(epoch)))
            -> found : ballot);
        votes = 0; found = 0; mayHaveAccepted = 0
    }

    /* Phase 2. */
    do
    :: Accept(0)
    :: Accept(1)
#if FIRST_EPOCH == 0
    :: Accept(2)
#endif
    :: Accept(3)
    :: IsQuorum(votes, epoch) -> break
    :: goto stop
    od;

    atomic {
        assert(chosen == 0 || chosen == value);
        chosen = value;
        votes = 0
    }

    /* The commit reaches at most one replica. More could only reveal the value to the other proposer. */
    if
    :: Commit(0)
    :: Commit(1)
#if FIRST_EPOCH == 0
    :: Commit(2)
#endif
    :: Commit(3)
    :: skip
    fi;

stop:
    /* Resetting the variables lets the verifier merge equivalent states. */
    atomic { activeEpoch[self] = IDLE; epoch = 0; votes = 0; found = 0; value = 0; mayHaveAccepted = 0 }
}

/* RingChangeBarrier: every member but the skipped one learns the epoch, and finishes its older requests. */
inline Drain()
{
    atomic { activeEpoch[1] >= newestEpoch && activeEpoch[3] >= newestEpoch -> confirmedEpoch = newestEpoch }
}

inline Advance()
{
    newestEpoch++;
    Drain()
}

/* KeyStateTransfer. */
inline Transfer(source, target, hasRegister)
{
    d_step {
#ifndef NO_FENCE
        fence[source] = confirmedEpoch;
#endif
        record[target] = Max(record[target], record[source]);
        if
        :: hasRegister ->
            promised[target] = Max(promised[target], promised[source]);
            acceptedValue[target] = (acceptedBallot[source] > acceptedBallot[target] -> acceptedValue[source] : acceptedValue[target]);
            acceptedBallot[target] = Max(acceptedBallot[target], acceptedBallot[source])
        :: else
        fi
    }
}

#ifdef NO_REGISTER_HANDOFF
#define HANDS_OFF_REGISTER false
#else
#define HANDS_OFF_REGISTER true
#endif

/* Node 3 joins, and replaces node 2. */
inline CopyToSuccessor()
{
    Transfer(2, 3, true);
    hasJoinerCopied = true
}

/* Node 3 leaves, and no member is left to replace it. The skipped member must receive the handoff, but need not send one. */
inline HandOff()
{
    Transfer(3, 1, HANDS_OFF_REGISTER);
    Transfer(3, SKIPPED, HANDS_OFF_REGISTER);
    Transfer(1, SKIPPED, HANDS_OFF_REGISTER)
}

#if FIRST_EPOCH == 0
#define Copy CopyToSuccessor
#else
#define Copy HandOff
#endif

init
{
    atomic {
        if
        :: run Proposer(SKIPPED, 1); run Proposer(1, 2)
        :: run Proposer(SKIPPED, 2); run Proposer(1, 1)
        :: run Proposer(3, 1); run Proposer(1, 2)
        fi
    }

#ifdef CANCEL_AT
    newestEpoch++;
    if
    :: Drain(); Copy()
#ifndef CANCELLED_COPY_KEPT
    :: skip
#endif
    fi;

    /* RingChangeCoordinator.CancelLeaveAsync: the abort waits for no member. */
#ifdef CANCELLED_COPY_KEPT
    newestEpoch++;
    Advance();
#else
    atomic { newestEpoch++; hasJoinerCopied = (FIRST_EPOCH > 0) }
    Advance();
    Copy();
#endif
#else
    Advance();
    CopyToSuccessor();
    Advance();
    Advance();

    Advance();
    HandOff();
#endif
    Advance();
    Advance()
}
