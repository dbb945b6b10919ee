/*
 * time_guess.c: what the texts of a table's columns look like as times.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#include "time_guess.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "column_cells.h"
#include "survey.h"
#include "time_trial.h"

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
static uint32_t sample_step(const struct time_texts *texts) {
    return texts->groups->table.group.rows / (TIME_TRIES / 2) + 1;
}

static int look_at_cell(void *context, uint32_t row, uint32_t column,
                        struct qres_cell cell) {
    struct time_texts *texts = context;
    struct time_guess *guess;
    struct qres_moment moment;
    uint32_t step = sample_step(texts);

    if (texts->pending == 0) {
        return QRES_E_END; /* stops the decoder */
    }
    if (column == QRES_TABLE_ODD) {
        return QRES_OK;
    }
    guess = &texts->guesses[column];
    if (guess->tries >= TIME_TRIES ||
        (guess->count != 0 && row >= TIME_TRIES / 2 && row % step != 0) ||
        qres_survey_is_absent(time_cell_trim(cell))) {
        return QRES_OK;
    }
    note_clock_number(guess, cell);
    guess->tries++;
    texts->pending -= guess->tries == TIME_TRIES;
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

static int write_nothing(void *context, const uint8_t *text, size_t size) {
    (void)context;
    (void)text;
    (void)size;
    return QRES_OK;
}

/* Fetches only the sampled cells. False if the column needs the decoder. */
static bool seek_samples(struct time_texts *texts, uint32_t column) {
    const struct table_restorer *table = &texts->groups->table;
    const struct time_guess *guess = &texts->guesses[column];
    uint32_t step = sample_step(texts);
    struct qres_cell_seeker seeker;
    struct qres_cell cell;
    uint32_t row = 0;

    if (!qres_cell_seeker_open(&seeker, &table->dialect, &table->group,
                               column)) {
        return false;
    }
    while (row < table->group.rows && guess->tries < TIME_TRIES &&
           qres_cell_seeker_get(&seeker, row, &cell) == QRES_OK) {
        (void)look_at_cell(texts, row, column, cell);
        row +=
            guess->count != 0 && row >= TIME_TRIES / 2 ? step - row % step : 1;
    }
    texts->pending -= guess->tries < TIME_TRIES;
    return true;
}

static int look_at_columns(struct time_texts *texts) {
    const struct table_groups *groups = texts->groups;
    bool *decoded = calloc((size_t)groups->column_count + 1, sizeof *decoded);
    struct qres_table_decoder *decoder = NULL;
    int result = decoded != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t i = 0; decoded != NULL && i < groups->column_count; i++) {
        decoded[i] = texts->wanted[i] && !seek_samples(texts, i);
    }
    if (result == QRES_OK) {
        result = qres_table_decoder_open(&decoder, &groups->table.dialect,
                                         write_nothing, texts);
    }
    if (result == QRES_OK && texts->pending != 0) {
        qres_table_decoder_tell(decoder, decoded, look_at_cell);
        result = qres_table_decoder_group(decoder, &groups->table.group);
    }
    qres_table_decoder_close(decoder);
    free(decoded);
    return result;
}

