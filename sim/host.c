/*
 * host.c: what happens at a host, and what comes of it.
 *
 * Simulator.
 */
#include <stdlib.h>
#include <string.h>

#include "engine.h"

/* A program that wants so many ticks without a pause will never have one. */
#define AT_ONCE_US 10
#define HURRY_MAX  10000

/* Kinds of notes that a digest covers: new ones do not change old digests. */
#define TRACED ((1u << 9) - 1)

/* Streams of chance, by purpose. */
#define STREAM_NETWORK UINT64_C(0x100000000)
#define STREAM_FAULTS  UINT64_C(0x200000000)

static void push(struct shard *shard, struct host *host, enum event_kind kind,
                 uint64_t time_us) {
    struct sim_event event;

    event.time_us = time_us;
    event.host = host->number;
    event.source = host->number;
    event.sequence = host->sequence++ << EVENT_KIND_BITS | kind;
    event.of.life = host->life;
    shard_push(shard, &event);
}

void host_plan(struct shard *shard, struct host *host, enum event_kind kind,
               uint64_t time_us) {
    if (time_us < shard->world->scenario->world.time_us) {
        push(shard, host, kind, time_us);
    }
}

/* Only the soonest event counts; if it comes too soon, it is set anew. */
static void plan_timer(struct shard *shard, struct host *host) {
    if (host->timer_us < host->queued_us) {
        host->queued_us = host->timer_us;
        host_plan(shard, host, EVENT_TIMER, host->timer_us);
    }
}

static void set_timer(struct shard *shard, struct host *host, uint64_t time_us,
                      uint64_t clock_us) {
    if (clock_us == SIM_NEVER) {
        host->timer_us = SIM_NEVER;
    } else if (clock_us <= host->clock_us + time_us) {
        host->timer_us = time_us + 1; /* time must go on */
    } else {
        host->timer_us = clock_us - host->clock_us;
    }
    host->hurry = host->timer_us - time_us < AT_ONCE_US ? host->hurry + 1 : 0;
    if (host->hurry > HURRY_MAX) {
        shard->result = QRES_E_LIMIT;
        shard->stuck = host->number;
    }
    plan_timer(shard, host);
}

static void count_notes(struct shard *shard, struct host *host,
                        uint64_t time_us, uint32_t notes) {
    host->noted |= (uint16_t)notes;
    for (unsigned i = 0; i < SIM_NOTES; i++) {
        shard->tally.notes[i] += notes >> i & 1;
    }
    if ((notes & QRES_NOTE_BAN) != 0) {
        shard->tally.banned_us = time_us;
    }
    if ((notes & ~(uint32_t)(QRES_NOTE_STATE | QRES_NOTE_SPOKE)) != 0) {
        shard_tell(shard, host, time_us, notes);
    }
}

/*
 * The host hears these peers no more: the first bits are of those that it hears
 * when power comes again, the others of those that have a time. When the first
 * of these is over it hears them all; the node tells again whom to drop.
 */
static void drop(struct shard *shard, const struct host *host) {
    const struct qres_effects *effects = &shard->effects;
    struct hardship *own = hardship_of(shard, host);
    uint32_t nodes = shard->world->scenario->world.nodes;

    if (effects->drop_count != 0 && own->dropped == NULL) {
        own->dropped = calloc(nodes / 8 + 1, 2);
        own->again_us = SIM_NEVER;
        if (own->dropped == NULL) {
            shard->result = QRES_E_MEMORY;
            return;
        }
    }
    for (uint32_t i = 0; i < effects->drop_count; i++) {
        const struct qres_drop *dropped = &effects->drops[i];
        uint32_t peer = sim_address_host(&dropped->peer);
        uint32_t timed = dropped->until_us != 0 ? nodes / 8 + 1 : 0;

        if (peer < nodes) {
            own->dropped[timed + peer / 8] |= (uint8_t)(1u << peer % 8);
        }
        if (timed != 0 && dropped->until_us < own->again_us) {
            own->again_us = dropped->until_us;
        }
    }
}

