/*
 * world.h: hosts with programs on them, lossy links between, a virtual clock.
 *
 * Simulator. Spec: docs/guides/simulate.md.
 *
 * A run is a function of its scenario alone. Events of a host happen in the
 * order (time, sender, sequence number); what chance decides comes from a
 * counter of the host it befalls; hosts touch each other by datagrams only,
 * which take `links.delay_us` or longer. So any number of threads gives the
 * same run.
 */
#ifndef SIM_WORLD_H
#define SIM_WORLD_H

#include "crew.h"
#include "qres/swarm.h"
#include "scenario.h"

#define SIM_EPOCH_US UINT64_C(1700000000000000) /* world time 0 */

/* What runs on the hosts: the shipped node, or a small one in tests. */
struct sim_program {
    /*
     * An event at a host. START means that power came: whatever it knew is
     * gone but the bytes of the event. `worker` is the calling thread's.
     */
    void (*step)(void *context, uint32_t host, uint32_t worker,
                 const struct qres_node_event *event,
                 struct qres_effects *effects);
    void *context;
    /* The next event is at this host: its memory will be wanted. Or NULL. */
    void (*expect)(void *context, uint32_t host);
    int is_sealed; /* its datagrams include the link's header and tag */
};

/* Where a datagram can end. */
enum sim_end {
    SIM_END_ARRIVED,
    SIM_END_LOST,     /* on the way */
    SIM_END_FAR,      /* out of reach, or nobody's address */
    SIM_END_PARTED,   /* on the other side of a partition */
    SIM_END_LARGE,    /* above the MTU */
    SIM_END_JAMMED,   /* more than the link's rate */
    SIM_END_SLEEPING, /* its receiver was */
    SIM_END_DEAD,     /* its receiver had no power */
    SIM_END_DROPPED,  /* its receiver had dropped the sender */
    SIM_END_COUNT
};

#define SIM_NOTES      11 /* bits of enum qres_note */
#define SIM_WIRE_BYTES 52 /* IP, UDP and AEAD around each datagram */
#define SIM_SEAL_BYTES 24 /* the AEAD part of that */

#define SIM_DATAGRAM_MAX (QRES_DATAGRAM_MAX + SIM_SEAL_BYTES)

struct sim_datagram {
    const struct qres_address *to;
    const uint8_t *bytes;
    uint16_t size;
};

/* What hosts did; all sums. */
struct sim_tally {
    uint64_t sent; /* datagrams */
    uint64_t sent_bytes;
    uint64_t received_bytes;
    uint64_t copies; /* that links made of datagrams */
    uint64_t ends[SIM_END_COUNT];
    uint64_t steps;
    uint64_t samples;
    uint64_t crashes;
    uint64_t writes;
    uint64_t notes[SIM_NOTES];
    uint64_t banned_us; /* when a host had proof against a liar last */
};

enum sim_power { SIM_POWER_OFF, SIM_POWER_ASLEEP, SIM_POWER_ON };

/* For people: what happened where. */
struct sim_news {
    uint64_t time_us;
    uint32_t host;
    uint32_t notes; /* enum qres_note; 0: its power went or came */
};
#define SIM_NEWS_MAX 64

struct sim_world;

/* NULL if there is no memory. `scenario` and `program` must live on. */
struct sim_world *sim_world_open(const struct sim_scenario *scenario,
                                 const struct sim_program *program,
                                 const struct sim_crew *crew);
void sim_world_close(struct sim_world *world);

/*
 * All events before this time. Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT if a
 * program wants one tick after the other without time going on.
 */
QRES_MUST_CHECK int sim_world_run(struct sim_world *world, uint64_t until_us);

/*
 * Between two runs of the world: a deed of the kind CUT, SPLIT or JOIN is done,
 * others are not the world's.
 */
void sim_world_act(struct sim_world *world, const struct sim_deed *deed);

/* Converts a reading of a host's clock to the time of the world. */
uint64_t sim_world_time(const struct sim_world *world, uint32_t host,
                        uint64_t clock_us);