int time_texts_look(struct time_texts *texts, struct fault *fault) {
    struct table_groups *groups = texts->groups;
    int result = QRES_E_DATA;

    for (size_t i = texts->group;
         i < groups->index.places.count && result != QRES_OK; i++) {
        /* Whoever reads the rows will say what is wrong with them. */
        struct fault ignored = {0};

        texts->group = i;
        result = table_groups_read(groups, i, texts->wanted, &ignored);
        if (result == QRES_E_MEMORY) {
            return fault_set(fault, result, "out of memory");
        }
    }
    texts->has_rows = result == QRES_OK;
    texts->pending = 0;
    for (uint32_t i = 0; i < groups->column_count; i++) {
        texts->pending += texts->wanted[i];
        texts->guesses[i].count = 0;
        texts->guesses[i].tries = 0;
        texts->guesses[i].is_hour = false;
    }
    if (!texts->has_rows) {
        return QRES_OK;
    }
    result = look_at_columns(texts);
    return result == QRES_E_MEMORY ? fault_set(fault, result, "out of memory")
                                   : QRES_OK;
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

static bool is_clock(const struct time_texts *texts, uint32_t column,
                     bool numbers) {
    const struct qres_schema *schema = &texts->groups->reader.schema;
    const struct time_guess *guess = &texts->guesses[column];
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
static uint32_t find_side(const struct time_texts *texts, uint32_t day,
                          bool left, bool numbers) {
    uint32_t rest = left ? day : texts->groups->column_count - 1 - day;

    for (uint32_t distance = 1; distance <= rest; distance++) {
        uint32_t column = left ? day - distance : day + distance;

        if (is_clock(texts, column, numbers)) {
            return distance;
        }
        if (is_day(&texts->guesses[column])) {
            return 0;
        }
    }
    return 0;
}

uint32_t time_texts_clock(const struct time_texts *texts, uint32_t day) {
    for (int numbers = 0; numbers < 2; numbers++) {
        uint32_t right = find_side(texts, day, false, numbers != 0);
        uint32_t left = find_side(texts, day, true, numbers != 0);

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

bool time_texts_have_year(const struct time_texts *texts) {
    for (uint32_t i = 0; i < texts->groups->column_count; i++) {
        char name[COLUMN_NAME_SIZE];

        if (is_part(column_name(&texts->groups->reader.schema, i, name),
                    PART_YEAR, true)) {
            return true;
        }
    }
    return false;
}

/* Adds the column of a part to the key; false if there is none. */
static bool add_part(const struct time_texts *texts, uint32_t part,
                     struct time_key *key) {
    static const char letters[] = "YmdHMSj";
    uint32_t count = texts->groups->column_count;
    uint32_t from = key->count != 0 ? key->columns[key->count - 1] + 1 : 0;
    size_t size = strlen(key->format);

    for (uint32_t i = 0; i < count; i++) {
        uint32_t column = (from + i) % count;
        char name[COLUMN_NAME_SIZE];

        if (texts->guesses[column].tries != 0 &&
            is_part(column_name(&texts->groups->reader.schema, column, name),
                    part, column >= from)) {
            key->columns[key->count++] = column;
            (void)snprintf(key->format + size, sizeof key->format - size,
                           "%s%%%c", size != 0 ? " " : "", letters[part]);
            return true;
        }
    }
    return false;
}

void time_texts_parts(const struct time_texts *texts, struct time_key *key) {
    struct time_key year = {{0}, 0, ""};
    uint32_t part = PART_HOUR;

    key->count = 0;
    if (!add_part(texts, PART_YEAR, &year)) {
        return;
    }
    *key = year;
    if (!add_part(texts, PART_MONTH, key) || !add_part(texts, PART_DAY, key)) {
        *key = year;
        if (!add_part(texts, PART_DAY_OF_YEAR, key)) {
            key->count = 0;
            return;
        }
    }
    while (part < PART_DAY_OF_YEAR && add_part(texts, part, key)) {
        part++;
    }
}

/* ---- the columns --------------------------------------------------------- */

/* The column that is named most like a time. */
static uint32_t name_columns(struct time_texts *texts) {
    uint32_t count = texts->groups->column_count;
    uint32_t likeliest = 0;
    unsigned best = 0;

    for (uint32_t i = 0; i < count; i++) {
        char name[COLUMN_NAME_SIZE];
        struct time_guess *guess = &texts->guesses[i];

        (void)column_name(&texts->groups->reader.schema, i, name);
        guess->name = (uint8_t)time_name_rank(name);
        if (guess->name > best) {
            best = guess->name;
            likeliest = i;
        }
    }
    return likeliest;
}

int time_texts_open(struct time_texts *texts, struct table_groups *groups,
                    uint32_t *likeliest, struct fault *fault) {
    size_t room = (size_t)groups->column_count + 1;

    texts->groups = groups;
    texts->wanted = calloc(room, sizeof *texts->wanted);
    texts->guesses = calloc(room, sizeof *texts->guesses);
    if (texts->wanted == NULL || texts->guesses == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    *likeliest = name_columns(texts);
    return QRES_OK;
}

void time_texts_close(struct time_texts *texts) {
    free(texts->wanted);
    free(texts->guesses);
    memset(texts, 0, sizeof *texts);
}