static int is_dropped(const struct shard *shard, const struct host *host,
                      uint32_t peer, uint64_t time_us) {
    struct hardship *own = hardship_of(shard, host);
    uint32_t size = shard->world->scenario->world.nodes / 8 + 1;

    if (own->dropped == NULL) {
        return 0;
    }
    if (host->clock_us + time_us >= own->again_us) {
        own->again_us = SIM_NEVER;
        memset(own->dropped + size, 0, size);
    }
    return ((own->dropped[peer / 8] | own->dropped[size + peer / 8]) >>
                peer % 8 &
            1) != 0;
}

/* An event to the program, and its effects to the world. */
static void step(struct shard *shard, struct host *host, uint64_t time_us,
                 struct qres_node_event *event) {
    const struct sim_program *program = shard->world->program;
    struct qres_effects *effects = &shard->effects;

    event->now_us = host->clock_us + time_us;
    effects->notes = 0;
    effects->send_count = 0;
    effects->store_size = 0;
    effects->notice_count = 0;
    effects->drop_count = 0;
    effects->timer_us = SIM_NEVER;
    program->step(program->context, host->number, shard->number, event,
                  effects);
    shard->tally.steps++;
    trace(host, time_us << 8 | event->kind);
    trace(host, effects->notes & TRACED);
    drop(shard, host);
    if (effects->notes != 0) {
        count_notes(shard, host, time_us, effects->notes);
    }
    if (effects->store_size != 0 && disk_write(shard, host, time_us, effects)) {
        return; /* and nothing of this step was heard */
    }
    QRES_ASSERT(effects->send_count <= QRES_SENDS_MAX);
    for (uint32_t i = 0; i < effects->send_count; i++) {
        const struct qres_send *send = &effects->sends[i];
        const struct sim_datagram datagram = {&send->to, send->bytes,
                                              send->size};

        network_send(shard, host, time_us, &datagram);
    }
    if (host->power == SIM_POWER_ON) {
        set_timer(shard, host, time_us, effects->timer_us);
    }
}

uint64_t sim_world_time(const struct sim_world *world, uint32_t host,
                        uint64_t clock_us) {
    return clock_us - world->hosts[host].clock_us;
}

/* By how much a clock is wrong: the hosts with such are spread evenly. */
static uint64_t wrong_by(const struct sim_scenario *scenario, uint32_t host) {
    const struct sim_fault_part *faults = &scenario->faults;
    uint64_t index =
        (uint64_t)host * faults->wrong_clocks / scenario->world.nodes;
    int is_behind = faults->wrong_way == SIM_WRONG_BOTH
                        ? index % 2 == 0
                        : faults->wrong_way == SIM_WRONG_BEHIND;

    if (!sim_is_wrong(scenario, host)) {
        return 0;
    }
    return is_behind ? 0 - faults->wrong_by_us : faults->wrong_by_us;
}

/* The first draws of a host's life. */
struct birth {
    uint64_t clock_us;
    uint64_t start_us;
    int is_newcomer;
};

static struct birth draw_birth(const struct sim_scenario *scenario,
                               uint32_t host, struct qres_rng *draws) {
    const struct sim_join_part *join = &scenario->join;
    uint64_t period = scenario->swarm.period_us;
    uint64_t clock = (period >> 16) * (scenario->faults.clock >> 16);
    struct birth birth;

    qres_rng_init(draws, scenario->world.seed, STREAM_FAULTS | host);
    birth.clock_us = SIM_EPOCH_US - clock +
                     qres_rng_below(draws, 2 * clock + 1) +
                     wrong_by(scenario, host);
    birth.start_us = qres_rng_below(draws, period / 4 + 1);
    birth.is_newcomer = happens(qres_rng_u32(draws), join->share);
    if (birth.is_newcomer) {
        birth.start_us =
            join->from_us +
            qres_rng_below(draws, join->until_us - join->from_us + 1);
    }
    return birth;
}

