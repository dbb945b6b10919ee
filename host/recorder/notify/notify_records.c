/*
 * notify_records.c: writes and reads the lines of a queue file.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 6.
 */
#include "notify_queue.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "qres/hash.h"
#include "recorder_alerts.h"
#include "settings.h"
#include "state_file.h"

#define CHECKSUM_SIZE 9 /* with its space */
#define NUMBER_MAX    11
#define STRING_MAX    7

enum record_type {
    OWNER,
    TARGET,
    ENTRY,
    STATE,
    ATTEMPT,
    ROUTE,
    REPORT,
    PACING,
    TALLY,
    HISTORY,
    BUDGET,
    RECORD_TYPE_COUNT
};
enum { FLAG_END = 1, FLAG_SINGLE = 2 };
enum { TALLY_URGENCY = 7, TALLY_REMINDER = 8 };

static const struct {
    const char *name;
    size_t number_count;
    size_t string_count;
} layouts[RECORD_TYPE_COUNT] = {
    {"owner", 2, 0},   {"target", 3, 1},  {"entry", 10, 7}, {"state", 5, 0},
    {"attempt", 6, 0}, {"route", 4, 2},   {"report", 1, 1}, {"pacing", 8, 0},
    {"tally", 11, 1},  {"history", 8, 0}, {"budget", 5, 0}};

struct queue_record {
    enum record_type type;
    uint64_t numbers[NUMBER_MAX];
    const char *strings[STRING_MAX];
};

/* ---- writing ------------------------------------------------------------ */

static int print_escaped(const char *text, struct qres_buffer *out) {
    for (;; text++) {
        size_t size = strcspn(text, "\t\n\\");

        RETURN_IF_ERROR(qres_buffer_put(out, text, size));
        text += size;
        if (*text == '\0') {
            return QRES_OK;
        }
        RETURN_IF_ERROR(qres_buffer_put(
            out, *text == '\t' ? "\\t" : (*text == '\n' ? "\\n" : "\\\\"), 2));
    }
}

static int print_record(const struct queue_record *record,
                        struct qres_buffer *out) {
    size_t start = out->size + CHECKSUM_SIZE;
    char checksum[CHECKSUM_SIZE + 1];

    RETURN_IF_ERROR(state_file_print(out, "%*s%s", CHECKSUM_SIZE, "",
                                     layouts[record->type].name));
    for (size_t i = 0; i < layouts[record->type].number_count; i++) {
        RETURN_IF_ERROR(
            state_file_print(out, "\t%" PRIu64, record->numbers[i]));
    }
    for (size_t i = 0; i < STRING_MAX && record->strings[i] != NULL; i++) {
        RETURN_IF_ERROR(qres_buffer_put(out, "\t", 1));
        RETURN_IF_ERROR(print_escaped(record->strings[i], out));
    }
    (void)snprintf(checksum, sizeof checksum, "%08" PRIx32 " ",
                   qres_crc32c(0, out->data + start, out->size - start));
    memcpy(out->data + start - CHECKSUM_SIZE, checksum, CHECKSUM_SIZE);
    return qres_buffer_put(out, "\n", 1);
}

int notify_print_lane(const struct notify_queue *queue, size_t lane,
                      struct qres_buffer *out) {
    const struct notify_lane *own = &queue->lanes[lane];
    const struct queue_record record = {
        TARGET,
        {lane, own->digest, (uint64_t)own->failing_since_s},
        {own->problem}};
    const struct queue_record report = {REPORT, {own->digest}, {own->report}};

    RETURN_IF_ERROR(print_record(&record, out));
    return own->report[0] != '\0' ? print_record(&report, out) : QRES_OK;
}

static int print_route(const struct notify_entry *entry,
                       struct qres_buffer *out) {
    const struct notification *own = &entry->notification;
    const struct queue_record record = {
        ROUTE,
        {entry->subject, entry->serial, entry->audience, own->priority},
        {own->rule != NULL ? own->rule : "", own->to != NULL ? own->to : ""}};

    return print_record(&record, out);
}

static int print_pacing(const struct notify_entry *entry,
                        struct qres_buffer *out) {
    const struct notify_pacing *pacing = &entry->pacing;
    const struct queue_record record = {
        PACING,
        .numbers = {entry->subject, entry->serial, pacing->group, pacing->sort,
                    (uint64_t)pacing->queued_ms, (uint64_t)pacing->flapping_ms,
                    (uint64_t)pacing->settle_ms, (uint64_t)pacing->ended_ms}};

    return pacing->group != 0 ? print_record(&record, out) : QRES_OK;
}

