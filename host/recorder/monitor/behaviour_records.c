/*
 * behaviour_records.c: saves behaviours, and restores or relearns them.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 5.
 */
#include "behaviour_table.h"

#include <math.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "settings.h"
#include "wall_clock.h"

#define DEVICE_PREFIX  "device\t"
#define QUIET_PREFIX   "quiet\t"
#define ENDED_PREFIX   "ended\t"
#define SERIES_PREFIX  "series\t"
#define LOAD_ROW_COUNT 200000

#define HABIT(member)                                                          \
    {                                                                          \
        offsetof(struct series_habits, member),                                \
            sizeof((struct series_habits *)NULL)->member                       \
    }
/* NOLINTBEGIN(bugprone-macro-parentheses): a member name cannot have them */
#define RECURRENCE(member)                                                     \
    HABIT(member.end_s), HABIT(member.current_s[0]),                           \
        HABIT(member.current_s[1]), HABIT(member.previous_s[0]),               \
        HABIT(member.previous_s[1])
/* NOLINTEND(bugprone-macro-parentheses) */

/* Their order is part of the format. */
static const struct habit_member {
    uint8_t offset;
    uint8_t size;
} habit_members[] = {
    HABIT(last),        HABIT(low),        HABIT(high),      HABIT(quantum),
    HABIT(mean_rise),   HABIT(seen_s),     HABIT(moved_s),   HABIT(span_s),
    HABIT(step_s),      HABIT(interval_s), RECURRENCE(gaps), RECURRENCE(rests),
    HABIT(beat_s),      HABIT(steps),      HABIT(early),     HABIT(late),
    HABIT(repeats),     HABIT(nudges),     HABIT(rises),     HABIT(falls),
    HABIT(resets),      HABIT(streak),     HABIT(beats),     HABIT(idle_votes),
    HABIT(stall_votes), HABIT(traits)};

#define HABIT_COUNT (sizeof habit_members / sizeof *habit_members)

/* The bytes of `bits` that hold a member of this size. */
static void *low_bytes(uint64_t *bits, size_t size) {
    return (char *)bits +
           (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? sizeof *bits - size : 0);
}

/* ---- writing ------------------------------------------------------------ */

/* Ends the line. */
static int put_escaped(struct qres_buffer *text, struct qres_cell name) {
    size_t from = 0;

    for (size_t i = 0; i < name.size; i++) {
        if (name.text[i] < ' ' || name.text[i] == '%') {
            RETURN_IF_ERROR(qres_buffer_put(text, name.text + from, i - from));
            RETURN_IF_ERROR(state_file_print(text, "%%%02x", name.text[i]));
            from = i + 1;
        }
    }
    RETURN_IF_ERROR(qres_buffer_put(text, name.text + from, name.size - from));
    return qres_buffer_put(text, "\n", 1);
}

/* With printf(), 100,000 series would stall the loop. */
static int put_habits(struct qres_buffer *text,
                      const struct series_habits *habits) {
    char line[2 * sizeof *habits + HABIT_COUNT];
    size_t at = sizeof line;

    for (size_t i = HABIT_COUNT; i-- > 0;) {
        struct habit_member member = habit_members[i];
        uint64_t bits = 0;

        memcpy(low_bytes(&bits, member.size),
               (const char *)habits + member.offset, member.size);
        line[--at] = '\t';
        do {
            line[--at] = "0123456789abcdef"[bits & 15];
            bits >>= 4;
        } while (bits != 0);
    }
    RETURN_IF_ERROR(
        qres_buffer_put(text, SERIES_PREFIX, strlen(SERIES_PREFIX)));
    return qres_buffer_put(text, line + at, sizeof line - at);
}

static int put_device_lines(struct qres_buffer *text,
                            const struct behaviour_table *table,
                            const struct behaviour_entry *entry) {
    unsigned ended_s = entity_ended_s(table, entry->device);

    RETURN_IF_ERROR(state_file_print(text, DEVICE_PREFIX));
    RETURN_IF_ERROR(
        put_escaped(text, name_table_at(&table->keys, entry->device)));
    if (ended_s != 0) {
        RETURN_IF_ERROR(state_file_print(text, ENDED_PREFIX "%u\n", ended_s));
    }
    if (entry->quiet_s == 0) {
        return QRES_OK;
    }
    return state_file_print(text, QUIET_PREFIX "%u\t%d\n",
                            (unsigned)entry->quiet_s,
                            entry->has_bounds + 2 * entry->is_stated);
}

