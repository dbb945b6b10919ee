/*
 * time_check.c: tests the inferred row times against the rows.
 *
 * Module: file/read. Spec: spec/inference.md 7.4.
 */
#include "time_check.h"

#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "file_read_private.h"
#include "text_csv.h"
#include "utf8.h"

#define CHECK_MINUTE_NS INT64_C(60000000000)
#define CHECK_HOUR_NS   (60 * CHECK_MINUTE_NS)
#define JUMP_NS         (UINT64_C(70) * 365 * TIME_DAY_NS)
#define RUN_COUNT       16 /* of consecutive rows, spread over the table */
#define GLANCE_ROWS     64
#define LABEL_COLUMNS   16 /* that are examined */

/* ---- the course --------------------------------------------------------- */

static int64_t time_of_day(int64_t clock_ns) {
    int64_t rest = clock_ns % TIME_DAY_NS;

    return rest < 0 ? rest + TIME_DAY_NS : rest;
}

static void add_course_step(struct time_course *course, int64_t clock_ns) {
    int64_t from = time_of_day(course->last);
    int64_t to = time_of_day(clock_ns);
    bool is_same_day = clock_ns - to == course->last - from;
    uint64_t step = clock_ns > course->last
                        ? (uint64_t)clock_ns - (uint64_t)course->last
                        : (uint64_t)course->last - (uint64_t)clock_ns;

    course->steady += (step > course->step ? step - course->step
                                           : course->step - step) <= step / 16;
    course->step = step;
    course->days += !is_same_day;
    course->jumps += step > JUMP_NS;
    if (is_same_day || clock_ns < course->last) {
        course->ups += to > from;
        course->downs += to < from;
    }
    course->noon_falls += is_same_day &&
                          (from > to ? from : to) >= 12 * CHECK_HOUR_NS &&
                          (from > to ? to : from) < 2 * CHECK_HOUR_NS;
}

void time_course_add(struct time_course *course, int64_t clock_ns) {
    int64_t time = time_of_day(clock_ns);

    course->sum = course->sum * 3 + (uint64_t)clock_ns;
    if (course->known != 0 && clock_ns == course->last) {
        course->known++;
        return;
    }
    if (course->known++ == 0) {
        course->first = course->low = course->high = clock_ns;
        course->earliest = course->latest = time;
        course->unit = TIME_DAY_NS;
    } else {
        add_course_step(course, clock_ns);
    }
    course->last = clock_ns;
    course->low = clock_ns < course->low ? clock_ns : course->low;
    course->high = clock_ns > course->high ? clock_ns : course->high;
    course->earliest = time < course->earliest ? time : course->earliest;
    course->latest = time > course->latest ? time : course->latest;
    while (course->unit != 0 && time % course->unit != 0) {
        course->unit = course->unit == TIME_DAY_NS     ? CHECK_HOUR_NS
                       : course->unit == CHECK_HOUR_NS ? CHECK_MINUTE_NS
                                                       : 0;
    }
}

bool time_course_is_daily(const struct time_course *course) {
    int64_t spread = course->latest - course->earliest;

    if (course->unit == 0 || course->unit == TIME_DAY_NS) {
        return course->unit != 0;
    }
    if (course->days == 0) { /* one time for the hours or periods of a day */
        return spread == 0 && course->known >= 23;
    }
    return spread == 0 || spread == CHECK_HOUR_NS ||
           (spread == 23 * CHECK_HOUR_NS && course->step >= (uint64_t)spread);
}

static bool fits_half_day(const struct time_course *course) {
    return course->earliest >= CHECK_HOUR_NS &&
           course->latest < 13 * CHECK_HOUR_NS;
}

