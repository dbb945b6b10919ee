/*
 * alert_list.c: active and past alerts in memory, and their text records.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#include "recorder_alerts_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "wall_clock.h"

#define FIELD_COUNT          8
#define INCIDENT_FIELD_COUNT 15
#define INCIDENT_QUEUE       2
#define RULE_QUEUE           3
#define BUCKET_COUNT_MIN     256

const char *alert_kind_name(enum alert_kind kind) {
    static const char *const names[ALERT_KIND_COUNT] = {
        "missing",     "frozen",      "suspect",        "still",   "silent",
        "unwritten",   "overdue",     "storm",          "anomaly", "incident",
        "rule",        "broker-lost", "forward-failed", "stalled", "left-out",
        "over-budget", "unprotected"};

    QRES_ASSERT(kind < ALERT_KIND_COUNT);
    return names[kind];
}

const char *alert_duration(int64_t duration_s, char out[ALERT_DURATION_SIZE]) {
    int64_t minutes = (duration_s + 30) / 60;

    if (duration_s < 120) {
        (void)snprintf(out, ALERT_DURATION_SIZE, "%" PRId64 " s", duration_s);
    } else if (minutes < 120) {
        (void)snprintf(out, ALERT_DURATION_SIZE, "%" PRId64 " min", minutes);
    } else {
        (void)snprintf(out, ALERT_DURATION_SIZE,
                       "%" PRId64 " h %" PRId64 " min", minutes / 60,
                       minutes % 60);
    }
    return out;
}

/* ---- records ------------------------------------------------------------ */

/* A byte of a string as a record has it. Keys are compared in this form. */
static uint8_t stored_byte(const char *text, size_t at) {
    if (at == ALERT_TEXT_SIZE - 1) {
        return 0;
    }
    return text[at] == '\t' || text[at] == '\n' ? ' ' : (uint8_t)text[at];
}

/* Returns its length. */
static size_t put_stored(const char *text, char *out) {
    size_t size = 0;

    while ((out[size] = (char)stored_byte(text, size)) != '\0') {
        size++;
    }
    return size;
}

size_t alert_format(const struct alert *alert, char out[ALERT_RECORD_SIZE]) {
    const struct incident *incident = &alert->incident;
    const char *const texts[] = {alert->key.stream, alert->key.series,
                                 alert->text, incident->columns,
                                 incident->faults};
    bool is_incident = alert->key.kind == ALERT_INCIDENT;
    char end[24] = "-";
    size_t size;

    if (alert->end_s != ALERT_ACTIVE) {
        (void)snprintf(end, sizeof end, "%" PRId64, alert->end_s);
    }
    size = (size_t)snprintf(out, ALERT_RECORD_SIZE,
                            "%s\t%" PRIu64 "\t%" PRId64 "\t%s\t%" PRId64,
                            alert_kind_name(alert->key.kind), alert->key.node,
                            alert->start_s, end, alert->raised_s);
    for (size_t i = 0; i < (is_incident ? 5u : 3u); i++) {
        out[size++] = '\t';
        size += put_stored(texts[i], out + size);
    }
    if (is_incident) {
        size += (size_t)snprintf(
            out + size, ALERT_RECORD_SIZE - size,
            "\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "\t%u\t%u", incident->number,
            incident->until_s, incident->hold_s, incident->kinds,
            (unsigned)incident->state);
    }
    out[size++] = '\n';
    out[size] = '\0';
    return size;
}

bool alert_split(char *line, char **fields, size_t count) {
    fields[0] = line;
    for (size_t i = 1; i < count; i++) {
        fields[i] = strchr(fields[i - 1], '\t');
        if (fields[i] == NULL) {
            return false;
        }
        *fields[i]++ = '\0';
    }
    return true;
}

static bool parse_time(const char *text, int64_t *time_s) {
    return scalar_parse_integer(text, -ALERT_TIME_MAX_S, ALERT_TIME_MAX_S,
                                time_s);
}

static bool parse_incident(char *const *fields, struct incident *incident) {
    int64_t kinds;
    int64_t state;

    if (!scalar_parse_integer(fields[5], 0, UINT16_MAX, &kinds) ||
        !scalar_parse_integer(fields[6], 0, INCIDENT_RESOLVED, &state)) {
        return false;
    }
    *incident = (struct incident){.kinds = (unsigned)kinds,
                                  .state = (enum incident_state)state,
                                  .columns = fields[0],
                                  .faults = fields[1]};
    return parse_time(fields[2], &incident->number) &&
           parse_time(fields[3], &incident->until_s) &&
           parse_time(fields[4], &incident->hold_s);
}

