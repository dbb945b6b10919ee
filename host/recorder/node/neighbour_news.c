/*
 * neighbour_news.c: events in words, and hours as rows.
 *
 * Module: recorder/node.
 */
#include "hook.h"
#include "log_checkpoint.h"
#include "wall_clock.h"

#include "recorder_node_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "join_file.h"
#include "neighbouring.h"
#include "qres/neighbourhood.h"

enum { TEXT = 200 };

/* ---- events ------------------------------------------------------------- */

const char *neighbour_news_state(unsigned state) {
    static const char *const states[] = {"new", "healthy", "missing", "frozen",
                                         "suspect"};

    return states[state];
}

/* "; estimate 17.8 +/- 1.2" */
static void write_estimate(const struct neighbour_news *own,
                           const struct neighbour_event *event,
                           char out[TEXT]) {
    uint32_t column = event->column == NEIGHBOURS_ALL ? 0 : event->column;
    const struct join_column *terms = &own->file->columns[column];
    int decimals = neighbours_decimals(terms);

    out[0] = '\0';
    if (!isnan(event->expected)) {
        (void)snprintf(out, TEXT, "; estimate%s%s %.*f +/- %.*f",
                       event->column == NEIGHBOURS_ALL ? " for " : "",
                       event->column == NEIGHBOURS_ALL ? terms->name : "",
                       decimals, event->expected, decimals, event->bound);
    }
}

static void tell_end(const struct neighbour_news *own, struct alert_key key,
                     const struct neighbour_event *event) {
    if (event->was == QRES_SENSOR_MISSING) {
        hook_alert(own->hook, "healthy", key,
                   "node %" PRIu64 "%s%s is no longer offline", event->author,
                   event->column == NEIGHBOURS_ALL ? "" : ": column ",
                   event->column == NEIGHBOURS_ALL
                       ? ""
                       : own->file->columns[event->column].name);
    } else {
        hook_alert(own->hook, "healthy", key,
                   event->is_anew ? "node %" PRIu64
                                    ": column %s has been %s for four weeks; "
                                    "its readings are now the new baseline"
                                  : "node %" PRIu64
                                    ": column %s is no longer %s",
                   event->author, own->file->columns[event->column].name,
                   event->was == QRES_SENSOR_STILL ? "stuck" : "faulty");
    }
}

/* A sensor has one state, so a new one ends the alerts of the others. */
static void update_alerts(const struct neighbour_news *own,
                          const struct neighbour_event *event,
                          const char *column) {
    static const struct {
        enum alert_kind kind;
        uint8_t state;
        const char *text;
    } faults[] = {{ALERT_MISSING, QRES_SENSOR_MISSING,
                   "no readings while its neighbours report"},
                  {ALERT_FROZEN, QRES_SENSOR_STILL,
                   "the value is stuck while its neighbours change"},
                  {ALERT_SUSPECT, QRES_SENSOR_SUSPECT,
                   "the readings deviate from the neighbours' estimate"}};

    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        struct alert_key key = {faults[i].kind, own->file->name, column,
                                event->before != 0 ? event->before
                                                   : event->author};

        if (event->before == 0 && event->was == 0 &&
            event->state == faults[i].state) {
            alert_store_raise(&own->hook->alerts, key, event->since_s,
                              faults[i].text);
            continue;
        }
        alert_store_end(&own->hook->alerts, key, wall_clock_s());
        key.series = "";
        alert_store_end(&own->hook->alerts, key, wall_clock_s());
        for (uint32_t k = 0;
             event->column == NEIGHBOURS_ALL && k < own->file->column_count;
             k++) {
            key.series = own->file->columns[k].name;
            if (event->before != 0 || event->was == faults[i].state) {
                alert_store_end(&own->hook->alerts, key, wall_clock_s());
            }
        }
    }
}

