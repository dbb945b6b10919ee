/*
 * time_guess.c: chooses the timestamp columns and format from one row group.
 *
 * Module: file/read. Spec: spec/table.md 7. `qres verify` repeats the
 * choice, so a change of its rules requires a new SCHEMA_RECORD_REVISION.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "column_role.h"
#include "fault.h"
#include "file_meanings.h"
#include "file_read_private.h"
#include "native_only.h"
#include "text_shape.h"

#define TIME_FORMATS 8
#define TIME_TRIES   32 /* cells of a column whose format is looked for */

struct time_guess {
    char formats[TIME_FORMATS][QRES_MOMENT_FORMAT_SIZE];
    uint8_t count;
    uint8_t tries; /* 0: no cell of the column was seen */
    bool is_hour; /* numbers like 13, 1345 or 134500 and nothing else, so far */
    bool is_padded; /* all have six digits */
    bool has_leading_zero;
    bool has_tabs; /* in all cells */
    uint8_t name;  /* see time_name_rank */
};

struct finder {
    struct time_columns *times;
    struct table_groups *groups;
    bool *wanted;               /* [columns] that remain to be sampled */
    struct time_guess *guesses; /* [columns] */
    uint32_t pending;           /* wanted columns that need more cells */
    size_t group;               /* to sample; it advances past damaged ones */
    bool has_rows;              /* groups->table.group is decoded */
    bool lacks_memory;
    bool accepts_tabs;
    bool is_new_file;
    const char *format;            /* that was given; or NULL */
    struct date_evidence evidence; /* of the columns that are tried */
    unsigned rank;                 /* of times->key; 0: there is none */
};

/* Only a lack of memory fails the search; reading the rows reports damage. */
static bool succeeds(struct finder *finder, int result) {
    finder->lacks_memory |= result == QRES_E_MEMORY;
    return result == QRES_OK;
}

/* ---- samples of the cells ----------------------------------------------- */

static void note_clock_number(struct time_guess *guess, struct qres_cell cell) {
    struct qres_moment moment;

    if (guess->tries == 0) {
        guess->is_hour = guess->is_padded = true;
        guess->has_leading_zero = false;
    }
    guess->is_hour =
        guess->is_hour && qres_moment_read_whole("%H%M%S", cell, &moment);
    guess->is_padded = guess->is_padded && cell.size == 6;
    guess->has_leading_zero |= cell.size != 0 && cell.text[0] == '0';
}

/* Rows between the sampled cells of a column that already has a format. */
static uint32_t sample_step(const struct finder *finder) {
    return finder->groups->table.group.rows / (TIME_TRIES / 2) + 1;
}

static int look_at_cell(void *context, uint32_t row, uint32_t column,
                        struct qres_cell cell) {
    struct finder *finder = context;
    struct time_guess *guess;
    struct qres_moment moment;
    uint32_t step = sample_step(finder);

    if (finder->pending == 0) {
        return QRES_E_END; /* stops the decoder */
    }
    if (column == QRES_TABLE_ODD) {
        return QRES_OK;
    }
    guess = &finder->guesses[column];
    if (guess->tries >= TIME_TRIES ||
        (guess->count != 0 && row >= TIME_TRIES / 2 && row % step != 0) ||
        qres_survey_is_absent(time_cell_trim(cell)) ||
        (cell.size > 8 && qres_date_is_zero(time_cell_trim(cell)))) {
        return QRES_OK;
    }
    note_clock_number(guess, cell);
    guess->has_tabs = (guess->tries == 0 || guess->has_tabs) &&
                      qres_cell_has(cell, '\t') &&
                      !qres_cell_has(time_cell_trim(cell), '\t');
    cell = guess->has_tabs ? time_cell_trim(cell) : cell;
    guess->tries++;
    finder->pending -= guess->tries == TIME_TRIES;
    for (unsigned i = 0; i < guess->count; i++) {
        if (qres_moment_read(guess->formats[i], cell, &moment)) {
            return QRES_OK;
        }
    }
    guess->count +=
        (uint8_t)qres_moment_guess(cell, guess->formats + guess->count,
                                   (size_t)TIME_FORMATS - guess->count);
    return QRES_OK;
}

