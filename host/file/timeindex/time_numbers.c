/*
 * time_numbers.c: tells Unix times from counters, identifiers and codes.
 *
 * Module: file/timeindex.
 */
#include "time_numbers.h"

#include <string.h>

#include "column_role.h"
#include "native_only.h"

/* Above a date that stays the same, below any timestamps that advance. */
#define RANK_FIRST_COLUMN 499
#define RANK_OTHER_COLUMN 1
/* Identifiers of 18 digits differ by less than this. */
#define STEP_MIN_NS 1000
/* So many different values advance, however often each is repeated. */
#define DISTINCT_ENOUGH 16

/* Unix times, and dates without separators such as 20250601. */
static bool is_number_format(const char *format) {
    return qres_moment_parts(format) == QRES_MOMENT_EPOCH ||
           (format[0] != '\0' && format[strspn(format, "%YymdjHMS")] == '\0');
}

static bool is_clock(const struct time_trial *trial) {
    uint64_t moves = trial->rises + trial->falls;
    uint64_t against =
        trial->rises < trial->falls ? trial->rises : trial->falls;
    uint64_t span = (uint64_t)trial->high - (uint64_t)trial->low;
    uint64_t distinct = trial->distinct;

    return trial->known == 1 || (distinct > 1 && against <= moves / 4 &&
                                 span / (distinct - 1) >= STEP_MIN_NS &&
                                 (distinct >= DISTINCT_ENOUGH ||
                                  distinct * distinct >= trial->known));
}

unsigned time_numbers_rank(const struct time_trial *trial,
                           const struct qres_dialect *dialect, unsigned rank) {
    const struct time_key *key = &trial->key;
    enum qres_column_role role;

    if (key->count != 1 || !is_number_format(key->format)) {
        return rank;
    }
    role = qres_column_role_in(dialect, key->columns[0],
                               strcmp(key->format, "%s") == 0);
    if (role > QRES_ROLE_TIME) {
        return 0;
    }
    if (role == QRES_ROLE_TIME ||
        qres_moment_parts(key->format) != QRES_MOMENT_EPOCH) {
        return rank;
    }
    if (!is_clock(trial)) {
        return 0;
    }
    if (key->columns[0] == 0) {
        return RANK_FIRST_COLUMN;
    }
    return trial->steady > trial->distinct / 2 ? RANK_OTHER_COLUMN : 0;
}

bool time_numbers_is_guess(unsigned rank) {
    return rank == RANK_FIRST_COLUMN || rank == RANK_OTHER_COLUMN;
}

void time_numbers_settle(const struct time_columns *times,
                         const struct qres_dialect *dialect,
                         struct file_meanings *meanings,
                         char (*formats)[QRES_MOMENT_FORMAT_SIZE]) {
    for (uint32_t i = 0; i < meanings->count; i++) {
        struct qres_meaning *meaning = &meanings->known.of[i];

        if (time_key_has(&times->key, i) || NATIVE_ONLY(meaning->is_declared)) {
            continue;
        }
        if (meaning->epoch &&
            qres_column_role_in(dialect, i, meaning->digits == 0) !=
                QRES_ROLE_TIME) {
            qres_meaning_drop_epoch(meaning);
            if (file_meanings_has_digit_strings(meanings, i)) {
                meaning->spelled_kind = meaning->kind;
                meaning->kind = QRES_MEANING_TEXT;
            }
        }
        if (formats != NULL && meaning->kind != QRES_MEANING_TIME &&
            is_number_format(formats[i])) {
            formats[i][0] = '\0';
        }
    }
}
