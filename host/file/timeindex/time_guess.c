/*
 * time_guess.c: what the texts of a table's columns look like as times.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#include "time_guess.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "time_trial.h"

static int look_at_cell(void *context, uint32_t row, uint32_t column,
                        struct qres_cell cell) {
    struct time_texts *texts = context;
    struct time_guess *guess;
    struct qres_moment moment;
    uint32_t step = texts->groups->table.group.rows / TIME_TRIES + 1;

    if (texts->pending == 0) {
        return QRES_E_END; /* stops the decoder */
    }
    if (column == QRES_TABLE_ODD) {
        return QRES_OK;
    }
    guess = &texts->guesses[column];
    if (guess->tries >= TIME_TRIES ||
        (guess->count != 0 && row >= TIME_TRIES / 2 && row % step != 0) ||
        time_is_missing(cell)) {
        return QRES_OK;
    }
    guess->is_hour = (guess->is_hour || guess->tries == 0) &&
                     qres_moment_read_whole("%H%M", cell, &moment);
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

int time_texts_look(struct time_texts *texts, struct fault *fault) {
    struct table_groups *groups = texts->groups;
    struct qres_table_decoder *decoder = NULL;
    int result = QRES_E_DATA;

    for (size_t i = 0; i < groups->index.count && result != QRES_OK; i++) {
        /* Whoever reads the rows will say what is wrong with them. */
        struct fault ignored = {0};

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
    result = qres_table_decoder_open(&decoder, &groups->table.dialect,
                                     write_nothing, texts);
    if (result == QRES_OK) {
        qres_table_decoder_tell(decoder, texts->wanted, look_at_cell);
        result = qres_table_decoder_group(decoder, &groups->table.group);
    }
    qres_table_decoder_close(decoder);
    return result == QRES_E_MEMORY ? fault_set(fault, result, "out of memory")
                                   : QRES_OK;
}

/* ---- columns that go together ------------------------------------------- */

static bool is_clock(const struct time_texts *texts, uint32_t column,
                     bool numbers) {
    static const char *const names[] = {"hour",   "hr",  "h",     "time",
                                        "stunde", "std", "heure", "hora",
                                        "hhmm",   "hrmn"};
    const struct time_guess *guess = &texts->guesses[column];
    char name[COLUMN_NAME_SIZE];

    if (!numbers) {
        return guess->count != 0 &&
               qres_moment_parts(guess->formats[0]) == QRES_MOMENT_CLOCK;
    }
    (void)column_name(&texts->groups->reader.schema, column, name);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (guess->is_hour && strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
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

/* The order of the columns tells months from minutes: YY MM DD hh mm. */
static bool is_part(const char *name, uint32_t part) {
    static const char *const names[TIME_COLUMNS_MAX][4] = {
        {"year", "yyyy", "yy", "yr"},  {"month", "mm", "mo", "mon"},
        {"day", "dd", "dy", "d"},      {"hour", "hh", "hr", "h"},
        {"minute", "mm", "mn", "min"}, {"second", "ss", "sec", "s"}};

    for (unsigned i = 0; i < 4; i++) {
        if (strcasecmp(name, names[part][i]) == 0) {
            return true;
        }
    }
    return false;
}

void time_texts_parts(const struct time_texts *texts, struct time_key *key) {

    key->count = 0;
    for (uint32_t i = 0;
         i < texts->groups->column_count && key->count < TIME_COLUMNS_MAX;
         i++) {
        char name[COLUMN_NAME_SIZE];

        (void)column_name(&texts->groups->reader.schema, i, name);
        if (texts->guesses[i].tries != 0 && is_part(name, key->count)) {
            key->columns[key->count++] = i;
        }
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