/* A number without the leading zeros that would confirm its format. */
static bool is_brief_clock(const struct time_key *key, struct qres_cell clock) {
    const char *format = strstr(key->format, " %H%M");
    const char *last = strrchr(key->format, ' ');
    size_t digits = 0;

    if (last != NULL && (strstr(last, "%K") || strstr(last, "%3600o"))) {
        return true;
    }
    while (is_ascii_digit(qres_cell_byte(clock, digits))) {
        digits++;
    }
    return key->count > 1 && format != NULL &&
           digits < (strstr(format, "%S") != NULL ? 6u : 4u);
}

unsigned time_course_doubts(const struct time_course *course,
                            const struct time_key *key,
                            struct qres_cell clock) {
    unsigned doubts = 0;

    if (course->latest != 0 && course->latest < CHECK_HOUR_NS &&
        course->days != 0 && is_brief_clock(key, clock)) {
        doubts |= TIME_DOUBT_CROWDED;
    }
    /* Counts beyond the 25th hour are in the last millisecond. */
    if (course->latest >= TIME_DAY_NS - 1000000 &&
        qres_moment_find(key->format, "n") != NULL) {
        doubts |= TIME_DOUBT_PERIODS;
    }
    /* Rows that are sorted leave 12 o'clock in no other way. */
    if (fits_half_day(course) && course->noon_falls != 0 &&
        (course->ups < course->downs ? course->ups : course->downs) <=
            (course->ups + course->downs) / 4 &&
        course->noon_falls >= course->days / 2 &&
        qres_moment_find(key->format, "pPs") == NULL) {
        doubts |= TIME_DOUBT_HALF_DAY;
    }
    return doubts;
}

/* ---- a sample of the rows ----------------------------------------------- */

uint32_t time_sample_row(const struct time_cells *cells, uint32_t count,
                         uint32_t index) {
    uint32_t run_rows = count / RUN_COUNT;
    uint32_t run = run_rows != 0 ? index / run_rows : 0;
    uint64_t gap;

    if (cells->row_count <= count) {
        return index;
    }
    /* Uneven gaps keep the runs from all having the same time of day. */
    gap = (uint64_t)(cells->row_count - count) * run * (run + 8 * RUN_COUNT);
    return index + (uint32_t)(gap / ((RUN_COUNT - 1) * (9 * RUN_COUNT - 1)));
}

struct qres_cell time_cell_at(const struct time_cells *cells, uint32_t row,
                              uint32_t column, char room[TIME_ROOM_SIZE]) {
    struct qres_cell cell = cells->get(cells->context, row, column, room);

    if (row == TIME_NAME_ROW && cell.size == 0) {
        (void)snprintf(room, TIME_ROOM_SIZE, "c%u", (unsigned)column);
        return qres_cell_of(room);
    }
    return cell.size != 0 ? qres_cell_trim(cell, " \t\"", " \t\r\"")
                          : qres_cell_of("");
}

/* The cells of a row and their time, which the next row often repeats. */
struct sampled_row {
    char rooms[TIME_COLUMNS_MAX][TIME_ROOM_SIZE];
    struct qres_cell texts[TIME_COLUMNS_MAX];
    enum time_state state;
    int64_t clock_ns;
};

static enum time_state parse_sampled_row(const struct time_key *key,
                                         const struct qres_cell *texts,
                                         int64_t *clock_ns) {
    struct qres_moment moment = {0};
    uint64_t fallback_count = 0;
    enum time_state state = time_cells_read(key->format, texts, key->count,
                                            true, &moment, &fallback_count);
    *clock_ns = moment.clock_ns;
    /* As ISO 8601, 01:00-02:00 would be a time with a UTC offset. */
    if (fallback_count != 0 && qres_moment_is_extended(key->format)) {
        return TIME_OTHER;
    }
    return state == TIME_KNOWN && qres_moment_is_far(&moment) ? TIME_MISSING
                                                              : state;
}

