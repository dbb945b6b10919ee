/*
 * world.c: time goes on, window by window.
 *
 * Simulator. A datagram takes `links.delay_us` at least. So what happens
 * within a window of that length is known when it begins, and each worker
 * can take its hosts through it without looking at others.
 */
#include <stdlib.h>
#include <string.h>

#include "engine.h"

/* Below this many events in a window, a second thread costs more. */
#define EVENTS_WORTH 256

/* A larger outbox was for a burst: its memory is of use to others then. */
#define OUTBOX_KEPT 512

void shard_push(struct shard *shard, const struct sim_event *event) {
    struct sim_world *world = shard->world;
    uint32_t target = event->host % world->shard_count;
    struct outbox *out = &shard->out[world->parity][target];

    if (target == shard->number) {
        unsigned kind = event->sequence % (1u << EVENT_KIND_BITS);

        if ((kind == EVENT_SAMPLE ? sim_queue_append : sim_queue_push)(
                &shard->queue, event) != QRES_OK) {
            shard->result = QRES_E_MEMORY;
        }
        return;
    }
    if (ARRAY_PUSH(out, *event) != QRES_OK) {
        shard->result = QRES_E_MEMORY;
        return;
    }
    if (event->time_us < shard->soonest_us) {
        shard->soonest_us = event->time_us;
    }
}

void shard_tell(struct shard *shard, const struct host *host, uint64_t time_us,
                uint32_t notes) {
    struct sim_news *news = &shard->news[shard->news_count++ % SIM_NEWS_MAX];

    news->time_us = time_us;
    news->host = host->number;
    news->notes = notes;
}

/* Takes in what other shards sent in the window before. */
static void take_in(struct shard *shard) {
    struct sim_world *world = shard->world;

    for (uint32_t i = 0; i < world->shard_count; i++) {
        struct outbox *out =
            &world->shards[i].out[world->parity ^ 1][shard->number];

        for (size_t k = 0; k < out->count; k++) {
            if (sim_queue_push(&shard->queue, &out->items[k]) != QRES_OK) {
                shard->result = QRES_E_MEMORY;
            }
        }
        out->count = 0;
        if (out->capacity > OUTBOX_KEPT) {
            ARRAY_FREE(out);
        }
    }
}

static void run_shard(void *context, uint32_t number) {
    struct sim_world *world = context;
    struct shard *shard = &world->shards[number];
    const struct sim_event *next;
    struct sim_event event;

    shard->soonest_us = SIM_NEVER;
    take_in(shard);
    next = sim_queue_first(&shard->queue);
    while (next != NULL && shard->result == QRES_OK &&
           next->time_us < world->end_us) {
        sim_queue_pop(&shard->queue, &event);
        shard->events++;
        next = sim_queue_first(&shard->queue);
        if (next != NULL) {
            host_expect(shard, next);
        }
        host_meet(shard, &event);
        next = sim_queue_first(&shard->queue);
    }
}

static uint64_t soonest(const struct sim_world *world) {
    uint64_t time = SIM_NEVER;

    for (uint32_t i = 0; i < world->shard_count; i++) {
        const struct shard *shard = &world->shards[i];
        const struct sim_event *next = sim_queue_first(&shard->queue);

        if (shard->soonest_us < time) {
            time = shard->soonest_us;
        }
        if (next != NULL && next->time_us < time) {
            time = next->time_us;
        }
    }
    return time;
}

static int result_of(const struct sim_world *world) {
    for (uint32_t i = 0; i < world->shard_count; i++) {
        if (world->shards[i].result != QRES_OK) {
            return world->shards[i].result;
        }
    }
    return QRES_OK;
}

int sim_world_run(struct sim_world *world, uint64_t until_us) {
    uint64_t window_us = world->scenario->links.delay_us;
    uint64_t before = sim_world_events(world);
    uint64_t last = 0;
    uint64_t time = soonest(world);

    while (time < until_us && result_of(world) == QRES_OK) {
        uint64_t after;

        world->end_us = world->shard_count == 1 || until_us - time < window_us
                            ? until_us
                            : time + window_us;
        world->parity ^= 1;
        if (world->shard_count > 1 && last >= EVENTS_WORTH) {
            world->crew.run(world->crew.host, run_shard, world,
                            world->shard_count);
        } else {
            for (uint32_t i = 0; i < world->shard_count; i++) {
                run_shard(world, i);
            }
        }
        after = sim_world_events(world);
        last = after - before;
        before = after;
        time = soonest(world);
    }
    world->now_us = result_of(world) == QRES_OK ? until_us : time;
    return result_of(world);
}

