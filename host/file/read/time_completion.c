/*
 * time_completion.c: looks for a reading of the row times that suits the rows.
 *
 * Module: file/read. Spec: spec/inference.md 7.4. Names and cells propose
 * readings, and the course of the resulting times decides between them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "file_read_private.h"
#include "number_format.h"
#include "text_csv.h"
#include "time_check.h"
#include "utf8.h"

#define COMPLETION_HOUR_NS (TIME_DAY_NS / 24)
#define CANDIDATES_MAX     10
#define MOVES_MIN          4 /* that show an order */

/* The numbers that begin the sampled cells of a column. */
struct clock_column {
    uint32_t index;
    enum time_column_kind kind;
    uint32_t low;
    uint32_t high;
    uint32_t second_high;
    uint32_t decimals;  /* the most in a cell */
    uint32_t day_steps; /* the fewest periods of a whole day; or 0 */
    bool has_zero;
    bool has_fraction; /* other than .0 */
    bool has_suffix;
    bool has_colon;
    bool is_padded;  /* to four digits or more */
    bool is_ordered; /* among the rows that share a time */
    bool is_grid;    /* it goes through 60 in equal steps, again and again */
};

/* How the numbers of a column change from row to row. */
struct clock_moves {
    uint32_t ups;
    uint32_t downs;
    uint32_t step;    /* modulo 60 */
    uint32_t repeats; /* of a step that divides 60 */
};

static const unsigned day_periods[] = {24, 48, 96, 144, 288, 0};

struct completion {
    const struct time_cells *cells;
    const struct time_reading *own;
    struct time_verdict *verdict;
    struct time_reading best;
    struct clock_column columns[CANDIDATES_MAX];
    uint32_t count;
    bool is_certain;
    bool lacks_evidence; /* a stream has shown only one time so far */
};

/* ---- names -------------------------------------------------------------- */

/* Each pattern ends in '|'. Words that are not ASCII need no spaces. */
static bool has_name_pattern(const char *words, const char *patterns) {
    while (*patterns != '\0') {
        size_t size = strcspn(patterns, "|");
        char pattern[24];

        memcpy(pattern, patterns, size);
        pattern[size] = '\0';
        if (strstr(words, pattern) != NULL) {
            return true;
        }
        patterns += size + 1;
    }
    return false;
}

static bool is_named_like(const struct time_cells *cells, uint32_t column,
                          const char *patterns) {
    char words[QRES_COLUMN_WORDS_SIZE];
    char room[TIME_ROOM_SIZE];

    (void)qres_column_words(time_cell_at(cells, TIME_NAME_ROW, column, room),
                            words);
    return has_name_pattern(words, patterns);
}

enum time_column_kind time_column_kind(const struct time_cells *cells,
                                       uint32_t column) {
    static const struct {
        enum time_column_kind kind;
        const char *patterns;
    } kinds[] = {
        {TIME_COLUMN_MEASURE,
         " lead| forecast | horizon | ahead | lag | duration | return |"
         " depth | height | altitude | elevation | level | pres |"
         " pressure | lat | lon | latitud| longitud|"},
        {TIME_COLUMN_OTHER,
         " elapsed | run | offset | zone time | time zone | per |"},
        {TIME_COLUMN_HALF, " am pm | ampm | meridi|"},
        {TIME_COLUMN_PERIOD,
         "period|período|périod| interval| slot | block | quarter | half|"
         "viertelstunde| ptu | isp | mtu | sp | tp |コマ|"},
        {TIME_COLUMN_HOUR,
         " hour | hourending | hr | hh | he | hora | ora | heure | stunde |"
         " std | uur | godz| timme | tunti | hodina | saat | час | Час | 時 |"},
        {TIME_COLUMN_MINUTE, " minut| min | mn | mi | 分 |"},
        {TIME_COLUMN_SECOND,
         " second| sekund| segundo| sec | secs | ss | 秒 |"},
        {TIME_COLUMN_CLOCK,
         " time | hours | horas | horario | hhmm| hrmn | utc | gmt | lst | h |"
         "zeit | tid | tijd | klo| kl | czas | sod | ssm | midnight |"
         "ремя |時刻|時間|时间|时刻|시간|"},
        {TIME_COLUMN_LABEL,
         " sensor | meter | channel | location | name | turbine | unit |"
         " plant | region | zone | area | store |"}};
    char words[QRES_COLUMN_WORDS_SIZE];
    char room[TIME_ROOM_SIZE];
    struct qres_cell name = time_cell_at(cells, TIME_NAME_ROW, column, room);

    (void)qres_column_words(name, words);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (has_name_pattern(words, kinds[i].patterns)) {
            return kinds[i].kind;
        }
    }
    return qres_column_is_identifier(name) ? TIME_COLUMN_LABEL
                                           : TIME_COLUMN_OTHER;
}

