/*
 * hour_cache.c: reads the hourly summaries of whole days, with a cache.
 *
 * Module: series/hours. A file is a body followed by its CRC-32C.
 */
#include "hour_cache.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dir_list.h"
#include "output.h"
#include "qres/hash.h"
#include "segment_list.h"
#include "series_hours.h"

#define DAY_S            86400
#define FILE_NAME_SIZE   64
#define PATH_SIZE        4096
#define CHECKSUM_SIZE    4
#define SCAN_MEMORY_SIZE ((size_t)4 << 20)
#define FORMAT_VERSION   1 /* seeds the checksum: other versions are rebuilt */

/*
 * A summary takes as much space as about ten samples. It is cached if that adds
 * a tenth to the day, or at most doubles a day that is slow to decode.
 */
#define DENSE_SAMPLES_MIN     100 /* per summary */
#define LARGE_DAY_SAMPLES_MIN 200000
#define LARGE_SAMPLES_MIN     10 /* per summary, in such a day */

struct day_series {
    struct qres_buffer names; /* its field and key, as in the file */
    struct qres_buffer track;
    int64_t previous;
};

struct reading {
    const struct hour_request *request;
    struct segment_list segments; /* listed before any row is read */
    bool is_damaged;
    /* The day that is being summarised. */
    int64_t day;
    struct qres_buffer series; /* struct day_series, by number */
    uint64_t sample_count;
    uint64_t summary_count;
};

/* ---- files -------------------------------------------------------------- */

static bool format_path(const char *state, const char *stream, const char *name,
                        char path[PATH_SIZE]) {
    return (size_t)snprintf(path, PATH_SIZE, "%s/archive/%s/hours-cache/%s",
                            state, stream, name) < PATH_SIZE;
}

/* False if no segment has rows of the day. */
static bool format_name(const struct segment_list *list, uint32_t date,
                        char name[FILE_NAME_SIZE]) {
    uint64_t first = UINT64_MAX;
    uint64_t end = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct segment *segment = &list->segments[i];

        if (segment->first_day <= date && date <= segment->last_day) {
            first = segment->first_sequence < first ? segment->first_sequence
                                                    : first;
            end = segment->end_sequence > end ? segment->end_sequence : end;
        }
    }
    (void)snprintf(name, FILE_NAME_SIZE, "%08" PRIu32 "_%" PRIu64 "-%" PRIu64,
                   date, first, end);
    return end != 0;
}

/* False if the day cannot have a file. */
static bool find_path(const struct reading *own, int64_t day,
                      char path[PATH_SIZE]) {
    const struct hour_request *request = own->request;
    char name[FILE_NAME_SIZE];

    return (day + 1) * DAY_S <= request->now_s &&
           format_name(&own->segments, segment_day(day * DAY_S), name) &&
           format_path(request->state, request->stream, name, path);
}

static uint32_t checksum_body(struct qres_cell body) {
    return qres_crc32c(FORMAT_VERSION, body.text, body.size);
}

/* The allocated body of a day's intact file, or NULL. */
static uint8_t *load_day(const struct reading *own, int64_t day, size_t *size) {
    struct fault ignored = {0};
    char path[PATH_SIZE];
    uint8_t *bytes = NULL;

    if (!find_path(own, day, path) ||
        input_read_all(path, &bytes, size, &ignored) != QRES_OK) {
        return NULL;
    }
    if (*size > CHECKSUM_SIZE) {
        *size -= CHECKSUM_SIZE;
        if (checksum_body((struct qres_cell){bytes, *size}) ==
            qres_load32(bytes + *size)) {
            return bytes;
        }
    }
    free(bytes);
    return NULL;
}

static bool is_worth_caching(const struct reading *own) {
    uint64_t density = own->sample_count / own->summary_count;

    return density >= DENSE_SAMPLES_MIN ||
           (density >= LARGE_SAMPLES_MIN &&
            own->sample_count >= LARGE_DAY_SAMPLES_MIN);
}

static void save_day(const struct reading *own, struct qres_cell body) {
    const struct hour_request *request = own->request;
    uint8_t checksum[CHECKSUM_SIZE];
    struct fault ignored = {0};
    struct output output;
    char path[PATH_SIZE];

    if (request->is_read_only || request->fields != NULL || own->is_damaged ||
        !is_worth_caching(own) ||
        !format_path(request->state, request->stream, "", path)) {
        return;
    }
    (void)mkdir(path, 0777);
    if (find_path(own, own->day, path) &&
        output_open(&output, path, true, &ignored) == QRES_OK) {
        int result = output_write(&output, body.text, body.size, &ignored);

        qres_store32(checksum, checksum_body(body));
        if (result == QRES_OK) {
            result = output_write(&output, checksum, sizeof checksum, &ignored);
        }
        (void)output_finish(&output, result, &ignored);
    }
}

void hour_cache_prune(const char *state, const char *stream,
                      int64_t first_day) {
    uint32_t first_date = segment_day(first_day * DAY_S);
    struct segment_list list;
    struct fault ignored = {0};
    struct dir_list entries;
    const char *entry;
    char path[PATH_SIZE];

    if (!format_path(state, stream, "", path) ||
        !dir_list_open(&entries, path)) {
        return;
    }
    (void)segment_list_read(&list, state, stream, &ignored);
    while (ignored.result == QRES_OK &&
           (entry = dir_list_next(&entries)) != NULL) {
        uint32_t date = (uint32_t)strtoul(entry, NULL, 10);
        char name[FILE_NAME_SIZE];

        if (date < first_date || !format_name(&list, date, name) ||
            strcmp(name, entry) != 0) {
            dir_list_remove(&entries, entry);
        }
    }
    dir_list_close(&entries);
    (void)rmdir(path); /* if it is empty */
    segment_list_free(&list);
}

