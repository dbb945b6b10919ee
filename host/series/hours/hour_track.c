/*
 * hour_track.c: a compact encoding of the hourly summaries of one series.
 *
 * Module: series/hours. An hour is a byte with the hour and the decimals, then
 * varints: count and change flag, change of `last`, and `first_s`. With several
 * readings `last_s` follows, and if they differ, the sum and the other seconds.
 */
#include "hour_track.h"

#define HOUR_BITS     5
#define HOUR_SIZE_MAX (1 + 7 * QRES_VARINT_MAX)

/* The sum if all readings were the last one, modulo 2^64. */
static int64_t estimate_sum(const struct sensor_hour *hour) {
    return qres_int64((uint64_t)hour->last * hour->count);
}

int hour_track_put(struct qres_buffer *track, int64_t *previous, unsigned hour,
                   const struct hour_summary *summary) {
    const struct sensor_hour *own = &summary->hour;
    uint8_t bytes[HOUR_SIZE_MAX];
    struct qres_writer out;

    QRES_ASSERT(hour < DAY_HOURS && own->count != 0);
    qres_writer_init(&out, bytes, sizeof bytes);
    qres_writer_u8(&out, (uint8_t)(summary->decimals << HOUR_BITS | hour));
    qres_writer_varint(&out, (uint64_t)own->count << 1 | own->changes);
    qres_writer_varint(&out,
                       qres_zigzag(qres_sub64_wrap(own->last, *previous)));
    qres_writer_varint(&out, own->first_s);
    if (own->count > 1) {
        qres_writer_varint(&out, HOUR_SECONDS - 1 - own->last_s);
    }
    if (own->changes) {
        qres_writer_varint(
            &out, qres_zigzag(qres_sub64_wrap(own->sum, estimate_sum(own))));
        qres_writer_varint(&out, own->change_s - own->first_s);
        qres_writer_varint(&out, own->last_s - own->same_s);
    }
    *previous = own->last;
    return qres_buffer_put(track, bytes, out.position);
}

static int64_t read_difference(struct qres_reader *in, int64_t base) {
    return qres_add64_wrap(base, qres_unzigzag(qres_reader_varint(in)));
}

static void read_seconds_and_sum(struct qres_reader *in,
                                 struct sensor_hour *own) {
    const uint32_t end_s = HOUR_SECONDS - 1;

    own->first_s = (uint32_t)qres_reader_size(in, end_s);
    own->last_s = own->first_s;
    own->same_s = own->first_s;
    own->sum = estimate_sum(own);
    if (own->count > 1) {
        own->last_s =
            end_s - (uint32_t)qres_reader_size(in, end_s - own->first_s);
    }
    if (own->changes) {
        uint32_t span_s = own->last_s - own->first_s;

        own->sum = read_difference(in, own->sum);
        own->change_s = own->first_s + (uint32_t)qres_reader_size(in, span_s);
        own->same_s = own->last_s - (uint32_t)qres_reader_size(in, span_s);
    }
}

bool hour_track_next(struct hour_track_reader *reader, unsigned *hour,
                     struct hour_summary *summary) {
    struct qres_reader *in = &reader->bytes;
    uint64_t count;
    uint8_t first;

    if (in->error != QRES_OK || in->position == in->size) {
        return false;
    }
    first = qres_reader_u8(in);
    count = qres_reader_varint(in);
    reader->previous = read_difference(in, reader->previous);
    *hour = first & ((1u << HOUR_BITS) - 1);
    *summary = (struct hour_summary){.hour = {.last = reader->previous,
                                              .count = (uint32_t)(count >> 1),
                                              .changes = (count & 1) != 0},
                                     .decimals = (uint32_t)first >> HOUR_BITS};
    read_seconds_and_sum(in, &summary->hour);
    if (*hour >= DAY_HOURS || summary->decimals > READING_DECIMALS_MAX ||
        count >> 1 == 0 || count >> 1 > UINT32_MAX) {
        in->error = QRES_E_DATA;
    }
    return in->error == QRES_OK;
}