/* ---- candidates --------------------------------------------------------- */

/* Returns the number that begins a cell, and notes its form; or -1. */
static double note_clock_cell(struct clock_column *column,
                              struct qres_cell cell) {
    size_t at = 0;
    uint32_t whole = 0;
    uint32_t decimals = 0;
    double value;
    double unit = 1;

    if (column->kind != TIME_COLUMN_OTHER) {
        cell = qres_cell_trim(cell, "HEPQ", ""); /* HE01 */
    }
    while (at < 9 && is_ascii_digit(qres_cell_byte(cell, at))) {
        whole = whole * 10 + (uint32_t)(cell.text[at++] - '0');
    }
    if (at == 0 || at == 9) {
        return -1;
    }
    column->low = whole < column->low ? whole : column->low;
    if (whole > column->second_high) {
        column->second_high = whole < column->high ? whole : column->high;
        column->high = whole < column->high ? column->high : whole;
    }
    column->is_padded |= at >= 4 && cell.text[0] == '0';
    column->has_colon |= qres_cell_byte(cell, at) == ':';
    if (at == 2 && cell.size == 3 && (cell.text[2] | 0x20) == 'z') {
        column->kind = TIME_COLUMN_CLOCK; /* 06Z */
    }
    value = whole;
    if (is_byte_in(qres_cell_byte(cell, at), ".,h:")) {
        for (; is_ascii_digit(qres_cell_byte(cell, ++at)); decimals++) {
            value += (cell.text[at] - '0') * (unit /= 10);
        }
        column->has_fraction |= value != whole || decimals > 1;
    }
    column->decimals =
        decimals > column->decimals ? decimals : column->decimals;
    column->has_suffix |= at < cell.size;
    column->has_zero |= value == 0;
    return value;
}

/* The one of `steps`, which end with 0, in a day of 23 to 25 hours; or 0. */
static unsigned match_steps(const unsigned *steps, uint32_t count) {
    while (*steps != 0 &&
           (count < *steps - *steps / 24 || count > *steps + *steps / 24)) {
        steps++;
    }
    return *steps;
}

static void note_move(struct clock_column *column, struct clock_moves *moves,
                      double from, double to, bool is_adjacent) {
    uint32_t low = (uint32_t)(from < to ? from : to);
    uint32_t high = (uint32_t)(from < to ? to : from);
    uint32_t step = ((uint32_t)to % 60 + 60 - (uint32_t)from % 60) % 60;
    unsigned steps = match_steps(day_periods, high - low + 1);

    moves->ups += to > from;
    moves->downs += to < from;
    moves->repeats += step != 0 && step == moves->step &&
                      60 % (step > 30 ? 60 - step : step) == 0;
    moves->step = step;
    if (is_adjacent && low <= 1 && steps != 0 && /* the count starts again */
        (column->day_steps == 0 || steps < column->day_steps)) {
        column->day_steps = steps;
    }
}

/* Whether a whole day ends at another count than the highest. */
static bool has_uneven_days(const struct clock_column *column) {
    unsigned steps = column->day_steps;

    return steps != 0 && column->high - column->low + 1 > steps + steps / 24;
}

static bool is_one_way(uint64_t ups, uint64_t downs) {
    return ups + downs >= MOVES_MIN &&
           (ups < downs ? ups : downs) <= (ups + downs) / 4;
}