static void cut_power(struct sim_world *world, const struct sim_deed *deed) {
    struct sim_place centre = sim_place_of(deed->shares[0], deed->shares[1]);
    int64_t radius = sim_place_of(deed->shares[2], 0).x;

    for (uint32_t i = 0; i < world->scenario->world.nodes; i++) {
        if (sim_place_distance2(centre, sim_layout_place(world->scenario, i)) <=
            radius * radius) {
            host_cut(&world->shards[i % world->shard_count], &world->hosts[i],
                     deed->time_us, deed->for_us);
        }
    }
}

void sim_world_act(struct sim_world *world, const struct sim_deed *deed) {
    QRES_ASSERT(world->now_us == deed->time_us);
    if (deed->kind == SIM_DEED_CUT) {
        cut_power(world, deed);
    } else if (deed->kind == SIM_DEED_SPLIT) {
        world->split_x = sim_place_of(deed->shares[0], 0).x;
    } else if (deed->kind == SIM_DEED_JOIN) {
        world->split_x = 0;
    }
}

struct sim_world *sim_world_open(const struct sim_scenario *scenario,
                                 const struct sim_program *program,
                                 const struct sim_crew *crew) {
    struct sim_world *world = calloc(1, sizeof *world);
    uint32_t nodes = scenario->world.nodes;

    if (world == NULL) {
        return NULL;
    }
    QRES_ASSERT(scenario->links.delay_us != 0);
    world->scenario = scenario;
    world->program = program;
    world->shard_count = 1;
    if (crew != NULL && crew->worker_count > 1) {
        world->crew = *crew;
        world->shard_count = crew->worker_count;
    }
    world->hosts = calloc(nodes, sizeof *world->hosts);
    world->hardships = calloc(nodes, sizeof *world->hardships);
    world->shards = calloc(world->shard_count, sizeof *world->shards);
    if (world->hosts == NULL || world->hardships == NULL ||
        world->shards == NULL) {
        sim_world_close(world);
        return NULL;
    }
    for (uint32_t i = 0; i < world->shard_count; i++) {
        world->shards[i].world = world;
        world->shards[i].number = i;
        world->shards[i].soonest_us = SIM_NEVER;
        world->shards[i].quotes.window_us = scenario->links.delay_us;
        world->shards[i].talk.window_us = scenario->links.delay_us;
    }
    for (uint32_t i = 0; i < nodes; i++) {
        world->hosts[i].number = i;
        host_open(&world->shards[i % world->shard_count], &world->hosts[i]);
    }
    return world;
}

/* Of datagrams that are still on their way. */
static void free_messages(const struct sim_event *events, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (events[i].sequence % (1u << EVENT_KIND_BITS) == EVENT_DATAGRAM) {
            free(events[i].of.message);
        }
    }
}

void sim_world_close(struct sim_world *world) {
    if (world == NULL) {
        return;
    }
    for (uint32_t i = 0; world->shards != NULL && i < world->shard_count; i++) {
        struct shard *shard = &world->shards[i];

        free_messages(shard->queue.heap.items, shard->queue.heap.count);
        sim_queue_close(&shard->queue);
        for (uint32_t k = 0; k < 2 * SIM_WORKERS_MAX; k++) {
            struct outbox *out = &shard->out[k % 2][k / 2];

            free_messages(out->items, out->count);
            ARRAY_FREE(out);
        }
    }
    for (uint32_t i = 0; world->hosts != NULL && world->hardships != NULL &&
                         i < world->scenario->world.nodes;
         i++) {
        free(world->hosts[i].disks);
        free(world->hardships[i].dropped);
    }
    free(world->shards);
    free(world->hardships);
    free(world->hosts);
    free(world);
}