int behaviour_table_format(const struct behaviour_table *table,
                           struct qres_buffer *text) {
    uint32_t device = NAME_NONE;

    for (size_t i = 0; i < table->entries.count; i++) {
        const struct behaviour_entry *entry = &table->entries.items[i];

        if (entry->habits.seen_s == 0) {
            continue;
        }
        if (entry->device != device) {
            device = entry->device;
            RETURN_IF_ERROR(put_device_lines(text, table, entry));
        }
        RETURN_IF_ERROR(put_habits(text, &entry->habits));
        RETURN_IF_ERROR(
            put_escaped(text, name_table_at(&table->fields, entry->field)));
    }
    return QRES_OK;
}

/* ---- reading ------------------------------------------------------------ */

/* False if the name does not fit. */
static bool parse_escaped(const char *text, uint8_t *out, size_t capacity,
                          size_t *size) {
    for (*size = 0; *text != '\0' && *size < capacity; text++) {
        if (text[0] == '%' && text[1] != '\0' && text[2] != '\0') {
            const char digits[] = {text[1], text[2], '\0'};

            out[(*size)++] = (uint8_t)strtoul(digits, NULL, 16);
            text += 2;
        } else {
            out[(*size)++] = (uint8_t)*text;
        }
    }
    return *text == '\0';
}

/* Returns the rest of the line, or NULL if it is invalid. */
static const char *parse_habits(const char *line,
                                struct series_habits *habits) {
    for (size_t i = 0; i < HABIT_COUNT; i++) {
        struct habit_member member = habit_members[i];
        char *end;
        uint64_t bits = strtoull(line, &end, 16);

        if (end == line || *end != '\t' ||
            bits > UINT64_MAX >> (64 - 8 * member.size)) {
            return NULL;
        }
        memcpy((char *)habits + member.offset, low_bytes(&bits, member.size),
               member.size);
        line = end + 1;
    }
    return isfinite(habits->last) && habits->moved_s <= habits->seen_s ? line
                                                                       : NULL;
}

static void merge_habits(struct behaviour_table *table, struct qres_cell field,
                         struct qres_cell key,
                         const struct series_habits *habits,
                         const struct behaviour_reader *reader) {
    uint32_t number = behaviour_table_add(table, field, key);

    if (number != NAME_NONE) {
        struct behaviour_entry *entry = &table->entries.items[number];

        habits_merge(&entry->habits, habits);
        if (reader != NULL && reader->quiet_s != 0) {
            entry->quiet_s = reader->quiet_s & BEHAVIOUR_QUIET_MAX_S;
            entry->has_bounds = reader->has_bounds;
            entry->is_stated = reader->is_stated;
        }
        if (reader != NULL && reader->ended_s != 0 &&
            entity_place_claim(table, entry->device) != NULL) {
            table->places.items[entry->device].ended_s = reader->ended_s;
        }
        table->has_merged = true;
    }
}

bool behaviour_reader_put(struct behaviour_reader *reader, const char *line) {
    struct series_habits habits = {0};
    uint8_t field[SERIES_NAME_MAX];
    size_t size;

    if (strncmp(line, DEVICE_PREFIX, strlen(DEVICE_PREFIX)) == 0) {
        reader->has_key =
            parse_escaped(line + strlen(DEVICE_PREFIX), reader->key,
                          sizeof reader->key, &reader->key_size);
        reader->quiet_s = reader->ended_s = 0;
        return true;
    }
    if (strncmp(line, ENDED_PREFIX, strlen(ENDED_PREFIX)) == 0) {
        reader->ended_s =
            (uint32_t)strtoul(line + strlen(ENDED_PREFIX), NULL, 10);
        return true;
    }
    if (strncmp(line, QUIET_PREFIX, strlen(QUIET_PREFIX)) == 0) {
        char *end;

        reader->quiet_s =
            (uint32_t)strtoul(line + strlen(QUIET_PREFIX), &end, 10);
        reader->has_bounds = strtoul(end, NULL, 10) % 2 != 0;
        reader->is_stated = strtoul(end, NULL, 10) >= 2;
        return true;
    }
    if (strncmp(line, SERIES_PREFIX, strlen(SERIES_PREFIX)) != 0) {
        return false;
    }
    line = parse_habits(line + strlen(SERIES_PREFIX), &habits);
    if (line != NULL && reader->has_key && reader->table != NULL &&
        parse_escaped(line, field, sizeof field, &size)) {
        merge_habits(reader->table, (struct qres_cell){field, size},
                     (struct qres_cell){reader->key, reader->key_size}, &habits,
                     reader);
    }
    return true;
}