/* False, as early as possible, if many cells are not numbers. */
static bool survey_clock_column(const struct completion *search,
                                struct clock_column *column) {
    const struct time_cells *cells = search->cells;
    uint32_t count = search->own->rows;
    struct clock_moves moves = {0};
    uint32_t others = 0;
    uint32_t last_row = 0;
    double last = -1;

    column->low = UINT32_MAX;
    for (uint32_t i = 0; i < count && others <= count / 8; i++) {
        char room[TIME_ROOM_SIZE];
        uint32_t row = time_sample_row(cells, count, i);
        double value = note_clock_cell(
            column, time_cell_at(cells, row, column->index, room));

        others += value < 0;
        if (value >= 0 && last >= 0 && value != last) {
            note_move(column, &moves, last, value, row == last_row + 1);
        }
        last_row = value >= 0 ? row : last_row;
        last = value >= 0 ? value : last;
        if (column->kind == TIME_COLUMN_OTHER &&
            ((column->has_fraction && !column->has_colon) ||
             (i % 32 == 31 && i > 32 && moves.ups + moves.downs >= MOVES_MIN &&
              !is_one_way(moves.ups, moves.downs)))) {
            return false; /* a measurement */
        }
    }
    if (count > MOVES_MIN && column->high / 2 > column->second_high) {
        column->high = column->second_high; /* a total, or an error code */
    }
    /* A counter that never starts again does not divide each time alike. */
    column->is_ordered =
        is_one_way(moves.ups, moves.downs) &&
        ((moves.ups != 0 && moves.downs != 0) || search->own->distinct <= 2);
    column->is_grid = moves.repeats > 1 &&
                      4 * (moves.repeats + 1) >= 3 * (moves.ups + moves.downs);
    return others <= count / 8;
}

/* "min" may be a minimum, and "minutes" a duration. */
static bool is_false_part(const struct completion *search,
                          const struct clock_column *column) {
    return column->kind >= TIME_COLUMN_MINUTE && column->high <= 60 &&
           !column->is_grid &&
           !is_named_like(search->cells, column->index,
                          " minute | minuto | minuut | second | sekunde |"
                          " segundo | 分 | 秒 |");
}

static bool is_near_key(const struct time_key *key, uint32_t column) {
    for (uint32_t i = 0; i < key->count; i++) {
        if (column + 1 >= key->columns[i] && column <= key->columns[i] + 2) {
            return true;
        }
    }
    return false;
}

static uint32_t count_date_columns(const struct time_key *key) {
    return !time_key_has_parts(key) ? 1 : strstr(key->format, " %j") ? 2 : 3;
}

/* Whether a column often changes between rows that share their time. */
static bool varies_within_times(const struct completion *search,
                                uint32_t column) {
    const struct time_key *key = &search->own->key;
    uint32_t count = search->own->rows;
    uint32_t changes = 0;

    for (uint32_t i = 1; i < count; i++) {
        uint32_t row = time_sample_row(search->cells, count, i);
        bool counts = true;

        for (uint32_t k = 0; k <= key->count && counts; k++) {
            uint32_t own = k < key->count ? key->columns[k] : column;
            char rooms[2][TIME_ROOM_SIZE];

            counts = (k < key->count) ==
                     qres_cell_same(
                         time_cell_at(search->cells, row, own, rooms[0]),
                         time_cell_at(search->cells, row - 1, own, rooms[1]));
        }
        changes += counts;
    }
    return changes >= MOVES_MIN && changes >= search->own->distinct;
}

/* Columns that are named like a part of a time, or are beside the key. */
static void find_candidates(struct completion *search) {
    const struct time_key *key = &search->own->key;
    struct time_key date = *key;

    date.count = count_date_columns(key);
    for (uint32_t i = 0;
         i < search->cells->column_count && search->count < CANDIDATES_MAX;
         i++) {
        struct clock_column column = {
            .index = i, .kind = time_column_kind(search->cells, i)};
        bool is_number;

        if (column.kind <= TIME_COLUMN_MEASURE && time_key_has(key, i)) {
            column.kind = TIME_COLUMN_CLOCK;
        }
        if (time_key_has(&date, i) || column.kind == TIME_COLUMN_HALF ||
            (column.kind == TIME_COLUMN_OTHER
                 ? !is_near_key(key, i)
                 : column.kind <= TIME_COLUMN_LABEL)) {
            continue;
        }
        is_number = survey_clock_column(search, &column);
        if (is_false_part(search, &column)) {
            continue;
        }
        if (is_number) {
            search->columns[search->count++] = column;
        }
        if (search->own->is_shared && !search->verdict->may_be_ordered &&
            (column.kind != TIME_COLUMN_OTHER ||
             (is_number && column.is_ordered))) {
            search->verdict->may_be_ordered = varies_within_times(search, i);
        }
    }
}

