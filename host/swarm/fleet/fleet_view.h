/*
 * fleet_view.h: the known state of each member of a swarm.
 *
 * Module: swarm/fleet. Requires libsodium.
 */
#ifndef QRES_HOST_FLEET_VIEW_H
#define QRES_HOST_FLEET_VIEW_H

#include <stdint.h>

#include "base_collections.h"
#include "qres/swarm.h"

struct fault;

/* ==== Census answer (census_answer.c) ===================================== */

/* How a member is, in its own words. Spec: spec/census.md 1 and 3. */

struct census_answer {
    uint64_t serial;
    uint64_t healer; /* 0: nobody */
    uint64_t sent_bytes;
    struct qres_address address; /* zeros: not known */
    uint32_t since_s;
    uint32_t storm_s; /* 0: none */
    uint8_t regime;
    uint8_t trouble; /* 0..15 */
    uint8_t turn;
};

/* The optional second record of a node: spec 5. */
enum { CENSUS_DETAIL_LINKS = 7 };
struct census_detail {
    uint32_t cpu_ppm;      /* millionths of a core */
    uint32_t resident_kib; /* 0: unknown */
    uint32_t uptime_s;
    uint32_t links[CENSUS_DETAIL_LINKS]; /* node numbers; 0: unused */
};

/* ==== Fleet view (fleet_view.c) =========================================== */

/*
 * What a node knows of each member of its swarm. Whoever learns something of a
 * member writes it down here, and says when that was so. Times are microseconds
 * since 1970.
 */

enum {
    FLEET_REGIMES = 4,
    FLEET_UNKNOWN = FLEET_REGIMES, /* in the place of a regime */
    FLEET_UNWRITTEN = 9, /* a trouble besides those of enum member_trouble */
    FLEET_PAUSES = 2,    /* observed, before a longer one counts */
    FLEET_MEMBERS_MAX = 16384
};

struct fleet_member {
    uint64_t serial;             /* its node number */
    uint64_t heard_us;           /* when it said something last */
    uint64_t since_us;           /* when its regime began; 0: not known */
    uint64_t sent_bytes;         /* since its start; if it has answered */
    uint64_t healer;             /* whose gene helped it last; 0: nobody's */
    uint64_t stamp;              /* of the last change */
    struct qres_address address; /* zeros: not known */
    uint32_t storm_s;            /* that its last storm took; 0: none */
    uint8_t regime;              /* or FLEET_UNKNOWN */
    uint8_t trouble;             /* enum member_trouble */
    uint8_t has_answered;        /* 1: it says all of this itself */
    uint8_t is_silent;
    /* Of a census. */
    uint8_t has_key;
    uint8_t turn;               /* of its last answer */
    uint8_t key[QRES_KEY_SIZE]; /* by which it is checked */
    uint64_t last_epoch;        /* of that */
    uint64_t question;          /* that it answered last, */
    uint64_t answered_us;       /* and when */
    uint64_t detailed_us;       /* when `detail` arrived; 0: never */
    struct census_detail detail;
    /* Of fleet_member_observe(). */
    uint64_t age_us;      /* of `heard_us` at the last call */
    uint64_t observed_us; /* `heard_us` at the last call */
    uint64_t pause_us;    /* the highest age that a message has ended */
    uint8_t pause_count;  /* up to FLEET_PAUSES */
    uint8_t is_overdue;   /* set by the host */
};

struct fleet_counts {
    uint32_t members;
    uint32_t regimes[FLEET_REGIMES + 1]; /* of those that are heard */
    uint32_t silent;
};

struct fleet_view {
    ARRAY(struct fleet_member) members; /* in the order of first contact */
    struct hash_table index;            /* by serial */
    uint64_t stamp;                     /* of the newest change */
    uint64_t begun_us;
    uint64_t silent_us;   /* without a word: whoever answers questions, */
    uint64_t patience_us; /* and who does not */
};

/*
 * Stamps begin with the time, so that those of an earlier run are lower. How
 * often a member speaks follows from the policy. `speed`: of the clock, as in
 * qres/link.h.
 */
void fleet_view_begin(struct fleet_view *view, uint64_t now_us,
                      const struct qres_swarm_policy *policy, uint32_t speed);
void fleet_view_free(struct fleet_view *view);

/* NULL: it is not known. Valid until the next one is met. */
struct fleet_member *fleet_view_find(const struct fleet_view *view,
                                     uint64_t serial);
/*
 * The same, and takes it in. Whoever was silent for the longest time gives way
 * where there are FLEET_MEMBERS_MAX. NULL: out of memory.
 */
struct fleet_member *fleet_view_meet(struct fleet_view *view, uint64_t serial);

/* It was heard then, which may be the past. */
void fleet_view_hear(struct fleet_view *view, struct fleet_member *member,
                     uint64_t heard_us);
/* Every few seconds: learns how long the member's pauses are. */
void fleet_member_observe(struct fleet_member *member, uint64_t now_us);
/* It has another regime, from now on. */
void fleet_view_regime(struct fleet_view *view, struct fleet_member *member,
                       uint8_t regime, uint64_t now_us);
/* It said how it is. */
void fleet_view_answer(struct fleet_view *view, struct fleet_member *member,
                       const struct census_answer *answer, uint64_t now_us);
/* Something else of it is new. */
void fleet_view_touch(struct fleet_view *view, struct fleet_member *member);
/*
 * Those that were not heard for a month are members no more. Times that are
 * still to come are those of a clock that was set back: they become `now_us`.
 */
void fleet_view_tidy(struct fleet_view *view, uint64_t now_us);
/* It is a member no more. */
void fleet_view_forget(struct fleet_view *view, uint64_t serial);

/*
 * Notes who has become silent, and counts.
 *
 *   is_asked  in  1: all were asked, and had time to answer. Else nobody knows
 *                 whether those are silent that were not heard
 */
void fleet_view_count(struct fleet_view *view, uint64_t now_us, int is_asked,
                      struct fleet_counts *counts);
/*
 * Members that changed after a stamp, in the order of their changes.
 *
 *   out  out  [most] the first ones
 *
 * Returns how many there are, which may be more than `most`.
 *
 * Cost: a look at all members, and sorting those that changed.
 */
uint32_t fleet_view_changed(const struct fleet_view *view, uint64_t stamp,
                            const struct fleet_member **out, uint32_t most);

/* ==== Fleet roll (fleet_view.c) =========================================== */

/*
 * Who is a member, over restarts: whoever died is missed then. A text with a
 * line for each: its serial, when it was heard last, in seconds since 1970, and
 * 1 if it answers questions, else 0.
 */

struct fleet_roll;

/* A copy, for whoever writes it while the node goes on. NULL: out of memory. */
struct fleet_roll *fleet_roll_take(const struct fleet_view *view);
void fleet_roll_free(struct fleet_roll *roll);

/* Returns 0, or QRES_E_IO or QRES_E_MEMORY with `fault`; the old file stays. */
QRES_MUST_CHECK int fleet_roll_write(const struct fleet_roll *roll,
                                     const char *path, struct fault *fault);
/* Takes in those of a file, as far as it can be read. */
void fleet_roll_read(struct fleet_view *view, const char *path);

#endif
