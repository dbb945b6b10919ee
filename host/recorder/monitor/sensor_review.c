/*
 * sensor_review.c: the sensor check of all tables, or of one stream's series.
 *
 * Module: recorder/monitor. Summaries stay packed until their group is
 * compared. If those of series exceed the memory limit, the first pass only
 * measures them, and each further pass reads as many groups as fit.
 */
#include "sensor_review.h"

#include <inttypes.h>

#include "archive.h"
#include "hook.h"
#include "hour_scan.h"
#include "lines.h"
#include "series_name.h"
#include "stream_name.h"
#include "verdicts.h"

#define COLUMN_GROUP_MAX 256   /* columns that are compared with each other */
#define SERIES_HOURS_MIN 24    /* with readings; fewer: a passing device */
#define SAVED_VALUES_MIN 10000 /* fewer are compared again in no time */
#define REVIEW_TRIES     10    /* each fails only if a file was replaced */

/* A key, or a table. */
struct reviewed_device {
    int64_t end_s; /* a sensor is offline if its stream goes on without it */
    uint32_t checked_count;
    uint32_t missing_count;
    unsigned pass; /* that reads it */
    bool is_reported;
};

struct reviewed_sensor {
    struct hour_track track;
    uint32_t device;
    uint32_t field;
    unsigned pass;
};

/* A sensor that is checked. */
struct review_member {
    const char *quantity; /* NULL if no other device has it */
    struct qres_cell key;
    uint32_t number;
};

struct sensor_review {
    const struct review_request *request;
    const struct settings *tables; /* NULL: it checks series */
    struct findings *findings;
    struct fault *fault;
    struct hour_scan scan;
    struct track_budget budget;
    struct name_table keys;
    struct name_table fields;
    struct name_table pairs; /* of a device and a field; numbers the sensors */
    ARRAY(struct reviewed_device) devices;
    ARRAY(struct reviewed_sensor) sensors;
    ARRAY(struct review_member) members;
    struct sensor group[COLUMN_GROUP_MAX]; /* the next one reuses its memory */
    uint32_t device;                       /* that is being read */
    unsigned pass;
    bool is_over_limit;
};

/* ---- reading ------------------------------------------------------------ */

/* The number of a name, which is added if there is room; or NAME_NONE. */
static uint32_t admit_name(struct sensor_review *review,
                           struct name_table *names, struct qres_cell name) {
    uint32_t number = name_table_find(names, name);

    if (number != NAME_NONE || review->pass != 0) {
        return number;
    }
    if (review->tables == NULL &&
        review->pairs.count >= review->request->series_max) {
        review->is_over_limit = true;
        return NAME_NONE;
    }
    number = name_table_add(names, name);
    if (number == NAME_NONE ||
        ARRAY_PAD(&review->devices, review->keys.count) != QRES_OK ||
        ARRAY_PAD(&review->sensors, review->pairs.count) != QRES_OK) {
        (void)fault_memory(review->fault);
    }
    return number;
}

static bool select_device(void *context, struct qres_cell key) {
    struct sensor_review *review = context;

    review->device = admit_name(review, &review->keys, key);
    return review->device < review->devices.count &&
           review->devices.items[review->device].pass == review->pass;
}

static struct hour_track *find_track(void *context, struct qres_cell field) {
    struct sensor_review *review = context;
    const uint32_t pair[] = {review->device,
                             admit_name(review, &review->fields, field)};
    uint32_t number =
        admit_name(review, &review->pairs,
                   (struct qres_cell){(const uint8_t *)pair, sizeof pair});
    struct reviewed_sensor *sensor;

    if (number >= review->sensors.count) {
        return NULL;
    }
    sensor = &review->sensors.items[number];
    sensor->device = pair[0];
    sensor->field = pair[1];
    return sensor->pass == review->pass ? &sensor->track : NULL;
}

static int read_tracks(struct sensor_review *review,
                       const struct name_table *fields) {
    RETURN_IF_ERROR(hour_scan_read(&review->scan, fields, review->fault));
    for (size_t i = 0; i < review->sensors.count; i++) {
        RETURN_IF_ERROR(hour_track_turn(&review->sensors.items[i].track, 0,
                                        &review->budget));
    }
    return review->fault->result;
}

static void release_tracks(struct sensor_review *review) {
    for (size_t i = 0; i < review->sensors.count; i++) {
        qres_buffer_free(&review->sensors.items[i].track.bytes);
    }
}

