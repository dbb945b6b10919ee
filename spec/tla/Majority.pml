/*
 * Majority.pml: three seats of a trusting swarm choose the child of one result.
 *
 * Spec: committee.md 7.3. Messages stay in the network, and arrive late, twice
 * or never. Clocks advance independently, but never go back. One seat saves its
 * state at any time, and later restarts from it. Each of these defines plants
 * an error:
 *
 *   FRESH    a leader ignores the candidates in promises
 *   AMNESIA  a restarted seat trusts a state that does not cover its last vote
 *   HASTE    a leader counts every promise as reliable
 */
#define SEATS   3
#define QUORUM  2
#define BALLOTS 3 /* seat s leads ballot s + 1 */
#define me      _pid
#define AT(b, s) (((b) - 1) * SEATS + (s))
#define SEAT(k)  ((me + (k)) % SEATS)

byte clock[SEATS] = 1;
byte stored[SEATS]; /* durable */
byte ballot[SEATS];
byte value[SEATS];  /* the candidate, or 0 */
byte lost[SEATS];   /* the ballot of a vote that a restart forgot */
byte result[SEATS]; /* adopted and saved */

/* The saved state. */
byte saver = SEATS;
byte covered, saved_ballot, saved_value;
bool has_restarted;

/* The network. A promise with a ballot but no value is doubtful. */
bool promised[SEATS * BALLOTS];
byte promised_ballot[SEATS * BALLOTS];
byte promised_value[SEATS * BALLOTS];
byte proposed[BALLOTS + 1];
bool voted[BALLOTS + 1]; /* by a seat other than the leader */

hidden byte best_ballot, best_value;

#define now      clock[me]
#define MAY_VOTE (stored[me] < now && result[me] == 0)
#define MAY_SAVE (saver == SEATS && !has_restarted)
#define LEADS    (now == me + 1)
#define HAS(k)   (LEADS && MAY_VOTE && promised[AT(now, SEAT(k))])
#define DOUBTS   (lost[me] > ballot[me])

#ifdef HASTE
#define RELIABLE(p) QUORUM
#else
#define RELIABLE(p) ((lost[me] <= best_ballot) + \
    (promised_value[AT(now, p)] != 0 || \
     promised_ballot[AT(now, p)] <= best_ballot))
#endif

inline consider(p) {
    if
    :: promised_value[AT(now, p)] != 0 &&
       promised_ballot[AT(now, p)] > best_ballot ->
        best_ballot = promised_ballot[AT(now, p)];
        best_value = promised_value[AT(now, p)]
    :: else
    fi
}

/* A state that is saved just before the vote is stored has the same effect. */
inline vote(v) {
    stored[me] = now; ballot[me] = now; value[me] = v; lost[me] = 0
}

/* Proposes with the promises of seats p and q, which may be the same. */
inline propose(p, q) {
    best_ballot = ballot[me];
    best_value = (value[me] != 0 -> value[me] : me + 1);
#ifndef FRESH
    consider(p); consider(q);
#endif
    if
    :: p != q || RELIABLE(p) > SEATS - QUORUM ->
        vote(best_value); proposed[now] = best_value
    :: else
    fi
}

inline restart() {
    ballot[me] = saved_ballot; value[me] = saved_value;
#ifndef AMNESIA
    lost[me] = (covered == stored[me] -> 0 : stored[me]);
#endif
    has_restarted = true;
    saver = SEATS; covered = 0; saved_ballot = 0; saved_value = 0
}

active [SEATS] proctype seat() {
end:
    do
    :: d_step { now < BALLOTS -> now++ }
    :: d_step { !LEADS && MAY_VOTE ->
        promised[AT(now, me)] = true;
        promised_ballot[AT(now, me)] = (DOUBTS -> lost[me] : ballot[me]);
        promised_value[AT(now, me)] = (DOUBTS -> 0 : value[me]) }
    :: d_step { HAS(1) -> propose(SEAT(1), SEAT(1)) }
    :: d_step { HAS(2) -> propose(SEAT(2), SEAT(2)) }
    :: d_step { HAS(1) && HAS(2) -> propose(SEAT(1), SEAT(2)) }
    :: d_step { !LEADS && MAY_VOTE && proposed[now] != 0 ->
        vote(proposed[now]); voted[now] = true }
    /* The download of an earlier candidate ends late. */
    :: d_step { now - 1 >= ballot[me] && proposed[now - 1] != 0 ->
        ballot[me] = now - 1; value[me] = proposed[now - 1] }
    :: d_step { LEADS && voted[now] && ballot[me] == now ->
        result[me] = value[me];
        assert(result[SEAT(1)] == 0 || result[SEAT(1)] == result[me]);
        assert(result[SEAT(2)] == 0 || result[SEAT(2)] == result[me]) }
    :: d_step { MAY_SAVE ->
        saver = me; covered = stored[me];
        saved_ballot = ballot[me]; saved_value = value[me] }
    :: d_step { saver == me -> restart() }
    od
}