static void read_sampled_row(const struct time_cells *cells,
                             const struct time_key *key, uint32_t row,
                             const struct sampled_row *last,
                             struct sampled_row *next) {
    bool is_same = last->state == TIME_KNOWN;

    for (uint32_t i = 0; i < key->count; i++) {
        next->texts[i] =
            time_cell_at(cells, row, key->columns[i], next->rooms[i]);
        is_same = is_same && qres_cell_same(next->texts[i], last->texts[i]);
    }
    next->clock_ns = last->clock_ns;
    next->state = is_same
                      ? TIME_KNOWN
                      : parse_sampled_row(key, next->texts, &next->clock_ns);
}

/* `seen` [2 * count] is a hash table of times plus 1. */
static bool is_new_time(uint64_t *seen, uint32_t count, int64_t clock_ns) {
    uint64_t value = (uint64_t)clock_ns + 1;
    uint32_t slot = (uint32_t)(value * HASH_MULTIPLIER >> 40) % (2 * count);

    while (seen[slot] != 0 && seen[slot] != value) {
        slot = (slot + 1) % (2 * count);
    }
    if (seen[slot] == value) {
        return false;
    }
    seen[slot] = value;
    return true;
}

/* Rows with one time may be far apart, but their span then has few times. */
static bool shares_times(const struct time_reading *reading,
                         const struct time_cells *cells) {
    const struct time_course *course = &reading->course;
    uint64_t rows =
        cells->total_rows != 0 ? cells->total_rows : cells->row_count;
    uint64_t span = (uint64_t)course->high - (uint64_t)course->low;

    return reading->distinct != 0 &&
           ((uint64_t)reading->distinct * 3 <= course->known * 2 ||
            (course->unit != 0 && course->known > reading->rows / 2 &&
             span / (uint64_t)course->unit + 1 < rows / 3));
}

void time_reading_run(struct time_reading *reading,
                      const struct time_cells *cells, uint32_t count) {
    const struct time_key key = reading->key;
    struct sampled_row pair[2] = {{.state = TIME_MISSING},
                                  {.state = TIME_MISSING}};
    uint64_t seen[2 * TIME_SAMPLE_ROWS];

    QRES_ASSERT(count <= TIME_SAMPLE_ROWS);
    count = cells->row_count < count ? cells->row_count : count;
    memset(seen, 0, 2 * (size_t)count * sizeof *seen);
    *reading = (struct time_reading){.key = key, .rows = count};
    for (uint32_t i = 0; i < count && reading->invalid <= GLANCE_ROWS + i / 2;
         i++) {
        uint32_t row = time_sample_row(cells, count, i);
        struct sampled_row *next = &pair[i % 2];
        int64_t time;

        read_sampled_row(cells, &key, row, &pair[1 - i % 2], next);
        time = next->clock_ns;
        reading->invalid +=
            next->state == TIME_OTHER || next->state == TIME_WORD;
        if (next->state != TIME_KNOWN) {
            continue;
        }
        if (reading->course.known == 0) {
            reading->known_row = row;
        }
        reading->distinct += is_new_time(seen, count, time);
        time_course_add(&reading->course, time);
    }
    reading->is_shared = shares_times(reading, cells);
}

/* The time of a row, counted from the end if `is_reversed`; or INT64_MIN. */
static int64_t read_row_clock(const struct time_cells *cells,
                              const struct time_key *key, bool is_reversed,
                              uint32_t row) {
    struct sampled_row next = {.state = TIME_MISSING};

    if (row < cells->row_count) {
        read_sampled_row(cells, key,
                         is_reversed ? cells->row_count - 1 - row : row,
                         &(struct sampled_row){.state = TIME_MISSING}, &next);
    }
    return next.state == TIME_KNOWN ? next.clock_ns : INT64_MIN;
}

