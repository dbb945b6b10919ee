/*
 * world_report.c: what can be seen of a world from outside.
 *
 * Simulator.
 */
#include <string.h>

#include "engine.h"

uint64_t sim_world_now(const struct sim_world *world) {
    return world->now_us;
}

uint32_t sim_world_stuck(const struct sim_world *world) {
    uint32_t i = 0;

    while (i + 1 < world->shard_count &&
           world->shards[i].result != QRES_E_LIMIT) {
        i++;
    }
    return world->shards[i].stuck;
}

uint64_t sim_world_events(const struct sim_world *world) {
    uint64_t sum = 0;

    for (uint32_t i = 0; i < world->shard_count; i++) {
        sum += world->shards[i].events;
    }
    return sum;
}

enum sim_power sim_world_power(const struct sim_world *world, uint32_t host) {
    return (enum sim_power)world->hosts[host].power;
}

uint64_t sim_world_since(const struct sim_world *world, uint32_t host) {
    return world->hosts[host].since_us;
}

uint64_t sim_world_sent(const struct sim_world *world, uint32_t host) {
    return world->hosts[host].sent_bytes;
}

int sim_world_noted(const struct sim_world *world, uint32_t host,
                    enum qres_note note) {
    return (world->hosts[host].noted & note) != 0;
}

static void add(struct sim_tally *sum, const struct sim_tally *tally) {
    sum->sent += tally->sent;
    sum->sent_bytes += tally->sent_bytes;
    sum->received_bytes += tally->received_bytes;
    sum->copies += tally->copies;
    sum->steps += tally->steps;
    sum->samples += tally->samples;
    sum->crashes += tally->crashes;
    sum->writes += tally->writes;
    for (unsigned i = 0; i < SIM_END_COUNT; i++) {
        sum->ends[i] += tally->ends[i];
    }
    for (unsigned i = 0; i < SIM_NOTES; i++) {
        sum->notes[i] += tally->notes[i];
    }
    if (tally->banned_us > sum->banned_us) {
        sum->banned_us = tally->banned_us;
    }
}

void sim_world_total(const struct sim_world *world, struct sim_tally *total) {
    memset(total, 0, sizeof *total);
    for (uint32_t i = 0; i < world->shard_count; i++) {
        add(total, &world->shards[i].tally);
    }
}

static uint64_t count_datagrams(const struct sim_event *events, size_t count) {
    uint64_t sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += events[i].sequence % (1u << EVENT_KIND_BITS) == EVENT_DATAGRAM;
    }
    return sum;
}

uint64_t sim_world_in_flight(const struct sim_world *world) {
    uint64_t sum = 0;

    for (uint32_t i = 0; i < world->shard_count; i++) {
        const struct shard *shard = &world->shards[i];

        sum +=
            count_datagrams(shard->queue.heap.items, shard->queue.heap.count);
        for (uint32_t k = 0; k < 2 * world->shard_count; k++) {
            const struct outbox *out = &shard->out[k % 2][k / 2];

            sum += count_datagrams(out->items, out->count);
        }
    }
    return sum;
}

static int is_older(const struct sim_news *a, const struct sim_news *b) {
    return a->time_us != b->time_us ? a->time_us < b->time_us
                                    : a->host < b->host;
}

/* Each shard has its last ones in order; the newest of all are kept. */
uint32_t sim_world_news(const struct sim_world *world,
                        struct sim_news news[SIM_NEWS_MAX]) {
    uint64_t taken[SIM_WORKERS_MAX] = {0};
    uint32_t count = 0;

    while (count < SIM_NEWS_MAX) {
        const struct sim_news *newest = NULL;
        uint32_t from = 0;

        for (uint32_t i = 0; i < world->shard_count; i++) {
            const struct shard *shard = &world->shards[i];
            const struct sim_news *next;

            if (taken[i] == shard->news_count || taken[i] == SIM_NEWS_MAX) {
                continue;
            }
            next =
                &shard->news[(shard->news_count - 1 - taken[i]) % SIM_NEWS_MAX];
            if (newest == NULL || !is_older(next, newest)) {
                newest = next;
                from = i;
            }
        }
        if (newest == NULL) {
            break;
        }
        taken[from]++;
        news[SIM_NEWS_MAX - ++count] = *newest;
    }
    memmove(news, news + SIM_NEWS_MAX - count, count * sizeof *news);
    return count;
}

void sim_world_digest(const struct sim_world *world,
                      uint8_t digest[QRES_BLAKE3_SIZE]) {
    struct qres_blake3 hash;
    uint8_t bytes[8];

    qres_blake3_init(&hash);
    for (uint32_t i = 0; i < world->scenario->world.nodes; i++) {
        qres_store64(bytes, world->hosts[i].trace);
        qres_blake3_push(&hash, bytes, sizeof bytes);
    }
    qres_blake3_pull(&hash, 0, digest, QRES_BLAKE3_SIZE);
}
