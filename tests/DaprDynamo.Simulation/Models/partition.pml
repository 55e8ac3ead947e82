/*
 * A partition's ballot against a lower ballot of one of its keys, while a replica loses its disk.
 *
 * Both proposers create the key, so at most one value may be chosen. The partition's proposer writes no promise for the key, and
 * only reads it. If all replicas report the key as empty, a strong read relies on the lower proposal never appearing.
 *
 * Each of these macros removes one rule of the engine, and makes an assertion fail:
 *   NO_BARRIER       a promise is confirmed while an earlier vote is not yet visible (PartitionPromises)
 *   NO_PROMISE_COPY  a refill copies registers, but not the partition's promise (KeyStateMerger)
 *   NO_READ          the proposer trusts the promise, and does not read the key (PreparePhase)
 *   MAJORITY_READ    a strong read asks only a majority before it trusts the ballot (ReadPhase)
 */

#define LOW 1
#define HIGH 2
#define Has(set, n) (((set) >> (n)) & 1)
#define Size(set) (Has(set, 0) + Has(set, 1) + Has(set, 2))
#define Max(a, b) (a > b -> a : b)

/* The ballots double as values. */
byte promised[3], accepted[3], visible[3];
byte enforced[3];
byte chosen, roundsInProgress;
bool isExclusive;

#define Effective(n) Max(promised[n], enforced[n])

inline PromiseKey(n)
{
    d_step { !Has(votes, n) && Effective(n) <= LOW && accepted[n] == 0 -> promised[n] = LOW; votes = votes | 1 << n }
}

inline PromisePartition(n)
{
    atomic { !Has(votes, n) -> enforced[n] = HIGH };
#ifndef NO_BARRIER
    visible[n] == accepted[n];
#endif

    /* A proposal makes the proposer fall back to the key's own ballot, which register.pml covers. */
#ifndef NO_READ
    visible[n] == 0;
#endif
    votes = votes | 1 << n
}

/* A new proposal implies its promise. Reads see the vote only when it is durable. */
inline Accept(n, ballot)
{
    d_step { !Has(votes, n) && Effective(n) <= ballot -> promised[n] = ballot; accepted[n] = ballot };
    atomic { visible[n] = accepted[n]; votes = votes | 1 << n }
}

inline Propose(ballot)
{
    atomic { votes = 0; roundsInProgress++ };
    do
    :: Accept(0, ballot)
    :: Accept(1, ballot)
    :: Accept(2, ballot)
    :: Size(votes) >= 2 -> break
    od;
    atomic { assert(chosen == 0 || chosen == ballot); chosen = ballot; roundsInProgress-- }
}

active proctype KeyProposer()
{
    byte votes;
    roundsInProgress++;
    do
    :: PromiseKey(0)
    :: PromiseKey(1)
    :: PromiseKey(2)
    :: Size(votes) >= 2 -> break
    od;
    roundsInProgress--;
    Propose(LOW)
}

#ifdef MAJORITY_READ
#define EXCLUSIVE_VOTES 2
#else
#define EXCLUSIVE_VOTES 3
#endif

active proctype PartitionProposer()
{
    byte votes;
    roundsInProgress++;
    do
    :: PromisePartition(0)
    :: PromisePartition(1)
    :: PromisePartition(2)
    :: Size(votes) >= 2 -> break
    od;
    atomic { isExclusive = Size(votes) >= EXCLUSIVE_VOTES; roundsInProgress-- };
    Propose(HIGH)
}

/* A refill waits until the rounds that counted the lost disk have ended; see AcceptorRound.VoteTimeout. */
active proctype Refill()
{
    d_step {
        roundsInProgress == 0 ->
        promised[1] = Max(promised[0], promised[2]);
        accepted[1] = Max(accepted[0], accepted[2]);
        visible[1] = accepted[1];
#ifdef NO_PROMISE_COPY
        enforced[1] = 0
#else
        enforced[1] = Max(enforced[0], enforced[2])
#endif
    }
}

active proctype StrongRead()
{
    atomic { isExclusive -> assert(accepted[0] != LOW && accepted[1] != LOW && accepted[2] != LOW) }
}