/* ---- bodies ------------------------------------------------------------- */

static struct qres_cell read_sized(struct qres_reader *in, size_t size_max) {
    size_t size = qres_reader_size(in, size_max);

    return (struct qres_cell){qres_reader_bytes(in, size), size};
}

int hour_cache_parse(struct qres_cell body, int64_t day, day_track_put *put,
                     void *context) {
    struct qres_reader in;
    int result = QRES_OK;

    qres_reader_init(&in, body.text, body.size);
    while (result == QRES_OK && in.position != in.size) {
        struct day_track track = {.day = day};

        track.field = read_sized(&in, SERIES_NAME_MAX);
        track.key = read_sized(&in, SERIES_KEY_MAX);
        track.track = read_sized(&in, body.size);
        result = in.error != QRES_OK ? QRES_E_DATA : put(context, &track);
    }
    return result;
}

/* ---- days that are not cached ------------------------------------------- */

/* Passes on the current day unless `result` is an error, and frees it. */
static int end_day(struct reading *own, int result) {
    struct day_series *all = (void *)own->series.data;
    struct qres_buffer body = {0};

    for (size_t i = 0; i < own->series.size / sizeof *all; i++) {
        if (result == QRES_OK && all[i].track.size != 0 &&
            (qres_buffer_put(&body, all[i].names.data, all[i].names.size) !=
                 QRES_OK ||
             qres_buffer_put_sized(&body, all[i].track.data,
                                   all[i].track.size) != QRES_OK)) {
            result = QRES_E_MEMORY;
        }
        qres_buffer_free(&all[i].names);
        qres_buffer_free(&all[i].track);
    }
    if (result == QRES_OK && body.size != 0) {
        const struct qres_cell bytes = {body.data, body.size};

        save_day(own, bytes);
        result = hour_cache_parse(bytes, own->day, own->request->put,
                                  own->request->context);
    }
    qres_buffer_free(&body);
    qres_buffer_free(&own->series);
    own->sample_count = 0;
    own->summary_count = 0;
    return result;
}

static int add_hour(void *context, const struct series_hour *hour,
                    struct fault *fault) {
    static const struct day_series empty;
    struct reading *own = context;
    int64_t day = hour->hour / DAY_HOURS; /* not before 1970 */
    int result = day != own->day ? end_day(own, QRES_OK) : QRES_OK;
    struct day_series *series;

    own->day = day;
    while (result == QRES_OK &&
           own->series.size / sizeof empty <= hour->number) {
        result = qres_buffer_put(&own->series, &empty, sizeof empty);
    }
    if (result != QRES_OK) {
        return fault_code(fault, result);
    }
    series = (struct day_series *)(void *)own->series.data + hour->number;
    if (series->names.size == 0 &&
        (qres_buffer_put_sized(&series->names, hour->field.text,
                               hour->field.size) != QRES_OK ||
         qres_buffer_put_sized(&series->names, hour->key.text,
                               hour->key.size) != QRES_OK)) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    own->sample_count += hour->summary.hour.count;
    own->summary_count++;
    return fault_code(fault, hour_track_put(&series->track, &series->previous,
                                            (unsigned)(hour->hour % DAY_HOURS),
                                            &hour->summary));
}

static bool on_damage(void *context, const char *reason) {
    struct reading *own = context;

    own->is_damaged = true;
    own->request->on_damage(own->request->context, reason);
    return true;
}

/* One scan for several days: a segment can have the rows of a whole month. */
static int summarise(struct reading *own, int64_t from_s, int64_t to_s,
                     struct fault *fault) {
    const struct hour_request *request = own->request;
    const struct series_filter filter = {.from_ns = from_s * SERIES_SECOND_NS,
                                         .to_ns = to_s * SERIES_SECOND_NS,
                                         .fields = request->fields,
                                         .memory_max = SCAN_MEMORY_SIZE,
                                         .on_damage = on_damage,
                                         .context = own};
    struct series_scan *scan;
    int result;

    if (from_s >= to_s) {
        return QRES_OK;
    }
    result = series_scan_open(&scan, request->state, request->stream, &filter,
                              fault);
    if (result == QRES_OK) {
        result = series_hours_summarise(scan, add_hour, own, fault);
        series_scan_close(scan);
    }
    return fault_code(fault, end_day(own, result));
}

int hour_cache_read(const struct hour_request *request, struct fault *fault) {
    struct reading own = {.request = request};
    int64_t first_day = request->first_day > 0 ? request->first_day : 0;
    int64_t end_s = (hour_of_second(request->now_s) + 1) * HOUR_SECONDS;
    int64_t from_s = first_day * DAY_S; /* of what is not passed on yet */
    int result = segment_list_read(&own.segments, request->state,
                                   request->stream, fault);

    for (int64_t day = first_day; day * DAY_S < end_s && result == QRES_OK;
         day++) {
        size_t size = 0;
        uint8_t *body = load_day(&own, day, &size);

        if (body == NULL) {
            continue;
        }
        result = summarise(&own, from_s, day * DAY_S, fault);
        if (result == QRES_OK) {
            result = hour_cache_parse((struct qres_cell){body, size}, day,
                                      request->put, request->context);
        }
        from_s = (day + 1) * DAY_S;
        free(body);
    }
    if (result == QRES_OK) {
        result = summarise(&own, from_s, end_s, fault);
    }
    segment_list_free(&own.segments);
    return fault_code(fault, result);
}