/* ---- readings ----------------------------------------------------------- */

/* Reads the rows by a key and one more column. False if too few have a time. */
static bool read_with_column(const struct completion *search,
                             const struct time_key *key, uint32_t column,
                             const char *format, struct time_reading *reading) {
    uint64_t known = search->own->course.known;
    size_t size = strlen(key->format);

    if (key->count == TIME_COLUMNS_MAX ||
        size + strlen(format) + 2 > sizeof key->format) {
        return false;
    }
    reading->key = *key;
    reading->key.columns[reading->key.count++] = column;
    (void)snprintf(reading->key.format + size, sizeof key->format - size, " %s",
                   format);
    time_reading_run(reading, search->cells, TIME_SAMPLE_ROWS);
    return reading->course.known >= known - known / 20;
}

static bool covers_day(const struct time_reading *reading) {
    return reading->course.latest - reading->course.earliest >=
           TIME_DAY_NS / 4 * 3;
}

/* Whether it orders rows that shared a time. */
static bool divides_times(const struct time_reading *reading,
                          const struct time_reading *before) {
    return reading->distinct > before->distinct &&
           is_one_way(reading->course.ups, reading->course.downs);
}

/* The key without its time of day. */
static struct time_key find_date_key(const struct completion *search) {
    struct time_key key = search->own->key;
    const char *clock = qres_moment_find(key.format, "HI");
    char room[TIME_ROOM_SIZE];
    struct qres_cell cell = time_cell_at(search->cells, search->own->known_row,
                                         key.columns[0], room);

    /* A typed date has the format of timestamps; see also time_cells_read. */
    if (cell.size >= 19
            ? memcmp(cell.text + 10, "T00:00:00", 9) == 0
            : cell.size == 10 && strncmp(key.format, "%Y-%m-%dT", 9) == 0) {
        strcpy(key.format, "%Y-%m-%d");
    } else if (key.count > count_date_columns(&key) && clock > key.format) {
        key.format[clock - key.format - 1] = '\0';
    }
    key.count = count_date_columns(&key);
    return key;
}

/*
 * The format of a column that counts from 0 or 1 through a span in one of
 * `steps`, which ends with 0; or "".
 */
static void find_count_format(const struct clock_column *column,
                              unsigned span_s, const unsigned *steps,
                              char format[16]) {
    unsigned count = match_steps(steps, column->high - column->low + 1);

    format[0] = '\0';
    if (count != 0 && column->low <= 1 && !column->has_fraction &&
        !has_uneven_days(column)) {
        (void)snprintf(format, 16, "%%%u%c", span_s / count,
                       column->low == 0 ? 'o' : 'n');
    }
}

/* Whether a reading of a whole time of day explains the rows better. */
static bool improves_clock(const struct completion *search,
                           const struct clock_column *column,
                           const struct time_reading *reading, bool is_stated) {
    const struct time_reading *own = search->own;
    const struct time_course *course = &reading->course;

    /* 0.25 may be a fraction of a day, but a stream may start at 00.00. */
    if (course->latest < COMPLETION_HOUR_NS && !column->has_colon &&
        (course->days != 0 || (column->kind != TIME_COLUMN_HOUR &&
                               column->decimals != 2 && !column->is_padded))) {
        return false;
    }
    if (column->kind == TIME_COLUMN_OTHER && !column->has_colon &&
        course->steady < reading->distinct / 2) {
        return false;
    }
    if (!time_key_has(&own->key, column->index)) {
        return search->lacks_evidence
                   ? is_stated
                   : (is_stated || covers_day(reading)) &&
                         course->latest >= COMPLETION_HOUR_NS &&
                         divides_times(reading, own);
    }
    if (course->known > own->course.known + own->rows / 20) {
        return is_stated || covers_day(reading);
    }
    if (own->course.latest >= COMPLETION_HOUR_NS || column->has_colon ||
        column->is_padded || (!is_stated && !covers_day(reading))) {
        return false;
    }
    return (search->verdict->doubts & TIME_DOUBT_CROWDED) != 0 ||
           column->kind == TIME_COLUMN_HOUR || covers_day(reading) ||
           course->steady > own->course.steady ||
           (search->cells->is_stream && column->high < 24);
}

