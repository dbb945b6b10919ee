/*
 * sensor_review.c: the sensor check of all tables, or of one stream's series.
 *
 * Module: recorder/monitor. Summaries stay packed until their group is
 * compared. If those of series exceed the memory limit, the first pass only
 * measures them, and each further pass reads as many groups as fit.
 *
 * The first check of a day reads the whole period and saves a memo of each
 * sensor. In later ones, the first pass reads only the current day, and further
 * passes read only the groups in which a fault may have begun or ended.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#include "analysis_hourly.h"
#include "qres/hash.h"
#include "query_time.h"
#include "settings.h"

#define SERIES_HOURS_MIN 24    /* with readings; fewer: a passing device */
#define SAVED_VALUES_MIN 10000 /* fewer are compared again in no time */
#define REVIEW_TRIES     10    /* each fails only if a file was replaced */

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

/* ---- behaviours --------------------------------------------------------- */

/* Also sets the role of the sensor. */
static struct behaviour find_behaviour(struct sensor_review *review,
                                       struct reviewed_sensor *sensor) {
    const struct review_request *request = review->request;
    bool is_table = review->tables != NULL;
    const char *stream = is_table ? review->tables->streams[sensor->device].name
                                  : review->stream;
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];
    struct behaviour found;

    if (request->settings != NULL && review->behaviours.stream != stream) {
        behaviour_table_free(&review->behaviours);
        behaviour_table_load(&review->behaviours, request->settings,
                             request->state, stream);
    }
    (void)series_name_label(name_table_at(&review->fields, sensor->field),
                            is_table
                                ? qres_cell_of("")
                                : name_table_at(&review->keys, sensor->device),
                            label);
    unquote_alert_name(qres_cell_of(label), series);
    found = behaviour_table_find(&review->behaviours, series);
    if (found.seen_s == 0) { /* the table forgets series that are gone */
        found.is_exempt =
            series_options_find(
                request->settings, request->state, stream,
                name_table_at(&review->fields, sensor->field),
                is_table ? qres_cell_of("")
                         : name_table_at(&review->keys, sensor->device))
                .overrides.is_exempt;
    }
    sensor->role =
        (uint8_t)series_role_of(&found, series_is_radio(stream, series));
    /* The saved table can be older than a field of an entity. */
    sensor->is_held =
        found.reporting == REPORTING_ON_CHANGE ||
        (found.seen_s == 0 && !is_table &&
         display_key_is_entity(name_table_at(&review->keys, sensor->device)));
    return found;
}

/* A sensor that sticks again and again has taught the model that it rests. */
static bool is_left_behind(const struct finding *finding,
                           const struct behaviour *behaviour,
                           int64_t length_s) {
    return behaviour->kind == VALUE_MEASUREMENT &&
           behaviour->reporting != REPORTING_ON_CHANGE &&
           finding->changing_count >= 2 && length_s >= QUERY_DAY_S &&
           (finding->value < 0 || (finding->value > 0 && finding->value < 99) ||
            finding->value > 100);
}

/* Depends on the time, so it also applies to saved findings. */
static bool is_ordinary(struct sensor_review *review,
                        const struct finding *finding) {
    struct reviewed_sensor *sensor = &review->sensors.items[finding->sensor];
    const struct reviewed_device *device =
        &review->devices.items[sensor->device];
    const struct behaviour behaviour = find_behaviour(review, sensor);
    int64_t length_s = device->end_s - finding->from_s;

    if (sensor->role == ROLE_IGNORED) {
        return true;
    }
    if (finding->kind == WATCH_STILL && !finding->is_explained &&
        !is_left_behind(finding, &behaviour, length_s)) {
        return (sensor->role == ROLE_IDLE && !behaviour.is_constant) ||
               series_may_rest(&behaviour, finding->value, length_s);
    }
    if (finding->kind != WATCH_MISSING) {
        return false;
    }
    if (length_s < behaviour.quiet_s && !behaviour.has_set_hold &&
        device->missing_count == device->checked_count) {
        return true;
    }
    if (!sensor->is_held && !behaviour.has_set_hold) {
        return length_s < behaviour.gap_s * 3 / 2;
    }
    /* If the whole device has stopped, the recorder reports it as silent. */
    return behaviour.hold_s == 0 || length_s < behaviour.hold_s ||
           device->missing_count == device->checked_count;
}

static void drop_ordinary_findings(struct sensor_review *review) {
    struct findings *findings = review->findings;
    size_t count = 0;

    for (size_t i = 0; i < findings->list.count; i++) {
        if (is_ordinary(review, &findings->list.items[i])) {
            free(findings->list.items[i].details);
        } else {
            findings->list.items[count++] = findings->list.items[i];
        }
    }
    findings->list.count = count;
}

/* ---- witnesses ---------------------------------------------------------- */