/* ---- stored rows -------------------------------------------------------- */

struct relearning {
    struct behaviour_table *table;
    struct series_budget budget;
    struct series_index index;
    struct u32_array entries; /* for each series of the index */
    int64_t imported_s;
};

int64_t behaviour_read_import_time(const char *state) {
    struct qres_buffer text = {0};
    int64_t time_s;

    (void)state_file_read(STATE_PATH(IMPORT_TIME_PATH, state), &text,
                          &(struct fault){0});
    time_s = text.data != NULL ? strtoll((const char *)text.data, NULL, 10) : 0;
    qres_buffer_free(&text);
    return time_s;
}

/* Imported hourly statistics do not show how often a sensor reports. */
static bool is_statistic(const struct series_row *row, int64_t imported_s) {
    int64_t offset_ns = row->time_ns % (3600 * SERIES_SECOND_NS);

    return imported_s != 0 && series_seconds(row->time_ns) <= imported_s &&
           (offset_ns == 0 || offset_ns == 3599 * SERIES_SECOND_NS);
}

static void on_stored_row(void *context, const struct series_row *row,
                          bool is_table) {
    struct relearning *own = context;
    const uint32_t *numbers;

    if ((!is_table && is_statistic(row, own->imported_s)) ||
        series_index_add(&own->index, &own->budget, row, &numbers,
                         &(struct fault){0}) != QRES_OK) {
        return;
    }
    for (size_t i = 0; i < row->field_count; i++) {
        if (numbers[i] == own->entries.count) {
            uint32_t entry =
                behaviour_table_add(own->table, row->fields[i].name, row->key);

            (void)ARRAY_PUSH(&own->entries, entry);
        }
        if (numbers[i] < own->entries.count) {
            behaviour_table_put(own->table, own->entries.items[numbers[i]],
                                series_seconds(row->time_ns),
                                &row->fields[i].value);
        }
    }
}

void behaviour_table_learn(struct behaviour_table *table, int64_t end_s,
                           uint64_t row_count) {
    struct behaviour_table fresh = {0};
    struct relearning own = {
        .table = &fresh,
        .imported_s = behaviour_read_import_time(table->state),
        .budget.max =
            table->budget != NULL ? table->budget->max : LOAD_ROW_COUNT};

    recent_rows_visit(&(struct recent_rows){.state = table->state,
                                            .stream = table->stream,
                                            .end_s = end_s,
                                            .row_count = row_count,
                                            .has_fields = true,
                                            .put = on_stored_row,
                                            .context = &own});
    series_index_free(&own.index);
    ARRAY_FREE(&own.entries);
    for (size_t i = 0; i < fresh.entries.count; i++) {
        const struct behaviour_entry *entry = &fresh.entries.items[i];

        merge_habits(table, name_table_at(&fresh.fields, entry->field),
                     name_table_at(&fresh.keys, entry->device), &entry->habits,
                     NULL);
    }
    behaviour_table_free(&fresh);
}

void behaviour_table_load(struct behaviour_table *table,
                          const struct settings *settings, const char *state,
                          const char *stream) {
    struct behaviour_reader reader = {.table = table};
    struct qres_buffer text = {0};
    bool is_mature = false;
    const char *line;
    size_t at = 0;

    *table = (struct behaviour_table){
        .settings = settings, .state = state, .stream = stream};
    (void)state_file_read(STATE_PATH(CADENCE_PATH, state, stream), &text,
                          &(struct fault){0});
    while ((line = state_file_line(&text, &at)) != NULL && at <= text.size) {
        (void)behaviour_reader_put(&reader, line);
    }
    qres_buffer_free(&text);
    for (size_t i = 0; i < table->entries.count; i++) {
        is_mature |=
            table->entries.items[i].habits.span_s >= BEHAVIOUR_MATURE_S;
    }
    /* An import may have followed the last save. */
    if (!is_mature) {
        behaviour_table_learn(table, wall_clock_s() + 1, LOAD_ROW_COUNT);
    }
}