/* One name can be stored with and without quotes that it does not require. */
static struct qres_cell strip_optional_quotes(struct qres_cell name) {
    if (name.size >= 2 && name.text[0] == '"' &&
        memchr(name.text + 1, '"', name.size - 1) ==
            name.text + name.size - 1 &&
        memchr(name.text, ',', name.size) == NULL) {
        return (struct qres_cell){name.text + 1, name.size - 2};
    }
    return name;
}

/* A row with the columns of HOURS_HEADER. Any other is ignored. */
static int read_stored_hour(struct sensor_review *review,
                            struct qres_cell row) {
    struct qres_cell name = {NULL, 0};
    struct qres_cell cell = {NULL, 0};
    struct qres_moment moment;
    struct hour_track *track;
    long long numbers[8] = {0};
    size_t count = 0;
    int64_t time_s;

    if (!qres_row_next_cell(&row, ',', &cell) ||
        !qres_row_next_cell(&row, ',', &name) ||
        !qres_moment_read("%Y-%m-%dT%H:%M:%SZ", cell, &moment)) {
        return QRES_OK;
    }
    while (count < 8 && qres_row_next_cell(&row, ',', &cell)) {
        numbers[count++] = strtoll((const char *)cell.text, NULL, 10);
    }
    time_s = qres_moment_utc(&moment) / SERIES_SECOND_NS;
    if (count < 8 || numbers[1] <= 0 || time_s > review->request->now_s) {
        return QRES_OK;
    }
    track = find_track(review, strip_optional_quotes(name));
    if (track == NULL) {
        return QRES_E_MEMORY;
    }
    track->hour = hour_of_second(time_s);
    track->open.decimals = (uint32_t)numbers[0];
    track->open.hour = (struct sensor_hour){.count = (uint32_t)numbers[1],
                                            .sum = numbers[2],
                                            .last = numbers[3],
                                            .first_s = (uint32_t)numbers[4],
                                            .last_s = (uint32_t)numbers[5],
                                            .change_s = (uint32_t)numbers[6],
                                            .same_s = (uint32_t)numbers[7],
                                            .changes = numbers[6] >= 0};
    return hour_track_turn(track, 0, &review->budget);
}