int notify_print_entry(const struct notify_entry *entry,
                       struct qres_buffer *out) {
    const struct notification *own = &entry->notification;
    const struct queue_record record = {
        ENTRY,
        {entry->subject, entry->serial, entry->waiting, own->repeat,
         (uint64_t)entry->sent_s, own->id, own->alert_id,
         (uint64_t)own->time_ms, own->class,
         (own->is_end ? FLAG_END : 0u) | (entry->is_single ? FLAG_SINGLE : 0u)},
        {own->kind, own->stream, own->series, own->text, own->title,
         own->message, own->line}};

    if (notify_entry_is_alert(entry)) {
        RETURN_IF_ERROR(print_route(entry, out));
    }
    RETURN_IF_ERROR(print_record(&record, out));
    return print_pacing(entry, out);
}

int notify_print_state(const struct notify_entry *entry,
                       struct qres_buffer *out) {
    const struct queue_record record = {
        STATE,
        .numbers = {entry->subject, entry->serial, entry->waiting,
                    entry->notification.repeat, (uint64_t)entry->sent_s}};

    return print_record(&record, out);
}

int notify_print_attempt(const struct notify_entry *entry, size_t lane,
                         struct qres_buffer *out) {
    const struct notify_progress *progress = &entry->progress[lane];
    const struct queue_record record = {
        ATTEMPT,
        .numbers = {entry->subject, entry->serial, lane, progress->attempts,
                    progress->strikes, (uint64_t)progress->process}};

    return print_record(&record, out);
}

int notify_print_tally(const struct notify_entry *entry, size_t lane,
                       uint64_t absorbed, struct qres_buffer *out) {
    const struct notify_tally *tally = &entry->progress[lane].tally;
    struct queue_record record = {
        TALLY,
        {entry->subject, entry->serial, lane, absorbed, tally->id, tally->count,
         (uint64_t)tally->first_ms, (uint64_t)tally->opened_ms,
         (uint64_t)tally->window_ms,
         (unsigned)tally->urgency | (tally->is_reminder ? TALLY_REMINDER : 0u)},
        {tally->worst.text}};

    memcpy(&record.numbers[10], &tally->worst.severity, sizeof(double));
    return print_record(&record, out);
}

int notify_print_history(const struct notify_history *history,
                         struct qres_buffer *out) {
    const struct queue_record record = {
        HISTORY, .numbers = {history->key, (uint64_t)history->last_ms,
                             (uint64_t)history->expiry_ms,
                             (uint64_t)history->since_ms, history->start_count,
                             history->is_end, (uint64_t)history->stays_ms[0],
                             (uint64_t)history->stays_ms[1]}};

    return print_record(&record, out);
}

int notify_print_budget(const struct notify_queue *queue, size_t lane,
                        struct qres_buffer *out) {
    const struct notify_budget *budget = &queue->lanes[lane].budget;
    const struct queue_record record = {
        BUDGET,
        .numbers = {lane, (uint64_t)budget->paid_ms,
                    (uint64_t)budget->shared_ms, (uint64_t)budget->reminded_ms,
                    (uint64_t)budget->reserve_ms}};

    return budget->paid_ms != 0 ? print_record(&record, out) : QRES_OK;
}

static uint64_t sum_digests(const struct notify_queue *queue) {
    uint64_t sum = 0;

    for (size_t i = 0; i < queue->lane_count; i++) {
        sum += queue->lanes[i].digest;
    }
    return sum;
}

static int print_attempts(const struct notify_entry *entry, size_t lane_count,
                          struct qres_buffer *out) {
    for (size_t i = 0; i < lane_count; i++) {
        if (entry->progress[i].attempts != 0 ||
            entry->progress[i].strikes != 0) {
            RETURN_IF_ERROR(notify_print_attempt(entry, i, out));
        }
        if (entry->progress[i].tally.id != 0) {
            RETURN_IF_ERROR(notify_print_tally(entry, i, 0, out));
        }
    }
    return QRES_OK;
}