/* Keeps the reading unless an earlier one is about as fine and as regular. */
static void try_clock_format(struct completion *search,
                             const struct clock_column *column,
                             const char *format, bool is_stated,
                             bool is_certain) {
    const struct time_key date = find_date_key(search);
    const struct time_reading *best = &search->best;
    struct time_reading reading;

    /* Nothing beats a reading with even steps. */
    if (qres_moment_is_extended(best->key.format) && search->is_certain &&
        covers_day(best) &&
        best->course.steady >= best->rows - best->rows / 8) {
        return;
    }
    if (format[0] == '\0' ||
        !read_with_column(search, &date, column->index, format, &reading) ||
        !improves_clock(search, column, &reading, is_stated)) {
        return;
    }
    /* 24:00 would move a row out of its date. */
    is_certain &= reading.course.earliest != 0 || column->has_zero ||
                  qres_moment_find(format, "n") != NULL ||
                  (search->cells->is_stream && column->high <= 25);
    if (!qres_moment_is_extended(best->key.format) ||
        (is_certain != search->is_certain
             ? is_certain
             : reading.distinct > best->distinct * 3 / 2 ||
                   reading.course.steady >
                       best->course.steady + reading.distinct / 8)) {
        search->best = reading;
        search->is_certain = is_certain;
    }
}

/*
 * Whether hour 1 begins at midnight. Readers take the hours of their own key
 * for 01:00 to 24:00, and a stream may already have such rows.
 */
static bool counts_from_one(const struct completion *search,
                            const struct clock_column *column) {
    if (column->low == 0 || column->high > 25 || column->has_fraction ||
        column->has_suffix) {
        return false;
    }
    if (time_key_has(&search->own->key, column->index)) {
        return column->high >= 24 && !search->cells->is_stream;
    }
    return column->low == 1 || column->high >= 24 ||
           is_named_like(search->cells, column->index, " he |ending |");
}

static void try_hours(struct completion *search,
                      const struct clock_column *column) {
    bool is_stated = column->kind == TIME_COLUMN_HOUR ||
                     time_key_has(&search->own->key, column->index);

    if (column->has_fraction) {
        try_clock_format(search, column, "%K%E", is_stated, true);
    }
    try_clock_format(search, column,
                     counts_from_one(search, column) ? "%3600n" : "%3600o%E",
                     is_stated, true);
    if (column->high == 0) { /* the fraction of a day, perhaps rounded */
        try_clock_format(search, column, "%86400o", false, false);
    }
}

static void try_clock_column(struct completion *search,
                             const struct clock_column *column) {
    enum time_column_kind kind = column->kind;
    bool is_clock = kind >= TIME_COLUMN_HOUR && kind <= TIME_COLUMN_PERIOD;
    bool is_period = kind == TIME_COLUMN_PERIOD;
    bool is_unnamed = kind == TIME_COLUMN_OTHER && column->is_ordered;
    bool is_stated = is_clock && column->is_padded;
    char format[16];

    if (column->has_colon) {
        try_clock_format(search, column, "%H:%M%E", true, true);
        try_clock_format(search, column, "%H:%M:%S%E", true, true);
        return;
    }
    find_count_format(column, 86400, day_periods + (is_clock && !is_period),
                      format);
    /* Until the next day begins, 24 periods may be the first of 48. */
    try_clock_format(search, column, format, false,
                     (is_period || kind == TIME_COLUMN_CLOCK) &&
                         (column->high > 25 || column->day_steps != 0));
    if (is_clock && (!is_period || column->has_suffix)) {
        try_hours(search, column);
    }
    if ((is_clock || is_unnamed) &&
        (column->high >= 100 || column->is_padded)) {
        try_clock_format(search, column, "%H%M%E", is_stated, is_clock);
        try_clock_format(search, column, "%H%M%S%E", is_stated, is_clock);
    }
    if (column->high >= 1000 && (kind != TIME_COLUMN_OTHER ||
                                 (is_unnamed && search->own->distinct > 2))) {
        try_clock_format(search, column, column->high <= 1500 ? "%60o" : "%1o",
                         false, kind != TIME_COLUMN_OTHER);
    }
}