bool alert_parse(char *line, struct alert *alert) {
    char *fields[INCIDENT_FIELD_COUNT] = {line};
    bool is_incident = strncmp(line, "incident\t", strlen("incident\t")) == 0;
    size_t count = is_incident ? INCIDENT_FIELD_COUNT : FIELD_COUNT;
    unsigned kind = 0;
    char *end;

    line[strcspn(line, "\n")] = '\0';
    if (!alert_split(line, fields, count)) {
        return false;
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
           parse_time(fields[4], &alert->raised_s) &&
           (!is_incident ||
            parse_incident(fields + FIELD_COUNT, &alert->incident));
}

/* ---- the list ----------------------------------------------------------- */

static uint64_t mix_hash(uint64_t hash, uint64_t word) {
    hash = (hash + word + 1) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

uint64_t alert_hash(uint64_t hash, const char *text) {
    for (size_t at = 0; stored_byte(text, at) != 0; at++) {
        hash = mix_hash(hash, stored_byte(text, at));
    }
    return mix_hash(hash, 0);
}

uint64_t alert_key_id(const struct alert_key *key) {
    uint64_t hash = mix_hash(mix_hash(0, key->kind), key->node);

    return alert_hash(alert_hash(hash, key->stream), key->series);
}

uint64_t alert_id(const struct alert *alert) {
    return mix_hash(
        mix_hash(alert_key_id(&alert->key), (uint64_t)alert->start_s),
        (uint64_t)alert->incident.number);
}

static bool is_same_text(const char *left, const char *right) {
    for (size_t at = 0; stored_byte(left, at) == stored_byte(right, at); at++) {
        if (stored_byte(left, at) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_key(const struct alert *alert, const struct alert_key *key) {
    return alert->key.kind == key->kind && alert->key.node == key->node &&
           is_same_text(alert->key.series, key->series) &&
           is_same_text(alert->key.stream, key->stream);
}

static uint32_t hash_key(const struct alert_key *key) {
    return (uint32_t)alert_key_id(key);
}

static struct alert **find_bucket(struct alert_list *list,
                                  const struct alert_key *key) {
    size_t first = key->kind == ALERT_INCIDENT ? list->bucket_count : 0;

    return &list->active[first + (hash_key(key) & (list->bucket_count - 1))];
}

/* Keeps the chains short. False if there are no buckets at all. */
static bool grow_buckets(struct alert_list *list) {
    struct alert **old = list->active;
    size_t old_count = list->bucket_count;
    size_t count = old_count != 0 ? 2 * old_count : BUCKET_COUNT_MIN;
    struct alert **buckets = NULL;

    if (old == NULL ||
        (list->active_count >= old_count && list->visit_depth == 0)) {
        buckets = calloc(2 * count, sizeof(struct alert *));
    }
    if (buckets == NULL) {
        return old != NULL;
    }
    list->active = buckets;
    list->bucket_count = count;
    for (size_t i = 0; old != NULL && i < 2 * old_count; i++) {
        while (old[i] != NULL) {
            struct alert *alert = old[i];
            struct alert **link = find_bucket(list, &alert->key);

            while (*link != NULL) {
                link = &(*link)->next;
            }
            old[i] = alert->next;
            alert->next = NULL;
            *link = alert;
        }
    }
    free(old);
    return true;
}

/* The link to an alert, or the end of the chain. */
static struct alert **find_link(struct alert **link,
                                const struct alert_key *key, int64_t number) {
    while (*link != NULL &&
           !((*link)->incident.number == number && has_key(*link, key))) {
        link = &(*link)->next;
    }
    return link;
}

struct alert *alert_list_find(struct alert_list *list,
                              const struct alert_key *key) {
    return list->active_count == 0 ? NULL
                                   : *find_link(find_bucket(list, key), key, 0);
}

struct alert *alert_list_find_id(struct alert_list *list, uint64_t key_id,
                                 uint64_t id) {
    for (size_t i = 0; i < 2 * list->bucket_count; i += list->bucket_count) {
        for (struct alert *alert =
                 list->active[i + (key_id & (list->bucket_count - 1))];
             alert != NULL; alert = alert->next) {
            if (alert_id(alert) == id) {
                return alert;
            }
        }
    }
    return NULL;
}

void *alert_pack_strings(size_t size, const char **const *texts, size_t count) {
    size_t total = size;
    char *block;

    for (size_t i = 0; i < count; i++) {
        total += *texts[i] != NULL ? strlen(*texts[i]) + 1 : 0;
    }
    block = calloc(1, total);
    for (size_t i = 0; block != NULL && i < count; i++) {
        if (*texts[i] != NULL) {
            *texts[i] = memcpy(block + size, *texts[i], strlen(*texts[i]));
            size += strlen(*texts[i]) + 1;
        }
    }
    return block;
}

struct alert *alert_copy(const struct alert *alert) {
    struct alert moved = *alert;
    const char **texts[] = {&moved.key.stream, &moved.key.series, &moved.text,
                            &moved.incident.columns, &moved.incident.faults};
    size_t extra = moved.incident.excursion_count * sizeof(struct excursion);
    struct alert *copy = alert_pack_strings(sizeof moved + extra, texts, 5);

    if (copy != NULL) {
        *copy = moved;
        copy->next = NULL;
        copy->incident.excursions =
            extra != 0 ? memcpy(copy + 1, moved.incident.excursions, extra)
                       : NULL;
    }
    return copy;
}

/* A misdated alert must not make all later history seem incomplete. */
static int64_t include_end(int64_t latest_s, const struct alert *alert) {
    int64_t now_s = wall_clock_s();
    int64_t end_s = alert->end_s < now_s ? alert->end_s : now_s;

    return end_s > latest_s ? end_s : latest_s;
}

int64_t alert_list_discarded_s(const struct alert_list *list) {
    int64_t latest_s = list->discarded_s;

    for (size_t i = 1; i <= RULE_QUEUE; i++) {
        if (list->past[i].count == ALERT_PAST_MAX) {
            latest_s = include_end(latest_s, list->past[i].items[0].alert);
        }
    }
    return latest_s;
}

struct qres_cell alert_rule_name(const struct alert *alert) {
    return (struct qres_cell){
        (const uint8_t *)alert->text,
        alert->key.kind == ALERT_RULE ? strcspn(alert->text, ":") : 0};
}

struct qres_cell alert_worst_text(const struct alert *alert) {
    const char *words = strstr(alert->text, RULE_WORST_WORDS);

    words = words != NULL ? words + strlen(RULE_WORST_WORDS) : "";
    return (struct qres_cell){(const uint8_t *)words, strcspn(words, " ")};
}

static struct alert_queue *find_queue(struct alert_list *list,
                                      enum alert_kind kind) {
    if (kind == ALERT_INCIDENT || kind == ALERT_RULE) {
        return &list->past[kind == ALERT_RULE ? RULE_QUEUE : INCIDENT_QUEUE];
    }
    return &list->past[alert_is_fault(kind)];
}

static void remove_past(struct alert_queue *queue, size_t at) {
    for (size_t i = 0; i < at; i++) {
        queue->items[i].rank -= queue->items[i].group == queue->items[at].group;
    }
    free(queue->items[at].alert);
    ARRAY_REMOVE(queue, at, 1);
}

/* A full queue loses the oldest alert of the rule or kind that has the most. */
static void enqueue(struct alert_list *list, struct alert *alert) {
    struct alert_queue *queue = find_queue(list, alert->key.kind);
    const struct past_alert added = {
        alert, hash_key(&alert->key),
        hash_bytes(alert->key.kind, alert_rule_name(alert)), 0};
    size_t excess = 0;
    uint32_t rank_max = 0;

    for (size_t i = 0; i < queue->count; i++) {
        queue->items[i].rank += queue->items[i].group == added.group;
        if (queue->items[i].rank > rank_max) {
            rank_max = queue->items[i].rank;
            excess = i;
        }
    }
    if (queue->count == ALERT_PAST_MAX) {
        if (queue != list->past) {
            list->discarded_s =
                include_end(list->discarded_s, queue->items[excess].alert);
        }
        remove_past(queue, excess);
    }
    queue->items[queue->count++] = added;
}

/* An incident that continues leaves the past, as does a corrected alert. */
static void dequeue(struct alert_queue *queue, const struct alert *alert) {
    uint32_t hash = hash_key(&alert->key);

    for (size_t i = 0; i < queue->count; i++) {
        const struct alert *past = queue->items[i].alert;

        if (queue->items[i].hash == hash && has_key(past, &alert->key) &&
            past->incident.number == alert->incident.number &&
            (alert->key.kind != ALERT_RULE ||
             past->start_s == alert->start_s)) {
            remove_past(queue, i);
            return;
        }
    }
}

bool alert_is_correction(const struct alert *alert) {
    return alert->key.kind == ALERT_RULE &&
           strstr(alert->text, ALERT_CORRECTED_WORDS) != NULL;
}

bool alert_list_put(struct alert_list *list, const struct alert *alert) {
    struct alert_queue *queue = find_queue(list, alert->key.kind);
    bool is_incident = alert->key.kind == ALERT_INCIDENT;
    struct alert *copy =
        grow_buckets(list) && ARRAY_RESERVE(queue, 1) == QRES_OK
            ? alert_copy(alert)
            : NULL;
    struct alert **link;

    if (copy == NULL) {
        return false;
    }
    link = find_link(find_bucket(list, &copy->key), &copy->key,
                     copy->incident.number);
    if (alert_is_correction(copy) || (is_incident && *link == NULL)) {
        dequeue(queue, copy);
    }
    if (*link != NULL) {
        struct alert *replaced = *link;

        *link = replaced->next;
        free(replaced);
        list->active_count--;
        list->incident_count -= is_incident;
    }
    if (copy->end_s == ALERT_ACTIVE) {
        copy->next = *link;
        *link = copy;
        list->active_count++;
        list->incident_count += is_incident;
    } else if (copy->is_dropped) {
        free(copy);
    } else {
        enqueue(list, copy);
    }
    return true;
}

bool alert_list_may_lack(const struct alert_list *list,
                         const struct alert_key *key, int64_t end_s) {
    const struct alert_queue *queue = &list->past[RULE_QUEUE];
    const struct past_alert *oldest = NULL;
    uint32_t most = 0;

    for (size_t i = queue->count; i-- > 0;) {
        const struct past_alert *past = &queue->items[i];

        most = past->rank > most ? past->rank : most;
        oldest = past->alert->key.node == key->node ? past : oldest;
    }
    /* A rule that has lost alerts stays level with the one that has most. */
    return queue->count == ALERT_PAST_MAX && oldest != NULL &&
           oldest->rank + 1 >= most && end_s <= oldest->alert->end_s;
}

/* `key` may be NULL. */
static void visit_chain(struct alert_list *list, struct alert *alert,
                        const struct alert_key *key, alert_visitor *visit,
                        void *context) {
    list->visit_depth++;
    for (struct alert *next; alert != NULL; alert = next) {
        next = alert->next;
        if (key == NULL || has_key(alert, key)) {
            visit(context, alert);
        }
    }
    list->visit_depth--;
}

void alert_list_visit_active(struct alert_list *list, alert_visitor *visit,
                             void *context) {
    for (size_t i = 0; list->active_count != 0 && i < 2 * list->bucket_count;
         i++) {
        visit_chain(list, list->active[i], NULL, visit, context);
    }
}

void alert_list_visit_past(struct alert_list *list, alert_visitor *visit,
                           void *context) {
    for (size_t i = 0; i <= RULE_QUEUE; i++) {
        for (size_t k = 0; k < list->past[i].count; k++) {
            visit(context, list->past[i].items[k].alert);
        }
    }
}

void alert_list_visit_key(struct alert_list *list, const struct alert_key *key,
                          bool is_active, alert_visitor *visit, void *context) {
    const struct alert_queue *queue = find_queue(list, key->kind);
    uint32_t hash = is_active ? 0 : hash_key(key);

    if (is_active && list->active_count != 0) {
        visit_chain(list, *find_bucket(list, key), key, visit, context);
    }
    for (size_t i = 0; !is_active && i < queue->count; i++) {
        if (queue->items[i].hash == hash &&
            has_key(queue->items[i].alert, key)) {
            visit(context, queue->items[i].alert);
        }
    }
}

const char *alert_drop_name(const char *stream, const char *device,
                            char out[2 * ALERT_TEXT_SIZE]) {
    size_t size = put_stored(stream, out);

    if (device != NULL) {
        out[size] = '\t';
        (void)put_stored(device, out + size + 1);
    }
    return out;
}

bool alert_is_dropped(const struct name_table *names, const char *stream,
                      const char *series) {
    char name[2 * ALERT_TEXT_SIZE];

    (void)alert_drop_name(stream, incident_find_device(series), name);
    return name_table_find(names, qres_cell_of(name)) != NAME_NONE ||
           name_table_find(names, qres_cell_of(stream)) != NAME_NONE;
}

static void flag_dropped(void *context, struct alert *alert) {
    const struct name_table *const *names = context;

    alert->is_dropped |=
        alert_is_of_rows(&alert->key) &&
        alert_is_dropped(*names, alert->key.stream, alert->key.series);
}

void alert_list_drop(struct alert_list *list, const struct name_table *names,
                     bool flags_active) {
    if (names->count == 0) {
        return;
    }
    if (flags_active) {
        alert_list_visit_active(list, flag_dropped, &names);
    }
    alert_list_visit_past(list, flag_dropped, &names);
    for (struct alert_queue *queue = list->past;
         queue <= &list->past[RULE_QUEUE]; queue++) {
        for (size_t i = queue->count; i-- > 0;) {
            if (queue->items[i].alert->is_dropped) {
                remove_past(queue, i);
            }
        }
    }
}

static void free_alert(void *context, struct alert *alert) {
    (void)context;
    free(alert);
}

void alert_list_free(struct alert_list *list) {
    alert_list_visit_active(list, free_alert, NULL);
    alert_list_visit_past(list, free_alert, NULL);
    for (size_t i = 0; i <= RULE_QUEUE; i++) {
        ARRAY_FREE(&list->past[i]);
    }
    free(list->active);
    *list = (struct alert_list){0};
}
