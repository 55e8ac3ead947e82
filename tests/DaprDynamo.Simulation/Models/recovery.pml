/*
 * The recovery of restored data directories (RecoveryState), for one partition with three replicas.
 *
 * Node 0 is restored, node 1 may be, and node 2 is intact. If node 1 is intact, node 2 may have joined since the copy, so that node 0
 * learns of it only by gossip. The copies hold an old value. Either it has since been deleted and its tombstone reaped, or it is live and
 * the copies may be its last. A later write was chosen with the vote of node 0, which the restore has erased. Any node may be unresponsive
 * for any time, and a restored node may restart at any step.
 *
 * A reaped value must never reach an intact node, a live value must never vanish, and a node whose restore was declared must not vote
 * without the chosen write.
 *
 * Each of these macros removes one rule of the engine, and makes an assertion fail:
 *   NO_CONFIRMATION       records move before the peer has ruled out a rollback (RecoveryState.ExchangeWith)
 *   STALE_PEER_TRUSTED    a node that has purged takes records from a peer that may have been restored too (ExchangeWith)
 *   NEW_MEMBER_TRUSTED    a member that has joined since the copy need not confirm (RollbackDetection.WithMembers)
 *   RESTART_FORGETS       a restart compares the watermark of its own start, not that of the first one in doubt (RecoveryState.Start)
 *   PURGE_WITHOUT_RECEIPT any witness proves a delete, even if it never received the value (PurgeEvidence)
 *   STALE_REFERENCE       a replica is a reference before it has ruled out its own restore (PurgeEvidence)
 *   VOTES_WHILE_REFILLING a node votes before its refill (RecoveryState.MayVote)
 *   VOTES_ON_INCOMPLETE   a node votes after it has copied from too few replicas (MayVote)
 */

#define Bit(n) (1 << (n))
#define Has(set, n) (((set) >> (n)) & 1)
#define Others(n) (7 & ~Bit(n))

/* Sets of nodes are bit masks. An array is indexed by the node whose state or disk the set describes. */
byte restored, hasValue, hasWrite;
byte remembers[3], received[3];
byte known[3], unconfirmed[3], witnesses[3], possiblyStale[3], copiedFrom[3];
byte checking, declared, refilling, hasRestartedRefill, hasPurged;
bool isReaped, isDeclared, hasJoined;

#define IsPurging(n) (Has(declared, n) || witnesses[n] != 0)
#define MayBeRolledBack(n) (IsPurging(n) || unconfirmed[n] != 0)

#ifdef NO_CONFIRMATION
#define IsConfirmed(n, p) true
#else
#define IsConfirmed(n, p) (!Has(unconfirmed[n], p))
#endif

#define MaySend(n, p) (Has(known[n], p) && IsConfirmed(n, p) && !IsPurging(n))

#ifdef STALE_PEER_TRUSTED
#define IsOpen(n, p) MaySend(n, p)
#else
#define IsOpen(n, p) (MaySend(n, p) && !Has(possiblyStale[n], p))
#endif

#define MayExchange(n, p) (IsOpen(n, p) && IsOpen(p, n) && !Has(checking, n) && !Has(checking, p) && !Has(refilling, p))

#if defined(VOTES_WHILE_REFILLING)
#define MayVote(n) (!IsPurging(n) && (Has(refilling, n) || copiedFrom[n] == Others(n)))
#elif defined(VOTES_ON_INCOMPLETE)
#define MayVote(n) (!IsPurging(n) && !Has(refilling, n))
#else
#define MayVote(n) (!IsPurging(n) && !Has(refilling, n) && copiedFrom[n] == Others(n))
#endif

/* PurgeEvidence. The node that has joined has had no anti-entropy round in the new ring, so it proves nothing. */
#ifdef PURGE_WITHOUT_RECEIPT
#define Proves(n, p) (Has(witnesses[n], p) && !(hasJoined && p == 2))
#else
#define Proves(n, p) (Has(witnesses[n], p) && Has(received[n], p) && !(hasJoined && p == 2))
#endif

#ifdef STALE_REFERENCE
#define IsReference(n, p) (Has(responders, p) && Proves(n, p))
#else
#define IsReference(n, p) (Has(responders, p) && Proves(n, p) && !MayBeRolledBack(p))
#endif

#define IsUnknown(n, p) (!(hasJoined && p == 2) && (!Has(responders, p) || (Proves(n, p) && !IsReference(n, p))))

inline Observe(n, p)
{
    if
    :: !MayBeRolledBack(p) -> possiblyStale[n] = possiblyStale[n] & ~Bit(p)
    :: else
    fi;
    if
    :: Has(remembers[n], p) -> witnesses[n] = witnesses[n] | Bit(p)
    :: else -> unconfirmed[n] = unconfirmed[n] & ~Bit(p)
    fi
}

