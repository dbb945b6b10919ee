/*
 * info_command.c: qres info: what is in a file.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "choices.h"
#include "info_preamble.h"
#include "options.h"
#include "qres-schema.h"
#include "reading.h"
#include "say_counts.h"
#include "work_list.h"

#define WORDS_SIZE 128

static double bits_a_sample(const struct qres_stored_column *column) {
    return column->row_count != 0
               ? 8.0 * (double)column->size / (double)column->row_count
               : 0;
}

/* ---- as JSON ------------------------------------------------------------ */

static void list_columns(struct json *json, const char *key,
                         const struct qres_details *details,
                         const uint32_t *indexes, uint64_t count) {
    json_open(json, key, '[');
    for (uint64_t i = 0; i < count; i++) {
        json_text(json, NULL, details->columns[indexes[i]].name);
    }
    json_close(json, ']');
}

static void print_json_column(struct json *json,
                              const struct qres_details *details,
                              const struct qres_stored_column *column) {
    json_open(json, NULL, '{');
    json_text(json, "name", column->name);
    json_text(json, "type", column->type);
    json_text(json, "meaning", column->meaning);
    json_text(json, "unit", column->unit);
    json_count(json, "scale", column->scale);
    json_text(json, "spelled", column->spelled);
    json_text(json, "coded_as", column->coded_as);
    json_real(json, "bound", column->max_error, 9);
    json_count(json, "bytes", column->size);
    json_real(json, "bits_per_sample", bits_a_sample(column), 3);
    json_open(json, "pages", '{');
    for (uint64_t i = 0; i < column->method_count; i++) {
        json_count(json, column->pages[i].method, column->pages[i].count);
    }
    json_close(json, '}');
    json_count(json, "forward_pages", column->forward_pages);
    list_columns(json, "refers_to", details, column->refers_to,
                 column->reference_count);
    json_close(json, '}');
}

static void print_json_times(struct json *json,
                             const struct qres_details *details) {
    if (details->time_count == 0) {
        return;
    }
    json_open(json, "time", '{');
    list_columns(json, "columns", details, details->times, details->time_count);
    json_text(json, "format", details->time_format);
    json_text(json, "other_format", details->other_format);
    json_bool(json, "given", details->is_time_given != 0);
    json_text(json, "first", details->first_time);
    json_text(json, "last", details->last_time);
    json_close(json, '}');
}

static void print_json(struct json *json, const char *name,
                       const struct qres_file *file,
                       const struct qres_details *details) {
    const char *encoding = qres_file_encoding(file);
    uint64_t sampled = qres_file_sampled_groups(file);
    uint64_t first = details->first_line;

    json_open(json, NULL, '{');
    json_text(json, "file", name);
    json_text(json, "origin", details->origin);
    if (encoding != NULL) {
        json_text(json, "encoding", encoding);
    }
    json_count(json, "bytes", details->size);
    json_bool(json, "complete", details->is_complete != 0);
    json_count(json, "rows", details->row_count);
    json_count(json, "groups", details->group_count);
    if (sampled != details->group_count) {
        json_count(json, "sampled_groups", sampled);
    }
    json_count(json, "rows_per_group", details->group_rows);
    json_count(json, "schemas", details->schema_count);
    json_text(json, "prior",
              details->prior != NULL ? details->prior : "shipped");
    json_bool(json, "prior_in_file", details->has_prior != 0);
    print_json_times(json, details);
    json_count(json, "header_line", details->header_line);
    json_count(json, "lines_above_rows", first != 0 ? first - 1 : 0);
    info_preamble_json(json, file);
    json_open(json, "columns", '[');
    for (uint64_t i = 0; i < details->column_count; i++) {
        print_json_column(json, details, &details->columns[i]);
    }
    json_close(json, ']');
    json_close(json, '}');
}

/* ---- as a table --------------------------------------------------------- */

/* "range coder"; "range coder (2 pages), uncompressed (1)" */
static void describe_pages(const struct qres_stored_column *column,
                           char out[WORDS_SIZE]) {
    unsigned kinds = 0;
    size_t size = 0;

    out[0] = '\0';
    for (uint64_t i = 0; i < column->method_count; i++) {
        kinds += column->pages[i].count != 0;
    }
    for (uint64_t i = 0; i < column->method_count && size < WORDS_SIZE; i++) {
        const struct qres_method_pages *pages = &column->pages[i];

        if (pages->count != 0 && kinds == 1) {
            (void)snprintf(out, WORDS_SIZE, "%s", pages->words);
        } else if (pages->count != 0) {
            size += (size_t)snprintf(
                out + size, WORDS_SIZE - size, "%s%s (%" PRIu64 "%s)",
                size != 0 ? ", " : "", pages->words, pages->count,
                size != 0           ? ""
                : pages->count == 1 ? " page"
                                    : " pages");
        }
    }
}

/* "; least-squares prediction from p, T", or "; predicted from p, T". */
static void print_sources(const struct qres_details *details,
                          const struct qres_stored_column *column) {
    bool is_forward = column->forward_pages != 0;

    if (column->reference_count != 0) {
        (void)fputs(is_forward ? "; least-squares prediction from"
                               : "; predicted from",
                    stdout);
    } else if (is_forward) {
        (void)fputs("; least-squares prediction", stdout);
    }
    for (uint64_t i = 0; i < column->reference_count; i++) {
        print_visible("%s %s", i != 0 ? "," : "",
                      details->columns[column->refers_to[i]].name);
    }
}

