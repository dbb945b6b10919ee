/*
 * time_columns.c: which columns of a table say the time of a row, and how.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#include "time_columns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "time_guess.h"
#include "time_numbers.h"
#include "time_trial.h"

struct finder {
    struct time_columns *times;
    struct table_groups *groups;
    struct time_texts texts;       /* of the group that is looked into */
    const char *format;            /* that was given; or NULL */
    struct date_evidence evidence; /* of the columns that are tried */
    unsigned rank;                 /* of times->key; 0: there is none */
};

/* ---- the verdict -------------------------------------------------------- */

/* Sets the key and its alternative from the evidence. */
static void conclude(struct time_columns *times) {
    struct date_verdict verdict = date_evidence_judge(&times->evidence);
    const struct time_trial *best = &times->evidence.readings[verdict.order];
    size_t size = strlen(best->key.format);

    times->key = best->key;
    times->is_open = !verdict.is_final;
    memset(&times->other, 0, sizeof times->other);
    if (verdict.rival != QRES_ORDER_NONE) {
        times->other = best->key;
        (void)qres_date_reorder(times->other.format, verdict.rival);
    } else if (best->is_cst && !best->is_strict &&
               size + sizeof TIME_CST_SUFFIX <= QRES_MOMENT_FORMAT_SIZE) {
        /* The alternative ignores the zone. A later CDT would exclude it. */
        times->other = best->key;
        memcpy(times->other.format + size, TIME_CST_SUFFIX,
               sizeof TIME_CST_SUFFIX);
        times->is_open = true;
    }
}

void time_columns_follow(struct time_columns *times, uint8_t order) {
    if (order != QRES_ORDER_NONE &&
        date_evidence_fits(&times->evidence, order) &&
        !date_evidence_judge(&times->evidence).is_certain) {
        times->evidence.hint = order;
        conclude(times);
    }
}

/* From the name of the column, or else from the lines above the rows. */
static uint8_t find_hint(const struct table_groups *groups, uint32_t index) {
    const struct qres_column *column = &groups->reader.schema.columns[index];
    const struct qres_buffer *head = &groups->table.dialect.head;
    uint8_t hint = qres_date_hint(
        (struct qres_cell){(const uint8_t *)column->name, column->name_size});

    return hint != QRES_ORDER_NONE
               ? hint
               : qres_date_hint((struct qres_cell){head->data, head->size});
}

/* ---- one set of columns ------------------------------------------------- */

static bool is_better(const struct time_trial *a, const struct time_trial *b) {
    return a->known != b->known ? a->known > b->known
                                : a->fallbacks < b->fallbacks;
}

static int run_trial(struct finder *finder, const struct time_key *key,
                     const char *format, struct time_trial *trial) {
    int result;

    *trial =
        (struct time_trial){.key = *key, .is_strict = finder->format != NULL};
    if (!finder->texts.has_rows || strlen(format) >= sizeof key->format) {
        return QRES_OK;
    }
    memcpy(trial->key.format, format, strlen(format) + 1);
    result = time_trial_run(trial, &finder->groups->table.dialect,
                            &finder->groups->table.group);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* Keeps the best trial of each date order. */
static void keep_trial(struct finder *finder, const struct time_trial *trial) {
    struct time_trial *kept =
        &finder->evidence.readings[qres_date_order(trial->key.format)];

    if (is_better(trial, kept)) {
        *kept = *trial;
    }
}

static int try_format(struct finder *finder, const struct time_key *key,
                      const char *format) {
    struct time_trial trial;
    int result = run_trial(finder, key, format, &trial);

    keep_trial(finder, &trial);
    return result;
}

static const struct time_trial *best_trial(const struct finder *finder) {
    return &finder->evidence
                .readings[date_evidence_judge(&finder->evidence).order];
}

/* A format that was given may fit few rows: the others will be reported. */
static bool has_times(const struct finder *finder) {
    return finder->format != NULL ? best_trial(finder)->known != 0
                                  : time_trial_holds(best_trial(finder));
}

/* The formats that the sampled cells suggest, then those of an invalid one. */
static int try_single(struct finder *finder, const struct time_key *key) {
    const struct time_guess *guess = &finder->texts.guesses[key->columns[0]];
    char formats[TIME_FORMATS][QRES_MOMENT_FORMAT_SIZE];
    const struct time_piece *unread;
    size_t count;
    int result = QRES_OK;

    for (unsigned i = 0; i < guess->count && result == QRES_OK; i++) {
        result = try_format(finder, key, guess->formats[i]);
    }
    unread = &best_trial(finder)->unread;
    count = qres_moment_guess((struct qres_cell){unread->text, unread->size},
                              formats, TIME_FORMATS);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = try_format(finder, key, formats[i]);
    }
    return result;
}