static int collect_day_text(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

/* Unreadable rows are left out: a damaged day must not end the check. */
static int read_stored_day(struct sensor_review *review, const char *stream,
                           const char *path) {
    struct qres_buffer text = {0};
    struct fault damage = {0};
    const uint8_t *end;
    int result = archive_text(path, 0, collect_day_text, &text, &damage);

    if (result != QRES_OK && result != QRES_E_MEMORY) {
        news("%s: the sensor check skipped unreadable hourly summaries: "
             "%s; check the files with `qres verify`",
             stream, damage.reason);
    }
    result = result == QRES_E_MEMORY ? result : qres_buffer_put(&text, "", 1);
    for (const uint8_t *at = text.data;
         result == QRES_OK &&
         (end = (const uint8_t *)strchr((const char *)at, '\n')) != NULL;
         at = end + 1) {
        result = read_stored_hour(review,
                                  (struct qres_cell){at, (size_t)(end - at)});
    }
    qres_buffer_free(&text);
    return result;
}

static int read_stored_hours(struct sensor_review *review, const char *stream) {
    struct archive_list list;
    struct fault ignored = {0};
    char hours[STREAM_NAME_SIZE];
    char first[ARCHIVE_DAY_SIZE];
    int result = QRES_OK;

    (void)snprintf(hours, sizeof hours, "%s.hours", stream);
    archive_day_of(review->findings->clock.start_s, first);
    if (archive_list(&list, review->request->state, hours, first, "9999-99-99",
                     &ignored) != QRES_OK) {
        return QRES_OK;
    }
    review->budget.last_s = 0;
    for (size_t i = 0; i < list.count && result == QRES_OK; i++) {
        result = read_stored_day(review, stream, list.paths[i]);
    }
    review->devices.items[review->device].end_s = review->budget.last_s;
    archive_list_free(&list);
    return fault_code(review->fault, result);
}

/* ---- names -------------------------------------------------------------- */

/* The name of its field; "temp" where a table has it as north.temp. */
static const char *name_quantity(const struct sensor_review *review,
                                 const struct reviewed_sensor *sensor) {
    const char *name =
        (const char *)name_table_at(&review->fields, sensor->field).text;
    const struct settings *tables = review->tables;

    for (size_t i = 0; tables != NULL && i < tables->count; i++) {
        const char *part = tables->streams[i].part;

        if (part != NULL && tables->streams[i].table == sensor->device &&
            strncmp(name, part, strlen(part)) == 0 &&
            name[strlen(part)] == '.') {
            return name + strlen(part) + 1;
        }
    }
    return name;
}

/* Of the sensor or its device, allocated; NULL without memory. */
static char *name_sensor(const struct sensor_review *review,
                         const struct reviewed_sensor *sensor, bool is_device) {
    struct qres_cell field = name_table_at(&review->fields, sensor->field);
    char label[SERIES_LABEL_SIZE];

    if (review->tables != NULL) {
        return strdup(is_device ? WHOLE_STREAM : (const char *)field.text);
    }
    (void)series_name_label(is_device ? qres_cell_of("") : field,
                            name_table_at(&review->keys, sensor->device),
                            label);
    return strdup(label);
}

/* ---- groups ------------------------------------------------------------- */

static int compare_quantities(const struct review_member *a,
                              const struct review_member *b) {
    return a->quantity == NULL || b->quantity == NULL
               ? (a->quantity != NULL) - (b->quantity != NULL)
               : strcmp(a->quantity, b->quantity);
}

static int compare_member_keys(const void *left, const void *right) {
    const struct review_member *a = left;
    const struct review_member *b = right;
    int order = qres_cell_compare(a->key, b->key);

    return order != 0 ? order : compare_u32s(&a->number, &b->number);
}

static int compare_members(const void *left, const void *right) {
    int order = compare_quantities(left, right);

    return order != 0 ? order : compare_member_keys(left, right);
}

static int add_member(struct sensor_review *review, uint32_t number) {
    const struct reviewed_sensor *sensor = &review->sensors.items[number];
    struct reviewed_device *device = &review->devices.items[sensor->device];
    const char *name = name_quantity(review, sensor);
    struct review_member member = {name, qres_cell_of(""), number};

    if (review->tables == NULL) {
        if (sensor->track.hour_count < SERIES_HOURS_MIN) {
            return QRES_OK;
        }
        member.key = name_table_at(&review->keys, sensor->device);
        device->end_s = review->budget.last_s;
    } else if (name[0] == 'c' &&
               name[1 + strspn(name + 1, "0123456789")] == '\0') {
        member.quantity = NULL; /* "c1" is a position */
    }
    device->checked_count++;
    return ARRAY_PUSH(&review->members, member);
}

static int list_members(struct sensor_review *review) {
    size_t count;

    for (uint32_t i = 0; i < review->sensors.count; i++) {
        RETURN_IF_ERROR(add_member(review, i));
    }
    count = review->members.count;
    ARRAY_SORT(&review->members, compare_members);
    for (size_t first = 0, end = 1; first < count; first = end++) {
        struct review_member *members = review->members.items;

        while (end < count &&
               compare_quantities(&members[first], &members[end]) == 0) {
            end++;
        }
        if (end - first == 1) {
            members[first].quantity = NULL;
        }
    }
    ARRAY_SORT(&review->members,
               review->tables != NULL && count <= COLUMN_GROUP_MAX
                   ? compare_member_keys
                   : compare_members);
    return QRES_OK;
}

/* The size of the next of the fewest equal groups that cover `left` sensors. */
static size_t divide_evenly(size_t left, size_t size_max) {
    return left / ((left + size_max - 1) / size_max);
}

/* The size of the group that starts at `first`. */
static size_t measure_group(const struct sensor_review *review, size_t first) {
    const struct review_member *members = review->members.items + first;
    size_t left = review->members.count - first;
    size_t size = 1;

    if (review->tables == NULL) {
        /* Looking two groups ahead suffices to avoid a small last one. */
        while (size < left && size < 2 * (size_t)REVIEW_GROUP_MAX &&
               compare_quantities(members, &members[size]) == 0) {
            size++;
        }
        return divide_evenly(size, REVIEW_GROUP_MAX);
    }
    /* A group of columns ends between two quantities, unless it has one. */
    size = divide_evenly(left, COLUMN_GROUP_MAX);
    for (size_t end = size; size < left && end != 0; end--) {
        if (compare_quantities(&members[end - 1], &members[end]) != 0) {
            return end;
        }
    }
    return size;
}

static int compare_group(struct sensor_review *review,
                         const struct review_member *members, size_t count) {
    const struct settings *tables = review->tables;
    char *names[COLUMN_GROUP_MAX] = {NULL};
    char *units[COLUMN_GROUP_MAX] = {NULL};
    uint32_t numbers[COLUMN_GROUP_MAX] = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        const struct reviewed_sensor *own =
            &review->sensors.items[members[i].number];
        struct sensor *sensor = &review->group[i];
        const char *quantity = name_quantity(review, own);
        char label[SERIES_LABEL_SIZE];

        (void)series_name_label(qres_cell_of(quantity), qres_cell_of(""),
                                label);
        numbers[i] = members[i].number;
        units[i] = sensor_unit_of(tables != NULL ? quantity : label);
        names[i] = tables != NULL && tables->count > 1
                       ? review_join(tables->streams[own->device].name,
                                     (const char *)name_table_at(
                                         &review->fields, own->field)
                                         .text)
                       : name_sensor(review, own, false);
        *sensor =
            (struct sensor){.name = names[i],
                            .unit = units[i],
                            .quantity = members[i].quantity,
                            .end_s = review->devices.items[own->device].end_s,
                            .hours = sensor->hours};
        sensor->hours.count = 0;
        result = names[i] == NULL
                     ? QRES_E_MEMORY
                     : hour_track_unpack(&own->track, &review->findings->clock,
                                         sensor);
        if (tables == NULL) {
            sensor_drop_codes(sensor);
        }
    }
    if (result == QRES_OK) {
        result =
            findings_compare(review->findings, review->group, numbers, count);
    }
    for (size_t i = 0; i < count; i++) {
        free(names[i]);
        free(units[i]);
    }
    return result;
}

