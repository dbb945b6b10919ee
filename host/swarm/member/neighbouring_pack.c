/*
 * neighbouring_pack.c: what a member knows of its neighbours, as bytes.
 *
 * Module: swarm/member. Spec: spec/store.md 7.
 */
#include <string.h>

#include "swarm_member_private.h"

enum {
    VERSION = 1,
    HEAD = 24,
    PLACE = 9,  /* bytes: author, and whether it is missing */
    TOLD = 13,  /* state, off, since */
    PEER = 8,   /* usual, off */
    WATCH = 20, /* what stands behind the peers */
    SENSOR = QRES_WATCH_PEERS * PEER + WATCH + 27,
    GENERATIONS = 2
};

_Static_assert(HEAD + PLACE * QRES_NEIGHBOURS_MAX +
                       (TOLD + GENERATIONS * SENSOR) * COLUMNS_MOST <=
                   NEIGHBOURS_PACKED_MAX,
               "a full neighbourhood has room");

/* One function reads and writes, so that both have the same order. */
struct cursor {
    uint8_t *at;
    bool is_reading;
};

static uint64_t load(const void *field, size_t size) {
    return size == 1   ? *(const uint8_t *)field
           : size == 2 ? *(const uint16_t *)field
           : size == 4 ? *(const uint32_t *)field
                       : *(const uint64_t *)field;
}

static void store(void *field, size_t size, uint64_t value) {
    if (size == 1) {
        *(uint8_t *)field = (uint8_t)value;
    } else if (size == 2) {
        *(uint16_t *)field = (uint16_t)value;
    } else if (size == 4) {
        *(uint32_t *)field = (uint32_t)value;
    } else {
        *(uint64_t *)field = value;
    }
}

static void pass(struct cursor *cursor, void *field, size_t size) {
    uint64_t value = cursor->is_reading ? 0 : load(field, size);

    for (size_t i = 0; i < size; i++) {
        if (cursor->is_reading) {
            value |= (uint64_t)cursor->at[i] << 8 * i;
        } else {
            cursor->at[i] = (uint8_t)(value >> 8 * i);
        }
    }
    if (cursor->is_reading) {
        store(field, size, value);
    }
    cursor->at += size;
}

#define PASS(field) pass(cursor, &(field), sizeof(field))

static void pass_sensor(struct cursor *cursor, struct qres_sensor *sensor) {
    struct qres_watch *watch = &sensor->watch;

    for (unsigned i = 0; i < QRES_WATCH_PEERS; i++) {
        PASS(watch->peers[i].usual);
        PASS(watch->peers[i].off);
    }
    PASS(watch->error);
    PASS(watch->bound);
    PASS(watch->sway);
    PASS(watch->slow);
    PASS(watch->rough);
    PASS(watch->hours);
    PASS(watch->suspect);
    PASS(sensor->value);
    PASS(sensor->expected);
    PASS(sensor->bound);
    PASS(sensor->low);
    PASS(sensor->high);
    PASS(sensor->same);
    PASS(sensor->longest);
    PASS(sensor->silent);
    PASS(sensor->state);
}

static size_t count_of(const struct neighbours *neighbours) {
    return (size_t)neighbours->policy.fleet * neighbours->file->column_count;
}

static size_t size_of(const struct neighbours *neighbours) {
    return HEAD + (size_t)PLACE * neighbours->policy.fleet +
           (TOLD + (size_t)GENERATIONS * SENSOR) * count_of(neighbours);
}

static void pass_all(struct cursor *cursor, struct neighbours *neighbours) {
    struct qres_neighbourhood *hood = neighbours->hood;
    struct qres_sensor *sensors = (struct qres_sensor *)(hood + 1);

    PASS(hood->settled);
    PASS(hood->seen);
    for (unsigned i = 0; i < neighbours->policy.fleet; i++) {
        uint8_t is_gone = neighbours->is_gone[i];

        PASS(neighbours->authors[i]);
        PASS(is_gone);
        neighbours->is_gone[i] = is_gone != 0;
    }
    for (size_t i = 0; i < count_of(neighbours); i++) {
        PASS(neighbours->told[i].state);
        PASS(neighbours->told[i].off);
        PASS(neighbours->told[i].since_s);
    }
    for (size_t i = 0; i < GENERATIONS * count_of(neighbours); i++) {
        pass_sensor(cursor, &sensors[i]);
    }
}

size_t neighbours_pack(struct neighbours *neighbours, uint8_t *out) {
    struct cursor cursor = {out + 8, false};

    memset(out, 0, 8);
    out[0] = VERSION;
    out[1] = (uint8_t)neighbours->policy.fleet;
    out[2] = neighbours->file->column_count;
    pass_all(&cursor, neighbours);
    QRES_ASSERT((size_t)(cursor.at - out) == size_of(neighbours));
    return size_of(neighbours);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): a cursor also writes */
int neighbours_unpack(struct neighbours *neighbours, uint8_t *in, size_t size) {
    struct cursor cursor = {in + 8, true};

    if (size != size_of(neighbours) || in[0] != VERSION ||
        in[1] != neighbours->policy.fleet ||
        in[2] != neighbours->file->column_count) {
        return QRES_E_DATA;
    }
    pass_all(&cursor, neighbours);
    return QRES_OK;
}
