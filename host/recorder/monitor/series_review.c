/*
 * series_review.c: the hourly sensor check of the series of one stream.
 *
 * Module: recorder/monitor. Summaries stay encoded until their group is
 * compared. If they exceed the memory limit, the first pass only measures them,
 * and each further pass reads as many groups as fit.
 */
#include "series_review.h"

#include <stdlib.h>
#include <string.h>

#include "hook.h"
#include "hour_cache.h"
#include "series_name.h"

#define DAY_S      86400
#define HOURS_MIN  24 /* with readings; fewer come from a passing device */
#define SLACK_SIZE 32 /* for rows that arrive between passes */

struct reviewed_series {
    struct qres_buffer days; /* for each: day, size and track */
    size_t size;             /* that `days` requires */
    uint32_t hour_count;
    bool is_wanted; /* in this pass */
};

/* A series that is checked. */
struct member {
    uint32_t pool; /* its field, or NAME_NONE if no other device has that */
    uint32_t number;
    struct qres_cell key;
};

struct pass {
    struct series_review *review;
    bool is_first;
    bool is_measuring; /* the summaries did not fit */
    bool is_over_limit;
    size_t held_size;
    int64_t last_s; /* of the stream's latest reading */
};

static uint32_t count_series(const struct series_review *review) {
    return (uint32_t)(review->series.size / sizeof(struct reviewed_series));
}

static struct reviewed_series *series_at(const struct series_review *review,
                                         uint32_t number) {
    return (struct reviewed_series *)(void *)review->series.data + number;
}

static void label_series(const struct series_review *review, uint32_t number,
                         bool has_field, char out[SERIES_LABEL_SIZE]) {
    uint32_t key;
    uint32_t field;

    series_index_at(&review->index, number, &key, &field);
    (void)series_name_label(has_field
                                ? name_table_at(&review->index.fields, field)
                                : (struct qres_cell){NULL, 0},
                            name_table_at(&review->index.keys, key), out);
}

/* ---- reading ------------------------------------------------------------ */

static void release_days(struct series_review *review) {
    for (uint32_t i = 0; i < count_series(review); i++) {
        qres_buffer_free(&series_at(review, i)->days);
        series_at(review, i)->is_wanted = false;
    }
}

static void measure_track(struct pass *pass, struct reviewed_series *series,
                          const struct day_track *track) {
    struct hour_track_reader reader = {0};
    struct hour_summary summary;
    unsigned hour;

    qres_reader_init(&reader.bytes, track->track.text, track->track.size);
    while (hour_track_next(&reader, &hour, &summary)) {
        int64_t last_s = (track->day * DAY_HOURS + hour) * HOUR_SECONDS +
                         summary.hour.last_s;

        pass->last_s = last_s > pass->last_s ? last_s : pass->last_s;
        series->hour_count++;
    }
    series->size += track->track.size + 4; /* with its day and size */
}

static int keep_track(struct pass *pass, struct qres_buffer *days,
                      const struct day_track *track) {
    int64_t first_day = pass->review->findings.clock.start_s / DAY_S;
    size_t capacity = days->capacity;

    if (qres_buffer_varint(days, (uint64_t)(track->day - first_day)) !=
            QRES_OK ||
        qres_buffer_varint(days, track->track.size) != QRES_OK ||
        qres_buffer_put(days, track->track.text, track->track.size) !=
            QRES_OK) {
        return QRES_E_MEMORY;
    }
    pass->held_size += days->capacity - capacity;
    if (pass->is_first && pass->held_size > pass->review->memory_size) {
        pass->is_measuring = true;
        release_days(pass->review);
    }
    return QRES_OK;
}

static int put_track(void *context, const struct day_track *track) {
    static const struct reviewed_series empty;
    struct pass *pass = context;
    struct series_review *review = pass->review;
    const struct series_field field = {.name = track->field};
    const struct series_row row = {
        .key = track->key, .fields = &field, .field_count = 1};
    struct reviewed_series *series;
    struct fault ignored = {0};
    const uint32_t *number;
    int result = series_index_add(&review->index, &review->budget, &row,
                                  &number, &ignored);

    if (result == QRES_E_LIMIT) {
        pass->is_over_limit = true;
        return QRES_OK;
    }
    if (result == QRES_OK && *number == count_series(review)) {
        result = qres_buffer_put(&review->series, &empty, sizeof empty);
    }
    if (result != QRES_OK) {
        return result;
    }
    series = series_at(review, *number);
    if (pass->is_first) {
        measure_track(pass, series, track);
    }
    return (pass->is_first ? !pass->is_measuring : series->is_wanted)
               ? keep_track(pass, &series->days, track)
               : QRES_OK;
}

static void on_damage(void *context, const char *reason) {
    const struct pass *pass = context;

    if (pass->is_first) {
        news("%s: the sensor check skipped unreadable rows: %s; check the "
             "files with `qres verify`",
             pass->review->stream, reason);
    }
}