/* Reads the groups from `*end` on that fit, and advances `*end` past them. */
static int read_groups(struct sensor_review *review, size_t *end) {
    struct name_table fields = {0};
    int result = QRES_OK;

    release_tracks(review);
    review->budget = (struct track_budget){.size_max = SIZE_MAX};
    review->pass++;
    do {
        for (size_t left = measure_group(review, *end); left != 0; left--) {
            struct reviewed_sensor *sensor =
                &review->sensors.items[review->members.items[(*end)++].number];
            size_t size = sensor->track.size;

            sensor->pass = review->devices.items[sensor->device].pass =
                review->pass;
            sensor->track = (struct hour_track){
                .bytes = {.data = malloc(size), .capacity = size}};
            review->budget.size += size;
            if (sensor->track.bytes.data == NULL ||
                name_table_add(&fields,
                               name_table_at(&review->fields, sensor->field)) ==
                    NAME_NONE) {
                result = QRES_E_MEMORY;
            }
        }
    } while (*end < review->members.count &&
             review->budget.size < review->request->memory_size);
    result = result == QRES_OK ? read_tracks(review, &fields) : result;
    name_table_free(&fields);
    return result;
}

/* A device or table whose sensors are all offline becomes one finding. */
static int name_findings(struct sensor_review *review) {
    struct findings *findings = review->findings;

    for (size_t i = 0; i < findings->list.count; i++) {
        struct finding *finding = &findings->list.items[i];

        finding->device = review->sensors.items[finding->sensor].device;
        review->devices.items[finding->device].missing_count +=
            finding->kind == WATCH_MISSING;
    }
    findings_settle(findings);
    for (size_t i = 0; i < findings->list.count; i++) {
        struct finding *finding = &findings->list.items[i];
        const struct reviewed_sensor *sensor =
            &review->sensors.items[finding->sensor];
        struct reviewed_device *device = &review->devices.items[sensor->device];

        finding->name = name_sensor(review, sensor, false);
        finding->device_name = name_sensor(review, sensor, true);
        if (finding->name == NULL || finding->device_name == NULL) {
            return QRES_E_MEMORY;
        }
        if (finding->kind == WATCH_MISSING && finding->device_name[0] != '\0' &&
            device->checked_count > 1 &&
            device->missing_count == device->checked_count) {
            finding->scope =
                device->is_reported ? FINDING_COVERED : FINDING_DEVICE;
            device->is_reported = true;
        }
    }
    return QRES_OK;
}

static int compare_groups(struct sensor_review *review) {
    size_t read_end =
        review->budget.size > review->budget.size_max ? 0 : SIZE_MAX;

    RETURN_IF_ERROR(list_members(review));
    for (size_t first = 0, size; first < review->members.count; first += size) {
        size = measure_group(review, first);
        if (first == read_end) {
            RETURN_IF_ERROR(read_groups(review, &read_end));
        }
        RETURN_IF_ERROR(
            compare_group(review, review->members.items + first, size));
    }
    return name_findings(review);
}

