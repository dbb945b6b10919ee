/*
 * new_cells.c: spells single values as a column of an existing table does.
 *
 * Module: file/library. Spec: spec/inference.md 10.
 */
#include "new_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arrow_data.h"
#include "files_rows.h"
#include "number_format.h"

#define SECOND_NS INT64_C(1000000000)

/* Zeroed for a typed table. */
static const struct qres_shape *stored_shape(const struct qres_file *target,
                                             uint32_t column) {
    static const struct qres_shape none;
    const struct qres_table_group *group = &target->printer.table.group;

    return column < group->columns ? &group->column[column].shape : &none;
}

/* ---- timestamps --------------------------------------------------------- */

/* Digits below the unit become decimals. */
static void print_unix_time(const char *format, int64_t time_ns,
                            struct spelled_time *cells) {
    unsigned decimals = format[1] == 's' ? 9 : 9 - (unsigned)(format[1] - '0');
    uint64_t unit = qres_number_power(decimals % 10);
    uint64_t count = qres_abs64(time_ns);
    int size = snprintf(cells->text, sizeof cells->text,
                        "%s%" PRIu64 ".%0*" PRIu64, time_ns < 0 ? "-" : "",
                        count / unit, (int)decimals, count % unit);

    while (cells->text[size - 1] == '0') {
        size--;
    }
    cells->text[size - (cells->text[size - 1] == '.')] = '\0';
}

/* The text for a directive of the key's format, as written.c spells it. */
static const char *choose_pattern(const struct qres_file *target,
                                  const struct time_key *key,
                                  const char *directive) {
    const struct qres_shape *date = stored_shape(target, key->columns[0]);
    const struct qres_shape *clock =
        stored_shape(target, key->columns[key->count - 1]);
    bool has_lone_date = date->layout.lone_day || date->layout.lone_month ||
                         strstr(date->written, "%-d") != NULL ||
                         strstr(date->written, "%-m") != NULL;
    bool has_lone_hour = clock->layout.lone_hour ||
                         strstr(clock->written, "%-H") != NULL ||
                         strstr(clock->written, "%-I") != NULL;

    if (has_lone_date && strchr("dm", directive[1]) != NULL) {
        return directive[1] == 'd' ? "%-d" : "%-m";
    }
    if (has_lone_hour && strchr("HI", directive[1]) != NULL) {
        return directive[1] == 'H' ? "%-H" : "%-I";
    }
    if (directive[1] == 'S' && strstr(directive, "%f") == NULL) {
        return clock->scale != 0 ? "%S.%f" : "%S%-f";
    }
    return strchr("zL", directive[1]) != NULL ? "" : NULL;
}

/* Writes no zone. The result is empty if the format cannot be written. */
static size_t print_clock_time(const struct qres_file *target,
                               const struct time_key *key, int64_t clock_ns,
                               char *out) {
    struct qres_shape shape = {
        .scale =
            stored_shape(target, key->columns[key->count - 1])->scale % 10};

    for (const char *at = key->format; *at != '\0'; at += 1 + (*at == '%')) {
        const char *piece = *at == '%' ? choose_pattern(target, key, at) : NULL;
        size_t used = strlen(shape.written);

        (void)snprintf(shape.written + used, sizeof shape.written - used,
                       "%.*s", piece != NULL ? 8 : 1 + (*at == '%'),
                       piece != NULL ? piece : at);
    }
    while (clock_ns % (int64_t)qres_number_power(9u - shape.scale) != 0) {
        shape.scale++;
    }
    return qres_written_write(
        &shape, clock_ns / (int64_t)qres_number_power(9u - shape.scale),
        (uint8_t *)out);
}