/* `date` is the format of all columns but the last, which has the clock. */
static int try_clocks(struct finder *finder, const struct time_key *key,
                      const char *date) {
    static const char *const numbers[] = {"%H", "%H%M", "%H%M%S"};
    const struct time_guess *clock =
        &finder->texts.guesses[key->columns[key->count - 1]];
    char joined[2 * QRES_MOMENT_FORMAT_SIZE];
    int result = QRES_OK;

    for (unsigned i = 0; i < clock->count && result == QRES_OK; i++) {
        (void)snprintf(joined, sizeof joined, "%s %s", date, clock->formats[i]);
        if (qres_moment_parts(clock->formats[i]) == QRES_MOMENT_CLOCK) {
            result = try_format(finder, key, joined);
        }
    }
    /* The coarsest format wins a tie: 0 to 23 are hours, not seconds. */
    for (unsigned i = 0; i < 3 && clock->is_hour && result == QRES_OK; i++) {
        struct time_trial trial;

        (void)snprintf(joined, sizeof joined, "%s %s", date, numbers[i]);
        result = run_trial(finder, key, joined, &trial);
        /* Most counts of seconds or minutes would be valid too, but not all. */
        if (trial.other <= trial.known / 20) {
            keep_trial(finder, &trial);
        }
    }
    return result;
}

static int try_pair(struct finder *finder, const struct time_key *key) {
    const struct time_guess *day = &finder->texts.guesses[key->columns[0]];
    int result = QRES_OK;

    for (unsigned i = 0; i < day->count && result == QRES_OK; i++) {
        if (qres_moment_parts(day->formats[i]) == QRES_MOMENT_DAY) {
            result = try_clocks(finder, key, day->formats[i]);
        }
    }
    return result;
}

/* One part in each column, but a final %H stands for any time of day. */
static int try_parts(struct finder *finder, const struct time_key *key) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    size_t size = strlen(key->format);
    bool has_clock = key->format[size - 1] == 'H';
    int result = QRES_OK;

    memcpy(format, key->format, sizeof format);
    format[has_clock ? size - 3 : size] = '\0';
    for (int i = 0; i < 2 && result == QRES_OK && !has_times(finder); i++) {
        format[1] = i == 0 ? 'Y' : 'y';
        result = has_clock ? try_clocks(finder, key, format)
                           : try_format(finder, key, format);
    }
    return result;
}

static int try_formats(struct finder *finder, const struct time_key *key) {
    struct time_key parts = *key;

    if (finder->format != NULL) {
        return try_format(finder, key, finder->format);
    }
    if (key->format[0] == '\0' && key->count <= 2) {
        return key->count == 1 ? try_single(finder, key)
                               : try_pair(finder, key);
    }
    if (key->format[0] == '\0') {
        (void)snprintf(parts.format, sizeof parts.format, "%.*s",
                       (int)key->count * 3 - 1, "%Y %m %d %H %M %S");
    }
    return try_parts(finder, &parts);
}

/* Tries the columns, and keeps them if nothing better was found before. */
static int try_key(struct finder *finder, const struct time_key *key) {
    unsigned name = 0;
    unsigned rank;
    int result;

    memset(&finder->evidence, 0, sizeof finder->evidence);
    result = try_formats(finder, key);
    if (result != QRES_OK || !has_times(finder)) {
        return result;
    }
    for (uint32_t i = 0; i < key->count; i++) {
        unsigned own = finder->texts.guesses[key->columns[i]].name;

        name = own > name ? own : name;
    }
    finder->evidence.hint = find_hint(finder->groups, key->columns[0]);
    rank = time_trial_rank(best_trial(finder), name);
    if (!finder->times->is_given) {
        rank = time_numbers_rank(best_trial(finder),
                                 &finder->groups->table.dialect, rank);
    }
    if (rank > finder->rank) {
        finder->rank = rank;
        finder->times->evidence = finder->evidence;
        conclude(finder->times);
    }
    return QRES_OK;
}

