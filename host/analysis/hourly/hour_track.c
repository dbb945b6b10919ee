/*
 * hour_track.c: the hourly summaries of one series, packed in memory.
 *
 * Module: analysis/hourly. An hour is nine numbers, most of which are often 0.
 * A mask of the others precedes them, and all are varints.
 */
#include "analysis_hourly.h"

#include "qres/bits.h"

#define TRACK_NUMBER_COUNT 9

static uint8_t *pack_number(uint8_t *out, uint64_t number) {
    for (; number >= 128; number >>= 7) {
        *out++ = (uint8_t)(number | 128);
    }
    *out = (uint8_t)number;
    return out + 1;
}

/* Needs no bounds, because the bytes never leave this process. */
static uint64_t unpack_number(const uint8_t **at) {
    uint64_t number = 0;

    for (unsigned shift = 0;; shift += 7) {
        number |= (uint64_t)(**at & 127) << shift;
        if (*(*at)++ < 128) {
            return number;
        }
    }
}

/* The sum if all readings were the last one, modulo 2^64. */
static int64_t estimate_sum(const struct sensor_hour *hour) {
    return qres_int64((uint64_t)hour->last * hour->count);
}

static uint8_t *pack_hour(const struct hour_track *track, uint8_t *out) {
    const struct sensor_hour *own = &track->open.hour;
    const uint64_t numbers[TRACK_NUMBER_COUNT] = {
        qres_zigzag(qres_sub64_wrap(own->last, track->packed_last)),
        track->open.decimals,
        own->first_s,
        qres_zigzag(track->hour - track->packed_hour - 1),
        own->count - 1,
        own->last_s - own->first_s,
        qres_zigzag(qres_sub64_wrap(own->sum, estimate_sum(own))),
        own->changes ? (uint64_t)own->change_s + 1 : 0,
        own->last_s - own->same_s};
    unsigned mask = 0;

    for (unsigned i = 0; i < TRACK_NUMBER_COUNT; i++) {
        mask |= (unsigned)(numbers[i] != 0) << i;
    }
    out = pack_number(out, mask);
    for (unsigned i = 0; mask >> i != 0; i++) {
        out = numbers[i] != 0 ? pack_number(out, numbers[i]) : out;
    }
    return out;
}

int hour_track_turn(struct hour_track *track, int64_t hour,
                    struct track_budget *budget) {
    if (track->open.hour.count != 0) {
        int64_t last_s = track->hour * HOUR_SECONDS + track->open.hour.last_s;
        uint8_t bytes[(TRACK_NUMBER_COUNT + 1) * QRES_VARINT_MAX];
        size_t size = (size_t)(pack_hour(track, bytes) - bytes);
        size_t capacity = track->bytes.capacity;

        if (budget->size <= budget->size_max) {
            RETURN_IF_ERROR(qres_buffer_put(&track->bytes, bytes, size));
        }
        budget->size += track->bytes.capacity - capacity;
        budget->last_s = last_s > budget->last_s ? last_s : budget->last_s;
        track->size += (uint32_t)size;
        track->hour_count++;
        track->packed_hour = track->hour;
        track->packed_last = track->open.hour.last;
    }
    /* The next hour starts with the same decimals, unless they may not fit. */
    if (track->open.hour.count == 0 ||
        qres_abs64(track->packed_last) > INT32_MAX) {
        track->open.decimals = 0;
    }
    track->open.hour = (struct sensor_hour){0};
    track->hour = hour;
    return QRES_OK;
}

/* sensor_put() compares a constant hour only with those that came before it. */
static void compare_constant_hours(struct sensor *sensor) {
    const struct sensor_hour *previous = NULL;

    for (size_t i = 0; i < sensor->hours.count; i++) {
        struct sensor_hour *own = &sensor->hours.items[i];

        if (own->count != 0 && own->same_s == own->first_s) {
            own->changes = previous != NULL && previous->last != own->last;
            own->change_s = own->first_s;
        }
        previous = own->count != 0 ? own : previous;
    }
}

int hour_track_unpack(const struct hour_track *track,
                      const struct sensor_clock *clock, struct sensor *sensor) {
    const uint8_t *at = track->bytes.data;
    struct sensor_hour own = {0};
    int64_t hour = 0;
    bool is_ordered = true;

    while (at != NULL && at != track->bytes.data + track->bytes.size) {
        uint64_t numbers[TRACK_NUMBER_COUNT] = {0};
        uint64_t mask = unpack_number(&at);

        for (unsigned i = 0; mask >> i != 0; i++) {
            numbers[i] = (mask >> i & 1) != 0 ? unpack_number(&at) : 0;
        }
        own.last = qres_add64_wrap(own.last, qres_unzigzag(numbers[0]));
        own.first_s = (uint32_t)numbers[2];
        hour += qres_unzigzag(numbers[3]) + 1;
        is_ordered &= qres_unzigzag(numbers[3]) >= -1;
        own.count = (uint32_t)numbers[4] + 1;
        own.last_s = own.first_s + (uint32_t)numbers[5];
        own.sum =
            qres_add64_wrap(estimate_sum(&own), qres_unzigzag(numbers[6]));
        own.changes = numbers[7] != 0;
        own.change_s = (uint32_t)(numbers[7] - own.changes);
        own.same_s = own.last_s - (uint32_t)numbers[8];
        if (sensor_put(sensor, clock, hour * HOUR_SECONDS, &own,
                       (unsigned)numbers[1]) == QRES_E_MEMORY) {
            return QRES_E_MEMORY;
        }
    }
    if (!is_ordered) {
        compare_constant_hours(sensor);
    }
    return QRES_OK;
}