/* Fetches only the sampled cells. False if the column needs the decoder. */
static bool seek_samples(struct finder *finder, uint32_t column) {
    const struct table_restorer *table = &finder->groups->table;
    const struct time_guess *guess = &finder->guesses[column];
    uint32_t step = sample_step(finder);
    struct qres_cell_seeker seeker;
    struct qres_cell cell;
    uint32_t row = 0;

    if (!qres_cell_seeker_open(&seeker, &table->dialect, &table->group,
                               column)) {
        return false;
    }
    while (row < table->group.rows && guess->tries < TIME_TRIES &&
           qres_cell_seeker_get(&seeker, row, &cell) == QRES_OK) {
        (void)look_at_cell(finder, row, column, cell);
        row +=
            guess->count != 0 && row >= TIME_TRIES / 2 ? step - row % step : 1;
    }
    finder->pending -= guess->tries < TIME_TRIES;
    return true;
}

/* Samples the wanted columns of the first row group that can be read. */
static void sample_time_cells(struct finder *finder) {
    struct table_groups *groups = finder->groups;
    struct qres_table_decoder *decoder = NULL;

    finder->has_rows = false;
    for (size_t i = finder->group; i < groups->index.places.count &&
                                   !finder->has_rows && !finder->lacks_memory;
         i++) {
        finder->group = i;
        finder->has_rows =
            succeeds(finder, table_groups_read(groups, i, finder->wanted,
                                               &(struct fault){0}));
    }
    finder->pending = 0;
    for (uint32_t i = 0; i < groups->column_count; i++) {
        finder->guesses[i].count = 0;
        finder->guesses[i].tries = 0;
        finder->guesses[i].is_hour = false;
        if (finder->has_rows && finder->wanted[i]) {
            finder->pending++;
            finder->wanted[i] = !seek_samples(finder, i);
        }
    }
    if (finder->pending != 0 &&
        succeeds(finder,
                 time_decoder_open(&decoder, &groups->table.dialect,
                                   finder->wanted, look_at_cell, finder))) {
        (void)succeeds(finder,
                       qres_table_decoder_group(decoder, &groups->table.group));
    }
    qres_table_decoder_close(decoder);
}

/* ---- columns that go together ------------------------------------------- */

/* The size of the first of the words that begins the text, or 0. */
static size_t match_prefix(const char *text, const char *const *words,
                           size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (strncmp(text, words[i], strlen(words[i])) == 0) {
            return strlen(words[i]);
        }
    }
    return 0;
}

/* "Time", "time_utc" or "Hour (HHMM)", but not "Time (s)" or "run time". */
static bool is_clock_name(const char *name) {
    static const char *const clocks[] = {
        "hhmmss", "hhmm", "hrmn",    "hour", "hr",    "time",
        "stunde", "std",  "uhrzeit", "zeit", "heure", "hora",
        "ora",    "tijd", "utc",     "gmt",  "hh",    "h"};
    static const char *const qualifiers[] = {"local", "gps", "lst", "ofday",
                                             "ending"};
    char letters[COLUMN_NAME_SIZE];
    size_t size = 0;
    size_t found = 0;

    for (; *name != '\0'; name++) {
        if ((uint8_t)((*name | 0x20) - 'a') < 26) {
            letters[size++] = (char)(*name | 0x20);
        }
    }
    letters[size] = '\0';
    for (const char *at = letters; *at != '\0'; at += size) {
        size = match_prefix(at, clocks, sizeof clocks / sizeof *clocks);
        found += size;
        if (size == 0) {
            size = match_prefix(at, qualifiers,
                                sizeof qualifiers / sizeof *qualifiers);
        }
        /* "Time (h)" is a duration. */
        if (size == 0 || (size == 1 && at != letters)) {
            return false;
        }
    }
    return found != 0;
}