/* ---- all columns -------------------------------------------------------- */

/* Year, month and day may be followed by a column such as Time. */
static int try_named_parts(struct finder *finder) {
    struct time_key key;
    uint32_t clock;
    int result;

    time_texts_parts(&finder->texts, &key);
    result = key.count != 0 ? try_key(finder, &key) : QRES_OK;
    if (result != QRES_OK || key.count == 0 ||
        qres_moment_parts(key.format) != QRES_MOMENT_DAY) {
        return result;
    }
    clock = time_texts_clock(&finder->texts, key.columns[key.count - 1]);
    memcpy(key.format + strlen(key.format), " %H", sizeof " %H");
    key.columns[key.count++] = clock;
    return clock != UINT32_MAX ? try_key(finder, &key) : QRES_OK;
}

static int try_all(struct finder *finder) {
    struct time_key key = {{0}, 1, ""};
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < finder->groups->column_count;
         i++) {
        const struct time_guess *guess = &finder->texts.guesses[i];

        key.count = 1;
        key.columns[0] = i;
        if (guess->tries != 0 &&
            (guess->count != 0 || finder->format != NULL)) {
            result = try_key(finder, &key);
        }
        if (result == QRES_OK && guess->count != 0 &&
            qres_moment_parts(guess->formats[0]) == QRES_MOMENT_DAY) {
            key.count = 2;
            key.columns[1] = time_texts_clock(&finder->texts, i);
            result =
                key.columns[1] != UINT32_MAX ? try_key(finder, &key) : QRES_OK;
        }
    }
    return result == QRES_OK ? try_named_parts(finder) : result;
}

/* Numbers are looked at last: of a wide table they are most of the work. */
static void want_columns(struct finder *finder, bool numbers) {
    const struct table_groups *groups = finder->groups;

    for (uint32_t i = 0; i < groups->column_count; i++) {
        uint8_t kind = groups->table.group.column[i].shape.kind;

        finder->texts.wanted[i] =
            kind >= QRES_SHAPE_TIME || numbers ||
            (finder->texts.guesses[i].name == 2 && kind == QRES_SHAPE_DECIMAL);
    }
}

static int search(struct finder *finder, struct fault *fault) {
    const struct time_key *key = &finder->times->key;
    unsigned parts;
    int result;

    want_columns(finder, false);
    result = time_texts_look(&finder->texts, fault);
    if (result == QRES_OK) {
        result = try_all(finder);
    }
    /* A day may have its hour among the numbers, and a clock its date. */
    parts = key->count != 0 && !time_numbers_is_guess(finder->rank)
                ? qres_moment_parts(key->format)
                : QRES_MOMENT_DAY;
    if (result != QRES_OK ||
        (parts != QRES_MOMENT_DAY && (parts != QRES_MOMENT_CLOCK ||
                                      !time_texts_have_year(&finder->texts)))) {
        return result;
    }
    want_columns(finder, true);
    result = time_texts_look(&finder->texts, fault);
    if (result != QRES_OK) {
        return result;
    }
    return parts == QRES_MOMENT_DAY ? try_all(finder) : try_named_parts(finder);
}

/* ---- doubts ------------------------------------------------------------- */

/* Adds the group that was read, in each order that fits the rows before. */
static int add_group(struct time_columns *times, struct table_groups *groups) {
    struct date_evidence next = {0};
    int result = QRES_OK;

    for (uint8_t i = 0; i < QRES_DATE_ORDER_COUNT && result == QRES_OK; i++) {
        if (date_evidence_fits(&times->evidence, i)) {
            next.readings[i].key = times->evidence.readings[i].key;
            result = time_trial_run(&next.readings[i], &groups->table.dialect,
                                    &groups->table.group);
        }
    }
    date_evidence_merge(&times->evidence, &next);
    conclude(times);
    return result;
}