/* Sends during the host's step, without the limits of struct qres_effects. */
void sim_world_send(struct sim_world *world, uint32_t host, uint64_t time_us,
                    const struct sim_datagram *datagram);
/* 1 if faults happen at this time. */
int faults_strike(const struct sim_scenario *scenario, uint64_t time_us);

/* The host that QRES_E_LIMIT was about. */
uint32_t sim_world_stuck(const struct sim_world *world);
uint64_t sim_world_now(const struct sim_world *world);
uint64_t sim_world_events(const struct sim_world *world);
uint64_t sim_world_in_flight(const struct sim_world *world);
enum sim_power sim_world_power(const struct sim_world *world, uint32_t host);
/* When its power came last. */
uint64_t sim_world_since(const struct sim_world *world, uint32_t host);
/* Bytes that a host sent. */
uint64_t sim_world_sent(const struct sim_world *world, uint32_t host);
/* Whether its program ever noted this. */
int sim_world_noted(const struct sim_world *world, uint32_t host,
                    enum qres_note note);
/* What all of them did. */
void sim_world_total(const struct sim_world *world, struct sim_tally *total);
/* The last news, oldest first; returns how many. */
uint32_t sim_world_news(const struct sim_world *world,
                        struct sim_news news[SIM_NEWS_MAX]);

/*
 * Hash of all that happened, to every host in its order: equal digests, equal
 * runs.
 */
void sim_world_digest(const struct sim_world *world,
                      uint8_t digest[QRES_BLAKE3_SIZE]);

/* ---- addresses, places -------------------------------------------------- */

void sim_address(uint32_t host, struct qres_address *address);
/* UINT32_MAX if it is no host's. */
uint32_t sim_address_host(const struct qres_address *address);

/* In a square of 65,536 x 65,536. */
struct sim_place {
    int32_t x;
    int32_t y;
};
static inline int64_t sim_place_distance2(struct sim_place a,
                                          struct sim_place b) {
    int64_t x = a.x - b.x;
    int64_t y = a.y - b.y;

    return x * x + y * y;
}
/* Shares of the square's side, as a deed has them. */
struct sim_place sim_place_of(uint32_t x, uint32_t y);
struct sim_place sim_layout_place(const struct sim_scenario *scenario,
                                  uint32_t host);
int sim_layout_reaches(const struct sim_scenario *scenario, uint32_t from,
                       uint32_t to);
/* Whether its power comes later than that of the founders. */
int sim_is_newcomer(const struct sim_scenario *scenario, uint32_t host);
/* Whether its clock is one of the wrong ones. */
int sim_is_wrong(const struct sim_scenario *scenario, uint32_t host);
/*
 * Hosts that a host is told of before its power comes first, founders if it
 * can reach all; returns how many, `max` at most.
 */
uint32_t sim_layout_contacts(const struct sim_scenario *scenario, uint32_t host,
                             uint32_t *contacts, uint32_t max);
/* The side of a partition that a host is on. */
uint32_t sim_layout_side(const struct sim_scenario *scenario, uint32_t host);

/* ---- the sensor's world ------------------------------------------------- */

/* Where the zone is; returns its radius, 0: nowhere. */
int32_t sim_zone_place(const struct sim_scenario *scenario, uint64_t time_us,
                       struct sim_place *place);
/* Whether the zone covers a host. */
int sim_zone_covers(const struct sim_scenario *scenario, uint32_t host,
                    uint64_t time_us);
/* Samples of the pattern that it adds. */
uint32_t sim_zone_season(const struct sim_scenario *scenario);
/* Hosts of one kind measure the same quantity. */
uint32_t sim_sensor_kind(const struct sim_scenario *scenario, uint32_t host);
/* What the sensor of a host measures. */
int64_t sim_sensor_sample(const struct sim_scenario *scenario, uint32_t host,
                          uint64_t time_us);

#endif
