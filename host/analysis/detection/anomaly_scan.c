/*
 * anomaly_scan.c: runs an anomaly detector over each series of some tables.
 *
 * Module: analysis/detection.
 */
#include "analysis_detection_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "anomaly_scan.h"
#include "c_locale.h"
#include "fault.h"

/* ---- columns ------------------------------------------------------------ */

/* A field of a long table selects all of its series. */
static bool select_in_table(struct anomaly_scan *scan,
                            const struct watch_table *table, const char *name,
                            bool is_index) {
    const struct qres_field *fields = table->data.fields;
    size_t count = row_labels_count(&table->labels) * table->field_count;
    bool is_found = false;

    for (size_t i = 0; i < count; i++) {
        uint32_t field = table->fields[i % table->field_count];
        const char *series = scan->tables.columns.items[table->sensors[i]].name;
        char index[16];

        (void)snprintf(index, sizeof index, "%lu", (unsigned long)field);
        if (name == NULL || strcmp(name, series) == 0 ||
            strcmp(name, is_index ? index : fields[field].name) == 0) {
            scan->series[table->sensors[i]].name = series;
            is_found = true;
        }
    }
    return is_found;
}

static int select_series(struct anomaly_scan *scan, const char *name,
                         struct fault *fault) {
    const struct watch_tables *all = &scan->tables;
    bool is_found = false;

    for (unsigned pass = 0; pass < 2 && !is_found; pass++) {
        for (size_t i = 0; i < all->count; i++) {
            is_found |= select_in_table(scan, &all->tables[i], name, pass == 1);
        }
    }
    return is_found || name == NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "no numeric column \"%.70s\"; expected "
                           "a name such as \"%.70s\"",
                           name, all->columns.items[0].name);
}

static int list_series(struct anomaly_scan *scan, const char *const *names,
                       struct fault *fault) {
    int result = QRES_OK;

    if (scan->tables.columns.count == 0) {
        return fault_set(
            fault, QRES_E_ARG,
            "no numeric columns; `qres info` shows how the table was read");
    }
    scan->series = calloc(scan->tables.columns.count, sizeof *scan->series);
    if (scan->series == NULL) {
        return QRES_E_MEMORY;
    }
    scan->series_count = scan->tables.columns.count;
    if (names == NULL) {
        return select_series(scan, NULL, fault);
    }
    for (; *names != NULL && result == QRES_OK; names++) {
        result = select_series(scan, *names, fault);
    }
    return result;
}

/* ---- rows --------------------------------------------------------------- */

/*
 * Sorting would let a later row change earlier events, and would interleave the
 * hour that a local clock repeats. It is left to reversed or shuffled tables.
 */
static int prefer_file_order(struct watch_table *table) {
    struct row_order *order = &table->order;
    /* For each label, its previous row plus 1. */
    uint32_t *before =
        calloc((size_t)row_labels_count(&table->labels) + 1, sizeof *before);
    size_t forwards = 0;
    size_t backwards = 0;

    if (before == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t row = 0; !order->is_sorted && row < order->row_count; row++) {
        if (order->stamps[row].time_s != NO_TIME) {
            uint32_t *last = &before[row_labels_of(&table->labels, row)];
            double gap = *last != 0 ? row_order_gap(order, *last - 1, row) : 0;

            forwards += gap > 0;
            backwards += gap < 0;
            *last = row + 1;
        }
    }
    free(before);
    table->keeps_file_order = backwards <= forwards / 9;
    return QRES_OK;
}

static int add_finding(struct anomaly_scan *scan,
                       const struct watch_reading *reading,
                       const struct qres_anomaly_event *event) {
    const struct watch_table *table = reading->table;
    const struct row_stamp *stamp = &table->order.stamps[reading->row];
    struct anomaly_series *series = &scan->series[reading->sensor];
    const char *quantity = scan->tables.columns.items[reading->sensor].quantity;
    struct anomaly_findings *list =
        event->kind >= ANOMALY_RUNAWAY ? &scan->escalations : &series->findings;
    struct anomaly_finding finding = {
        .row = reading->row,
        .time_ns = table->data.key.count != 0 ? row_stamp_ns(stamp) : NO_TIME,
        .offset_s = stamp->offset_s,
        .has_zone = table->order.has_zone,
        .value = reading->value,
        .score = (double)event->score / QRES_ANOMALY_ONE,
        .kind = anomaly_kind_name(event),
        .series = reading->sensor,
        .device = series->device,
        .evidence = anomaly_weigh(&series->history, &series->detector,
                                  quantity != NULL ? quantity : series->name,
                                  event, scan->sensitivity, 1)};
    int result;

    while (scan->tables.is_one_table && table != scan->tables.tables) {
        finding.row += (--table)->order.row_count;
    }
    anomaly_reason(event, reading->value, finding.reason);
    result = ARRAY_PUSH(list, finding);
    return result;
}

/* A device is a table, or a label of a long table with several fields. */
static uint32_t find_device(const struct anomaly_scan *scan,
                            const struct watch_reading *reading) {
    const struct watch_table *table = reading->table;

    if (watch_table_is_long(table) && table->field_count > 1) {
        return watch_table_sensor(table, reading->row, 0);
    }
    return scan->tables.is_one_table ? 0 : table->sensors[0];
}

