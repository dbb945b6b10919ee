/*
 * engine.h: what the files of the world share.
 *
 * Simulator.
 */
#ifndef SIM_ENGINE_H
#define SIM_ENGINE_H

#include "queue.h"
#include "quotes.h"
#include "world.h"

/* Kinds of events, in the lowest bits of a sequence number. */
enum event_kind {
    EVENT_POWER, /* it comes */
    EVENT_CRASH,
    EVENT_SLEEP,
    EVENT_WAKE,
    EVENT_TIMER,
    EVENT_SAMPLE,
    EVENT_STORED,
    EVENT_DATAGRAM
};
#define EVENT_KIND_BITS 4

/* What a host's store holds: now, before the last write, and after it. */
struct disk {
    uint16_t size;
    uint8_t bytes[]; /* as many as the swarm's slots need */
};
enum { DISK_NOW, DISK_OLD, DISK_NEXT, DISKS };

struct host {
    struct qres_rng network_draws; /* decide what happens to its datagrams, */
    struct qres_rng fault_draws;   /* to itself */

    uint64_t sequence;  /* of the next event that it makes */
    uint64_t timer_us;  /* when the program wants a TICK */
    uint64_t queued_us; /* the soonest event of a timer in the queue */
    uint64_t since_us;  /* power came */
    uint64_t back_us;   /* without power: it comes */
    uint64_t clock_us;  /* its own clock at time 0 */
    uint64_t trace;     /* hash of all that happened to it */
    uint8_t *disks;     /* [DISKS], NULL until it writes */
    uint32_t number;
    uint32_t hurry; /* ticks in a row that were wanted at once */
    uint32_t life;  /* counts losses of power: older events are void */
    uint16_t noted; /* bits of enum qres_note that its program ever told */
    uint8_t power;  /* enum sim_power */
    uint8_t writes; /* 1: `disks[DISK_NEXT]` is being written */
    uint64_t sent_bytes;
};

/*
 * What few worlds need of a host. It lies apart, as memory that nobody writes
 * takes no room.
 */
struct hardship {
    uint64_t busy_us;  /* its sender works until then */
    uint64_t awake_us; /* of each cycle of sleep */
    uint8_t *dropped;  /* two bits for each host, NULL until one is dropped */
    uint64_t again_us; /* when the first of them is heard again, own clock */
};

ARRAY_STRUCT(outbox, struct sim_event);

/* Hosts that one worker moves on; hosts i with i mod count == its number. */
struct shard {
    struct sim_world *world;
    struct sim_queue queue;
    struct outbox out[2][SIM_WORKERS_MAX]; /* by parity of the window */
    uint64_t soonest_us;                   /* of what is in `out` */
    uint64_t events;
    struct sim_tally tally; /* of its hosts */
    uint64_t news_count;
    uint32_t number;
    uint32_t stuck; /* with QRES_E_LIMIT: the host whose program spins */
    int result;
    struct sim_news news[SIM_NEWS_MAX];
    struct quotes quotes;               /* slots and sums */
    struct quotes talk;                 /* datagrams that name all old slots */
    uint8_t datagram[SIM_DATAGRAM_MAX]; /* that a host hears */
    struct qres_effects effects;
};

struct sim_world {
    const struct sim_scenario *scenario;
    const struct sim_program *program;
    struct sim_crew crew;
    uint64_t now_us;
    uint64_t end_us; /* of the window under way */
    uint32_t parity;
    uint32_t shard_count;
    int32_t split_x; /* left of it others are heard than right of it; 0: no */
    struct host *hosts;
    struct hardship *hardships; /* [nodes] */
    struct shard *shards;
};

static inline struct hardship *hardship_of(const struct shard *shard,
                                           const struct host *host) {
    return &shard->world->hardships[host->number];
}

/* The size of a program's datagram with all headers. */
static inline uint32_t wire_size(const struct shard *shard, uint32_t size) {
    return size + SIM_WIRE_BYTES -
           (shard->world->program->is_sealed ? SIM_SEAL_BYTES : 0);
}

/* 1 with a chance of `share` in 2^32, by 32 random bits. */
static inline int happens(uint32_t bits, uint64_t share) {
    return bits < share;
}

static inline void trace(struct host *host, uint64_t value) {
    uint64_t sum = (host->trace ^ value) * UINT64_C(0x9e3779b97f4a7c15);

    host->trace = sum ^ sum >> 29;
}

/* Puts an event where its host will find it; a failure is kept. */
void shard_push(struct shard *shard, const struct sim_event *event);
void shard_tell(struct shard *shard, const struct host *host, uint64_t time_us,
                uint32_t notes);

/* An event that a host makes for itself. */
void host_plan(struct shard *shard, struct host *host, enum event_kind kind,
               uint64_t time_us);
void host_open(struct shard *shard, struct host *host);
/* This event is the next one: brings its host nearer to the processor. */
void host_expect(const struct shard *shard, const struct sim_event *event);
/* One event, whose message is given back. */
void host_meet(struct shard *shard, const struct sim_event *event);
/* Power went at this time; it comes back, or not. */
void host_crash(struct shard *shard, struct host *host, uint64_t time_us);
/* The same, for so long or, with 0, as chance will. It may have none. */
void host_cut(struct shard *shard, struct host *host, uint64_t time_us,
              uint64_t for_us);

/* Begins and ends the sleep and the next crash of a host that has power. */
void power_begin(struct shard *shard, struct host *host, uint64_t time_us);
void power_sleep(struct shard *shard, struct host *host, uint64_t time_us);

struct disk *disk_at(const struct shard *shard, const struct host *host,
                     unsigned which);
/* The program wants these bytes stored. Returns 1 if power is lost in it. */
int disk_write(struct shard *shard, struct host *host, uint64_t time_us,
               const struct qres_effects *effects);
void disk_written(const struct shard *shard, struct host *host);
/* Gives its memory back if nobody will read it. */
void disk_spare(const struct shard *shard, struct host *host);
/* What is found there when power comes: NULL if nothing. */
const struct disk *disk_read(struct shard *shard, struct host *host);

/* A datagram leaves a host. */
void network_send(struct shard *shard, struct host *host, uint64_t time_us,
                  const struct sim_datagram *send);

#endif