static bool is_clock(const struct finder *finder, uint32_t column,
                     bool numbers) {
    const struct qres_schema *schema = &finder->groups->reader.schema;
    const struct time_guess *guess = &finder->guesses[column];
    char name[COLUMN_NAME_SIZE];

    if (!numbers) {
        return guess->count != 0 &&
               qres_moment_parts(guess->formats[0]) == QRES_MOMENT_CLOCK;
    }
    if (schema->columns[column].name_size == 0) {
        return guess->is_hour && guess->is_padded && guess->has_leading_zero;
    }
    return guess->is_hour && is_clock_name(column_name(schema, column, name));
}

static bool is_day(const struct time_guess *guess) {
    return guess->count != 0 &&
           qres_moment_parts(guess->formats[0]) == QRES_MOMENT_DAY;
}

/* How far the next such column is, to the right or left; 0: there is none.
 * One behind another day belongs to that. */
static uint32_t find_side(const struct finder *finder, uint32_t day, bool left,
                          bool numbers) {
    uint32_t rest = left ? day : finder->groups->column_count - 1 - day;

    for (uint32_t distance = 1; distance <= rest; distance++) {
        uint32_t column = left ? day - distance : day + distance;

        if (is_clock(finder, column, numbers)) {
            return distance;
        }
        if (is_day(&finder->guesses[column])) {
            return 0;
        }
    }
    return 0;
}

/* The nearest column with times of day, else with hours; or UINT32_MAX. */
static uint32_t find_clock_column(const struct finder *finder, uint32_t day) {
    for (int numbers = 0; numbers < 2; numbers++) {
        uint32_t right = find_side(finder, day, false, numbers != 0);
        uint32_t left = find_side(finder, day, true, numbers != 0);

        if (right != 0 && (left == 0 || right <= left)) {
            return day + right;
        }
        if (left != 0) {
            return day - left;
        }
    }
    return UINT32_MAX;
}

enum { PART_YEAR, PART_MONTH, PART_DAY, PART_HOUR, PART_DAY_OF_YEAR = 6 };

/* Other names also denote units, and count only after the previous part. */
#define PART_WORD_COUNT 4
#define PART_NAME_COUNT 7

static bool is_part(const char *name, uint32_t part, bool is_in_order) {
    static const char *const names[][PART_NAME_COUNT] = {
        {"year", "jahr", "yyyy", "yr", "yy"},
        {"month", "monat", "mon", "mo", "mm"},
        {"day", "tag", "dd", "dy", "d"},
        {"hour", "stunde", "hh", "hr", "h"},
        {"minute", "minutes", "minuten", "mn", "mm", "min", "mi"},
        {"second", "seconds", "sekunde", "ss", "sec", "s"},
        {"doy", "jday", "day_of_year", "dayofyear", "day of year", "julian day",
         "yday"}};
    unsigned count = is_in_order ? PART_NAME_COUNT : PART_WORD_COUNT;

    for (unsigned i = 0; i < count && names[part][i] != NULL; i++) {
        if (strcasecmp(name, names[part][i]) == 0) {
            return true;
        }
    }
    return false;
}

bool time_has_year_column(const struct qres_schema *schema, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        char name[COLUMN_NAME_SIZE];

        if (is_part(column_name(schema, i, name), PART_YEAR, true)) {
            return true;
        }
    }
    return false;
}

/* Adds the column of a part to the key; false if there is none. */
static bool add_part(const struct finder *finder, uint32_t part,
                     struct time_key *key) {
    static const char letters[] = "YmdHMSj";
    uint32_t count = finder->groups->column_count;
    uint32_t from = key->count != 0 ? key->columns[key->count - 1] + 1 : 0;
    size_t size = strlen(key->format);

    for (uint32_t i = 0; i < count; i++) {
        uint32_t column = (from + i) % count;
        char name[COLUMN_NAME_SIZE];

        if (finder->guesses[column].tries != 0 &&
            is_part(column_name(&finder->groups->reader.schema, column, name),
                    part, column >= from)) {
            key->columns[key->count++] = column;
            (void)snprintf(key->format + size, sizeof key->format - size,
                           "%s%%%c", size != 0 ? " " : "", letters[part]);
            return true;
        }
    }
    return false;
}