static void close_review(struct sensor_review *review) {
    for (size_t i = 0; i < COLUMN_GROUP_MAX; i++) {
        sensor_free(&review->group[i]);
    }
    release_tracks(review);
    hour_scan_close(&review->scan);
    name_table_free(&review->keys);
    name_table_free(&review->fields);
    name_table_free(&review->pairs);
    ARRAY_FREE(&review->devices);
    ARRAY_FREE(&review->sensors);
    ARRAY_FREE(&review->members);
}

/* ---- tables and series -------------------------------------------------- */

int sensor_review_tables(const struct review_request *request,
                         const struct settings *settings,
                         struct findings *findings) {
    struct fault fault = {0};
    struct sensor_review review = {.request = request,
                                   .tables = settings,
                                   .findings = findings,
                                   .fault = &fault,
                                   .budget.size_max = SIZE_MAX};

    (void)fault_code(&fault, ARRAY_PAD(&review.devices, settings->count));
    for (; review.device < settings->count && fault.result == QRES_OK;
         review.device++) {
        (void)read_stored_hours(&review, settings->streams[review.device].name);
    }
    if (fault.result == QRES_OK) {
        (void)fault_code(&fault, compare_groups(&review));
    }
    close_review(&review);
    return fault.result;
}

static int compare_series(struct sensor_review *review, const char *stream) {
    const struct review_request *request = review->request;
    const struct hour_scan *scan = &review->scan;
    const struct segment_summary *rows = &scan->summary;
    struct ns_range times = ns_range_clip(
        scan->range, (struct ns_range){rows->first_ns, rows->last_ns});
    bool is_saved = request->saved_path != NULL &&
                    summary_cell_count(rows) >= SAVED_VALUES_MIN;
    char version[128];

    if (times.last / HOUR_NS - times.first / HOUR_NS + 1 < SERIES_HOURS_MIN) {
        return QRES_OK;
    }
    /* Any new row raises the sequence, and a deletion lowers the count. */
    (void)snprintf(version, sizeof version,
                   "%" PRId64 " %" PRId64 " %" PRIu64 " %" PRIu64 " %" PRIu64,
                   scan->range.first, times.last, scan->end_sequence,
                   rows->row_count, request->series_max);
    if (is_saved &&
        findings_load(review->findings, request->saved_path, version)) {
        return QRES_OK;
    }
    if (summary_cell_count(rows) > request->exact_max) {
        hour_scan_use_rollups(&review->scan, request->state, stream);
    }
    RETURN_IF_ERROR(read_tracks(review, &rows->fields));
    RETURN_IF_ERROR(compare_groups(review));
    if (is_saved && scan->damage.result == QRES_OK) {
        findings_save(review->findings, request->saved_path, version);
    }
    return QRES_OK;
}

static int64_t clamp_to_ns(int64_t time_s) {
    return time_s < 0                              ? 0
           : time_s > INT64_MAX / SERIES_SECOND_NS ? INT64_MAX
                                                   : time_s * SERIES_SECOND_NS;
}

static void review_series_once(const struct review_request *request,
                               const char *stream, struct findings *findings,
                               struct fault *fault) {
    struct sensor_review review = {.request = request,
                                   .findings = findings,
                                   .fault = fault,
                                   .budget.size_max = request->memory_size};

    review.scan = (struct hour_scan){
        .range = ns_range_outer_hours((struct ns_range){
            clamp_to_ns(findings->clock.start_s), clamp_to_ns(request->now_s)}),
        .budget = &review.budget,
        .select_key = select_device,
        .find_track = find_track,
        .context = &review};
    if (hour_scan_open(&review.scan, request->state, stream, request->log,
                       fault) == QRES_OK) {
        (void)fault_code(fault, compare_series(&review, stream));
    }
    if (review.scan.damage.result != QRES_OK) {
        news("%s: the sensor check skipped unreadable rows: %s; check the "
             "files with `qres verify`",
             stream, review.scan.damage.reason);
    }
    if (review.is_over_limit) {
        news("%s: the sensor check covers only its first %zu series; remove "
             "tags whose values keep changing, or raise max-series",
             stream, review.sensors.count);
    }
    close_review(&review);
}

int sensor_review_series(const struct review_request *request,
                         const char *stream, struct findings *findings,
                         struct fault *fault) {
    for (unsigned i = 0; i < REVIEW_TRIES; i++) {
        *fault = (struct fault){0};
        review_series_once(request, stream, findings, fault);
        if (fault->result != QRES_E_FOUND) {
            break;
        }
        findings_free(findings);
    }
    return fault->result;
}