int notify_print_queue(const struct notify_queue *queue, uint64_t owner,
                       struct qres_buffer *out) {
    const struct queue_record record = {OWNER,
                                        .numbers = {owner, sum_digests(queue)}};

    RETURN_IF_ERROR(print_record(&record, out));
    for (size_t i = 0; i < queue->lane_count; i++) {
        RETURN_IF_ERROR(notify_print_lane(queue, i, out));
        RETURN_IF_ERROR(notify_print_budget(queue, i, out));
    }
    for (size_t i = 0; i < queue->histories.count; i++) {
        RETURN_IF_ERROR(notify_print_history(&queue->histories.items[i], out));
    }
    for (const struct notify_entry *entry = queue->first; entry != NULL;
         entry = entry->next) {
        RETURN_IF_ERROR(notify_print_entry(entry, out));
        RETURN_IF_ERROR(print_attempts(entry, queue->lane_count, out));
    }
    return QRES_OK;
}

/* ---- reading ------------------------------------------------------------ */

static const char *unescape_field(char *text) {
    char *out = text;

    for (const char *in = text; *in != '\0'; in++) {
        if (*in == '\\' && in[1] != '\0') {
            in++;
            *out++ = (char)(*in == 't' ? '\t' : (*in == 'n' ? '\n' : *in));
        } else {
            *out++ = *in;
        }
    }
    *out = '\0';
    return text;
}

static bool parse_record(char *line, struct queue_record *record) {
    char *fields[NUMBER_MAX + STRING_MAX];
    size_t count;

    *record = (struct queue_record){OWNER, {0}, {"", "", "", "", "", "", ""}};
    if (!alert_split(line, fields, 2)) {
        return false;
    }
    while (strcmp(line, layouts[record->type].name) != 0) {
        if (++record->type == RECORD_TYPE_COUNT) {
            return false;
        }
    }
    count = layouts[record->type].number_count;
    if (!alert_split(fields[1], fields,
                     count + layouts[record->type].string_count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!scalar_read_unsigned(qres_cell_of(fields[i]),
                                  &record->numbers[i])) {
            return false;
        }
    }
    for (size_t i = 0; i < layouts[record->type].string_count; i++) {
        record->strings[i] = unescape_field(fields[count + i]);
    }
    return true;
}

bool notify_records_match(const struct notify_queue *queue, uint64_t owner,
                          const struct string_array *lines) {
    struct queue_record record;
    char line[64];

    (void)snprintf(line, sizeof line, "%s",
                   lines->count != 0 ? lines->items[0] : "");
    if (!parse_record(line, &record) || record.type != OWNER) {
        return queue->lane_count != 0; /* damaged; someone has to deliver it */
    }
    return settings_is_same_recorder(record.numbers[0], owner) ||
           record.numbers[1] == sum_digests(queue);
}

struct queue_loader {
    struct notify_queue *queue;
    unsigned lanes[NOTIFY_TARGET_MAX]; /* the bit of each target of the file */
    unsigned known;                    /* all those bits */
    struct queue_record route; /* the latest, which precedes its entry */
};

static int64_t limit_number(uint64_t number, int64_t max) {
    return number < (uint64_t)max ? (int64_t)number : max;
}

static int64_t limit_ms(uint64_t number) {
    return limit_number(number, 1000 * ALERT_TIME_MAX_S);
}

static void load_target(struct queue_loader *loader,
                        const struct queue_record *record) {
    for (size_t i = 0; i < loader->queue->lane_count; i++) {
        struct notify_lane *lane = &loader->queue->lanes[i];

        if (lane->digest == record->numbers[1] &&
            record->numbers[0] < NOTIFY_TARGET_MAX) {
            loader->lanes[record->numbers[0]] |= 1u << i;
            loader->known |= 1u << i;
            lane->is_restored = true;
            lane->report[0] = '\0';
            lane->failing_since_s =
                limit_number(record->numbers[2], ALERT_TIME_MAX_S);
            (void)snprintf(lane->problem, sizeof lane->problem, "%s",
                           record->strings[0]);
        }
    }
}

static void load_report(struct notify_queue *queue,
                        const struct queue_record *record) {
    for (size_t i = 0; i < queue->lane_count; i++) {
        if (queue->lanes[i].digest == record->numbers[0]) {
            (void)snprintf(queue->lanes[i].report, NOTIFY_REPORT_SIZE, "%s",
                           record->strings[0]);
        }
    }
}

/* Converts a set of the file's targets. `removed` stands for unknown ones. */
static unsigned load_targets(const struct queue_loader *loader, uint64_t stored,
                             unsigned removed) {
    unsigned targets = 0;

    for (size_t i = 0; i < NOTIFY_TARGET_MAX; i++) {
        if ((stored >> i & 1) != 0) {
            targets |= loader->lanes[i] != 0 ? loader->lanes[i] : removed;
        }
    }
    return targets;
}

