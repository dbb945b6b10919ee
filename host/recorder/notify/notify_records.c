/*
 * notify_records.c: writes and reads the lines of a queue file.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 6.
 */
#include "notify_queue.h"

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

/* Those from ENTRY on create or change an entry. */
enum record_type {
    OWNER,
    TARGET,
    REPORT,
    BUDGET,
    HISTORY,
    ROUTE,
    ENTRY,
    STATE,
    ATTEMPT,
    PACING,
    TALLY
};
enum { FLAG_END = 1, FLAG_SINGLE = 2 };
enum { TALLY_URGENCY = 7, TALLY_REMINDER = 8 };

static const struct {
    const char *name;
    size_t number_count;
    size_t string_count;
} layouts[] = {{"owner", 2, 0},  {"target", 3, 1},  {"report", 1, 1},
               {"budget", 5, 0}, {"history", 8, 0}, {"route", 4, 2},
               {"entry", 10, 7}, {"state", 5, 0},   {"attempt", 6, 0},
               {"pacing", 8, 0}, {"tally", 11, 1}};

struct queue_record {
    enum record_type type;
    uint64_t numbers[NUMBER_MAX];
    const char *strings[STRING_MAX];
};

/* ---- writing ------------------------------------------------------------ */

static char *escape_field(const char *text, char *out) {
    for (;; text++) {
        size_t size = strcspn(text, "\t\n\\");

        out = (char *)memcpy(out, text, size) + size;
        text += size;
        if (*text == '\0') {
            return out;
        }
        out = stpcpy(out,
                     *text == '\t' ? "\\t" : (*text == '\n' ? "\\n" : "\\\\"));
    }
}

/* A storm prints millions of numbers, so this avoids printf(). */
static void print_record(struct notify_queue *queue,
                         const struct queue_record *record) {
    const char *name = layouts[record->type].name;
    const size_t string_count = layouts[record->type].string_count;
    struct qres_buffer *out = &queue->records;
    size_t size = CHECKSUM_SIZE + strlen(name) + 21 * (size_t)NUMBER_MAX + 1;
    uint32_t checksum;
    char *line;
    char *at;

    for (size_t i = 0; i < string_count; i++) {
        size += 1 + 2 * strlen(record->strings[i]);
    }
    if (qres_buffer_put(out, NULL, size) != QRES_OK) {
        queue->lacks_records = true;
        return;
    }
    line = (char *)out->data + out->size - size;
    at = stpcpy(line + CHECKSUM_SIZE, name);
    for (size_t i = 0; i < layouts[record->type].number_count; i++) {
        *at++ = '\t';
        at += scalar_put_digits(record->numbers[i], 1, at);
    }
    for (size_t i = 0; i < string_count; i++) {
        *at++ = '\t';
        at = escape_field(record->strings[i], at);
    }
    checksum = qres_crc32c(0, (const uint8_t *)line + CHECKSUM_SIZE,
                           (size_t)(at - line) - CHECKSUM_SIZE);
    for (size_t i = CHECKSUM_SIZE - 1; i-- != 0; checksum >>= 4) {
        line[i] = "0123456789abcdef"[checksum & 15];
    }
    line[CHECKSUM_SIZE - 1] = ' ';
    *at++ = '\n';
    out->size -= size - (size_t)(at - line);
}

#define PRINT(queue, ...)                                                      \
    print_record(queue, &(struct queue_record){.type = __VA_ARGS__})

void notify_print_lane(struct notify_queue *queue, size_t lane) {
    const struct notify_lane *own = &queue->lanes[lane];

    PRINT(queue, TARGET, {lane, own->digest, (uint64_t)own->failing_since_s},
          {own->problem});
    if (own->report[0] != '\0') {
        PRINT(queue, REPORT, {own->digest}, {own->report});
    }
}

void notify_print_entry(struct notify_queue *queue,
                        const struct notify_entry *entry) {
    const struct notification *own = &entry->notification;
    const struct notify_pacing *pacing = &entry->pacing;

    if (notify_entry_is_alert(entry)) {
        PRINT(queue, ROUTE,
              {entry->subject, entry->serial, entry->audience, own->priority},
              {own->rule != NULL ? own->rule : "",
               own->to != NULL ? own->to : ""});
    }
    PRINT(
        queue, ENTRY,
        {entry->subject, entry->serial, entry->waiting, own->repeat,
         (uint64_t)entry->sent_s, own->id, own->alert_id,
         (uint64_t)own->time_ms, own->class,
         (own->is_end ? FLAG_END : 0u) | (entry->is_single ? FLAG_SINGLE : 0u)},
        {own->kind, own->stream, own->series, own->text, own->title,
         own->message, own->line});
    if (pacing->group != 0) {
        PRINT(queue, PACING,
              {entry->subject, entry->serial, pacing->group, pacing->sort,
               (uint64_t)pacing->queued_ms, (uint64_t)pacing->flapping_ms,
               (uint64_t)pacing->settle_ms, (uint64_t)pacing->ended_ms});
    }
}

void notify_print_state(struct notify_queue *queue,
                        const struct notify_entry *entry) {
    PRINT(queue, STATE,
          {entry->subject, entry->serial, entry->waiting,
           entry->notification.repeat, (uint64_t)entry->sent_s});
}

void notify_print_attempt(struct notify_queue *queue,
                          const struct notify_entry *entry, size_t lane) {
    const struct notify_progress *progress = &entry->progress[lane];

    PRINT(queue, ATTEMPT,
          {entry->subject, entry->serial, lane, progress->attempts,
           progress->strikes, (uint64_t)progress->process});
}