static void tell_event(void *context, const struct neighbour_event *event) {
    const struct neighbour_news *own = context;
    const char *kind = neighbour_news_state(event->state);
    const char *swarm = own->file->name;
    const char *column = event->column == NEIGHBOURS_ALL
                             ? ""
                             : own->file->columns[event->column].name;
    const char *since = UTC_TEXT(event->since_s, MINUTE);
    unsigned state = event->was != 0 ? event->was : event->state;
    const struct alert_key key = {state == QRES_SENSOR_SUSPECT ? ALERT_SUSPECT
                                  : state == QRES_SENSOR_STILL ? ALERT_FROZEN
                                                               : ALERT_MISSING,
                                  swarm, column, event->author};
    char estimate[TEXT];

    update_alerts(own, event, column);
    write_estimate(own, event, estimate);
    if (event->before != 0) {
        hook_tell(own->hook, "replaced", swarm,
                  "node %" PRIu64 " has replaced node %" PRIu64, event->author,
                  event->before);
    } else if (event->was != 0) {
        tell_end(own, key, event);
    } else if (event->state == QRES_SENSOR_SUSPECT) {
        hook_alert(own->hook, kind, key,
                   "node %" PRIu64
                   ": column %s has been faulty since %s; reads %.*f too %s",
                   event->author, column, since,
                   neighbours_decimals(&own->file->columns[event->column]),
                   fabs(event->off), event->off < 0 ? "low" : "high");
    } else if (event->state == QRES_SENSOR_STILL) {
        hook_alert(own->hook, kind, key,
                   "node %" PRIu64 ": column %s has been stuck since %s%s",
                   event->author, column, since, estimate);
    } else {
        hook_alert(own->hook, kind, key,
                   "node %" PRIu64 "%s%s has been offline since %s%s",
                   event->author, column[0] == '\0' ? "" : ": column ", column,
                   since, estimate);
    }
}

/* ---- hours -------------------------------------------------------------- */

/* Nodes 1 to N, whose places are 1 to N - 1 and 0. */
static uint32_t place_of(const struct neighbour_news *own, uint32_t node) {
    return node % own->places;
}

static void put_value(FILE *row, const struct join_column *column,
                      const struct neighbour_value *value) {
    static const char *const states[] = {"unknown", "estimated", "exact",
                                         "frozen", "suspect"};
    int decimals = neighbours_decimals(column);

    if (value->status == NEIGHBOUR_UNKNOWN) {
        (void)fprintf(row, ",,%s,", states[value->status]);
    } else {
        (void)fprintf(row, ",%.*f,%s,%.*f", decimals, value->value,
                      states[value->status], decimals, value->bound);
    }
}

static void take_hour(void *context, int64_t time_s,
                      const struct neighbour_value *values) {
    struct neighbour_news *own = context;
    uint32_t columns = own->file->column_count;
    char time[32];
    char *text = NULL;
    size_t size = 0;
    FILE *row;

    (void)wall_clock_format(time_s, WALL_CLOCK_SECOND, time, sizeof time);
    row = strcmp(time, own->last) <= 0 ? NULL : open_memstream(&text, &size);
    if (row == NULL) {
        return; /* it was kept before the last start */
    }
    (void)fputs(time, row);
    for (uint32_t node = 1; node <= own->places; node++) {
        for (uint32_t i = 0; i < columns; i++) {
            put_value(row, &own->file->columns[i],
                      &values[place_of(own, node) * columns + i]);
        }
    }
    (void)fputc('\n', row);
    if (fclose(row) == 0 &&
        qres_buffer_put(&own->waiting, text, size) == QRES_OK) {
        (void)snprintf(own->last, sizeof own->last, "%s", time);
    }
    free(text);
}

/* "time,node-01,node-01.status,node-01.bound,..." */
static bool write_head(struct neighbour_news *own) {
    char *text = NULL;
    size_t size = 0;
    FILE *head = open_memstream(&text, &size);
    bool is_right;

    if (head == NULL) {
        return false;
    }
    (void)fputs("time", head);
    for (uint32_t node = 1; node <= own->places; node++) {
        for (uint32_t i = 0; i < own->file->column_count; i++) {
            char name[JOIN_NAME_SIZE + 16];

            (void)snprintf(
                name, sizeof name, "node-%02" PRIu32 "%s%s", node,
                own->file->column_count == 1 ? "" : ".",
                own->file->column_count == 1 ? "" : own->file->columns[i].name);
            (void)fprintf(head, ",%s,%s.status,%s.bound", name, name, name);
        }
    }
    is_right =
        fclose(head) == 0 && qres_buffer_put(&own->head, text, size) == QRES_OK;
    free(text);
    return is_right;
}

