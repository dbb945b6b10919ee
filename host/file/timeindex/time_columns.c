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

#define PROBES 8 /* groups that may settle a doubt */

struct finder {
    struct time_columns *times;
    struct table_groups *groups;
    struct time_texts texts; /* of the group that is looked into */
    const char *format;      /* that was given; or NULL */
    struct time_trial best;  /* of the columns that are tried */
    struct time_trial other; /* reads them as well */
    unsigned rank;           /* of times->key; 0: there is none */
};

/* ---- one set of columns ------------------------------------------------- */

/* Tries a format for the columns of `key`. */
static int try_format(struct finder *finder, const struct time_key *key,
                      const char *format) {
    struct time_trial trial = {0};
    int result;
    int order;

    if (!finder->texts.has_rows) {
        return QRES_OK;
    }
    trial.key = *key;
    (void)snprintf(trial.key.format, sizeof trial.key.format, "%s", format);
    result = time_trial_run(&trial, &finder->groups->table.dialect,
                            &finder->groups->table.group);
    /* A format that was given may fit few rows: the others will be said. */
    if (result != QRES_OK || trial.known == 0 ||
        (finder->format == NULL && !time_trial_holds(&trial))) {
        return result == QRES_E_MEMORY ? result : QRES_OK;
    }
    order = finder->best.known == 0 ? -1
                                    : time_trial_compare(&trial, &finder->best);
    if (order < 0) {
        finder->best = trial;
        finder->other.known = 0;
    } else if (order == 0 && finder->other.known == 0) {
        finder->other = trial;
    }
    return QRES_OK;
}

/* All formats that texts of two columns suggest, or the one given. */
static int try_formats(struct finder *finder, const struct time_key *key) {
    const struct time_guess *first = &finder->texts.guesses[key->columns[0]];
    const struct time_guess *second = &finder->texts.guesses[key->columns[1]];
    char joined[2 * QRES_MOMENT_FORMAT_SIZE];
    int result = QRES_OK;

    if (finder->format != NULL) {
        return try_format(finder, key, finder->format);
    }
    for (unsigned i = 0; i < first->count && result == QRES_OK; i++) {
        if (key->count == 1) {
            result = try_format(finder, key, first->formats[i]);
            continue;
        }
        if (qres_moment_parts(first->formats[i]) != QRES_MOMENT_DAY) {
            continue;
        }
        for (unsigned j = 0; j < second->count && result == QRES_OK; j++) {
            (void)snprintf(joined, sizeof joined, "%s %s", first->formats[i],
                           second->formats[j]);
            if (strlen(joined) < QRES_MOMENT_FORMAT_SIZE &&
                qres_moment_parts(second->formats[j]) == QRES_MOMENT_CLOCK) {
                result = try_format(finder, key, joined);
            }
        }
        for (unsigned j = 0; j < 2 && second->is_hour && result == QRES_OK;
             j++) {
            (void)snprintf(joined, sizeof joined, "%s %s", first->formats[i],
                           j == 0 ? "%H" : "%H%M");
            result = try_format(finder, key, joined);
        }
    }
    return result;
}

/* Tries the columns, and keeps them if nothing better was found before. */
static int try_key(struct finder *finder, const struct time_key *key) {
    static const char parts[] = "%Y %m %d %H %M %S";
    char format[sizeof parts];
    unsigned name = 0;
    unsigned rank;
    int result;

    finder->best.known = 0;
    finder->other.known = 0;
    if (key->count > 2 && finder->format == NULL) {
        (void)snprintf(format, sizeof format, "%.*s", (int)key->count * 3 - 1,
                       parts);
        result = try_format(finder, key, format);
        if (result == QRES_OK && finder->best.known == 0) {
            format[1] = 'y';
            result = try_format(finder, key, format);
        }
    } else {
        result = try_formats(finder, key);
    }
    for (uint32_t i = 0; i < key->count; i++) {
        unsigned own = finder->texts.guesses[key->columns[i]].name;

        name = own > name ? own : name;
    }
    if (result != QRES_OK || finder->best.known == 0) {
        return result;
    }
    rank = time_trial_rank(&finder->best, name);
    if (!finder->times->is_given) {
        rank = time_numbers_rank(&finder->best, &finder->groups->table.dialect,
                                 rank);
    }
    if (rank > finder->rank) {
        finder->rank = rank;
        finder->times->key = finder->best.key;
        memset(&finder->times->other, 0, sizeof finder->times->other);
        if (finder->other.known != 0) {
            finder->times->other = finder->other.key;
        }
    }
    return QRES_OK;
}

