/*
 * joining.c: --join: what is said of the files that become one table.
 *
 * Program: qres. The work is done by joined.h.
 */
#include "joining.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "file_dataset.h"
#include "new_rows.h"
#include "say_counts.h"
#include "say_inputs.h"
#include "visible.h"

/* ---- the report --------------------------------------------------------- */

static void list_files(const struct joined *joined, struct json *json) {
    json_open(json, "inputs", '[');
    for (size_t i = 0; i < joined->count; i++) {
        const struct joined_part *part = &joined->parts[i];

        json_open(json, NULL, '{');
        json_text(json, "input", part->path);
        json_bool(json, "joined", part->is_joined);
        if (part->is_joined) {
            json_count(json, "rows", part->table.rows);
            json_count(json, "raw_bytes", part->size);
        } else {
            json_text(json, "error", qres_result_name(part->fault.result));
            json_text(json, "reason", part->fault.reason);
        }
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void report_none(const struct joined *joined,
                        const struct options *options) {
    struct json json = {0};

    if (options->json) {
        json_open(&json, NULL, '[');
        json_open(&json, NULL, '{');
        list_files(joined, &json);
        json_close(&json, '}');
        json_close(&json, ']');
    }
}

void joining_report(const struct joined *joined, const struct options *options,
                    struct json *json, const struct pack_counts *counts,
                    const struct output *out) {
    uint64_t raw;
    size_t files = joined_count(joined, &raw);
    double ratio = out->size != 0 ? (double)raw / (double)out->size : 0;

    if (options->json) {
        json_open(json, NULL, '{');
        json_text(json, "output", out->name);
        json_count(json, "columns", counts->columns);
        json_count(json, "rows", counts->rows);
        json_count(json, "raw_bytes", raw);
        json_count(json, "coded_bytes", out->size);
        json_real(json, "ratio", ratio, 3);
        json_count(json, "mended", counts->mended);
        json_bool(json, "in_time_order", joined->is_ascending);
        list_files(joined, json);
        json_close(json, '}');
    } else if (!options->quiet) {
        visible_print(stderr,
                      "%s: joined %zu of %zu file%s, %" PRIu64
                      " row%s, %u column%s, %" PRIu64 " -> %" PRIu64
                      " bytes (ratio %.2f)\n",
                      out->name, files, joined->count,
                      joined->count == 1 ? "" : "s", counts->rows,
                      counts->rows == 1 ? "" : "s", (unsigned)counts->columns,
                      counts->columns == 1 ? "" : "s", raw, out->size, ratio);
    }
}

/* ---- before they are read ----------------------------------------------- */

static enum exit_code check_options(const struct options *options) {
    if (!options->join) {
        return say_usage("compress", "--source requires --join");
    }
    if (options->recursive) {
        return say_usage("compress", "--join cannot be combined with -r; use "
                                     "`qres merge DIRECTORY -o OUT`");
    }
    if (options->output == NULL) {
        return say_usage("compress", "--join requires -o OUT");
    }
    if (options->type != 0 || options->channels != 0) {
        return say_usage("compress",
                         "--join accepts only text tables and cannot be "
                         "combined with --type or --channels");
    }
    return EXIT_CODE_DONE;
}

/* ---- what became of them ------------------------------------------------ */

static bool is_regular_file(const char *path) {
    struct platform_status status;

    return strcmp(path, "-") != 0 && platform_stat(path, &status) == 0 &&
           status.kind == PLATFORM_REGULAR;
}

/* NULL for a pipe, and for a file that the join will report itself. */
static struct qres_file *open_first(const char *path,
                                    const struct options *options) {
    const struct qres_options reading = {
        .prior = options->prior,
        .hints = merge_survey(path).is_stored ? NULL : &options->hints};
    struct fault fault = {0};
    struct qres_file *file =
        is_regular_file(path) ? files_open(path, &reading, &fault) : NULL;

    if (file != NULL && fault.result == QRES_OK &&
        files_know(file, &fault) == QRES_OK &&
        file->printer.source.kind == SOURCE_CSV) {
        return file;
    }
    qres_file_close(file);
    return NULL;
}

/* Writes rows->text if the file needs the formats of rows->target. */
static int convert_joined(struct new_rows *rows, struct input *in,
                          const char *path, const struct options *options,
                          struct fault *fault) {
    const struct qres_options reading = {
        .prior = options->prior,
        .time_format = options->time_format,
        .hints = merge_survey(path).is_stored ? NULL : &options->hints};

    if (rows->target == NULL || !is_regular_file(path) ||
        input_open_rows(in, path, &(struct fault){0}) != QRES_OK) {
        return QRES_OK;
    }
    return new_rows_read(rows, in, &reading, false, fault);
}

/* `first` is the first file that has rows; or NULL. */
static int add_joined(struct joined *joined, const struct qres_file *first,
                      const char *path, const struct options *options,
                      struct fault *fault) {
    const struct qres_options reading = {
        .notice = options->quiet ? NULL : say_any_notice,
        .prior = options->prior};
    struct new_rows rows = {.target = first, .may_lack_time = options->force};
    struct input text = {.fd = -1};
    struct input in = {.fd = -1};

    if (convert_joined(&rows, &in, path, options, fault) == QRES_OK &&
        rows.is_converted) {
        (void)output_reread(&rows.text, &text, fault);
    }
    if (fault->result != QRES_OK || rows.is_converted) {
        (void)joined_add_text(joined, path, &text, &rows.head, fault);
    } else if (input_survey_needs_reader(merge_survey(path))) {
        (void)merge_join_stored(joined, path, &reading, fault);
    } else {
        (void)joined_add(joined, path, NULL, fault);
    }
    new_rows_close(&rows);
    input_close(&in);
    return fault->result;
}

static enum exit_code look_at_all(struct joined *joined,
                                  const struct options *options) {
    enum exit_code worst = EXIT_CODE_DONE;
    struct qres_file *first = NULL;
    bool has_rows = false;

    for (size_t i = 0; i < options->operand_count; i++) {
        const char *path = options->operands[i];
        struct fault fault = {0};
        struct fault told;
        enum exit_code code;

        if (add_joined(joined, first, path, options, &fault) != QRES_OK) {
            if (fault.result == QRES_E_MEMORY) {
                qres_file_close(first);
                return fault_say(&fault, path); /* and nothing is written */
            }
            told = fault;
            told.reason[0] = '\0';
            told.result = QRES_OK;
            (void)fault_set(&told, fault.result, "skipped: %.180s",
                            fault.reason);
            code = fault_say(&told, path);
            worst = code > worst ? code : worst;
        } else if (!has_rows && joined->parts[i].table.rows != 0) {
            has_rows = true;
            first = i + 1 < options->operand_count ? open_first(path, options)
                                                   : NULL;
        }
    }
    qres_file_close(first);
    return worst;
}

static void tell_conversions(const struct joined *joined) {
    const struct joined_part *first = NULL;
    size_t count = 0;

    for (size_t i = 0; i < joined->count; i++) {
        const struct joined_part *part = &joined->parts[i];

        if (part->is_joined && part->converted_from[0] != '\0') {
            first = first != NULL ? first : part;
            count++;
        }
    }
    if (first != NULL && !joined->encoding.is_given) {
        say("%s: converted from %s to UTF-8 (%zu file%s converted); if the "
            "text has another encoding, specify --encoding",
            first->path, first->converted_from, count, count == 1 ? "" : "s");
    }
}

static enum exit_code settle(struct joined *joined,
                             const struct options *options) {
    struct fault fault = {0};
    int result = joined_settle(joined, options->source, &fault);

    if (result == QRES_E_ARG) {
        return say_usage("compress", "--source: %s", fault.reason);
    }
    if (result != QRES_OK) {
        return fault_say(&fault, options->output);
    }
    if (refuse_copies(options) != QRES_OK) {
        return EXIT_CODE_DATA;
    }
    if (joined->early != NULL && !options->quiet) {
        say("warning: %s starts at an earlier time than the preceding input "
            "%s; rows are kept in the order given, so reorder the inputs if "
            "you need time order",
            joined->early->path, joined->behind->path);
    }
    if (!options->quiet) {
        tell_conversions(joined);
        say_split_columns(&joined->table);
    }
    return EXIT_CODE_DONE;
}

static int make(struct joined **joined, const struct options *options,
                struct fault *fault) {
    struct table_head head = {0};
    int result =
        table_head_choose(&head, options->header, options->skip, fault);

    if (result != QRES_OK) {
        return result;
    }
    *joined = joined_make(options->operand_count, &head.choice);
    return *joined != NULL ? text_encoding_choose(&(*joined)->encoding,
                                                  options->encoding, fault)
                           : fault_memory(fault);
}

enum exit_code joining_open(struct joined **joined,
                            const struct options *options) {
    struct joined *made = NULL;
    struct fault fault = {0};
    enum exit_code worst = check_options(options);
    enum exit_code code = EXIT_CODE_DONE;
    uint64_t bytes;

    *joined = NULL;
    if (worst != EXIT_CODE_DONE) {
        return worst;
    }
    if (make(&made, options, &fault) != QRES_OK) {
        joined_close(made);
        return fault_say(&fault, options->output);
    }
    worst = look_at_all(made, options);
    if (worst != EXIT_CODE_INTERNAL && joined_count(made, &bytes) == 0) {
        say("%s: not written, because all input files were skipped",
            options->output);
        report_none(made, options);
    } else if (worst != EXIT_CODE_INTERNAL) {
        code = settle(made, options);
        *joined = code == EXIT_CODE_DONE ? made : NULL;
    }
    if (*joined == NULL) {
        joined_close(made);
    }
    return code > worst ? code : worst;
}

int joining_follow(struct joined **joined, const struct options *options,
                   struct append_job *job, const struct qres_head_choice *head,
                   struct input *input, struct fault *fault) {
    const struct qres_options reading = {0};
    const char *path = options->operands[1];
    struct fault problem = {0};
    int result = make(joined, options, fault);

    if (result == QRES_OK) {
        (*joined)->substitute = *input;
        (*joined)->followed = job->stored.converter.encoding;
        result = joined_follow(*joined, &job->tail.source, &job->head.last,
                               &job->head.choice, fault);
    }
    if (result == QRES_OK && options->add_columns) {
        result = merge_join_without_keys(
            *joined, options->operands[0], path,
            &(struct qres_options){.prior = options->prior,
                                   .hints = &options->hints},
            fault);
    }
    if (result == QRES_OK && head != NULL) {
        result = joined_add_text(*joined, path, input, head, fault);
    } else if (result == QRES_OK) {
        result = input_survey_path(path).imported != NULL
                     ? merge_join_stored(*joined, path, &reading, fault)
                     : joined_add(*joined, path, NULL, fault);
    }
    result = result > 0 ? QRES_OK : result;
    if (result == QRES_OK &&
        joined_settle(*joined, options->source, &problem) != QRES_OK) {
        result = fault_set(fault, problem.result, "%s%s",
                           problem.result == QRES_E_ARG ? "--source: " : "",
                           problem.reason);
    }
    /* Without its delimiter, a text must have rows below the skipped lines. */
    if (result == QRES_OK && (*joined)->parts[0].table.rows == 0 &&
        job->head.choice.skip != 0) {
        uint8_t separator = (*joined)->table.layouts.items[0].dialect.separator;

        job->head.choice.separator = separator != 0 ? separator : ',';
    }
    if (result == QRES_OK) {
        result = joined_input(*joined, input);
        input->name = path;
    }
    return result;
}