inline RestartRefillOnce(n)
{
    if
    :: !Has(hasRestartedRefill, n) -> hasRestartedRefill = hasRestartedRefill | Bit(n); refilling = refilling | Bit(n); copiedFrom[n] = 0
    :: else
    fi
}

inline CheckSafety()
{
    assert(!isReaped || (hasValue & ~restored) == 0);
    assert(isReaped || hasValue != 0);
    assert(!isDeclared || restored != 1 || !MayVote(0) || Has(hasWrite, 0))
}

proctype Node(byte n)
{
    byte a = (n + 1) % 3, b = (n + 2) % 3, p, responders, references;
    bool hasRestarted;
end:
    do
    :: atomic {
           if :: p = a :: p = b fi;
           if
           :: Has(known[n], p) -> Observe(n, p)
           :: !Has(known[n], p) ->
              known[n] = known[n] | Bit(p);
#ifndef NEW_MEMBER_TRUSTED
              unconfirmed[n] = (Has(hasPurged, n) -> unconfirmed[n] : unconfirmed[n] | Bit(p))
#endif

           /* Anti-entropy, a hint or a read repair. */
           :: MayExchange(n, p) && Has(hasValue, p) -> hasValue = hasValue | Bit(n)

           /* The refill ends after the first source, and the copy is incomplete until the second. */
           :: MayExchange(n, p) && !Has(copiedFrom[n], p) ->
              hasValue = hasValue | (Has(hasValue, p) << n);
              hasWrite = hasWrite | (Has(hasWrite, p) << n);
              copiedFrom[n] = copiedFrom[n] | Bit(p);
              refilling = refilling & ~Bit(n)

           /* The check may time out at any moment. */
           :: checking = checking & ~Bit(n)
           fi;
           p = 0;
           CheckSafety()
       }
    :: atomic {
           IsPurging(n) ->
           RestartRefillOnce(n);
           if :: Has(known[n], a) -> responders = Bit(a); Observe(n, a) :: true fi;
           if :: Has(known[n], b) -> responders = responders | Bit(b); Observe(n, b) :: true fi;
           references = (IsReference(n, a) << a) | (IsReference(n, b) << b);
           if
           :: references == 0 && (IsUnknown(n, a) || IsUnknown(n, b))
           :: else ->
              if
              :: references != 0 ->
                 hasValue = ((hasValue & references) -> hasValue : hasValue & ~Bit(n));
                 hasPurged = hasPurged | Bit(n);
                 possiblyStale[n] = ((!Has(responders, a) || MayBeRolledBack(a)) << a) | ((!Has(responders, b) || MayBeRolledBack(b)) << b);
                 unconfirmed[n] = 0;
                 remembers[n] = 0
              :: else -> unconfirmed[n] = unconfirmed[n] & ~witnesses[n]; remembers[n] = remembers[n] & ~witnesses[n]
              fi;
              witnesses[n] = 0;
              declared = declared & ~Bit(n)
           fi;
           responders = 0;
           references = 0;
           CheckSafety()
       }
    :: atomic {
           Has(restored, n) && !hasRestarted ->
           hasRestarted = true;
#ifdef RESTART_FORGETS
           /* Writes since the restore have raised the watermark above what the peers remember. */
           remembers[n] = 0;
#endif
           checking = checking | Bit(n);
           unconfirmed[n] = known[n];
           witnesses[n] = 0;
           declared = declared & ~Bit(n);
           hasRestartedRefill = hasRestartedRefill & ~Bit(n);
           hasPurged = hasPurged & ~Bit(n);
           CheckSafety()
       }
    od
}

init
{
    byte n;
    atomic {
        if :: restored = 1 :: restored = 1; hasJoined = true :: restored = 3 fi;
        if :: isReaped = true :: true fi;
        if :: hasWrite = Bit(1) :: hasWrite = Bit(2) fi;
        hasValue = restored;
        for (n : 0 .. 2) {
            known[n] = Others(n);
            copiedFrom[n] = Others(n);

            /* Reaping waits until all members have received what each of them stores (ReapingGate). */
            if
            :: Has(restored, n) && isReaped -> remembers[n] = 7 & ~restored; received[n] = remembers[n]
            :: Has(restored, n) && !isReaped -> remembers[n] = Bit(2)
            :: Has(restored, n) && !isReaped -> remembers[n] = Bit(2); received[n] = Bit(2); hasValue = hasValue | Bit(2)
            :: else
            fi
        }

        /* The copy of node 1 may be the later one, and so be a witness that still holds the value. */
        if
        :: restored == 3 -> remembers[0] = remembers[0] | Bit(1); received[0] = received[0] | Bit(1)
        :: true
        fi;
        known[0] = (hasJoined -> Bit(1) : known[0]);
        unconfirmed[0] = known[0];
        unconfirmed[1] = (restored == 3 -> known[1] : 0);
        checking = restored;
        if :: isDeclared = true; declared = 1; RestartRefillOnce(0) :: true fi;
        run Node(0);
        run Node(1);
        run Node(2)
    }
}
