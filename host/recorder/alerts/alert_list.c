/*
 * alert_list.c: active and past alerts in memory, and their text records.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#include "alert_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scalar_text.h"

#define FIELD_COUNT 8

const char *alert_kind_name(enum alert_kind kind) {
    static const char *const names[ALERT_KIND_COUNT] = {
        "missing",   "frozen",  "suspect", "still",  "silent",
        "unwritten", "overdue", "storm",   "anomaly"};

    QRES_ASSERT(kind < ALERT_KIND_COUNT);
    return names[kind];
}

/* ---- records ------------------------------------------------------------ */

/* A byte of a string as a record has it. Keys are compared in this form. */
static uint8_t stored_byte(const char *text, size_t at) {
    if (at == ALERT_TEXT_SIZE - 1) {
        return 0;
    }
    return text[at] == '\t' || text[at] == '\n' ? ' ' : (uint8_t)text[at];
}

size_t alert_format(const struct alert *alert, char out[ALERT_RECORD_SIZE]) {
    const char *const texts[] = {alert->key.stream, alert->key.series,
                                 alert->text};
    char end[24] = "-";
    size_t size;

    if (alert->end_s != ALERT_ACTIVE) {
        (void)snprintf(end, sizeof end, "%" PRId64, alert->end_s);
    }
    size = (size_t)snprintf(out, ALERT_RECORD_SIZE,
                            "%s\t%" PRIu64 "\t%" PRId64 "\t%s\t%" PRId64,
                            alert_kind_name(alert->key.kind), alert->key.node,
                            alert->start_s, end, alert->raised_s);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        out[size++] = '\t';
        for (size_t at = 0; stored_byte(texts[i], at) != 0; at++) {
            out[size++] = (char)stored_byte(texts[i], at);
        }
    }
    out[size++] = '\n';
    out[size] = '\0';
    return size;
}

static bool parse_time(const char *text, int64_t *time_s) {
    return scalar_parse_integer(text, -ALERT_TIME_MAX_S, ALERT_TIME_MAX_S,
                                time_s);
}

bool alert_parse(char *line, struct alert *alert) {
    char *fields[FIELD_COUNT] = {line};
    unsigned kind = 0;
    char *end;

    line[strcspn(line, "\n")] = '\0';
    for (size_t i = 1; i < FIELD_COUNT; i++) {
        fields[i] = strchr(fields[i - 1], '\t');
        if (fields[i] == NULL) {
            return false;
        }
        *fields[i]++ = '\0';
    }
    while (kind < ALERT_KIND_COUNT &&
           strcmp(line, alert_kind_name((enum alert_kind)kind)) != 0) {
        kind++;
    }
    *alert = (struct alert){.key = {(enum alert_kind)kind, fields[5], fields[6],
                                    strtoull(fields[1], &end, 10)},
                            .end_s = ALERT_ACTIVE,
                            .text = fields[7]};
    return kind < ALERT_KIND_COUNT && *end == '\0' &&
           parse_time(fields[2], &alert->start_s) &&
           (strcmp(fields[3], "-") == 0 ||
            parse_time(fields[3], &alert->end_s)) &&
           parse_time(fields[4], &alert->raised_s);
}

/* ---- the list ----------------------------------------------------------- */

static uint32_t hash_text(uint32_t hash, const char *text) {
    for (size_t at = 0; stored_byte(text, at) != 0; at++) {
        hash = 31 * hash + stored_byte(text, at);
    }
    return hash;
}

static bool is_same_text(const char *left, const char *right) {
    for (size_t at = 0; stored_byte(left, at) == stored_byte(right, at); at++) {
        if (stored_byte(left, at) == 0) {
            return true;
        }
    }
    return false;
}

/* The link to the active alert, or the end of its bucket. */
static struct alert **find_link(struct alert_list *list,
                                const struct alert_key *key) {
    uint32_t hash =
        hash_text(hash_text((uint32_t)key->node, key->stream), key->series);
    struct alert **link = &list->active[hash % ALERT_BUCKET_COUNT];

    while (*link != NULL &&
           !((*link)->key.kind == key->kind && (*link)->key.node == key->node &&
             is_same_text((*link)->key.series, key->series) &&
             is_same_text((*link)->key.stream, key->stream))) {
        link = &(*link)->next;
    }
    return link;
}

struct alert *alert_list_find(struct alert_list *list,
                              const struct alert_key *key) {
    return list->active_count == 0 ? NULL : *find_link(list, key);
}

/* One allocation holds the alert and its strings. */
static struct alert *copy_alert(const struct alert *alert) {
    size_t stream = strlen(alert->key.stream) + 1;
    size_t series = strlen(alert->key.series) + 1;
    size_t text = strlen(alert->text) + 1;
    struct alert *copy = malloc(sizeof *copy + stream + series + text);

    if (copy != NULL) {
        char *strings = (char *)(copy + 1);

        *copy = *alert;
        copy->key.stream = memcpy(strings, alert->key.stream, stream);
        copy->key.series = memcpy(strings + stream, alert->key.series, series);
        copy->text = memcpy(strings + stream + series, alert->text, text);
        copy->next = NULL;
    }
    return copy;
}

static void unlink_alert(struct alert **link) {
    struct alert *alert = *link;

    *link = alert->next;
    free(alert);
}

static void enqueue(struct alert_queue *queue, struct alert *alert) {
    *(queue->count == 0 ? &queue->oldest : &queue->newest->next) = alert;
    queue->newest = alert;
    if (queue->count == ALERT_PAST_MAX) {
        unlink_alert(&queue->oldest);
    } else {
        queue->count++;
    }
}

bool alert_list_put(struct alert_list *list, const struct alert *alert) {
    struct alert **link = find_link(list, &alert->key);
    bool is_active = alert->end_s == ALERT_ACTIVE;
    bool is_full = *link == NULL && list->active_count == ALERT_ACTIVE_MAX;
    struct alert *copy = is_active && is_full ? NULL : copy_alert(alert);

    if (copy == NULL) {
        return false;
    }
    if (*link != NULL) {
        unlink_alert(link);
        list->active_count--;
    }
    if (is_active) {
        copy->next = *link;
        *link = copy;
        list->active_count++;
    } else {
        enqueue(&list->past[alert_is_fault(copy->key.kind)], copy);
    }
    return true;
}

static void visit_chain(struct alert *alert, alert_visitor *visit,
                        void *context) {
    while (alert != NULL) {
        struct alert *next = alert->next;

        visit(context, alert);
        alert = next;
    }
}

void alert_list_visit_active(struct alert_list *list, alert_visitor *visit,
                             void *context) {
    for (size_t i = 0; i < ALERT_BUCKET_COUNT; i++) {
        visit_chain(list->active[i], visit, context);
    }
}

void alert_list_visit_past(struct alert_list *list, alert_visitor *visit,
                           void *context) {
    visit_chain(list->past[0].oldest, visit, context);
    visit_chain(list->past[1].oldest, visit, context);
}

static void free_alert(void *context, struct alert *alert) {
    (void)context;
    free(alert);
}

void alert_list_free(struct alert_list *list) {
    alert_list_visit_active(list, free_alert, NULL);
    alert_list_visit_past(list, free_alert, NULL);
    *list = (struct alert_list){0};
}