/* ---- all columns -------------------------------------------------------- */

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
    time_texts_parts(&finder->texts, &key);
    return result == QRES_OK && key.count > 2 ? try_key(finder, &key) : result;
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
    int result = QRES_OK;

    for (int numbers = 0; result == QRES_OK && numbers < 2; numbers++) {
        want_columns(finder, numbers != 0);
        result = time_texts_look(&finder->texts, fault);
        if (result == QRES_OK) {
            result = try_all(finder);
        }
        /* A day alone may have its hour among the numbers. */
        if (finder->times->key.count != 0 &&
            !time_numbers_is_guess(finder->rank) &&
            qres_moment_parts(finder->times->key.format) != QRES_MOMENT_DAY) {
            break;
        }
    }
    return result;
}

/* ---- doubts ------------------------------------------------------------- */

static void widen(struct time_trial *whole, const struct time_trial *part) {
    if (whole->known == 0) {
        *whole = *part;
        return;
    }
    whole->low = part->low < whole->low ? part->low : whole->low;
    whole->high = part->high > whole->high ? part->high : whole->high;
    whole->sum ^= part->sum;
    whole->known += part->known;
    whole->gap = (uint64_t)whole->high - (uint64_t)whole->low;
}

/*
 * Two readings of one group are alike: other groups may tell, by rows that
 * one of them does not read, or by the span of all.
 */
static int settle(struct time_columns *times, struct table_groups *groups,
                  const bool *wanted) {
    size_t count = groups->index.count;
    struct time_trial whole[2] = {{.known = 0}, {.known = 0}};
    size_t before = count;
    int order = 0;
    int result = QRES_OK;

    for (size_t i = PROBES + 1; i-- > 0 && order == 0 && result == QRES_OK;) {
        size_t group = (count - 1) * i / PROBES;
        struct fault ignored = {0};

        if (group == before ||
            table_groups_read(groups, group, wanted, &ignored) != QRES_OK) {
            continue;
        }
        before = group;
        for (unsigned k = 0; k < 2 && result == QRES_OK; k++) {
            struct time_trial trial = {.key =
                                           k == 0 ? times->key : times->other};

            result = time_trial_run(&trial, &groups->table.dialect,
                                    &groups->table.group);
            if (result == QRES_OK && trial.known != 0) {
                widen(&whole[k], &trial);
            }
        }
        order = time_trial_compare(&whole[0], &whole[1]);
    }
    if (order > 0) {
        times->key = times->other;
    }
    if (order != 0 || whole[0].sum == whole[1].sum) {
        memset(&times->other, 0, sizeof times->other);
    }
    return result;
}

int time_columns_settle(struct time_columns *times, struct table_groups *groups,
                        struct fault *fault) {
    bool *wanted;
    int result = QRES_E_MEMORY;

    if (times->other.count == 0) {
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
    if (result == QRES_OK && choice->columns != NULL) {
        key->format[0] = '\0';
        result = time_key_columns(key, &groups->reader.schema,
                                  groups->column_count, choice->columns, fault);
    }
    if (result == QRES_OK && choice->format != NULL &&
        !qres_moment_format(choice->format, key->format)) {
        result = fault_set(fault, QRES_E_ARG,
                           "invalid --time-format value '%.60s': expected a "
                           "format such as %%d.%%m.%%Y %%H:%%M",
                           choice->format);
    }
    return result;
}

int time_columns_guess(struct time_columns *times, struct table_groups *groups,
                       const struct time_key *given, struct fault *fault) {
    struct finder finder = {.times = times, .groups = groups};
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
    }
    time_texts_close(&finder.texts);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot read timestamps: %s",
                           qres_result_text(result));
}

int time_columns_find(struct time_columns *times, struct table_groups *groups,
                      const struct time_choice *choice, struct fault *fault) {
    struct time_key key = {{0}, 0, ""};
    int result = read_wish(&key, groups, choice, fault);

    memset(times, 0, sizeof *times);
    if (result == QRES_OK) {
        result = time_columns_guess(times, groups, &key, fault);
    }
    return result == QRES_OK ? time_columns_settle(times, groups, fault)
                             : result;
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

int time_columns_format(struct table_groups *groups, uint32_t column,
                        char format[QRES_MOMENT_FORMAT_SIZE],
                        struct fault *fault) {
    const struct time_key key = {{column}, 1, ""};
    struct time_columns times;
    int result = time_columns_guess(&times, groups, &key, fault);

    if (result == QRES_OK) {
        result = time_columns_settle(&times, groups, fault);
    }
    memcpy(format, times.key.format, QRES_MOMENT_FORMAT_SIZE);
    return result;
}