/* Columns that are named year, month, day and so on; none without a date. */
static struct time_key find_named_parts(const struct finder *finder) {
    struct time_key year = {0};
    bool has_date = add_part(finder, PART_YEAR, &year);
    struct time_key key = year;
    uint32_t part = PART_HOUR;

    if (has_date && (!add_part(finder, PART_MONTH, &key) ||
                     !add_part(finder, PART_DAY, &key))) {
        key = year;
        has_date = add_part(finder, PART_DAY_OF_YEAR, &key);
    }
    while (has_date && part < PART_DAY_OF_YEAR &&
           add_part(finder, part, &key)) {
        part++;
    }
    return has_date ? key : (struct time_key){0};
}

/* ---- ranks -------------------------------------------------------------- */

/* The higher, the more likely the trial read the time of the rows. */
static unsigned time_trial_rank(const struct time_trial *trial, unsigned name) {
    unsigned parts = qres_moment_parts(trial->key.format);
    uint64_t moves = trial->rises + trial->falls;
    uint64_t trend = trial->rises > trial->falls ? trial->rises - trial->falls
                                                 : trial->falls - trial->rises;
    /* The day when a device was built comes again and again. */
    bool goes_on = trial->distinct * trial->distinct >= trial->known;
    unsigned rank = !goes_on                           ? 0
                    : moves != 0 && trend >= moves / 2 ? 1000
                                                       : 500;

    /* A counter may look like seconds since 1970; a text is no accident. */
    rank += parts == (QRES_MOMENT_DAY | QRES_MOMENT_CLOCK) ? 200
            : parts == QRES_MOMENT_EPOCH                   ? 170
            : parts == QRES_MOMENT_DAY                     ? 100
                                                           : 0;
    return rank + 20 * name + TIME_COLUMNS_MAX - trial->key.count;
}

unsigned time_name_rank(const char *name) {
    static const char *const names[] = {
        "time",  "timestamp", "datetime", "date time", "date_time",
        "date",  "ts",        "t",        "utc",       "zeit",
        "datum", "zeitpunkt", "hour",     "year",      "zeitstempel"};
    static const char *const parts[] = {"time", "date", "stamp", "zeit",
                                        "datum"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return 2;
        }
    }
    for (; *name != '\0'; name++) {
        for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
            if ((*name | 0x20) == parts[i][0] &&
                strncasecmp(name, parts[i], strlen(parts[i])) == 0) {
                return 1;
            }
        }
    }
    return 0;
}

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