/* The earliest conclusive rows decide, so an append does not reverse them. */
static int settle(struct time_columns *times, struct table_groups *groups,
                  const bool *wanted) {
    int result = QRES_OK;

    for (size_t i = times->next_group;
         i < groups->index.places.count && times->is_open && result == QRES_OK;
         i++) {
        /* Damage is reported when the rows are read. */
        struct fault ignored = {0};

        if (table_groups_read(groups, i, wanted, &ignored) == QRES_OK) {
            result = add_group(times, groups);
        }
    }
    return result;
}

int time_columns_settle(struct time_columns *times, struct table_groups *groups,
                        struct fault *fault) {
    bool *wanted;
    int result = QRES_E_MEMORY;

    if (!times->is_open) {
        return QRES_OK;
    }
    wanted = calloc((size_t)groups->column_count + 1, sizeof *wanted);
    if (wanted != NULL) {
        for (uint32_t i = 0; i < times->key.count; i++) {
            wanted[times->key.columns[i]] = true;
        }
        result = settle(times, groups, wanted);
    }
    free(wanted);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot read timestamps: %s",
                           qres_result_text(result));
}

/* ---- wishes ------------------------------------------------------------- */

/* Columns that were named, in their order or, if two, in the other. */
static int try_wish(struct finder *finder, const struct time_key *key,
                    struct fault *fault) {
    struct time_key turned = *key;
    int result;

    for (uint32_t i = 0; i < key->count; i++) {
        finder->texts.wanted[key->columns[i]] = true;
    }
    result = time_texts_look(&finder->texts, fault);
    if (result == QRES_OK) {
        result = try_key(finder, key);
    }
    if (result == QRES_OK && finder->rank == 0 && key->count == 2) {
        turned.columns[0] = key->columns[1];
        turned.columns[1] = key->columns[0];
        result = try_key(finder, &turned);
    }
    return result;
}

/* With seconds since 1970 go their thousandths: the texts tell. */
static int find_unit(struct finder *finder, const struct time_key *key,
                     struct fault *fault) {
    static const char *const units[] = {"%s", "%3s", "%6s", "%9s"};
    int result = QRES_OK;

    for (unsigned i = 0; i < 4 && result == QRES_OK && finder->rank == 0; i++) {
        finder->format = units[i];
        result = key->count != 0 ? try_wish(finder, key, fault)
                                 : search(finder, fault);
    }
    return result;
}

/* By columns that are named (or none) and the finder's format (or none). */
static int find(struct finder *finder, const struct time_key *key,
                struct fault *fault) {
    if (finder->format != NULL && strcmp(finder->format, "%s") == 0) {
        return find_unit(finder, key, fault);
    }
    return key->count != 0 ? try_wish(finder, key, fault)
                           : search(finder, fault);
}

/* What is asked for, else what the file remembers. */
static int read_wish(struct time_key *key, const struct table_groups *groups,
                     const struct time_choice *choice, struct fault *fault) {
    int result =
        time_note_read(key, &groups->in, groups->index.note_offset, fault);

    for (uint32_t i = 0; i < key->count; i++) {
        if (key->columns[i] >= groups->column_count) {
            return fault_at(
                fault, QRES_E_DATA, groups->index.note_offset,
                "corrupt META chunk: the timestamp column does not exist");
        }
    }
    return result == QRES_OK
               ? time_key_parse(key, choice, &groups->reader.schema,
                                groups->column_count, fault)
               : result;
}

static int guess_from(struct time_columns *times, struct table_groups *groups,
                      const struct time_key *given, size_t first_group,
                      struct fault *fault) {
    struct finder finder = {
        .times = times, .groups = groups, .texts = {.group = first_group}};
    int result;

    memset(times, 0, sizeof *times);
    result = time_texts_open(&finder.texts, groups, &times->looked_at, fault);
    if (result == QRES_OK) {
        times->is_given = given->count != 0 || given->format[0] != '\0';
        if (given->count != 0) {
            times->looked_at = given->columns[0];
        }
        finder.format = given->format[0] != '\0' ? given->format : NULL;
        result = find(&finder, given, fault);
        times->next_group = finder.texts.group + 1;
        times->has_cells = finder.texts.guesses[times->looked_at].tries != 0;
    }
    time_texts_close(&finder.texts);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot read timestamps: %s",
                           qres_result_text(result));
}

int time_columns_guess(struct time_columns *times, struct table_groups *groups,
                       const struct time_key *given, struct fault *fault) {
    return guess_from(times, groups, given, 0, fault);
}