int sim_is_wrong(const struct sim_scenario *scenario, uint32_t host) {
    uint64_t wrong = scenario->faults.wrong_clocks;
    uint64_t nodes = scenario->world.nodes;

    return host * wrong / nodes != (host + 1) * wrong / nodes;
}

int sim_is_newcomer(const struct sim_scenario *scenario, uint32_t host) {
    struct qres_rng draws;

    return draw_birth(scenario, host, &draws).is_newcomer;
}

void host_open(struct shard *shard, struct host *host) {
    const struct sim_scenario *scenario = shard->world->scenario;
    struct birth birth = draw_birth(scenario, host->number, &host->fault_draws);

    qres_rng_init(&host->network_draws, scenario->world.seed,
                  STREAM_NETWORK | host->number);
    host->clock_us = birth.clock_us;
    host->timer_us = SIM_NEVER;
    host->queued_us = SIM_NEVER;
    host->back_us = birth.start_us;
    host_plan(shard, host, EVENT_POWER, birth.start_us);
}

static void power_on(struct shard *shard, struct host *host, uint64_t time_us) {
    uint64_t interval = shard->world->scenario->sensors.interval_us;
    const struct disk *disk = disk_read(shard, host);
    struct hardship *own = hardship_of(shard, host);
    struct qres_node_event event = {0};

    host->power = SIM_POWER_ON;
    host->since_us = time_us;
    if (own->dropped != NULL) {
        free(own->dropped);
        own->dropped = NULL;
    }
    host->queued_us = SIM_NEVER;
    event.kind = QRES_EVENT_START;
    event.bytes = disk != NULL ? disk->bytes : NULL;
    event.size = disk != NULL ? disk->size : 0;
    shard_tell(shard, host, time_us, 0);
    if (shard->world->scenario->sensors.stream != SIM_STREAM_NONE) {
        host_plan(shard, host, EVENT_SAMPLE,
                  time_us + qres_rng_below(&host->fault_draws, interval));
    }
    power_begin(shard, host, time_us);
    step(shard, host, time_us, &event);
}

void host_cut(struct shard *shard, struct host *host, uint64_t time_us,
              uint64_t for_us) {
    uint64_t down = shard->world->scenario->faults.down_us;
    uint64_t away =
        for_us != 0 ? for_us : 1 + qres_rng_below(&host->fault_draws, down + 1);
    uint64_t back = away < SIM_NEVER - time_us ? time_us + away : SIM_NEVER;

    if (host->power == SIM_POWER_OFF && back <= host->back_us) {
        return; /* it has none for longer */
    }
    if (host->power != SIM_POWER_OFF) {
        shard->tally.crashes++;
        shard_tell(shard, host, time_us, 0);
    }
    host->power = SIM_POWER_OFF;
    host->life++;
    host->timer_us = SIM_NEVER;
    host->back_us = back;
    trace(host, time_us);
    host_plan(shard, host, EVENT_POWER, back);
}

void host_crash(struct shard *shard, struct host *host, uint64_t time_us) {
    host_cut(shard, host, time_us, 0);
}

static void hear(struct shard *shard, struct host *host,
                 const struct sim_event *event) {
    const struct sim_message *message = event->of.message;
    uint16_t size = message->size & (uint16_t)~MESSAGE_TALK;
    struct sim_world *world = shard->world;
    struct shard *sender = &world->shards[event->source % world->shard_count];
    struct qres_node_event heard = {0};

    if (host->power != SIM_POWER_ON) {
        shard->tally.ends[host->power == SIM_POWER_OFF ? SIM_END_DEAD
                                                       : SIM_END_SLEEPING]++;
        return;
    }
    if (is_dropped(shard, host, event->source, event->time_us)) {
        shard->tally.ends[SIM_END_DROPPED]++;
        return;
    }
    shard->tally.ends[SIM_END_ARRIVED]++;
    shard->tally.received_bytes += wire_size(shard, size);
    trace(host, event->sequence ^ event->source);
    if (size != message->size) {
        quotes_unpack(&sender->talk, message->bytes, shard->datagram, size,
                      NULL, event->time_us);
    } else {
        quotes_unpack(&sender->quotes, message->bytes, shard->datagram, size,
                      sender != shard ? &shard->quotes : NULL, event->time_us);
    }
    heard.kind = QRES_EVENT_DATAGRAM;
    sim_address(event->source, &heard.from);
    heard.bytes = shard->datagram;
    heard.size = size;
    heard.peer = shard->world->scenario->swarm.drops ? event->source + 1u : 0;
    step(shard, host, event->time_us, &heard);
}