static bool ends_with_midnight(const struct time_cells *cells,
                               const struct time_key *key, bool is_reversed,
                               bool *is_regular) {
    uint32_t row = cells->row_count / 3;
    int64_t times[3] = {read_row_clock(cells, key, is_reversed, row)};
    unsigned count = 1;
    int64_t midnight;

    if (times[0] == INT64_MIN) {
        return false;
    }
    midnight = times[0] - time_of_day(times[0]);
    /* Bisects for the last row of that date. */
    for (uint32_t end = cells->row_count; end - row > 1;) {
        uint32_t middle = row + (end - row) / 2;
        int64_t time = read_row_clock(cells, key, is_reversed, middle);

        if (time >= midnight && time < midnight + TIME_DAY_NS) {
            row = middle;
            times[0] = time;
        } else {
            end = middle;
        }
    }
    /* The two times before it; several sensors may share each. */
    for (uint32_t i = 1;
         times[0] == midnight && count < 3 && i <= TIME_SAMPLE_ROWS; i++) {
        times[count] = read_row_clock(cells, key, is_reversed, row - i);
        count += times[count] != times[count - 1];
    }
    if (count < 3 || times[2] <= midnight || times[1] < times[2] ||
        times[1] < midnight + 18 * CHECK_HOUR_NS ||
        times[1] >= midnight + TIME_DAY_NS ||
        read_row_clock(cells, key, is_reversed, row + 1) ==
            midnight + TIME_DAY_NS) {
        return false;
    }
    *is_regular = times[1] - times[2] == midnight + TIME_DAY_NS - times[1];
    return true;
}

bool time_finds_late_midnight(const struct time_cells *cells,
                              const struct time_key *key, bool *is_regular) {
    return qres_moment_find(key->format, "HI") != NULL &&
           qres_moment_find(key->format, "noL") == NULL &&
           (ends_with_midnight(cells, key, false, is_regular) ||
            ends_with_midnight(cells, key, true, is_regular));
}

/* The step of a format, or a day if all rows are at midnight; 0: seconds. */
static int64_t find_resolution(const struct time_reading *reading) {
    const char *format = reading->key.format;

    if (reading->course.unit == TIME_DAY_NS) {
        return TIME_DAY_NS;
    }
    if (qres_moment_find(format, "Ss") != NULL || strstr(format, "%1o")) {
        return 0;
    }
    return qres_moment_find(format, "M") != NULL &&
                   reading->course.unit > CHECK_MINUTE_NS
               ? CHECK_MINUTE_NS
               : reading->course.unit;
}

/* Whether a few rows show that nothing is wrong, as in most tables. */
static bool is_plainly_right(const struct time_cells *cells,
                             const struct time_key *key) {
    struct time_reading glance = {.key = *key};
    const struct time_course *course = &glance.course;
    bool has_clock = qres_moment_parts(key->format) != QRES_MOMENT_DAY;

    time_reading_run(&glance, cells, GLANCE_ROWS);
    return glance.distinct > 1 && time_future_century(cells, &glance) == 0 &&
           !time_finds_late_midnight(cells, key, &(bool){false}) &&
           (key->count == 1 || glance.invalid == 0) &&
           ((glance.distinct == course->known && !glance.is_shared) ||
            (find_resolution(&glance) == 0 && !time_course_is_daily(course))) &&
           (!has_clock || key->count == 1 || course->latest >= CHECK_HOUR_NS) &&
           (!fits_half_day(course) || qres_moment_find(key->format, "pPs"));
}

/* Appends the first format that a cell of the column suggests. */
static unsigned add_guessed_column(const struct time_cells *cells,
                                   uint32_t column, struct time_key *key) {
    char format[1][QRES_MOMENT_FORMAT_SIZE];
    char room[TIME_ROOM_SIZE];
    size_t size = strlen(key->format);
    struct qres_cell cell =
        time_cell_at(cells, cells->row_count / 2, column, room);

    if (qres_date_is_zero(cell) || cell.size == 0) {
        cell = time_cell_at(cells, 0, column, room);
    }
    if (cell.size < 5 || qres_moment_guess(cell, format, 1) == 0) {
        return 0;
    }
    key->columns[key->count++] = column;
    (void)snprintf(key->format + size, sizeof key->format - size, "%s%.31s",
                   size != 0 ? " " : "", format[0]);
    return qres_moment_parts(format[0]);
}