/* ---- the archive -------------------------------------------------------- */

/* Hours that were told before a kill may be told again. */
static void find_last(struct neighbour_news *own) {
    struct archive_list list;
    struct fault fault = {0};
    struct qres_buffer cell = {0};

    if (archive_list(&list, own->state, own->file->name, "0000-00-00",
                     "9999-99-99", &fault) != QRES_OK) {
        return;
    }
    if (list.count != 0 &&
        archive_last_time(list.paths[list.count - 1], &cell)) {
        (void)snprintf(own->last, sizeof own->last, "%.*s", (int)cell.size,
                       (const char *)cell.data);
    }
    qres_buffer_free(&cell);
    archive_list_free(&list);
}

bool neighbour_news_open(struct neighbour_news *own,
                         const struct join_file *file, uint32_t places,
                         const char *state, struct hook *hook) {
    own->file = file;
    own->places = places;
    own->state = state;
    own->hook = hook;
    find_last(own);
    return write_head(own);
}

struct neighbours_port neighbour_news_port(struct neighbour_news *own) {
    return (struct neighbours_port){tell_event, take_hour, own};
}

bool neighbour_news_take(struct neighbour_news *own) {
    struct qres_buffer *waiting = &own->waiting;

    if (waiting->size != 0 && qres_buffer_put(&own->writing, waiting->data,
                                              waiting->size) == QRES_OK) {
        waiting->size = 0;
    }
    return own->writing.size != 0;
}

/* The rows of the first day that is there; returns their size. */
static size_t find_day(const struct qres_buffer *rows,
                       char day[ARCHIVE_DAY_SIZE]) {
    size_t size = 0;

    (void)snprintf(day, ARCHIVE_DAY_SIZE, "%.10s", (const char *)rows->data);
    while (size < rows->size &&
           memcmp(rows->data + size, day, ARCHIVE_DAY_SIZE - 1) == 0) {
        const uint8_t *end = memchr(rows->data + size, '\n', rows->size - size);

        size = (size_t)(end - rows->data) + 1;
    }
    return size;
}

static int put_rows(struct neighbour_news *own, struct fault *fault) {
    struct qres_buffer *rows = &own->writing;
    struct qres_cell head = {own->head.data, own->head.size};
    int result = QRES_OK;

    if (own->archive.folder == NULL) {
        result =
            archive_open(&own->archive, own->state, own->file->name, fault);
        own->archive.coder = checkpoint_compress;
    }
    while (rows->size != 0 && result == QRES_OK) {
        char day[ARCHIVE_DAY_SIZE];
        size_t size = find_day(rows, day);

        result = archive_put(&own->archive, day, head,
                             (struct qres_cell){rows->data, size}, fault);
        if (result == QRES_OK) {
            rows->size -= size;
            memmove(rows->data, rows->data + size, rows->size);
        }
    }
    return result;
}

void neighbour_news_keep(struct neighbour_news *own) {
    struct fault fault = {0};

    if (put_rows(own, &fault) != QRES_OK && own->fault.result == QRES_OK) {
        news("%s: cannot store the hourly means of the neighbourhood: %s",
             own->file->name, fault.reason);
    }
    own->fault = fault;
}

void neighbour_news_free(struct neighbour_news *own) {
    if (own->file != NULL) {
        (void)neighbour_news_take(own);
        if (own->writing.size != 0) {
            neighbour_news_keep(own);
        }
        archive_close(&own->archive);
    }
    qres_buffer_free(&own->waiting);
    qres_buffer_free(&own->writing);
    qres_buffer_free(&own->head);
}