/* Hour 25 is in the last second of its day. */
static bool has_whole_hours(const struct time_reading *reading) {
    const char *clock = strrchr(reading->key.format, ' ');

    return reading->course.unit >= COMPLETION_HOUR_NS ||
           (clock != NULL && strcmp(clock, " %3600n") == 0);
}

/* Hours from 1 to 24 that have minutes begin at midnight. */
static struct time_key count_hours(const struct completion *search) {
    struct time_key key = search->best.key;
    char *clock = strrchr(key.format, ' ');

    for (uint32_t i = 0; i < search->count && clock != NULL; i++) {
        const struct clock_column *column = &search->columns[i];

        if (column->index == key.columns[key.count - 1] &&
            (strcmp(clock, " %H") == 0 || strcmp(clock, " %3600o%E") == 0)) {
            (void)snprintf(clock,
                           sizeof key.format - (size_t)(clock - key.format),
                           " %%3600%c",
                           column->low == 1 && column->high >= 24 ? 'n' : 'o');
        }
    }
    return key;
}

/* Adds minutes or intervals to whole hours, or seconds to whole minutes. */
static void try_finer_column(struct completion *search,
                             const struct clock_column *column) {
    static const unsigned intervals[] = {2, 4, 6, 12, 0};
    const struct time_key key = count_hours(search);
    bool has_hours = has_whole_hours(&search->best) &&
                     !qres_moment_find(key.format, "pM") &&
                     !strstr(key.format, "%60o");
    struct time_reading reading;
    char format[16] = "";

    if (has_hours && column->kind == TIME_COLUMN_PERIOD && column->high <= 12) {
        find_count_format(column, 3600, intervals, format);
    } else if (has_hours && column->high <= 60 &&
               (column->kind == TIME_COLUMN_MINUTE ||
                column->kind == TIME_COLUMN_PERIOD)) {
        strcpy(format, "%60o");
    } else if (!has_hours && column->kind == TIME_COLUMN_SECOND &&
               column->high <= 60 && !qres_moment_find(key.format, "pS")) {
        strcpy(format, "%1o");
    }
    if (format[0] != '\0' && !time_key_has(&key, column->index) &&
        read_with_column(search, &key, column->index, format, &reading) &&
        (search->lacks_evidence
             ? column->kind != TIME_COLUMN_PERIOD && !column->has_fraction &&
                   column->index == key.columns[key.count - 1] + 1
             : divides_times(&reading, &search->best))) {
        /* Minute 60 of hour 24 would move a row out of its date. */
        search->is_certain &=
            column->high < 60 ||
            time_key_has(&search->own->key, key.columns[key.count - 1]);
        search->best = reading;
    }
}

static bool has_halves(const struct time_cells *cells, uint32_t column) {
    const uint32_t rows[] = {0, cells->row_count / 2, cells->row_count - 1};
    char room[TIME_ROOM_SIZE];

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (is_word_in(" am pm a.m. p.m. ",
                       time_cell_at(cells, rows[i], column, room))) {
            return true;
        }
    }
    return false;
}

static void try_halves(struct completion *search) {
    const struct time_key key = search->best.key;
    struct time_reading reading;

    for (uint32_t i = 0; i < search->cells->column_count; i++) {
        if ((is_near_key(&key, i) ||
             time_column_kind(search->cells, i) == TIME_COLUMN_HALF) &&
            has_halves(search->cells, i) &&
            read_with_column(search, &key, i, "%P", &reading)) {
            search->verdict->doubts |=
                reading.course.sum != search->best.course.sum
                    ? TIME_DOUBT_HALF_DAY
                    : 0;
            search->best = reading;
            return;
        }
    }
}