static int read_pass(struct pass *pass, const struct name_table *fields,
                     struct fault *fault) {
    const struct series_review *review = pass->review;
    const struct hour_request request = {
        .state = review->state,
        .stream = review->stream,
        .first_day = review->findings.clock.start_s / DAY_S,
        .now_s = review->now_s,
        .fields = fields,
        .is_read_only = review->findings.focus != NULL,
        .put = put_track,
        .on_damage = on_damage,
        .context = pass};

    return hour_cache_read(&request, fault);
}

/* ---- groups ------------------------------------------------------------- */

static int compare_members(const void *left, const void *right) {
    const struct member *a = left;
    const struct member *b = right;
    int order = qres_cell_compare(a->key, b->key);

    if (a->pool != b->pool) {
        return a->pool < b->pool ? -1 : 1;
    }
    return order != 0 ? order
                      : (a->number > b->number) - (a->number < b->number);
}

/* The series to check, by pool and key; allocated, or NULL without memory. */
static struct member *list_members(const struct series_review *review,
                                   size_t *count) {
    const struct series_index *index = &review->index;
    struct member *members = calloc(count_series(review) + 1, sizeof *members);
    uint32_t *devices = calloc(index->fields.count + 1, sizeof *devices);

    *count = 0;
    if (members == NULL || devices == NULL) {
        free(members);
        free(devices);
        return NULL;
    }
    for (uint32_t i = 0; i < count_series(review); i++) {
        uint32_t key;
        uint32_t field;

        if (series_at(review, i)->hour_count >= HOURS_MIN) {
            series_index_at(index, i, &key, &field);
            members[(*count)++] =
                (struct member){field, i, name_table_at(&index->keys, key)};
            devices[field]++;
        }
    }
    for (size_t i = 0; i < *count; i++) {
        if (devices[members[i].pool] == 1) {
            members[i].pool = NAME_NONE;
        }
    }
    qsort(members, *count, sizeof *members, compare_members);
    free(devices);
    return members;
}

/* The end of the group that starts at `first`. */
static size_t find_group_end(const struct member *members, size_t count,
                             size_t first) {
    size_t end = first + 1;

    /* Looking two groups ahead suffices to avoid a small last one. */
    while (end < count && end - first < 2 * (size_t)REVIEW_GROUP_MAX &&
           members[end].pool == members[first].pool) {
        end++;
    }
    return first + findings_group_size(end - first, REVIEW_GROUP_MAX);
}

static int decode_sensor(struct sensor *sensor,
                         const struct sensor_clock *clock,
                         const struct qres_buffer *days) {
    struct qres_reader in;

    qres_reader_init(&in, days->data, days->size);
    while (in.position != in.size) {
        int64_t day = (int64_t)qres_reader_varint(&in);
        size_t size = qres_reader_size(&in, in.size);
        struct hour_track_reader reader = {0};
        struct hour_summary summary;
        unsigned hour;

        qres_reader_init(&reader.bytes, qres_reader_bytes(&in, size), size);
        while (hour_track_next(&reader, &hour, &summary)) {
            int64_t time_s =
                clock->start_s + (day * DAY_HOURS + hour) * HOUR_SECONDS;

            if (sensor_put(sensor, clock, time_s, &summary.hour,
                           summary.decimals) == QRES_E_MEMORY) {
                return QRES_E_MEMORY;
            }
        }
    }
    return QRES_OK;
}

static int compare_group(const struct pass *pass, const struct member *members,
                         size_t count) {
    struct series_review *review = pass->review;
    struct sensor sensors[REVIEW_GROUP_MAX];
    char names[REVIEW_GROUP_MAX][SERIES_LABEL_SIZE];
    char *units[REVIEW_GROUP_MAX];
    uint32_t numbers[REVIEW_GROUP_MAX] = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < count; i++) {
        uint32_t key;
        uint32_t field;

        numbers[i] = members[i].number;
        series_index_at(&review->index, numbers[i], &key, &field);
        (void)series_name_label(name_table_at(&review->index.fields, field),
                                (struct qres_cell){NULL, 0}, names[i]);
        units[i] = sensor_unit_of(names[i]);
        label_series(review, numbers[i], true, names[i]);
        sensors[i] = (struct sensor){
            .name = names[i], .unit = units[i], .end_s = pass->last_s};
        if (result == QRES_OK) {
            result = decode_sensor(&sensors[i], &review->findings.clock,
                                   &series_at(review, numbers[i])->days);
            sensor_drop_codes(&sensors[i]);
        }
    }
    if (result == QRES_OK) {
        result = findings_compare(&review->findings, sensors, numbers, count);
    }
    for (size_t i = 0; i < count; i++) {
        sensor_free(&sensors[i]);
        free(units[i]);
    }
    return result;
}