static void measure(struct shard *shard, struct host *host, uint64_t time_us) {
    const struct sim_scenario *scenario = shard->world->scenario;
    struct qres_node_event event = {0};

    host_plan(shard, host, EVENT_SAMPLE,
              time_us + scenario->sensors.interval_us);
    if (host->power == SIM_POWER_ON) {
        event.kind = QRES_EVENT_SAMPLE;
        event.sample = sim_sensor_sample(scenario, host->number, time_us);
        shard->tally.samples++;
        step(shard, host, time_us, &event);
    }
}

static void ring(struct shard *shard, struct host *host, uint64_t time_us) {
    struct qres_node_event event = {0};

    if (time_us != host->queued_us || host->power != SIM_POWER_ON) {
        return; /* a sooner one took its place */
    }
    host->queued_us = SIM_NEVER;
    if (time_us < host->timer_us) {
        plan_timer(shard, host);
        return;
    }
    event.kind = QRES_EVENT_TICK;
    step(shard, host, time_us, &event);
}

static void finish_write(struct shard *shard, struct host *host,
                         uint64_t time_us) {
    const struct disk *disk = disk_at(shard, host, DISK_NOW);
    struct qres_node_event event = {0};

    disk_written(shard, host);
    event.kind = QRES_EVENT_STORED;
    event.bytes = disk->bytes;
    event.size = disk->size;
    step(shard, host, time_us, &event);
    disk_spare(shard, host);
}

/* Events that a host made for itself. */
static void meet_own(struct shard *shard, struct host *host,
                     enum event_kind kind, uint64_t time_us) {
    switch (kind) {
    case EVENT_POWER:
        power_on(shard, host, time_us);
        break;
    case EVENT_CRASH:
        host_crash(shard, host, time_us);
        break;
    case EVENT_SLEEP:
        power_sleep(shard, host, time_us);
        break;
    case EVENT_WAKE:
        host->power = SIM_POWER_ON;
        host->queued_us = SIM_NEVER;
        if (host->timer_us <= time_us) {
            host->timer_us = time_us;
        }
        plan_timer(shard, host);
        break;
    case EVENT_TIMER:
        ring(shard, host, time_us);
        break;
    case EVENT_SAMPLE:
        measure(shard, host, time_us);
        break;
    case EVENT_STORED:
        finish_write(shard, host, time_us);
        break;
    case EVENT_DATAGRAM:
    default:
        break;
    }
}

void host_expect(const struct shard *shard, const struct sim_event *event) {
    const struct sim_program *program = shard->world->program;
    const struct host *host = &shard->world->hosts[event->host];

    __builtin_prefetch(host);
    __builtin_prefetch(&host->trace);
    if (program->expect != NULL) {
        program->expect(program->context, event->host);
    }
}

void host_meet(struct shard *shard, const struct sim_event *event) {
    struct host *host = &shard->world->hosts[event->host];
    enum event_kind kind =
        (enum event_kind)(event->sequence % (1u << EVENT_KIND_BITS));

    if (kind == EVENT_DATAGRAM) {
        hear(shard, host, event);
        free(event->of.message);
    } else if (event->of.life == host->life) {
        meet_own(shard, host, kind, event->time_us);
    }
}