int time_columns_find(struct time_columns *times, struct table_groups *groups,
                      const struct time_choice *choice, struct fault *fault) {
    struct time_key key = {{0}, 0, ""};
    int result = read_wish(&key, groups, choice, fault);

    memset(times, 0, sizeof *times);
    if (result == QRES_OK) {
        result = time_columns_guess(times, groups, &key, fault);
    }
    if (result == QRES_OK) {
        result = time_columns_settle(times, groups, fault);
    }
    time_columns_follow(times, choice->date_order);
    return result;
}

int time_choice_check(const struct time_choice *choice, struct time_key *key,
                      const struct qres_schema *schema,
                      const struct qres_dialect *dialect,
                      const struct qres_table_group *group,
                      struct fault *fault) {
    struct table_groups groups = {0};
    struct time_columns times;
    char name[COLUMN_NAME_SIZE];

    memset(key, 0, sizeof *key);
    RETURN_IF_ERROR(
        time_key_parse(key, choice, schema, dialect->columns, fault));
    if (choice->format == NULL) {
        return QRES_OK;
    }
    table_groups_borrow(&groups, dialect, schema, group);
    RETURN_IF_ERROR(time_columns_guess(&times, &groups, key, fault));
    if (times.key.count == 0) {
        time_key_name(key, schema, name, sizeof name);
        return fault_set(
            fault, QRES_E_ARG,
            "--time-format: no cell in %s%.53s matches %s; correct the "
            "format, or choose another column with --time",
            key->count != 0 ? "column " : "any column", name, key->format);
    }
    if (key->count != 0) {
        *key = times.key; /* with the unit of a Unix time */
    }
    return QRES_OK;
}

/* ---- the format of each column ------------------------------------------ */

/* Numbers that are no times by their shape stay numbers, unless it was said. */
static bool is_count(const struct time_columns *times, uint8_t kind) {
    return !times->is_given && kind < QRES_SHAPE_TIME &&
           qres_moment_parts(times->key.format) == QRES_MOMENT_EPOCH;
}

/* Of "%d %b %y %H:%M" what the first of two columns has: "%d %b %y". */
static void take_day(const char *format, char out[QRES_MOMENT_FORMAT_SIZE]) {
    char day[QRES_MOMENT_FORMAT_SIZE];

    for (size_t i = 0; format[i] != '\0'; i++) {
        if (format[i] == ' ') {
            memcpy(day, format, i);
            day[i] = '\0';
            if (qres_moment_parts(day) == QRES_MOMENT_DAY) {
                memcpy(out, day, i + 1);
            }
        }
    }
}

bool time_columns_derive(const struct time_columns *times, uint32_t column,
                         uint8_t kind, char format[QRES_MOMENT_FORMAT_SIZE]) {
    const struct time_key *key = &times->key;

    format[0] = '\0';
    if (key->count == 1 && key->columns[0] == column &&
        !is_count(times, kind)) {
        memcpy(format, key->format, QRES_MOMENT_FORMAT_SIZE);
        return true;
    }
    if (key->count == 2 && key->columns[0] == column) {
        take_day(key->format, format);
        return true;
    }
    return kind != QRES_SHAPE_TIME && kind != QRES_SHAPE_EPOCH;
}

bool time_columns_need_format(const struct qres_meaning *meaning,
                              const struct qres_shape *shape) {
    return meaning != NULL && meaning->kind == QRES_MEANING_TIME &&
           !meaning->epoch &&
           (shape->kind != QRES_SHAPE_TIME ||
            shape->layout.order != QRES_ORDER_NONE);
}

int time_columns_format(struct time_columns *own,
                        const struct time_columns *times,
                        struct table_groups *groups, uint32_t column,
                        bool skips_nulls, struct fault *fault) {
    const struct time_key key = {{column}, 1, ""};
    int result = guess_from(own, groups, &key, 0, fault);

    while (result == QRES_OK && skips_nulls && !own->has_cells &&
           own->next_group < groups->index.places.count) {
        result = guess_from(own, groups, &key, own->next_group, fault);
    }
    if (result == QRES_OK) {
        result = time_columns_settle(own, groups, fault);
    }
    time_columns_follow(own, qres_date_order(times->key.format));
    return result;
}