/* Divides the text among the columns, and reads it as a time range would. */
static bool reads_back(const struct qres_file *target,
                       const struct time_key *key,
                       const struct qres_moment *moment,
                       struct spelled_time *cells) {
    const char *at = cells->text;
    struct qres_moment read;

    for (uint32_t i = 0; i + 1 < key->count; i++) {
        const char *own = target->printer.time_formats[key->columns[i]];
        size_t size = strcspn(at, " ");

        for (; (own = strchr(own, ' ')) != NULL && at[size] != '\0'; own++) {
            size += 1 + strcspn(at + size + 1, " ");
        }
        cells->of[i] = (struct qres_cell){(const uint8_t *)at, size};
        at += size + (at[size] != '\0');
    }
    cells->of[key->count - 1] = qres_cell_of(at);
    return time_cells_read(key->format, cells->of, key->count, true, &read,
                           &(uint64_t){0}) == TIME_KNOWN &&
           qres_moment_utc(&read) == qres_moment_utc(moment);
}

/* Moves an instant to the UTC offset that the stored timestamps end in. */
static void print_zone(const struct qres_shape *shape,
                       struct qres_moment *moment,
                       char out[QRES_MOMENT_TEXT_SIZE]) {
    struct qres_cell suffix = qres_cell_trim(
        (struct qres_cell){shape->suffix.text, shape->suffix.size}, "", "\"\r");
    struct qres_moment stored = {0};
    char probe[QRES_MOMENT_TEXT_SIZE];

    (void)snprintf(probe, sizeof probe, "2000-01-01 00:00:00%.*s",
                   (int)suffix.size, (const char *)suffix.text);
    if (qres_moment_read_iso(qres_cell_of(probe), &stored) && stored.has_zone) {
        moment->clock_ns =
            qres_moment_utc(moment) + stored.offset_s * SECOND_NS;
        moment->offset_s = stored.offset_s;
        memcpy(out, suffix.text, suffix.size);
    } else {
        (void)qres_moment_write_zone(moment->offset_s, out);
    }
}

bool new_cells_time(const struct qres_file *target, const struct time_key *key,
                    struct qres_moment moment, struct spelled_time *cells) {
    char zone[QRES_MOMENT_TEXT_SIZE] = "";
    size_t size;

    if (qres_moment_is_far(&moment)) {
        return false;
    }
    if (qres_moment_parts(key->format) == QRES_MOMENT_EPOCH) {
        print_unix_time(key->format, qres_moment_utc(&moment), cells);
        return reads_back(target, key, &moment, cells);
    }
    if (moment.has_zone) {
        print_zone(stored_shape(target, key->columns[key->count - 1]), &moment,
                   zone);
    }
    size = print_clock_time(target, key, moment.clock_ns, cells->text);
    memcpy(cells->text + size, zone, sizeof zone);
    if (reads_back(target, key, &moment, cells)) {
        return true;
    }
    qres_moment_write(&moment, cells->text);
    return qres_moment_parts(key->format) != QRES_MOMENT_CLOCK &&
           reads_back(target, key, &moment, cells);
}

struct qres_cell new_cells_duration(const struct qres_file *target,
                                    uint32_t column, struct qres_cell cell,
                                    char out[NEW_NUMBER_SIZE]) {
    const char *format = target->printer.time_formats[column];
    char text[QRES_MOMENT_TEXT_SIZE];
    char *rest;
    unsigned long long hours;

    if (cell.size >= sizeof text || !is_ascii_digit(qres_cell_byte(cell, 0))) {
        return cell;
    }
    (void)snprintf(text, sizeof text, "%.*s", (int)cell.size,
                   (const char *)cell.text);
    hours = 24 * strtoull(text, &rest, 10);
    if (strncmp(rest, " days ", strlen(" days ")) != 0) {
        return cell;
    }
    hours += strtoull(rest + strlen(" days "), &rest, 10);
    if (strcmp(format, "%H:%M") == 0 && strlen(rest) == strlen(":00:00") &&
        strcmp(rest + strlen(":00"), ":00") == 0) {
        rest[strlen(":00")] = '\0';
    }
    (void)snprintf(out, NEW_NUMBER_SIZE, "%02llu%s", hours, rest);
    return qres_cell_of(out);
}