static void load_state(const struct queue_loader *loader,
                       struct notify_entry *entry, const uint64_t *numbers) {
    unsigned waiting = load_targets(loader, numbers[2], NOTIFY_REMOVED_TARGET);

    entry->notification.repeat = (unsigned)limit_number(numbers[3], INT_MAX);
    entry->sent_s = limit_number(numbers[4], ALERT_TIME_MAX_S);
    notify_queue_set_waiting(loader->queue, entry, waiting);
    notify_queue_release(loader->queue, entry);
}

/* Release 0.6 wrote no route, and gave each entry to all of its targets. */
static void load_route(const struct queue_loader *loader,
                       struct notify_entry *model) {
    const struct queue_record *route = &loader->route;
    struct notification *own = &model->notification;

    if (route->type != ROUTE || route->numbers[0] != model->subject ||
        route->numbers[1] != model->serial) {
        model->audience = loader->known;
        return;
    }
    model->audience = load_targets(loader, route->numbers[2], 0);
    own->priority = (unsigned)limit_number(route->numbers[3], 5);
    own->rule = route->strings[0][0] != '\0' ? route->strings[0] : NULL;
    own->to = route->strings[1][0] != '\0' ? route->strings[1] : NULL;
}

static struct notify_entry *load_entry(const struct queue_loader *loader,
                                       const struct queue_record *record) {
    const uint64_t *numbers = record->numbers;
    struct notify_entry model = {
        {.id = numbers[5],
         .alert_id = numbers[6],
         .time_ms = limit_number(numbers[7], 1000 * ALERT_TIME_MAX_S),
         .class =
             (enum notification_class)limit_number(numbers[8], NOTIFY_FINDING),
         .is_end = (numbers[9] & FLAG_END) != 0,
         .kind = record->strings[0],
         .stream = record->strings[1],
         .series = record->strings[2],
         .text = record->strings[3],
         .title = record->strings[4],
         .message = record->strings[5],
         .line = record->strings[6]},
        .subject = numbers[0],
        .serial = numbers[1],
        .is_single = (numbers[9] & FLAG_SINGLE) != 0};

    load_route(loader, &model);
    return notify_queue_add(loader->queue, &model);
}

static void load_attempt(const struct queue_loader *loader,
                         struct notify_entry *entry, const uint64_t *numbers) {
    for (size_t i = 0; i < loader->queue->lane_count; i++) {
        if (numbers[2] < NOTIFY_TARGET_MAX &&
            ((loader->lanes[numbers[2]] & entry->waiting) >> i & 1) != 0) {
            entry->progress[i] = (struct notify_progress){
                .link = entry->progress[i].link,
                .tally = entry->progress[i].tally,
                .attempts = (unsigned)limit_number(numbers[3], INT_MAX),
                .strikes = (unsigned)limit_number(numbers[4], INT_MAX),
                .process = (int)limit_number(numbers[5], INT_MAX)};
        }
    }
}

/* `entry` or an earlier one of its subject; or NULL. */
static struct notify_entry *find_serial(struct notify_entry *entry,
                                        uint64_t serial) {
    while (entry != NULL && entry->serial != serial) {
        entry = entry->earlier;
    }
    return entry;
}

static void load_tally(const struct queue_loader *loader,
                       struct notify_entry *entry,
                       const struct queue_record *record) {
    const uint64_t *numbers = record->numbers;
    struct notify_entry *absorbed = find_serial(entry->earlier, numbers[3]);
    unsigned targets = load_targets(
        loader, numbers[2] < NOTIFY_TARGET_MAX ? 1u << numbers[2] : 0,
        NOTIFY_REMOVED_TARGET);
    unsigned owners = (targets & entry->waiting) == NOTIFY_REMOVED_TARGET
                          ? ~loader->known
                          : targets & entry->waiting;
    struct notify_tally tally = {
        .id = numbers[4],
        .count = (unsigned)limit_number(numbers[5], INT_MAX),
        .first_ms = limit_ms(numbers[6]),
        .opened_ms = limit_ms(numbers[7]),
        .window_ms = limit_ms(numbers[8]),
        .urgency = (enum notify_urgency)limit_number(numbers[9] & TALLY_URGENCY,
                                                     URGENCY_NEW),
        .is_reminder = (numbers[9] & TALLY_REMINDER) != 0};

    memcpy(&tally.worst.severity, &numbers[10], sizeof(double));
    (void)snprintf(tally.worst.text, sizeof tally.worst.text, "%s",
                   record->strings[0]);
    for (size_t i = 0; i < loader->queue->lane_count; i++) {
        if ((owners >> i & 1) != 0) {
            entry->progress[i].tally = tally;
        }
    }
    if (absorbed != NULL) {
        notify_queue_set_waiting(loader->queue, absorbed,
                                 absorbed->waiting & ~targets);
        notify_queue_release(loader->queue, absorbed);
    }
}