static int check_reading(void *context, const struct watch_reading *reading) {
    struct anomaly_scan *scan = context;
    struct anomaly_series *series = &scan->series[reading->sensor];
    const struct row_stamp *stamp = &reading->table->order.stamps[reading->row];
    struct qres_anomaly_sample sample;
    struct qres_anomaly_event event;

    if (series->name == NULL || !isfinite(reading->value)) {
        return QRES_OK;
    }
    sample = anomaly_sample(reading->value, stamp->time_s * 1000 +
                                                stamp->fraction_ns / 1000000);
    sample.is_sequence = reading->table->data.key.count == 0;
    if (series->samples++ == 0) {
        series->device = find_device(scan, reading);
        scan->series[series->device].device_size++;
    }
    anomaly_history_add(&series->history, reading->value, sample.time_ms);
    return qres_waveform_step(scan->skips_shape ? NULL : &series->waveform,
                              &series->detector, &sample, scan->sensitivity,
                              &event) ||
                   anomaly_escalate(&series->history, &event)
               ? add_finding(scan, reading, &event)
               : QRES_OK;
}

/* ---- events ------------------------------------------------------------- */

/* By time, then the strongest first. */
static int order_findings(const struct anomaly_finding *a,
                          const struct anomaly_finding *b) {
    int order = (a->evidence.strength < b->evidence.strength) -
                (a->evidence.strength > b->evidence.strength);

    if (a->evidence.time_ms != b->evidence.time_ms) {
        return a->evidence.time_ms < b->evidence.time_ms ? -1 : 1;
    }
    if (order == 0) {
        order = (a->series > b->series) - (a->series < b->series);
    }
    return order != 0 ? order : (a->row > b->row) - (a->row < b->row);
}

static int compare_members(const void *left, const void *right) {
    const struct anomaly_finding *a = *(struct anomaly_finding *const *)left;
    const struct anomaly_finding *b = *(struct anomaly_finding *const *)right;

    return a->device == b->device  ? order_findings(a, b)
           : a->device < b->device ? -1
                                   : 1;
}

static int compare_groups(const void *left, const void *right) {
    const struct anomaly_group *a = left;
    const struct anomaly_group *b = right;

    return order_findings(a->findings[0], b->findings[0]);
}

/* Tables are read column by column, so the findings are replayed by time. */
static int group_findings(struct anomaly_scan *scan) {
    struct anomaly_grouper grouper = {0};
    uint32_t device = 0;
    size_t kept = 0;

    for (size_t i = 0; i <= scan->series_count; i++) {
        struct anomaly_findings *own = i < scan->series_count
                                           ? &scan->series[i].findings
                                           : &scan->escalations;

        for (size_t k = 0; k < own->count; k++) {
            RETURN_IF_ERROR(ARRAY_PUSH(&scan->members, &own->items[k]));
        }
    }
    ARRAY_SORT(&scan->members, compare_members);
    for (size_t i = 0; i < scan->members.count; i++) {
        struct anomaly_finding *finding = scan->members.items[i];

        if (finding->device != device) {
            device = finding->device;
            memset(&grouper, 0, sizeof grouper);
        }
        finding->verdict = anomaly_grouper_add(
            &grouper, &finding->evidence, scan->series[device].device_size);
        if (finding->verdict == ANOMALY_OPENS) {
            const struct anomaly_group event = {scan->members.items + kept, 0};

            RETURN_IF_ERROR(ARRAY_PUSH(&scan->events, event));
        }
        if (finding->verdict != ANOMALY_WEAK) {
            scan->members.items[kept++] = finding;
            scan->events.items[scan->events.count - 1].count++;
        }
    }
    scan->members.count = kept;
    ARRAY_SORT(&scan->events, compare_groups);
    return QRES_OK;
}

/* ---- the scan ----------------------------------------------------------- */

static int run_scan(struct anomaly_scan *scan,
                    const struct anomaly_request *request,
                    struct qres_error *error) {
    struct watch_tables *all = &scan->tables;
    struct fault fault = {0};
    int result;

    scan->sensitivity = request->sensitivity;
    scan->skips_shape = request->skips_shape;
    all->is_unaligned = true;
    RETURN_IF_ERROR(watch_tables_open(all, request->paths, request->path_count,
                                      request->options, request->sensor,
                                      error));
    result = list_series(scan, request->columns, &fault);
    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        result = prefer_file_order(&all->tables[i]);
    }
    RETURN_IF_ERROR(watch_table_fail(all->tables, result, &fault, error));
    /* In a long table, text among the numbers is usual. */
    all->is_muted = watch_table_is_long(all->tables);
    result = watch_readings_visit(all, check_reading, scan, error);
    all->is_muted = true;
    return result == QRES_OK ? group_findings(scan) : result;
}

int anomaly_scan_open(struct anomaly_scan **scan,
                      const struct anomaly_request *request,
                      struct qres_error *error) {
    struct anomaly_scan *made = calloc(1, sizeof *made);
    struct c_locale locale;
    int result = QRES_E_MEMORY;

    if (made != NULL) {
        c_locale_enter(&locale);
        result = run_scan(made, request, error);
        c_locale_leave(&locale);
    }
    if (result == QRES_E_MEMORY) {
        *error = (struct qres_error){.code = result, .text = "out of memory"};
    }
    if (result != QRES_OK) {
        anomaly_scan_close(made);
        return result;
    }
    *scan = made;
    return QRES_OK;
}

void anomaly_scan_close(struct anomaly_scan *scan) {
    if (scan == NULL) {
        return;
    }
    for (size_t i = 0; i < scan->series_count; i++) {
        ARRAY_FREE(&scan->series[i].findings);
    }
    ARRAY_FREE(&scan->escalations);
    ARRAY_FREE(&scan->events);
    ARRAY_FREE(&scan->members);
    free(scan->series);
    watch_tables_free(&scan->tables);
    free(scan);
}