/* Reserves the memory of a series for the next pass, and adds its field. */
static int want_series(struct pass *pass, uint32_t number,
                       struct name_table *fields) {
    const struct series_index *index = &pass->review->index;
    struct reviewed_series *series = series_at(pass->review, number);
    size_t size = series->size + SLACK_SIZE;
    uint32_t key;
    uint32_t field;

    series_index_at(index, number, &key, &field);
    series->is_wanted = true;
    series->days.data = malloc(size);
    series->days.capacity = series->days.data != NULL ? size : 0;
    pass->held_size += size;
    return name_table_add(fields, name_table_at(&index->fields, field)) ==
                   NAME_NONE
               ? QRES_E_MEMORY
               : QRES_OK;
}

/* Reads the groups from `*end` on that fit, and advances `*end` past them. */
static int read_groups(struct pass *pass, const struct member *members,
                       size_t count, size_t *end, struct fault *fault) {
    struct name_table fields = {0};
    int result = QRES_OK;

    release_days(pass->review);
    pass->held_size = 0;
    do {
        size_t group_end = find_group_end(members, count, *end);

        for (; *end < group_end && result == QRES_OK; ++*end) {
            result = want_series(pass, members[*end].number, &fields);
        }
    } while (result == QRES_OK && *end < count &&
             pass->held_size < pass->review->memory_size);
    if (result == QRES_OK) {
        result = read_pass(pass, &fields, fault);
    }
    name_table_free(&fields);
    return result;
}

int series_review_run(struct series_review *review, struct fault *fault) {
    struct pass pass = {.review = review, .is_first = true};
    int result = read_pass(&pass, NULL, fault);
    size_t count;
    struct member *members = list_members(review, &count);
    size_t read_end = pass.is_measuring ? 0 : count;

    if (pass.is_over_limit) {
        news("%s: the sensor check covers only its first %lu series; remove "
             "tags whose values keep changing, or raise max-series",
             review->stream, (unsigned long)review->budget.max);
    }
    pass.is_first = false;
    review->budget.max = review->budget.count; /* keeps the keys in place */
    result = result == QRES_OK && members == NULL ? QRES_E_MEMORY : result;
    for (size_t first = 0, end; first < count && result == QRES_OK;
         first = end) {
        end = find_group_end(members, count, first);
        if (first == read_end) {
            result = read_groups(&pass, members, count, &read_end, fault);
        }
        if (result == QRES_OK) {
            result = compare_group(&pass, members + first, end - first);
        }
    }
    release_days(review);
    free(members);
    findings_sort(&review->findings);
    return fault_code(fault, result);
}

/* ---- reporting ---------------------------------------------------------- */

struct device_tally {
    uint32_t checked; /* series */
    uint32_t missing;
    bool is_reported;
};

static uint32_t key_of(const struct series_review *review, uint32_t number) {
    uint32_t key;
    uint32_t field;

    series_index_at(&review->index, number, &key, &field);
    return key;
}

/* One entry per key, allocated; NULL without memory. */
static struct device_tally *tally_devices(const struct series_review *review) {
    const struct findings *findings = &review->findings;
    struct device_tally *devices =
        calloc(review->index.keys.count + 1, sizeof *devices);

    for (uint32_t i = 0; devices != NULL && i < count_series(review); i++) {
        devices[key_of(review, i)].checked +=
            series_at(review, i)->hour_count >= HOURS_MIN;
    }
    for (size_t i = 0; devices != NULL && i < findings_count(findings); i++) {
        const struct finding *finding = findings_at(findings, i);

        devices[key_of(review, finding->sensor)].missing +=
            finding->kind == WATCH_MISSING;
    }
    return devices;
}

void series_review_report(const struct series_review *review,
                          struct verdicts *verdicts) {
    const struct findings *findings = &review->findings;
    struct device_tally *devices = tally_devices(review);

    for (size_t i = 0; i < findings_count(findings); i++) {
        const struct finding *finding = findings_at(findings, i);
        struct device_tally *device =
            devices != NULL ? &devices[key_of(review, finding->sensor)] : NULL;
        char name[SERIES_LABEL_SIZE];
        char key[SERIES_LABEL_SIZE];

        if (!findings_is_certain(findings, finding) ||
            (review->is_predictive && finding->kind == WATCH_STILL)) {
            continue;
        }
        label_series(review, finding->sensor, true, name);
        label_series(review, finding->sensor, false, key);
        if (finding->kind != WATCH_MISSING || device == NULL ||
            key[0] == '\0' || device->checked < 2 ||
            device->missing != device->checked) {
            verdicts_add(verdicts, finding, name, finding->details);
            continue;
        }
        verdicts_absorb(verdicts, WATCH_MISSING, name);
        if (!device->is_reported) {
            device->is_reported = true;
            verdicts_add(verdicts, finding, key, "");
        }
    }
    free(devices);
}

void series_review_free(struct series_review *review) {
    release_days(review);
    qres_buffer_free(&review->series);
    series_index_free(&review->index);
    findings_free(&review->findings);
}
