/*
 * anomaly_state.c: saves and restores an anomaly detector.
 *
 * Module: anomaly. Spec: spec/anomaly.md 7.
 */
#include "anomaly_state.h"

#include <string.h>

#include "qres/hash.h"

#define CHECKSUM_AT (QRES_ANOMALY_PACKED_SIZE - 4)

static const uint8_t state_header[4] = {'Q', 'A', 'D', 1};

/* Consecutive integers of one width in struct qres_anomaly. */
struct state_field {
    uint16_t offset;
    uint16_t size;
    uint8_t width;
    uint8_t bits; /* an int64_t is within 2^bits; 0: any value */
};

#define STATE_FIELD(name, width, bits)                                         \
    {                                                                          \
        offsetof(struct qres_anomaly, name),                                   \
            sizeof(((struct qres_anomaly *)NULL)->name), width, bits           \
    }

static const struct state_field state_fields[] = {
    STATE_FIELD(baseline.known, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(baseline.next, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(baseline.profile, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(baseline.hour_mean, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(baseline.last, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(baseline.level, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(previous, 8, ANOMALY_VALUE_BITS),
    STATE_FIELD(baseline.envelopes, 8, ANOMALY_VALUE_BITS + 1),
    STATE_FIELD(baseline.noise, 8, ANOMALY_VALUE_BITS + 1),
    STATE_FIELD(baseline.daily, 8, ANOMALY_VALUE_BITS + 1),
    STATE_FIELD(baseline.resolution, 8, ANOMALY_VALUE_BITS + 1),
    STATE_FIELD(interval, 8, ANOMALY_VALUE_BITS + 1),
    STATE_FIELD(time_ms, 8, 0),
    STATE_FIELD(exponent, 4, 0),
    STATE_FIELD(peak, 4, 0),
    STATE_FIELD(baseline.samples, 4, 0),
    STATE_FIELD(baseline.age, 4, 0),
    STATE_FIELD(baseline.drift_age, 4, 0),
    STATE_FIELD(baseline.hour_samples, 4, 0),
    STATE_FIELD(votes, 2, 0),
    STATE_FIELD(backoff, 2, 0),
    STATE_FIELD(baseline.days, 1, 0),
    STATE_FIELD(baseline.known_count, 1, 0),
    STATE_FIELD(baseline.next_count, 1, 0),
    STATE_FIELD(baseline.outliers, 1, 0),
    STATE_FIELD(baseline.daily_samples, 1, 0),
    STATE_FIELD(baseline.daily_hours, 1, 0),
    STATE_FIELD(baseline.age_hours, 1, 0),
    STATE_FIELD(baseline.hour, 1, 0),
    STATE_FIELD(baseline.far_run, 1, 0),
    STATE_FIELD(mode, 1, 0),
    STATE_FIELD(rises, 1, 0),
    STATE_FIELD(falls, 1, 0),
    STATE_FIELD(hold, 1, 0),
};
#define STATE_FIELD_COUNT (sizeof state_fields / sizeof state_fields[0])

/* Converts between native and little-endian order, in either direction. */
static void copy_field(const struct state_field *field, const uint8_t *from,
                       uint8_t *to) {
    const uint16_t one = 1;
    unsigned flip =
        qres_load16((const uint8_t *)&one) == 1 ? 0 : field->width - 1u;

    memcpy(to, from, field->size);
    for (unsigned i = 0; flip != 0 && i < field->size; i++) {
        to[i] = from[i ^ flip];
    }
}

void qres_anomaly_pack(const struct qres_anomaly *detector, uint8_t *bytes) {
    size_t at = sizeof state_header;

    memcpy(bytes, state_header, at);
    for (size_t i = 0; i < STATE_FIELD_COUNT; at += state_fields[i++].size) {
        copy_field(&state_fields[i],
                   (const uint8_t *)detector + state_fields[i].offset,
                   bytes + at);
    }
    QRES_ASSERT(at == CHECKSUM_AT);
    qres_store32(bytes + at, qres_crc32c(0, bytes, at));
}

static int is_field_bounded(const struct state_field *field,
                            const uint8_t *bytes) {
    for (unsigned i = 0; field->bits != 0 && i < field->size; i += 8) {
        if (qres_abs64(qres_int64(qres_load64(bytes + i))) >
            (UINT64_C(1) << field->bits)) {
            return 0;
        }
    }
    return 1;
}

static int is_range_set(const struct qres_anomaly_range *ranges,
                        unsigned count) {
    if (count > QRES_ANOMALY_RANGE_COUNT) {
        return 0;
    }
    for (unsigned i = 0; i < count; i++) {
        if (ranges[i].low > ranges[i].high ||
            (i != 0 && ranges[i].low <= ranges[i - 1].high)) {
            return 0;
        }
    }
    return 1;
}

static int is_state_consistent(const struct qres_anomaly *detector) {
    const struct qres_anomaly_baseline *baseline = &detector->baseline;

    return is_range_set(baseline->known, baseline->known_count) &&
           is_range_set(baseline->next, baseline->next_count) &&
           baseline->noise >= 0 && baseline->resolution >= 0 &&
           baseline->hour < QRES_ANOMALY_HOUR_COUNT &&
           baseline->age < BASELINE_AGE_MAX && detector->interval >= 0 &&
           anomaly_abs(detector->exponent) <= ANOMALY_EXPONENT_MAX &&
           detector->mode <= ANOMALY_WRAPPING;
}

static int read_state_fields(struct qres_anomaly *detector,
                             const uint8_t *bytes) {
    size_t at = sizeof state_header;

    if (memcmp(bytes, state_header, 3) != 0 ||
        qres_load32(bytes + CHECKSUM_AT) !=
            qres_crc32c(0, bytes, CHECKSUM_AT)) {
        return QRES_E_DATA;
    }
    if (bytes[3] != state_header[3]) {
        return QRES_E_VERSION;
    }
    for (size_t i = 0; i < STATE_FIELD_COUNT; at += state_fields[i++].size) {
        if (!is_field_bounded(&state_fields[i], bytes + at)) {
            return QRES_E_DATA;
        }
        copy_field(&state_fields[i], bytes + at,
                   (uint8_t *)detector + state_fields[i].offset);
    }
    return is_state_consistent(detector) ? QRES_OK : QRES_E_DATA;
}

int qres_anomaly_unpack(struct qres_anomaly *detector, const uint8_t *bytes) {
    struct qres_anomaly_baseline *baseline = &detector->baseline;
    int result = read_state_fields(detector, bytes);

    if (result != QRES_OK) {
        memset(detector, 0, sizeof *detector);
    }
    baseline->scale =
        qres_range_set_scale(baseline->known, baseline->known_count);
    return result;
}