static bool advances_like_clock(const struct time_trial *trial) {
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

/*
 * Plain numbers are timestamps below the name of a time, and not below that of
 * a counter or an identifier (rank 0). Otherwise they must behave like a clock,
 * and rank below other timestamps.
 */
static unsigned time_numbers_rank(const struct time_trial *trial,
                                  const struct qres_dialect *dialect,
                                  unsigned rank) {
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
    if (!advances_like_clock(trial)) {
        return 0;
    }
    if (key->columns[0] == 0) {
        return RANK_FIRST_COLUMN;
    }
    return trial->steady > trial->distinct / 2 ? RANK_OTHER_COLUMN : 0;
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

static bool leaves_date_open(const char *format) {
    return format != NULL && strncmp(format, QRES_MOMENT_ANY_DATE,
                                     strlen(QRES_MOMENT_ANY_DATE)) == 0;
}

/* Runs a trial, unless the result of an earlier search is at hand. */
static int run_trial(struct time_trial *trial, struct table_groups *groups) {
    struct time_trials *done = NATIVE_ONLY(true) ? groups->trials : NULL;

    for (size_t i = 0; done != NULL && i < done->count; i++) {
        if (done->items[i].is_strict == trial->is_strict &&
            time_trial_has_key(&done->items[i], &trial->key)) {
            *trial = done->items[i];
            return QRES_OK;
        }
    }
    RETURN_IF_ERROR(time_trial_run(trial, &groups->table));
    if (done != NULL && done->count < TIME_TRIALS_MAX) {
        done->items[done->count++] = *trial;
    }
    return QRES_OK;
}

/* Keeps the best trial of each date order. */
static void try_format(struct finder *finder, const struct time_key *key,
                       const char *format, bool is_numeric_clock) {
    struct time_trial trial = {.key = *key,
                               .is_strict = finder->format != NULL &&
                                            !leaves_date_open(finder->format)};
    struct time_trial *kept =
        &finder->evidence.readings[qres_date_order(format)];

    if (!finder->has_rows || strlen(format) >= sizeof key->format ||
        (kept->known == finder->groups->table.group.rows &&
         kept->fallbacks == 0)) {
        return;
    }
    memcpy(trial.key.format, format, strlen(format) + 1);
    /* Most counts of seconds or minutes are valid clocks too, but not all. */
    if (succeeds(finder, run_trial(&trial, finder->groups)) &&
        (!is_numeric_clock || trial.other <= trial.known / 20) &&
        (trial.known != kept->known ? trial.known > kept->known
                                    : trial.fallbacks < kept->fallbacks)) {
        *kept = trial;
    }
}

static const struct time_trial *best_trial(const struct finder *finder) {
    return &finder->evidence
                .readings[date_evidence_judge(&finder->evidence).order];
}

/* A format that was given may fit few rows: the others will be reported. */
static bool has_times(const struct finder *finder) {
    const struct time_trial *best = best_trial(finder);

    return best->known != 0 &&
           (finder->format != NULL || best->other <= best->known / 3);
}

/* The formats that the sampled cells suggest, then those of an invalid one. */
static void try_single(struct finder *finder, const struct time_key *key) {
    const struct time_guess *guess = &finder->guesses[key->columns[0]];
    char formats[TIME_FORMATS][QRES_MOMENT_FORMAT_SIZE];
    const struct time_piece *unread;
    size_t count;

    for (unsigned i = 0; i < guess->count; i++) {
        try_format(finder, key, guess->formats[i], false);
    }
    unread = &best_trial(finder)->unread;
    count = qres_moment_guess((struct qres_cell){unread->text, unread->size},
                              formats, TIME_FORMATS);
    for (size_t i = 0; i < count; i++) {
        try_format(finder, key, formats[i], false);
    }
}

/* `date` is the format of all columns but the last, which has the clock. */
static void try_clocks(struct finder *finder, const struct time_key *key,
                       const char *date) {
    /* The coarsest format wins a tie: 0 to 23 are hours, not seconds. */
    static const char *const numbers[] = {"%H", "%H%M", "%H%M%S"};
    const struct time_guess *clock =
        &finder->guesses[key->columns[key->count - 1]];
    char joined[2 * QRES_MOMENT_FORMAT_SIZE];

    for (unsigned i = 0; i < clock->count + (clock->is_hour ? 3u : 0u); i++) {
        bool is_number = i >= clock->count;
        const char *format =
            is_number ? numbers[i - clock->count] : clock->formats[i];

        if (is_number || qres_moment_parts(format) == QRES_MOMENT_CLOCK) {
            (void)snprintf(joined, sizeof joined, "%.63s %.63s", date, format);
            try_format(finder, key, joined, is_number);
        }
    }
}

/* One part in each column, but a final %H stands for any time of day. */
static void try_parts(struct finder *finder, const struct time_key *key) {
    char format[QRES_MOMENT_FORMAT_SIZE] = "%Y %m %d %H %M %S";
    size_t size = (size_t)key->count * 3 - 1;
    bool has_clock;

    memcpy(format, key->format, strlen(key->format));
    has_clock = format[size - 1] == 'H';
    format[has_clock ? size - 3 : size] = '\0';
    for (int i = 0; i < 2 && !has_times(finder); i++) {
        format[1] = i == 0 ? 'Y' : 'y';
        if (has_clock) {
            try_clocks(finder, key, format);
        } else {
            try_format(finder, key, format, false);
        }
    }
}

/* Puts each format of the first column before the stored one of the others. */
static void try_dates(struct finder *finder, const struct time_key *key) {
    const struct time_guess *day = &finder->guesses[key->columns[0]];
    char joined[2 * QRES_MOMENT_FORMAT_SIZE];

    /* time_cells_read takes an ISO timestamp at midnight for its date. */
    for (unsigned i = 0; i < day->count + (is_day(day) ? 0u : 1u); i++) {
        (void)snprintf(joined, sizeof joined, "%.63s%.63s",
                       i < day->count ? day->formats[i] : "%Y-%m-%d",
                       finder->format + strlen(QRES_MOMENT_ANY_DATE));
        try_format(finder, key, joined, false);
    }
}

static void try_formats(struct finder *finder, const struct time_key *key) {
    const struct time_guess *day = &finder->guesses[key->columns[0]];

    if (leaves_date_open(finder->format)) {
        try_dates(finder, key);
    } else if (finder->format != NULL) {
        try_format(finder, key, finder->format, false);
    } else if (key->format[0] != '\0' || key->count > 2) {
        try_parts(finder, key);
    } else if (key->count == 1) {
        try_single(finder, key);
    } else {
        for (unsigned i = 0; i < day->count; i++) {
            if (qres_moment_parts(day->formats[i]) == QRES_MOMENT_DAY) {
                try_clocks(finder, key, day->formats[i]);
            }
        }
        /* time_cells_read takes an ISO timestamp at midnight for its date. */
        if (finder->times->is_given && !is_day(day)) {
            try_clocks(finder, key, "%Y-%m-%d");
        }
    }
}

/* Compares a trial with the best so far. A rank's last digit breaks ties. */
static void note_rival(struct finder *finder, unsigned rank) {
    struct time_columns *times = finder->times;
    const struct time_trial *trial = best_trial(finder);
    const struct time_trial *held =
        date_evidence_find(&times->evidence, &times->key);

    if (rank / 10 > finder->rank / 10) {
        times->rival.count = 0;
    }
    if (held == NULL || time_key_has(&held->key, trial->key.columns[0]) ||
        time_key_has(&trial->key, held->key.columns[0])) {
        return;
    }
    times->has_other_dates = true;
    if (rank / 10 == finder->rank / 10 && trial->sum != held->sum) {
        times->rival = rank > finder->rank ? held->key : trial->key;
    }
}

static bool is_within_day(int64_t a, int64_t b) {
    return (uint64_t)a - (uint64_t)b + TIME_DAY_NS < 2 * (uint64_t)TIME_DAY_NS;
}

/*
 * Timestamps that are rounded to the hour repeat a few values in a short table,
 * but unlike a calibration time, they cover the period of its date parts.
 */
static bool holds_coarse_time(struct finder *finder) {
    const struct time_trial *parts = best_trial(finder);
    const struct time_trial *held =
        date_evidence_find(&finder->times->evidence, &finder->times->key);

    return held != NULL && held->key.count == 1 && parts->key.count > 2 &&
           finder->rank < RANK_FIRST_COLUMN && held->distinct > 1 &&
           qres_moment_parts(held->key.format) ==
               (QRES_MOMENT_DAY | QRES_MOMENT_CLOCK) &&
           is_within_day(held->low, parts->low) &&
           is_within_day(held->high, parts->high);
}

/* Tries the columns, and keeps them if nothing better was found before. */
static void try_key(struct finder *finder, const struct time_key *key) {
    unsigned name = 0;
    unsigned rank;

    memset(&finder->evidence, 0, sizeof finder->evidence);
    try_formats(finder, key);
    if (!has_times(finder)) {
        return;
    }
    for (uint32_t i = 0; i < key->count; i++) {
        unsigned own = finder->guesses[key->columns[i]].name;

        name = own > name ? own : name;
        if (finder->guesses[key->columns[i]].has_tabs) {
            finder->times->has_tabs = true;
            if (!finder->accepts_tabs && !finder->times->is_given) {
                return;
            }
        }
    }
    finder->evidence.hint = find_hint(finder->groups, key->columns[0]);
    rank = time_trial_rank(best_trial(finder), name);
    if (!finder->times->is_given) {
        rank = time_numbers_rank(best_trial(finder),
                                 &finder->groups->table.dialect, rank);
    }
    if (rank != 0 && finder->rank != 0) {
        note_rival(finder, rank);
        if (NATIVE_ONLY(finder->is_new_file && rank > finder->rank &&
                        holds_coarse_time(finder))) {
            if (finder->guesses[finder->times->key.columns[0]].name != 0) {
                finder->times->rival = best_trial(finder)->key;
                return;
            }
            finder->times->rival = finder->times->key;
        }
    }
    if (rank > finder->rank) {
        finder->rank = rank;
        finder->times->evidence = finder->evidence;
        time_columns_conclude(finder->times);
    }
}

/* ---- all columns -------------------------------------------------------- */

/* Adds the nearest column such as Time to the columns of a date. */
static void try_with_clock(struct finder *finder, struct time_key key) {
    uint32_t clock = find_clock_column(finder, key.columns[key.count - 1]);

    if (clock != UINT32_MAX) {
        key.columns[key.count++] = clock;
        try_key(finder, &key);
    }
}

static void try_named_parts(struct finder *finder) {
    struct time_key key = find_named_parts(finder);

    if (key.count != 0) {
        try_key(finder, &key);
    }
    if (key.count != 0 && qres_moment_parts(key.format) == QRES_MOMENT_DAY) {
        memcpy(key.format + strlen(key.format), " %H", sizeof " %H");
        try_with_clock(finder, key);
    }
}

/* Numbers are sampled last: in a wide table they are most of the work. */
static void try_all(struct finder *finder, bool numbers, bool only_parts) {
    const struct table_groups *groups = finder->groups;

    for (uint32_t i = 0; i < groups->column_count; i++) {
        uint8_t kind = groups->table.group.column[i].shape.kind;

        finder->wanted[i] =
            kind >= QRES_SHAPE_TIME || numbers ||
            (finder->guesses[i].name == 2 && kind == QRES_SHAPE_DECIMAL);
    }
    sample_time_cells(finder);
    for (uint32_t i = 0; i < groups->column_count && !only_parts; i++) {
        const struct time_guess *guess = &finder->guesses[i];
        const struct time_key key = {{i}, 1, ""};

        if (guess->tries != 0 &&
            (guess->count != 0 || finder->format != NULL)) {
            try_key(finder, &key);
        }
        if (is_day(guess)) {
            try_with_clock(finder, key);
        }
    }
    try_named_parts(finder);
}

static void search(struct finder *finder) {
    unsigned parts = QRES_MOMENT_DAY;
    const struct table_groups *groups = finder->groups;
    bool is_weak;

    try_all(finder, false, false);
    if (finder->rank > RANK_OTHER_COLUMN && finder->rank != RANK_FIRST_COLUMN) {
        parts = qres_moment_parts(finder->times->key.format);
    }
    is_weak = finder->is_new_file && finder->rank < RANK_FIRST_COLUMN &&
              finder->guesses[finder->times->key.columns[0]].name < 2;
    /* A day may have its hour among the numbers, and a clock its date. */
    if (parts == QRES_MOMENT_DAY ||
        ((parts == QRES_MOMENT_CLOCK || is_weak) &&
         time_has_year_column(&groups->reader.schema, groups->column_count))) {
        try_all(finder, true, parts != QRES_MOMENT_DAY);
    }
}

/* Columns that were named, in their order or, if two, in the other. */
static void try_wish(struct finder *finder, const struct time_key *key) {
    const struct time_key turned = {{key->columns[1], key->columns[0]}, 2, ""};

    for (uint32_t i = 0; i < key->count; i++) {
        finder->wanted[key->columns[i]] = true;
    }
    sample_time_cells(finder);
    try_key(finder, key);
    if (finder->rank == 0 && key->count == 2) {
        try_key(finder, &turned);
    }
}

/* The format %s stands for a Unix time in any unit. */
static void search_time_key(struct finder *finder,
                            const struct time_key *given) {
    const char *const formats[] = {given->format, "%3s", "%6s", "%9s"};
    unsigned count = strcmp(given->format, "%s") == 0 ? 4 : 1;
    struct time_columns *times = finder->times;

    for (uint32_t i = 0; i < finder->groups->column_count; i++) {
        char name[COLUMN_NAME_SIZE];

        finder->guesses[i].name = (uint8_t)time_name_rank(
            column_name(&finder->groups->reader.schema, i, name));
        if (finder->guesses[i].name > finder->guesses[times->looked_at].name) {
            times->looked_at = i;
        }
    }
    times->is_given = given->count != 0 || given->format[0] != '\0';
    for (unsigned i = 0; i < count && finder->rank == 0; i++) {
        finder->format = formats[i][0] != '\0' ? formats[i] : NULL;
        if (given->count != 0) {
            times->looked_at = given->columns[0];
            try_wish(finder, given);
        } else {
            search(finder);
        }
    }
    if (finder->rank == 0 && times->has_tabs && !times->is_given) {
        finder->accepts_tabs = true;
        search(finder);
    }
    times->next_group = finder->group + 1;
    times->has_cells = finder->guesses[times->looked_at].tries != 0;
}

static int run_finder(struct time_columns *times, struct table_groups *groups,
                      const struct time_key *given, size_t first_group,
                      bool is_new_file, struct fault *fault) {
    struct finder finder = {.times = times,
                            .groups = groups,
                            .group = first_group,
                            .accepts_tabs = is_new_file,
                            .is_new_file = is_new_file};
    size_t count = (size_t)groups->column_count + 1;

    memset(times, 0, sizeof *times);
    finder.wanted = calloc(count, sizeof *finder.wanted);
    finder.guesses = calloc(count, sizeof *finder.guesses);
    finder.lacks_memory = finder.wanted == NULL || finder.guesses == NULL;
    if (!finder.lacks_memory) {
        search_time_key(&finder, given);
    }
    free(finder.wanted);
    free(finder.guesses);
    return finder.lacks_memory ? fault_memory(fault) : QRES_OK;
}

int time_columns_search(struct time_columns *times, struct table_groups *groups,
                        const struct time_key *given, size_t first_group,
                        struct fault *fault) {
    return run_finder(times, groups, given, first_group, false, fault);
}

int time_columns_guess_new(struct time_columns *times,
                           struct table_groups *groups, struct fault *fault) {
    return run_finder(times, groups, &(struct time_key){0}, 0, true, fault);
}

int time_columns_to_store(struct time_key *key, struct table_groups *groups,
                          struct fault *fault) {
    static const struct time_key none;
    struct time_columns usual;
    struct time_columns best;

    RETURN_IF_ERROR(time_columns_guess_new(&best, groups, fault));
    if (!best.has_tabs && !best.has_other_dates) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(run_finder(&usual, groups, &none, 0, false, fault));
    if (best.key.count != usual.key.count ||
        best.key.columns[0] != usual.key.columns[0]) {
        *key = best.key;
        if (key->count <= 2 && strstr(key->format, " %j") == NULL) {
            key->format[0] = '\0'; /* later rows may decide the date order */
        }
    }
    return QRES_OK;
}

void time_numbers_settle(const struct time_columns *times,
                         const struct qres_schema *names,
                         const struct qres_dialect *dialect,
                         struct file_meanings *meanings,
                         char (*formats)[QRES_MOMENT_FORMAT_SIZE]) {
    for (uint32_t i = 0; i < meanings->count; i++) {
        struct qres_meaning *meaning = &meanings->known.of[i];
        /* Below the name of anything else, even the key may be a counter. */
        bool is_sure = times->is_given || !meaning->epoch ||
                       names->columns[i].name_size == 0;

        if ((time_key_has(&times->key, i) && is_sure) ||
            NATIVE_ONLY(meaning->is_declared)) {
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
            qres_meaning_keep_values(meaning, &meanings->known.counts[i],
                                     qres_cell_of(""));
        }
        if (formats != NULL && meaning->kind != QRES_MEANING_TIME &&
            is_number_format(formats[i])) {
            formats[i][0] = '\0';
        }
    }
}