bool time_check_may_apply(const struct time_cells *cells) {
    bool has_date = false;
    bool has_clock = false;

    for (uint32_t i = 0; cells->row_count != 0 && i < cells->column_count;
         i++) {
        struct time_key key = {0};
        unsigned parts = add_guessed_column(cells, i, &key);
        char room[TIME_ROOM_SIZE];

        if (parts == QRES_MOMENT_DAY && i + 1 < cells->column_count) {
            struct time_key pair = key;

            if (add_guessed_column(cells, i + 1, &pair) == QRES_MOMENT_CLOCK) {
                return !is_plainly_right(cells, &pair);
            }
        }
        if ((parts & QRES_MOMENT_DAY) != 0 && !is_plainly_right(cells, &key)) {
            return true;
        }
        if (parts == (QRES_MOMENT_DAY | QRES_MOMENT_CLOCK)) {
            return false;
        }
        if (is_word_in(" year jahr yyyy yr yy ",
                       time_cell_at(cells, TIME_NAME_ROW, i, room))) {
            return true;
        }
        has_date |= parts == QRES_MOMENT_DAY;
    }
    for (uint32_t i = 0; has_date && i < cells->column_count; i++) {
        has_clock |= time_column_kind(cells, i) > TIME_COLUMN_LABEL;
    }
    return has_clock;
}

/* ---- the verdict -------------------------------------------------------- */

/* Joins the names with commas. False if --time would not accept them. */
static bool join_column_names(const struct time_cells *cells,
                              const struct time_key *key, char *out,
                              size_t size) {
    size_t used = 0;
    bool is_usable = true;

    for (uint32_t i = 0; i < key->count && used + 2 < size; i++) {
        char room[TIME_ROOM_SIZE];
        struct qres_cell name =
            time_cell_at(cells, TIME_NAME_ROW, key->columns[i], room);
        size_t kept = utf8_prefix_size(name.text, name.size, size - used - 2);

        is_usable &= kept == name.size && kept != 0 &&
                     !qres_cell_has(name, ',') && !qres_cell_has(name, '\'') &&
                     (i + 1 == key->count || used + kept + 3 < size);
        used += (size_t)snprintf(out + used, size - used, "%s%.*s",
                                 i != 0 ? "," : "", (int)kept,
                                 (const char *)name.text);
    }
    return is_usable;
}

static void name_columns(const struct time_cells *cells,
                         const struct time_key *key,
                         struct time_verdict *verdict) {
    const struct time_key *better = &verdict->better;
    char *out = verdict->columns;

    (void)join_column_names(cells, key, verdict->name, sizeof verdict->name);
    if (!join_column_names(cells, better, out, sizeof verdict->columns)) {
        for (uint32_t i = 0; i < better->count; i++) {
            out += snprintf(out, 7, "%s%u", i != 0 ? "," : "",
                            (unsigned)better->columns[i] % 100000);
        }
    }
}

void time_check(const struct time_cells *cells, const struct time_key *key,
                struct time_verdict *verdict) {
    struct time_reading own = {.key = *key};
    char room[TIME_ROOM_SIZE];

    memset(verdict, 0, sizeof *verdict);
    if (key->count == 0 || cells->row_count == 0 ||
        qres_moment_parts(key->format) == QRES_MOMENT_CLOCK) {
        return;
    }
    time_reading_run(&own, cells, TIME_SAMPLE_ROWS);
    verdict->course = own.course;
    verdict->shared_ns = own.is_shared ? find_resolution(&own) : 0;
    verdict->doubts = time_course_doubts(
        &own.course, key,
        time_cell_at(cells, own.known_row, key->columns[key->count - 1], room));
    if (own.course.known != 0 &&
        (qres_moment_parts(key->format) & QRES_MOMENT_DAY) != 0) {
        time_complete(cells, &own, verdict);
    }
    name_columns(cells, key, verdict);
}