static void load_history(struct notify_queue *queue, const uint64_t *numbers) {
    const struct notify_history history = {
        .key = numbers[0],
        .last_ms = limit_ms(numbers[1]),
        .expiry_ms = limit_ms(numbers[2]),
        .since_ms = limit_ms(numbers[3]),
        .start_count = (unsigned)limit_number(numbers[4], INT_MAX),
        .is_end = numbers[5] != 0,
        .stays_ms = {limit_ms(numbers[6]), limit_ms(numbers[7])}};

    (void)notify_history_put(queue, &history);
}

static void load_budget(const struct queue_loader *loader,
                        const uint64_t *numbers) {
    for (size_t i = 0; i < loader->queue->lane_count; i++) {
        if (numbers[0] < NOTIFY_TARGET_MAX &&
            (loader->lanes[numbers[0]] >> i & 1) != 0) {
            loader->queue->lanes[i].budget = (struct notify_budget){
                limit_ms(numbers[1]), limit_ms(numbers[2]),
                limit_ms(numbers[3]), limit_ms(numbers[4])};
        }
    }
}

static void load_change(const struct queue_loader *loader,
                        const struct queue_record *record) {
    const uint64_t *numbers = record->numbers;
    struct notify_entry *entry =
        find_serial(notify_queue_find(loader->queue, numbers[0]), numbers[1]);

    if (entry == NULL && record->type == ENTRY) {
        entry = load_entry(loader, record);
    }
    if (entry == NULL) {
        return;
    }
    if (record->type == ATTEMPT) {
        load_attempt(loader, entry, numbers);
    } else if (record->type == PACING) {
        entry->pacing = (struct notify_pacing){
            .group = numbers[2],
            .sort = (unsigned)limit_number(numbers[3], INT_MAX),
            .queued_ms = limit_ms(numbers[4]),
            .flapping_ms = limit_ms(numbers[5]),
            .settle_ms = limit_ms(numbers[6]),
            .ended_ms = limit_ms(numbers[7])};
    } else if (record->type == TALLY) {
        load_tally(loader, entry, record);
    } else {
        load_state(loader, entry, numbers);
    }
}

/*
 * New targets replace removed ones, as when a mistyped address is corrected.
 * Returns false if the entry has lost a target without a replacement.
 */
static bool replace_removed(struct notify_queue *queue,
                            struct notify_entry *entry) {
    bool is_orphan = (entry->waiting & NOTIFY_REMOVED_TARGET) != 0;
    unsigned heirs = is_orphan ? notify_route_heirs(queue, entry) : 0;

    entry->audience &= ~NOTIFY_REMOVED_TARGET;
    notify_queue_set_waiting(queue, entry,
                             (entry->waiting & ~NOTIFY_REMOVED_TARGET) | heirs);
    notify_queue_release(queue, entry);
    return !is_orphan || heirs != 0;
}

size_t notify_records_load(struct notify_queue *queue,
                           const struct string_array *lines) {
    struct queue_loader loader = {.queue = queue};
    size_t lost_count = 0;

    for (size_t i = 0; i < lines->count; i++) {
        struct queue_record record;

        if (!parse_record(lines->items[i], &record)) {
            continue;
        }
        if (record.type == TARGET) {
            load_target(&loader, &record);
        } else if (record.type == REPORT) {
            load_report(queue, &record);
        } else if (record.type == ROUTE) {
            loader.route = record;
        } else if (record.type == HISTORY) {
            load_history(queue, record.numbers);
        } else if (record.type == BUDGET) {
            load_budget(&loader, record.numbers);
        } else if (record.type != OWNER) {
            load_change(&loader, &record);
        }
    }
    for (struct notify_entry *entry = queue->first, *next; entry != NULL;
         entry = next) {
        next = entry->next;
        lost_count += !replace_removed(queue, entry);
    }
    return lost_count;
}