int time_future_century(const struct time_cells *cells,
                        const struct time_reading *reading) {
    const char *format = reading->key.format;
    int64_t last_day = reading->course.high / TIME_DAY_NS;
    int today[3];

    /* A later time has four digits, as the placeholder 9999-12-31 does. */
    if (qres_moment_find(format, "y") == NULL ||
        qres_moment_find(format, "C") != NULL ||
        last_day > qres_timestamp_days(2050, 1, 1)) {
        return 0;
    }
    /* A clock that was never set is before this rule existed. */
    return qres_timestamp_date(cells->now_s / 86400, today) &&
                   today[0] >= 2026 &&
                   last_day >= qres_timestamp_days(today[0] + 2, 1, 1)
               ? today[0] + 2 - 100
               : 0;
}

/* Inserts a directive without text into the best format, and reads the rows. */
static bool read_with_directive(const struct completion *search, size_t at,
                                const char *directive,
                                struct time_reading *reading) {
    const struct time_key *key = &search->best.key;

    reading->key = *key;
    if ((size_t)snprintf(reading->key.format, sizeof key->format, "%.*s%s%s",
                         (int)at, key->format, directive,
                         key->format + at) >= sizeof key->format) {
        return false;
    }
    time_reading_run(reading, search->cells, TIME_SAMPLE_ROWS);
    return reading->course.known >= search->best.course.known;
}

static bool read_in_century(const struct completion *search, int first_year,
                            struct time_reading *reading) {
    const struct time_key *key = &search->best.key;
    size_t size = strlen(key->format);
    char directive[16];

    if (!time_key_has_parts(key)) {
        size = qres_moment_is_extended(key->format)
                   ? time_key_date_size(key)
                   : strlen(find_date_key(search).format);
    }
    (void)snprintf(directive, sizeof directive, "%%%dC", first_year);
    return read_with_directive(search, size, directive, reading);
}

/* Moves years out of the future, with the years that lead up to them. */
static void try_century(struct completion *search) {
    int year = time_future_century(search->cells, &search->best);
    struct time_reading past;
    struct time_reading joined;
    const struct time_course *course = &past.course;
    int oldest[3];

    if (year == 0 || !read_in_century(search, year, &past)) {
        return;
    }
    if (course->jumps != 0 &&
        qres_timestamp_date(
            (course->first > course->last ? course->first : course->last) /
                TIME_DAY_NS,
            oldest) &&
        read_in_century(search, oldest[0] - 100, &joined) &&
        joined.course.jumps == 0 && joined.course.steady > course->steady) {
        past = joined;
    }
    search->best = past;
}

static void try_late_midnight(struct completion *search) {
    const struct time_key *key = &search->best.key;
    struct time_reading reading;
    bool is_regular;

    if (!time_finds_late_midnight(search->cells, key, &is_regular)) {
        return;
    }
    search->verdict->doubts |= TIME_DOUBT_MIDNIGHT;
    if (read_with_directive(search, strlen(key->format), "%L", &reading)) {
        search->best = reading;
        search->is_certain &= is_regular;
    }
}

/* ---- the search --------------------------------------------------------- */

static void note_divider(struct completion *search, uint32_t column) {
    struct time_verdict *verdict = search->verdict;
    char room[TIME_ROOM_SIZE];
    struct qres_cell name =
        time_cell_at(search->cells, TIME_NAME_ROW, column, room);

    verdict->doubts |= TIME_DOUBT_DIVIDED;
    (void)snprintf(verdict->divider, sizeof verdict->divider, "%.*s",
                   (int)utf8_prefix_size(name.text, name.size,
                                         sizeof verdict->divider - 1),
                   (const char *)name.text);
}

/* Only minutes divide full timestamps, unless they belong to other hours. */
static bool may_divide(const struct completion *search,
                       const struct clock_column *column) {
    if (time_course_is_daily(&search->own->course) ||
        search->own->key.count > 1) {
        return column->kind != TIME_COLUMN_OTHER;
    }
    for (uint32_t i = 0; i < search->count; i++) {
        if (search->columns[i].kind == TIME_COLUMN_HOUR) {
            return false;
        }
    }
    return column->kind == TIME_COLUMN_MINUTE;
}