/* ---- numbers, nulls and Booleans ---------------------------------------- */

uint8_t new_cells_mark(const struct qres_file *target, uint32_t column) {
    const struct printer *printer = &target->printer;
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, column);
    uint8_t shown = qres_marks_shown(&printer->meanings.known.marks);

    if (meaning != NULL && meaning->kind == QRES_MEANING_REAL) {
        return meaning->comma ? ',' : '.';
    }
    return shown == 0 && files_text_delimiter(target) == ',' ? '.' : shown;
}

struct qres_cell new_cells_number(const struct qres_file *target,
                                  uint32_t column, const char *digits,
                                  char out[NEW_NUMBER_SIZE]) {
    const struct qres_meaning *meaning =
        file_meanings_of(&target->printer.meanings, column);
    const struct qres_affix *suffix = &stored_shape(target, column)->suffix;
    const char *unit = meaning != NULL && !meaning->is_unit_rare
                           ? qres_meaning_unit(meaning)
                           : "";
    bool is_tight = unit[0] == '\0' ||
                    (suffix->size != 0 && suffix->text[0] == (uint8_t)unit[0]);
    char *point;

    (void)snprintf(out, NEW_NUMBER_SIZE, "%s%s%s", digits, is_tight ? "" : " ",
                   unit);
    point = memchr(out, '.', strlen(digits));
    if (point != NULL && new_cells_mark(target, column) == ',') {
        *point = ',';
    }
    return qres_cell_of(out);
}

struct qres_cell new_cells_null(const struct qres_file *target,
                                uint32_t column) {
    const char *text =
        column != COLUMN_NONE ? target->fields[column].missing : NULL;

    return text != NULL && qres_meaning_is_null_marker(qres_cell_of(text))
               ? qres_cell_bare(qres_cell_of(text))
               : qres_cell_of("");
}

static const char *const booleans[] = {"false", "true", "False", "True",
                                       "FALSE", "TRUE", "0",     "1"};
#define BOOLEAN_COUNT  (sizeof booleans / sizeof *booleans)
#define BOOLEANS_OTHER (1u << BOOLEAN_COUNT / 2)

static size_t find_boolean(struct qres_cell cell) {
    size_t i = 0;

    while (i < BOOLEAN_COUNT && !qres_cell_is(cell, booleans[i])) {
        i++;
    }
    return i;
}

/* A bit for each pair of `booleans`, and BOOLEANS_OTHER. */
static uint8_t survey_booleans(const struct qres_file *target,
                               uint32_t column) {
    const struct qres_selection first = {.as = QRES_AS_TEXT, .end_row = 4096};
    struct qres_rows *rows = NULL;
    unsigned seen = 0;

    if (files_rows_open_columns(target, &first, &column, 1, &rows,
                                &(struct fault){0}) == QRES_OK &&
        files_rows_next(rows) == QRES_OK) {
        for (uint64_t i = 0; i < rows->batch.row_count; i++) {
            struct qres_cell cell = arrow_value_at(rows->batch.cells, 0, i);

            seen |= cell.size != 0 ? 1u << find_boolean(cell) / 2 : 0;
        }
    }
    qres_rows_close(rows);
    return (uint8_t)(seen != 0 ? seen : BOOLEANS_OTHER);
}

struct qres_cell new_cells_boolean(const struct qres_file *target,
                                   uint32_t column, struct qres_cell cell,
                                   uint8_t *spellings) {
    size_t found = find_boolean(cell);

    if (found == BOOLEAN_COUNT || column == COLUMN_NONE) {
        return cell;
    }
    if (*spellings == 0) {
        *spellings = survey_booleans(target, column);
    }
    for (size_t pair = 0; pair < BOOLEAN_COUNT / 2; pair++) {
        if (*spellings == 1u << pair) {
            return qres_cell_of(booleans[2 * pair + found % 2]);
        }
    }
    return cell;
}