/* The columns of a user may have no format that readers can infer. */
static struct time_key find_given_date(const struct time_cells *cells,
                                       const struct time_key *given) {
    struct time_reading best = {0};
    char formats[QRES_READINGS_MAX][QRES_MOMENT_FORMAT_SIZE];
    char room[TIME_ROOM_SIZE];
    size_t count =
        qres_moment_guess(time_cell_at(cells, 0, given->columns[0], room),
                          formats, QRES_READINGS_MAX);

    for (size_t i = 0; i < count; i++) {
        struct time_reading date = {.key = {{given->columns[0]}, 1, ""}};

        memcpy(date.key.format, formats[i], sizeof formats[i]);
        time_reading_run(&date, cells, TIME_SAMPLE_ROWS);
        best = date.course.known > best.course.known ? date : best;
    }
    return best.key;
}

void time_check_briefly(const struct time_cells *cells,
                        const struct time_key *key,
                        struct time_verdict *verdict) {
    memset(verdict, 0, sizeof *verdict);
    if (key->count != 0 && (cells->row_count <= GLANCE_ROWS ||
                            qres_moment_parts(key->format) == QRES_MOMENT_DAY ||
                            !is_plainly_right(cells, key))) {
        time_check(cells, key, verdict);
    }
}

bool time_check_improve(const struct time_cells *cells, struct time_key *key,
                        bool is_given, struct time_verdict *verdict) {
    struct time_key best = *key;

    if (key->count > 1 && key->format[0] == '\0' && cells->row_count != 0) {
        best = find_given_date(cells, key);
    }
    time_check_briefly(cells, &best, verdict);
    if (verdict->better.count != 0 &&
        (is_given ? time_key_same_columns(&verdict->better, key)
                  : verdict->is_certain)) {
        best = verdict->better;
        time_check_briefly(cells, &best, verdict);
    }
    if (is_given) {
        verdict->doubts &= ~(unsigned)TIME_DOUBT_DIVIDED;
    }
    if (!qres_moment_is_extended(best.format)) {
        return false;
    }
    *key = best;
    return true;
}

bool time_check_pin_hours(const struct time_cells *cells,
                          struct time_key *key) {
    char *clock = strrchr(key->format, ' ');
    struct time_reading glance = {.key = *key};
    bool is_pinned;

    if (key->count < 2 || clock == NULL || strcmp(clock, " %H") != 0 ||
        strlen(key->format) + sizeof "3600" > sizeof key->format) {
        return false;
    }
    time_reading_run(&glance, cells, GLANCE_ROWS);
    is_pinned =
        key->count == 2 && glance.course.days != 0 &&
        glance.course.latest - glance.course.earliest >= TIME_DAY_NS / 2;
    for (uint32_t row = 0; row < cells->row_count && !is_pinned; row++) {
        char room[TIME_ROOM_SIZE];
        struct qres_cell cell =
            time_cell_at(cells, row, key->columns[key->count - 1], room);
        struct qres_moment moment;

        is_pinned = cell.size > 1 && (cell.size > 2 || cell.text[0] > '1') &&
                    !qres_moment_read("%H", cell, &moment) &&
                    qres_moment_read("%H%M%S", cell, &moment);
    }
    if (is_pinned) {
        memcpy(clock, " %3600o", sizeof " %3600o");
    }
    return is_pinned;
}

/* ---- labels ------------------------------------------------------------- */