static uint64_t identify_sensor(const struct sensor_review *review,
                                const struct reviewed_sensor *sensor) {
    struct qres_cell key = name_table_at(&review->keys, sensor->device);
    struct qres_cell field = name_table_at(&review->fields, sensor->field);

    return (uint64_t)qres_crc32c(0, key.text, key.size) << 32 |
           qres_crc32c(0, field.text, field.size);
}

static void load_witnessed(struct sensor_review *review) {
    const char *path = review->request->witness_path;
    struct fault error = {0};

    if (path != NULL &&
        witness_faults_load(&review->witnessed, path, &error) != QRES_OK) {
        news("cannot read the results of the sensor check: %s; the alerts of "
             "machines that are behind their peers may end",
             error.reason);
    }
}

static int hear_witnesses(struct sensor_review *review,
                          const struct watcher *watcher,
                          struct reviewed_sensor *const *sensors) {
    struct witness_member members[COLUMN_GROUP_MAX];
    const struct witness_group group = {watcher, members, &review->witnessed,
                                        review->today_s, reads_today(review)};

    for (size_t i = 0; i < watcher->sensor_count; i++) {
        members[i] = (struct witness_member){
            .id = identify_sensor(review, sensors[i]),
            .memo = &sensors[i]->saved.witness,
            .morning = &sensors[i]->saved.memo.morning,
            .is_ignored = sensors[i]->role == ROLE_IGNORED,
            .is_counter = sensors[i]->role == ROLE_COUNTER,
            .is_level = sensors[i]->role == ROLE_LEVEL &&
                        !watcher->posts[i].view.is_amount,
            .is_held = sensors[i]->is_held};
    }
    return witness_check(&group);
}

/*
 * The fault of an output replaces a finding of the slower checks, which has the
 * same key. For a level, any other finding says more.
 */
static int add_witnessed(struct sensor_review *review, uint32_t sensor,
                         const struct witness_fault *fault) {
    struct findings *findings = review->findings;
    char text[WITNESS_TEXT_SIZE];

    for (size_t i = findings->list.count; i-- > 0;) {
        struct finding *other = &findings->list.items[i];

        if (other->sensor == sensor && !(fabsf(fault->model.peak) > 0) &&
            (other->kind != WATCH_MISSING ||
             !review->sensors.items[sensor].is_held)) {
            return QRES_OK;
        }
        if (other->sensor == sensor && other->kind == WATCH_SUSPECT) {
            free(other->details);
            *other = findings->list.items[--findings->list.count];
        }
    }
    witness_fault_describe(fault, text);
    return findings_add(findings,
                        (struct finding){.sensor = sensor,
                                         .kind = WATCH_SUSPECT,
                                         .from_s = fault->from_s,
                                         .is_explained = true,
                                         .is_worse = fault->has_worsened},
                        qres_cell_of(text));
}

