/*
 * network.c: what becomes of a datagram between two hosts.
 *
 * Simulator.
 */
#include <stdlib.h>
#include <string.h>

#include "engine.h"
#include "wire.h"

#define BACKLOG_US UINT64_C(1000000) /* what a sender keeps for later */
#define LIST_HEAD  8 /* before its names: spec/protocol.md 7.3 */
#define HELD_BACK  8 /* times the usual way, if reordered */

void sim_address(uint32_t host, struct qres_address *address) {
    memset(address, 0, sizeof *address);
    address->bytes[0] = 0xfd; /* fd00::host, port 7387 */
    address->bytes[12] = (uint8_t)(host >> 24);
    address->bytes[13] = (uint8_t)(host >> 16);
    address->bytes[14] = (uint8_t)(host >> 8);
    address->bytes[15] = (uint8_t)host;
    address->bytes[16] = 7387 >> 8;
    address->bytes[17] = 7387 & 0xff;
}

uint32_t sim_address_host(const struct qres_address *address) {
    const uint8_t *at = address->bytes + 12;
    uint32_t host = (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 |
                    (uint32_t)at[2] << 8 | at[3];
    struct qres_address same;

    sim_address(host, &same);
    return memcmp(&same, address, sizeof same) == 0 ? host : UINT32_MAX;
}

/* Time until a sender is free again; its own datagram's way begins there. */
static uint64_t queue_up(struct hardship *own, uint64_t time_us, uint32_t rate,
                         uint32_t size) {
    if (rate == 0) {
        return 0;
    }
    if (own->busy_us < time_us) {
        own->busy_us = time_us;
    }
    if (own->busy_us - time_us > BACKLOG_US) {
        return SIM_NEVER;
    }
    own->busy_us += UINT64_C(1000000) * size / rate;
    return own->busy_us - time_us;
}

/*
 * Notes the sums of the DIGEST and the LISTs that a datagram begins with.
 * Returns 1 if an OLD follows them and ends it: many hosts say such a datagram
 * at the same time, to the byte.
 */
static int note_sums(struct shard *shard, const struct sim_datagram *send,
                     uint64_t now_us) {
    const struct qres_swarm_policy policy = {
        .ripening = (uint16_t)shard->world->scenario->swarm.ripening};

    for (size_t at = WIRE_HEAD; at < send->size;) {
        unsigned type = send->bytes[at];
        size_t head = type == WIRE_DIGEST ? 1 : LIST_HEAD;
        size_t size =
            type == WIRE_DIGEST || type == WIRE_LIST || type == WIRE_OLD
                ? wire_frame(&policy, send->bytes, send->size, at)
                : 0;

        if (size < head || type == WIRE_OLD) {
            return at + size == send->size;
        }
        quotes_note_sums(&shard->quotes, send->bytes + at + head,
                         (size - head) / QUOTE_SUM_SIZE, now_us);
        at += size;
    }
    return 0;
}

/* NULL if there is no memory. */
static struct sim_message *write_message(struct shard *shard,
                                         const struct sim_datagram *send,
                                         uint64_t now_us, uint64_t until_us) {
    uint8_t packed[QUOTES_BOUND(SIM_DATAGRAM_MAX)];
    int is_talk =
        !shard->world->program->is_sealed && note_sums(shard, send, now_us);
    struct sim_message *message;
    size_t size;

    if (is_talk) {
        quotes_note_all(&shard->talk, send->bytes + WIRE_HEAD,
                        send->size - WIRE_HEAD, now_us);
    }
    size = quotes_pack(is_talk ? &shard->talk : &shard->quotes, send->bytes,
                       send->size, until_us, packed);
    message = malloc(sizeof *message + size);
    if (message != NULL) {
        memcpy(message->bytes, packed, size);
        message->size = (uint16_t)(send->size | (is_talk ? MESSAGE_TALK : 0));
    }
    return message;
}

/* A datagram goes, after `wait_us`. */
static void carry(struct shard *shard, struct host *host, uint64_t time_us,
                  uint64_t wait_us, const struct sim_datagram *send) {
    const struct sim_link_part *links = &shard->world->scenario->links;
    struct sim_message *message;
    struct sim_event event;
    uint64_t way = links->delay_us +
                   qres_rng_below(&host->network_draws, links->jitter_us + 1);

    if (links->reorder != 0 &&
        happens(qres_rng_u32(&host->network_draws), links->reorder)) {
        way *= HELD_BACK;
    }
    way += wait_us;
    message = write_message(shard, send, time_us, time_us + way);
    if (message == NULL) {
        shard->result = QRES_E_MEMORY;
        return;
    }
    event.time_us = time_us + way;
    event.host = sim_address_host(send->to);
    event.source = host->number;
    event.sequence = host->sequence++ << EVENT_KIND_BITS | EVENT_DATAGRAM;
    event.of.message = message;
    shard_push(shard, &event);
}

/* Whether a deed has put them apart. */
static int is_split(const struct sim_world *world, uint32_t from, uint32_t to) {
    return world->split_x != 0 &&
           (sim_layout_place(world->scenario, from).x < world->split_x) !=
               (sim_layout_place(world->scenario, to).x < world->split_x);
}

static enum sim_end find_end(struct shard *shard, struct host *host,
                             uint64_t time_us,
                             const struct sim_datagram *send) {
    const struct sim_scenario *scenario = shard->world->scenario;
    uint32_t to = sim_address_host(send->to);

    if (to >= scenario->world.nodes || to == host->number ||
        !sim_layout_reaches(scenario, host->number, to)) {
        return SIM_END_FAR;
    }
    if (scenario->faults.partitions > 1 && faults_strike(scenario, time_us) &&
        sim_layout_side(scenario, host->number) !=
            sim_layout_side(scenario, to)) {
        return SIM_END_PARTED;
    }
    if (is_split(shard->world, host->number, to)) {
        return SIM_END_PARTED;
    }
    if (wire_size(shard, send->size) >
        (uint64_t)scenario->links.mtu + SIM_WIRE_BYTES) {
        return SIM_END_LARGE;
    }
    return happens(qres_rng_u32(&host->network_draws), scenario->links.loss)
               ? SIM_END_LOST
               : SIM_END_ARRIVED;
}

static uint64_t digest_bytes(const uint8_t *bytes, size_t size) {
    uint64_t sum = size;
    size_t at = 0;

    for (; at + 8 <= size; at += 8) {
        sum = (sum ^ qres_load64(bytes + at)) * UINT64_C(0x9e3779b97f4a7c15);
        sum ^= sum >> 32;
    }
    for (; at < size; at++) {
        sum = (sum ^ bytes[at]) * UINT64_C(0x100000001b3);
    }
    return sum;
}

void network_send(struct shard *shard, struct host *host, uint64_t time_us,
                  const struct sim_datagram *send) {
    const struct sim_link_part *links = &shard->world->scenario->links;
    uint32_t size = wire_size(shard, send->size);
    uint64_t wait =
        queue_up(hardship_of(shard, host), time_us, links->rate, size);
    enum sim_end end;

    shard->tally.sent++;
    trace(host, digest_bytes(send->bytes, send->size));
    if (wait == SIM_NEVER) {
        shard->tally.ends[SIM_END_JAMMED]++;
        return;
    }
    shard->tally.sent_bytes += size;
    host->sent_bytes += size;
    end = find_end(shard, host, time_us, send);
    if (end != SIM_END_ARRIVED) {
        shard->tally.ends[end]++;
        return;
    }
    carry(shard, host, time_us, wait, send);
    if (links->duplicate != 0 &&
        happens(qres_rng_u32(&host->network_draws), links->duplicate)) {
        shard->tally.copies++;
        carry(shard, host, time_us, wait, send);
    }
}

void sim_world_send(struct sim_world *world, uint32_t host, uint64_t time_us,
                    const struct sim_datagram *datagram) {
    QRES_ASSERT(datagram->size <= SIM_DATAGRAM_MAX);
    network_send(&world->shards[host % world->shard_count], &world->hosts[host],
                 time_us, datagram);
}