static bool is_label_column(const struct time_cells *cells, uint32_t column) {
    enum time_column_kind kind = time_column_kind(cells, column);
    char room[TIME_ROOM_SIZE];
    struct qres_cell cell;

    if (kind != TIME_COLUMN_OTHER) {
        return kind == TIME_COLUMN_LABEL;
    }
    cell = time_cell_at(cells, 0, column, room);
    for (size_t i = 0; i < cell.size; i++) {
        if (is_ascii_digit(cell.text[i])) {
            return false;
        }
    }
    return cell.size != 0;
}

bool time_check_has_labels(const struct time_cells *cells,
                           const struct time_key *key) {
    uint32_t count = cells->row_count < TIME_SAMPLE_ROWS / 4
                         ? cells->row_count
                         : TIME_SAMPLE_ROWS / 4;
    uint64_t hashes[TIME_SAMPLE_ROWS / 4] = {0};
    uint64_t seen[TIME_SAMPLE_ROWS / 2] = {0};
    uint32_t distinct = 0;

    for (uint32_t column = 0; column < cells->column_count; column++) {
        bool is_used =
            time_key_has(key, column) ||
            (column < LABEL_COLUMNS && is_label_column(cells, column));

        for (uint32_t row = 0; is_used && row < count; row++) {
            char room[TIME_ROOM_SIZE];
            struct qres_cell cell = time_cell_at(cells, row, column, room);

            for (size_t i = 0; i <= cell.size; i++) {
                hashes[row] =
                    (hashes[row] + qres_cell_byte(cell, i)) * HASH_MULTIPLIER;
                hashes[row] ^= hashes[row] >> 32;
            }
        }
    }
    for (uint32_t row = 0; row < count; row++) {
        distinct += is_new_time(seen, count, (int64_t)hashes[row]);
    }
    return distinct >= count - count / 20;
}

/* ---- messages ----------------------------------------------------------- */

const char *time_doubt_text(unsigned doubts) {
    static const char *const texts[] = {
        "00:00 follows the evening of the same date",
        "all rows fall into the first hour of their day",
        "the hours run from 1 to 12 without AM or PM",
        "the rows of one time are ordered by",
        "another format fits more rows",
        "the days have different numbers of periods"};
    unsigned i = 0;

    while (i + 1 < sizeof texts / sizeof *texts && (doubts >> i & 1) == 0) {
        i++;
    }
    return texts[i];
}

void time_verdict_describe(const struct time_verdict *verdict, unsigned doubts,
                           char *out, size_t size) {
    const char *text = time_doubt_text(doubts);
    bool has_divider = text == time_doubt_text(TIME_DOUBT_DIVIDED);

    (void)snprintf(out, size, "doubtful timestamps in \"%s\": %s%s%s%s",
                   verdict->name, text, has_divider ? " \"" : "",
                   has_divider ? verdict->divider : "",
                   has_divider ? "\"" : "");
}

int time_verdict_refuse(const struct time_verdict *verdict, unsigned doubts,
                        struct fault *fault) {
    char problem[TIME_DOUBT_SIZE];
    char remedy[TIME_DOUBT_SIZE];

    time_verdict_describe(verdict, doubts, problem, sizeof problem);
    (void)snprintf(remedy, sizeof remedy,
                   "specify --time '%s' --time-format '%s'", verdict->columns,
                   verdict->better.format);
    if (verdict->better.count == 0 ||
        strlen(problem) + strlen(remedy) + 2 >= sizeof fault->reason) {
        (void)snprintf(remedy, sizeof remedy,
                       "correct or confirm them with --time and --time-format");
    }
    return fault_set(fault, QRES_E_ARG, "%s; %s", problem, remedy);
}

void time_verdict_warning(const struct time_verdict *verdict,
                          char out[TIME_DOUBT_SIZE]) {
    struct fault refusal = {0};

    out[0] = '\0';
    if (verdict->doubts != 0) {
        (void)time_verdict_refuse(verdict, verdict->doubts, &refusal);
        (void)snprintf(out, TIME_DOUBT_SIZE,
                       "time ranges may be refused because of %s",
                       refusal.reason);
    }
}