static void note_clock_doubts(struct completion *search) {
    const struct time_reading *own = search->own;
    const struct time_key *key = &search->best.key;
    uint32_t last = key->columns[key->count - 1];

    if (strcmp(key->format, own->key.format) != 0) {
        if (!time_key_has(&own->key, last)) {
            note_divider(search, last);
        } else {
            search->verdict->doubts |= own->course.latest < COMPLETION_HOUR_NS
                                           ? TIME_DOUBT_CROWDED
                                           : TIME_DOUBT_MISFIT;
        }
        return;
    }
    for (uint32_t i = 0; i < search->count && own->is_shared; i++) {
        const struct clock_column *column = &search->columns[i];

        if (column->is_ordered && !time_key_has(key, column->index) &&
            may_divide(search, column) &&
            varies_within_times(search, column->index)) {
            note_divider(search, column->index);
            return;
        }
    }
    for (uint32_t i = 0; i < search->count && search->lacks_evidence; i++) {
        const struct clock_column *column = &search->columns[i];

        if (column->kind == TIME_COLUMN_PERIOD && !column->has_fraction &&
            column->high <= 300 && key->count == count_date_columns(key)) {
            note_divider(search, column->index);
        }
    }
}

static void search_clock(struct completion *search) {
    const struct time_reading *own = search->own;
    const struct time_reading *best = &search->best;
    uint32_t date_count = count_date_columns(&own->key);
    bool is_coarse =
        own->course.unit != 0 && (own->is_shared || search->lacks_evidence);
    bool is_open = !qres_moment_is_extended(own->key.format) &&
                   (own->key.count == date_count
                        ? is_coarse && own->course.unit == TIME_DAY_NS
                        : own->key.count == date_count + 1 &&
                              (own->invalid > own->rows / 20 ||
                               (own->course.latest < COMPLETION_HOUR_NS &&
                                strstr(own->key.format, " %H%M") != NULL)));

    if (!is_open && !is_coarse) {
        return;
    }
    find_candidates(search);
    for (uint32_t i = 0; i < search->count && is_open; i++) {
        if (own->key.count == date_count ||
            time_key_has(&own->key, search->columns[i].index)) {
            try_clock_column(search, &search->columns[i]);
        }
    }
    for (uint32_t i = 0; i < 2 * search->count; i++) {
        if (best->key.count > date_count &&
            (best->course.unit != 0 || has_whole_hours(best)) &&
            (best->is_shared || search->lacks_evidence)) {
            try_finer_column(search, &search->columns[i % search->count]);
        }
    }
    note_clock_doubts(search);
}

/* Rows that were added to a table may have periods of another length. */
static void check_periods(struct completion *search) {
    const struct time_key *key = &search->own->key;
    struct clock_column column = {.index = key->columns[key->count - 1],
                                  .kind = TIME_COLUMN_PERIOD};
    const char *count = qres_moment_find(key->format, "no");
    int64_t seconds = count != NULL ? strtol(count + 1, NULL, 10) : 0;

    if (seconds >= 300 && key->count == count_date_columns(key) + 1 &&
        survey_clock_column(search, &column) && column.day_steps != 0 &&
        column.day_steps * seconds != 86400) {
        search->verdict->doubts |= TIME_DOUBT_PERIODS;
    }
}

void time_complete(const struct time_cells *cells,
                   const struct time_reading *own,
                   struct time_verdict *verdict) {
    struct completion search = {.cells = cells,
                                .own = own,
                                .verdict = verdict,
                                .best = *own,
                                .is_certain = true,
                                .lacks_evidence = cells->is_stream &&
                                                  own->rows <= MOVES_MIN &&
                                                  own->distinct == 1};
    const struct time_reading *best = &search.best;

    search_clock(&search);
    check_periods(&search);
    if (best->course.earliest >= COMPLETION_HOUR_NS &&
        best->course.latest < 13 * COMPLETION_HOUR_NS &&
        qres_moment_find(best->key.format, "pP") == NULL) {
        try_halves(&search);
    }
    if (!cells->is_stream) {
        try_late_midnight(&search);
    }
    try_century(&search);
    if (strcmp(best->key.format, own->key.format) != 0) {
        verdict->better = best->key;
        verdict->is_certain = search.is_certain;
    }
}