static void print_column(const struct qres_details *details,
                         const struct qres_stored_column *column, int wide) {
    char words[WORDS_SIZE];

    print_padded(column->name, wide);
    print_visible("  %-7s  %-6s  %11.3f  %9" PRIu64 "  ", column->meaning,
                  column->type, bits_a_sample(column), column->size);
    if (column->spelled[0] != '\0') {
        print_visible("format %s; ", column->spelled);
    }
    if (column->unit[0] != '\0') {
        print_visible("unit %s; ", column->unit);
    }
    (void)fputs(column->coded_as, stdout);
    if (column->max_error > 0) {
        print_visible("; error bound %.10g", column->max_error);
    }
    print_sources(details, column);
    describe_pages(column, words);
    print_visible("%s%s\n", words[0] != '\0' ? "; " : "", words);
}

/* "timestamp columns: date, time (%Y-%m-%d %H:%M), 2025-06-01 ... to ..." */
static void print_times(const struct qres_details *details) {
    if (details->time_count == 0) {
        return;
    }
    print_visible("timestamp column%s:", details->time_count == 1 ? "" : "s");
    for (uint64_t i = 0; i < details->time_count; i++) {
        print_visible("%s %s", i != 0 ? "," : "",
                      details->columns[details->times[i]].name);
    }
    print_visible(" (%s%s%s%s)", details->time_format,
                  details->is_time_given ? ", user-specified" : "",
                  details->other_format[0] != '\0' ? " or " : "",
                  details->other_format);
    if (details->first_time[0] != '\0') {
        print_visible(", %s to %s", details->first_time, details->last_time);
    }
    print_visible("\n");
}

static void print_lines(const struct qres_details *details) {
    if (details->header_line != 0) {
        print_visible("header row: line %" PRIu64 ", data from line %" PRIu64
                      "\n",
                      details->header_line, details->first_line);
    } else if (details->first_line != 0) {
        print_visible("header row: none, data from line %" PRIu64 "\n",
                      details->first_line);
    }
}

static void print_text(const char *name, const struct qres_file *file,
                       const struct qres_details *details) {
    const char *encoding = qres_file_encoding(file);
    uint64_t sampled = qres_file_sampled_groups(file);
    uint64_t count = details->column_count;
    uint64_t own =
        count - (count != 0 && (strcmp(details->origin, "csv") == 0 ||
                                strcmp(details->origin, "typed") == 0));
    int wide = 6;

    print_visible("%s: %s, %" PRIu64 " row%s, %" PRIu64 " column%s, %" PRIu64
                  " row group%s, %" PRIu64 " bytes\n",
                  name, details->words, details->row_count,
                  details->row_count == 1 ? "" : "s", own, own == 1 ? "" : "s",
                  details->group_count, details->group_count == 1 ? "" : "s",
                  details->size);
    if (details->prior != NULL) {
        print_visible("prior: %s (%s)\n", details->prior,
                      details->has_prior ? "embedded"
                                         : "external, referenced by digest");
    }
    if (encoding != NULL && strcmp(encoding, "UTF-8") != 0) {
        print_visible("character encoding: %s\n", encoding);
    }
    print_times(details);
    print_lines(details);
    info_preamble_print(file);
    if (sampled != details->group_count) {
        print_visible("encodings: from %" PRIu64 " of %" PRIu64
                      " row groups; `qres verify` checks all for damage\n",
                      sampled, details->group_count);
    }
    (void)putchar('\n');
    for (uint64_t i = 0; i < count; i++) {
        int width = shown_width(details->columns[i].name);

        wide = width > wide && width <= 24 ? width : wide;
    }
    if (count != 0) {
        print_visible("%-*s  %-7s  %-6s  %11s  %9s  %s\n", wide, "column",
                      "type", "stored", "bits/sample", "bytes", "encoding");
    }
    for (uint64_t i = 0; i < count; i++) {
        print_column(details, &details->columns[i], wide);
    }
}

/* ---- the files ---------------------------------------------------------- */

static enum exit_code info_one(const struct options *options,
                               struct work_item *item, struct json *json,
                               void *context) {
    const struct qres_options how = choice_of_reading(options);
    const struct qres_details *details = NULL;
    struct reading reading;
    enum exit_code code;

    (void)context;
    if (reading_open(&reading, item->path, &how) == QRES_OK) {
        (void)qres_file_details(reading.file, &details, NULL);
    }
    if (details != NULL && options->json) {
        print_json(json, reading.in.name, reading.file, details);
    } else if (details != NULL) {
        print_text(reading.in.name, reading.file, details);
    }
    /* What was readable stands on stdout before the reason it ended. */
    (void)fflush(stdout);
    if (details != NULL && details->time_count != 0 &&
        details->other_format[0] != '\0') {
        say_ambiguous(reading.in.name, details->columns[details->times[0]].name,
                      details->time_format, details->other_format);
    }
    if (details != NULL && (options->header != NULL || options->skip != 0) &&
        !options->quiet) {
        say("%s: with --header or --skip, sizes and encodings are those of a "
            "temporary copy",
            reading.in.name);
    }
    if (!options->quiet) {
        say_encoding(reading.file, reading.in.name);
    }
    code = reading_say(&reading, ADVICE_CAT);
    if (details != NULL) {
        item->rows = details->row_count;
        item->input_size = details->size;
    }
    if (!options->json && !item->is_last) {
        (void)putchar('\n');
    }
    reading_close(&reading);
    return code;
}

enum exit_code run_info(const struct options *options) {
    return work_list_run(options, COMMAND_INFO, NULL, info_one, NULL);
}