/* An ended fault is kept for as long as its hours could be learned. */
static int report_witnessed(struct sensor_review *review) {
    int64_t oldest_s = review->today_s - (WITNESS_LEARN_DAYS + 1) * QUERY_DAY_S;
    const char *path = review->request->witness_path;
    struct fault error = {0};

    for (size_t i = 0; i < review->members.count; i++) {
        uint32_t number = review->members.items[i].number;
        const struct reviewed_sensor *sensor = &review->sensors.items[number];
        struct witness_fault *fault = witness_faults_find(
            &review->witnessed, identify_sensor(review, sensor));

        /* After a clock was set back, no hour could end the fault. */
        if (fault == NULL || sensor->role == ROLE_IGNORED ||
            fault->last_s > review->request->now_s + QUERY_DAY_S) {
            continue;
        }
        fault->is_kept = fault->end_s == 0 || fault->end_s > oldest_s;
        if (fault->end_s == 0) {
            RETURN_IF_ERROR(add_witnessed(review, number, fault));
        }
    }
    if (path != NULL && review->damage.result == QRES_OK &&
        witness_faults_save(&review->witnessed, path, &error) != QRES_OK) {
        news("cannot save the results of the sensor check: %s; a lasting fault "
             "may be learned as normal",
             error.reason);
    }
    return QRES_OK;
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
    (void)find_behaviour(review, &review->sensors.items[number]);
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

/* The caller frees `texts`, the unit and the name, even after an error. */
static int unpack_member(const struct sensor_review *review,
                         const struct review_member *member,
                         const struct sensor_clock *clock,
                         struct sensor *sensor, char *texts[2]) {
    const struct settings *tables = review->tables;
    const struct reviewed_sensor *own = &review->sensors.items[member->number];
    const char *field =
        (const char *)name_table_at(&review->fields, own->field).text;
    char label[SERIES_LABEL_SIZE];

    *sensor = (struct sensor){.quantity = member->quantity,
                              .end_s = review->devices.items[own->device].end_s,
                              .hours = sensor->hours};
    sensor->hours.count = 0;
    if (reads_today(review)) {
        sensor->decimals = own->saved.memo.decimals;
        return hour_track_unpack(&own->track, clock, sensor);
    }
    (void)series_name_label(qres_cell_of(field), qres_cell_of(""), label);
    sensor->unit = texts[0] =
        sensor_unit_of(tables != NULL ? name_quantity(review, own) : label);
    sensor->name = texts[1] =
        tables != NULL && tables->count > 1
            ? review_join(tables->streams[own->device].name, field)
            : name_sensor(review, own, false);
    RETURN_IF_ERROR(hour_track_unpack(&own->track, clock, sensor));
    if (tables == NULL) {
        sensor_drop_codes(sensor);
    }
    return sensor->name != NULL ? QRES_OK : QRES_E_MEMORY;
}

/* With only the current day, QRES_E_STATE asks for the whole period. */
static int compare_group(struct sensor_review *review, size_t first,
                         size_t count) {
    const struct review_member *members = review->members.items + first;
    struct watcher watcher = {.sensors = review->group,
                              .sensor_count = count,
                              .clock = review->findings->clock};
    size_t day =
        (size_t)((review->today_s - watcher.clock.start_s) / QUERY_DAY_S);
    struct reviewed_sensor *sensors[COLUMN_GROUP_MAX] = {NULL};
    char *texts[COLUMN_GROUP_MAX][2] = {{NULL}};
    bool is_brief = reads_today(review);
    int result = QRES_OK;

    if (is_brief) {
        watcher.clock.start_s = review->today_s - QUERY_DAY_S;
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        sensors[i] = &review->sensors.items[members[i].number];
        result = unpack_member(review, &members[i], &watcher.clock,
                               &review->group[i], texts[i]);
    }
    if (result == QRES_OK) {
        result =
            findings_compare(review->findings, &watcher, sensors, is_brief);
    }
    if (result == QRES_OK && review->findings->focus == NULL) {
        result = hear_witnesses(review, &watcher, sensors);
    }
    for (size_t i = 0; i < count; i++) {
        if (result == QRES_OK && !is_brief && review->findings->focus == NULL) {
            watcher_remember(&watcher, i, day, &sensors[i]->saved.memo);
            result = findings_collect(review->findings, &watcher, sensors, i,
                                      members[i].number);
        }
    }
    for (size_t i = 0; i < count; i++) {
        free(texts[i][0]);
        free(texts[i][1]);
    }
    watcher_free(&watcher);
    return result;
}

static struct reviewed_sensor *
sensor_of_member(const struct sensor_review *review, size_t index) {
    return &review->sensors.items[review->members.items[index].number];
}

/* Marks the groups whose saved findings hold, and drops those of the others. */
static void find_current_groups(struct sensor_review *review) {
    struct findings *findings = review->findings;

    for (size_t first = 0, size; first < review->members.count; first += size) {
        uint32_t group = 0;
        bool is_current = review->is_resumed;

        size = measure_group(review, first);
        for (size_t i = first; i < first + size; i++) {
            group = qres_crc32c(group, &review->members.items[i].number, 4);
            group = qres_crc32c(group, &sensor_of_member(review, i)->role, 1);
        }
        for (size_t i = first; i < first + size; i++) {
            is_current &= sensor_of_member(review, i)->saved.group == group;
        }
        is_current =
            is_current && (review->is_unchanged ||
                           compare_group(review, first, size) == QRES_OK);
        for (size_t i = first; i < first + size; i++) {
            sensor_of_member(review, i)->saved.group = group;
            sensor_of_member(review, i)->is_current = is_current;
        }
    }
    for (size_t i = findings->list.count; i-- > 0;) {
        if (!review->sensors.items[findings->list.items[i].sensor].is_current) {
            free(findings->list.items[i].details);
            findings->list.items[i] =
                findings->list.items[--findings->list.count];
        }
    }
}

static void release_tracks(struct sensor_review *review) {
    for (size_t i = 0; i < review->sensors.count; i++) {
        qres_buffer_free(&review->sensors.items[i].track.bytes);
    }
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
            struct reviewed_sensor *sensor = sensor_of_member(review, (*end)++);
            size_t size = sensor->saved.size + sensor->track.size + 1;

            if (sensor->is_current) {
                continue;
            }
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
    result = result == QRES_OK ? review_read(review, &fields) : result;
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
    drop_ordinary_findings(review);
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

static int note_check(const struct sensor_review *review,
                      const struct reviewed_sensor *sensor) {
    size_t index = review->tables != NULL ? sensor->device : 0;
    char *name;
    int result;

    if (review->findings->focus != NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(ARRAY_PAD(&review->findings->checks, index + 1));
    name = name_sensor(review, sensor, false);
    if (name == NULL) {
        return QRES_E_MEMORY;
    }
    result = sensor_checks_add(&review->findings->checks.items[index], name,
                               (enum watch_method)sensor->saved.memo.method);
    free(name);
    return result;
}

static int run_review(struct sensor_review *review) {
    const struct segment_summary *rows = &review->snapshot.series.summary;
    bool is_saved = review->request->saved_path != NULL;
    struct qres_buffer file = {0};
    uint64_t hour_count = 0; /* that were compared */
    size_t read_end;

    if (is_saved && review->damage.result == QRES_OK) {
        RETURN_IF_ERROR(review_load(review));
    }
    load_witnessed(review);
    RETURN_IF_ERROR(review_read(review, &rows->fields));
    RETURN_IF_ERROR(list_members(review));
    find_current_groups(review);
    read_end =
        review->is_resumed || review->budget.size > review->budget.size_max
            ? 0
            : SIZE_MAX;
    for (size_t first = 0, size; first < review->members.count; first += size) {
        size = measure_group(review, first);
        if (sensor_of_member(review, first)->is_current) {
            continue;
        }
        if (first >= read_end) {
            read_end = first;
            RETURN_IF_ERROR(read_groups(review, &read_end));
        }
        RETURN_IF_ERROR(compare_group(review, first, size));
        hour_count += size * sensor_of_member(review, first)->track.hour_count;
    }
    release_tracks(review);
    if (is_saved && review->damage.result == QRES_OK && hour_count != 0 &&
        hour_count + summary_cell_count(rows) >= SAVED_VALUES_MIN) {
        (void)review_save(review, &file);
    }
    qres_buffer_free(&file);
    for (size_t i = 0; i < review->members.count; i++) {
        RETURN_IF_ERROR(note_check(review, sensor_of_member(review, i)));
    }
    RETURN_IF_ERROR(report_witnessed(review));
    return name_findings(review);
}

static void close_review(struct sensor_review *review) {
    for (size_t i = 0; i < COLUMN_GROUP_MAX; i++) {
        sensor_free(&review->group[i]);
    }
    release_tracks(review);
    stream_snapshot_close(&review->snapshot);
    behaviour_table_free(&review->behaviours);
    ARRAY_FREE(&review->witnessed.list);
    ARRAY_FREE(&review->recent);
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

    review.today_s = request->now_s - request->now_s % QUERY_DAY_S;
    review_add_tables(&review);
    if (fault.result == QRES_OK) {
        (void)fault_code(&fault, run_review(&review));
    }
    close_review(&review);
    return fault.result;
}

static int compare_series(struct sensor_review *review) {
    const struct review_request *request = review->request;
    const struct series_snapshot *series = &review->snapshot.series;
    const struct segment_summary *rows = &series->summary;
    struct ns_range times = ns_range_clip(
        review->range, (struct ns_range){rows->first_ns, rows->last_ns});

    review->today_s = request->now_s - request->now_s % QUERY_DAY_S;
    review->input = (struct review_input){series->end_sequence, rows->row_count,
                                          times.last};
    return times.last / HOUR_NS - times.first / HOUR_NS + 1 < SERIES_HOURS_MIN
               ? QRES_OK
               : run_review(review);
}

static int64_t clamp_to_ns(int64_t time_s) {
    return time_s < 0                              ? 0
           : time_s > INT64_MAX / SERIES_SECOND_NS ? INT64_MAX
                                                   : time_s * SERIES_SECOND_NS;
}

static void review_series_once(const struct review_request *request,
                               const char *stream, struct findings *findings,
                               struct fault *fault) {
    const struct ns_range range = ns_range_outer_hours((struct ns_range){
        clamp_to_ns(findings->clock.start_s), clamp_to_ns(request->now_s)});
    const struct snapshot_request files = {
        request->state, stream, range, range, request->log, .pins_files = true};
    struct query_control control = {0};
    struct sensor_review review = {.request = request,
                                   .findings = findings,
                                   .fault = &control.fault,
                                   .stream = stream,
                                   .range = range,
                                   .budget.size_max = request->memory_size};
    struct series_snapshot *series = &review.snapshot.series;

    review.rows = (struct row_request){
        .sink = &review.sink, .control = &control, .damage = &review.damage};
    if (series_snapshot_open(series, &files, review.fault) == QRES_OK) {
        if (series->damage.count != 0) {
            review.damage = series->damage.items[0];
        }
        (void)fault_code(review.fault, compare_series(&review));
    }
    *fault = control.fault;
    if (review.damage.result != QRES_OK) {
        news("%s: the sensor check skipped unreadable rows: %s; check the "
             "files with `qres verify`",
             stream, review.damage.reason);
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
        review_series_once(request, stream, findings, fault);
        if (fault->result != QRES_E_FOUND) {
            break;
        }
        findings_free(findings);
    }
    return fault->result;
}