void notify_print_tally(struct notify_queue *queue,
                        const struct notify_entry *entry, size_t lane,
                        uint64_t absorbed) {
    const struct notify_tally *tally = &entry->progress[lane].tally;
    uint64_t severity;

    memcpy(&severity, &tally->worst.severity, sizeof severity);
    PRINT(
        queue, TALLY,
        {entry->subject, entry->serial, lane, absorbed, tally->id, tally->count,
         (uint64_t)tally->first_ms, (uint64_t)tally->opened_ms,
         (uint64_t)tally->window_ms,
         (unsigned)tally->urgency | (tally->is_reminder ? TALLY_REMINDER : 0u),
         severity},
        {tally->worst.text});
}

void notify_print_history(struct notify_queue *queue,
                          const struct notify_history *history) {
    PRINT(queue, HISTORY,
          {history->key, (uint64_t)history->last_ms,
           (uint64_t)history->expiry_ms, (uint64_t)history->since_ms,
           history->start_count, history->is_end,
           (uint64_t)history->stays_ms[0], (uint64_t)history->stays_ms[1]});
}

void notify_print_budget(struct notify_queue *queue, size_t lane) {
    const struct notify_budget *budget = &queue->lanes[lane].budget;

    if (budget->paid_ms != 0) {
        PRINT(queue, BUDGET,
              {lane, (uint64_t)budget->paid_ms, (uint64_t)budget->shared_ms,
               (uint64_t)budget->reminded_ms, (uint64_t)budget->reserve_ms});
    }
}

static uint64_t sum_digests(const struct notify_queue *queue) {
    uint64_t sum = 0;

    for (size_t i = 0; i < queue->lane_count; i++) {
        sum += queue->lanes[i].digest;
    }
    return sum;
}

void notify_print_start(struct notify_queue *queue, uint64_t owner) {
    queue->records.size = 0;
    queue->lacks_records = false;
    PRINT(queue, OWNER, {owner, sum_digests(queue)});
    for (size_t i = 0; i < queue->lane_count; i++) {
        notify_print_lane(queue, i);
        notify_print_budget(queue, i);
    }
    for (size_t i = 0; i < queue->histories.count; i++) {
        notify_print_history(queue, &queue->histories.items[i]);
    }
    queue->unprinted = queue->entries.first;
    queue->unprinted_end = queue->next_number;
}

void notify_print_entries(struct notify_queue *queue, size_t count_max) {
    for (; count_max != 0 && queue->unprinted != NULL; count_max--) {
        const struct notify_entry *entry = queue->unprinted;

        if (entry->number >= queue->unprinted_end) {
            queue->unprinted = NULL;
            return;
        }
        queue->unprinted = entry->order.next;
        notify_print_entry(queue, entry);
        for (size_t i = 0; i < queue->lane_count; i++) {
            if (entry->progress[i].attempts != 0 ||
                entry->progress[i].strikes != 0) {
                notify_print_attempt(queue, entry, i);
            }
            if (entry->progress[i].tally.id != 0) {
                notify_print_tally(queue, entry, i, 0);
            }
        }
    }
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
        if (record->type++ == TALLY) {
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

static unsigned limit_count(uint64_t number) {
    return (unsigned)limit_number(number, INT_MAX);
}

static int64_t limit_ms(uint64_t number) {
    return limit_number(number, 1000 * ALERT_TIME_MAX_S);
}

/* A record of a target applies to the lane that has its digest. */
static void load_lane(struct queue_loader *loader,
                      const struct queue_record *record, size_t index) {
    struct notify_lane *lane = &loader->queue->lanes[index];
    const uint64_t *numbers = record->numbers;
    const bool has_index = numbers[0] < NOTIFY_TARGET_MAX;

    if (record->type == TARGET && has_index && numbers[1] == lane->digest) {
        loader->lanes[numbers[0]] |= 1u << index;
        loader->known |= 1u << index;
        lane->is_restored = true;
        lane->report[0] = '\0';
        lane->failing_since_s = limit_number(numbers[2], ALERT_TIME_MAX_S);
        (void)snprintf(lane->problem, sizeof lane->problem, "%s",
                       record->strings[0]);
    } else if (record->type == REPORT && numbers[0] == lane->digest) {
        (void)snprintf(lane->report, sizeof lane->report, "%s",
                       record->strings[0]);
    } else if (record->type == BUDGET && has_index &&
               (loader->lanes[numbers[0]] >> index & 1) != 0) {
        lane->budget =
            (struct notify_budget){limit_ms(numbers[1]), limit_ms(numbers[2]),
                                   limit_ms(numbers[3]), limit_ms(numbers[4])};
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

    entry->notification.repeat = limit_count(numbers[3]);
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
            entry->progress[i].attempts = limit_count(numbers[3]);
            entry->progress[i].strikes = limit_count(numbers[4]);
            entry->progress[i].process = (int)limit_count(numbers[5]);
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
        .count = limit_count(numbers[5]),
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
        .start_count = limit_count(numbers[4]),
        .is_end = numbers[5] != 0,
        .stays_ms = {limit_ms(numbers[6]), limit_ms(numbers[7])}};

    (void)notify_history_put(queue, &history);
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
        entry->pacing =
            (struct notify_pacing){.group = numbers[2],
                                   .sort = limit_count(numbers[3]),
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
        for (size_t lane = 0; lane < queue->lane_count; lane++) {
            load_lane(&loader, &record, lane);
        }
        if (record.type == ROUTE) {
            loader.route = record;
        } else if (record.type == HISTORY) {
            load_history(queue, record.numbers);
        } else if (record.type >= ENTRY) {
            load_change(&loader, &record);
        }
    }
    for (struct notify_entry *entry = queue->entries.first, *next;
         entry != NULL; entry = next) {
        next = entry->order.next;
        lost_count += !replace_removed(queue, entry);
    }
    return lost_count;
}
