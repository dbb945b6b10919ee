/*
 * Majority.pml: three seats of a trusting swarm choose the child of one result.
 *
 * Spec: committee.md 7.3. Messages stay in the network, and arrive late, twice
 * or never. Clocks advance independently, and a seat restarts at any time.
 * Its candidate is then lost. Each of these defines plants an error:
 *
 *   FRESH    a leader ignores the candidates in promises
 *   AMNESIA  a restarted seat does not report its lost candidate
 */
#define SEATS   3
#define BALLOTS 3 /* seat s leads ballot s + 1 */
#define me      _pid
#define AT(b, s) (((b) - 1) * SEATS + (s))
#define SEAT(k)  ((me + (k)) % SEATS)

byte clock[SEATS] = 1;
byte stored[SEATS]; /* durable */
byte ballot[SEATS];
byte value[SEATS];  /* 0 with a ballot: lost */
byte restarts;

/* The network. */
bool promised[SEATS * BALLOTS];
byte promised_ballot[SEATS * BALLOTS];
byte promised_value[SEATS * BALLOTS];
byte proposed[BALLOTS + 1];
bool voted[BALLOTS + 1]; /* by a seat other than the leader */
byte result[SEATS];      /* adopted and saved */

hidden byte best_ballot, best_value, lost;

inline consider(b, v) {
    if
    :: v != 0 && b > best_ballot -> best_ballot = b; best_value = v
    :: v == 0 && b > lost -> lost = b
    :: else
    fi
}

/* Proposes with the promises of seats p and q, which may be the same. */
inline propose(p, q) {
    best_ballot = 0; best_value = me + 1; lost = 0;
    consider(ballot[me], value[me]);
#ifndef FRESH
    consider(promised_ballot[AT(me + 1, p)], promised_value[AT(me + 1, p)]);
    consider(promised_ballot[AT(me + 1, q)], promised_value[AT(me + 1, q)]);
#endif
    if
    :: lost <= best_ballot || p != q ->
        stored[me] = me + 1; ballot[me] = me + 1;
        value[me] = best_value; proposed[me + 1] = best_value
    :: else
    fi
}

#define now      clock[me]
#define MAY_VOTE (stored[me] < now && result[me] == 0)
#define LEADS    (now == me + 1)
#define HAS(k)   (LEADS && MAY_VOTE && promised[AT(now, SEAT(k))])

active [SEATS] proctype seat() {
end:
    do
    :: d_step { now < BALLOTS -> now++ }
    :: d_step { !LEADS && MAY_VOTE ->
        promised[AT(now, me)] = true;
        promised_ballot[AT(now, me)] = ballot[me];
        promised_value[AT(now, me)] = value[me] }
    :: d_step { HAS(1) -> propose(SEAT(1), SEAT(1)) }
    :: d_step { HAS(2) -> propose(SEAT(2), SEAT(2)) }
    :: d_step { HAS(1) && HAS(2) -> propose(SEAT(1), SEAT(2)) }
    :: d_step { !LEADS && MAY_VOTE && proposed[now] != 0 ->
        stored[me] = now; ballot[me] = now;
        value[me] = proposed[now]; voted[now] = true }
    /* The download of an earlier candidate ends late. */
    :: d_step { now - 1 >= ballot[me] && proposed[now - 1] != 0 ->
        ballot[me] = now - 1; value[me] = proposed[now - 1] }
    :: d_step { LEADS && voted[now] && value[me] != 0 ->
        result[me] = value[me];
        assert(result[SEAT(1)] == 0 || result[SEAT(1)] == result[me]);
        assert(result[SEAT(2)] == 0 || result[SEAT(2)] == result[me]) }
    :: d_step { restarts < 1 && value[me] != 0 ->
        restarts++; value[me] = 0;
#ifdef AMNESIA
        ballot[me] = 0
#else
        ballot[me] = stored[me]
#endif
        }
    od
}
