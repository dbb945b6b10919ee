/*
 * cat_command.c: qres cat: rows and columns of files as text or an array.
 *
 * Program: qres.
 */
#include <string.h>
#include <strings.h>

#include "choices.h"
#include "file_dataset.h"
#include "interrupt.h"
#include "options.h"
#include "output_guard.h"
#include "output_name.h"
#include "reading.h"
#include "say_counts.h"
#include "thread_option.h"
#include "visible.h"

static void say_times(const struct qres_counts *counts, const char *path) {
    const char *name = counts->time_name;

    if (counts->rows == 0 && name[0] == '\0') {
        say("%s: no rows in the requested time range; check --from and --to",
            path);
    } else if (counts->rows == 0) {
        say("%s: no rows in the requested time range (timestamp column "
            "\"%s\"); check --from and --to",
            path, name);
    }
}

struct cat {
    const struct options *options;
    struct reading from;          /* its fault is also that of the output */
    struct qres_dataset *dataset; /* instead of from.file; or NULL */
    struct output to;
    struct visible_rows visible;
    bool is_dataset;
    bool has_output;
    bool has_tabs; /* a .tsv output keeps this delimiter of its input */
};

/* These extensions select no format, but the original text may have it. */
static int check_text_name(struct cat *cat, const char *text, size_t size) {
    const char *name = cat->to.name;
    size_t at = 0;

    /* Skips white space and a byte order mark. */
    while (at + 1 < size &&
           ((uint8_t)text[at] <= ' ' || (uint8_t)text[at] >= 0x80)) {
        at++;
    }
    if (path_has_extension(name, ".json") &&
        !is_byte_in((uint8_t)text[at], "{[")) {
        return output_guard_name(cat->options, name, ".jsonl",
                                 &cat->from.fault);
    }
    /* A title, or a single column with decimal commas, has no tab. */
    return path_has_extension(name, ".tsv") && !cat->has_tabs &&
                   memchr(text, '\t', size) == NULL &&
                   (memchr(text, ',', size) != NULL ||
                    memchr(text, ';', size) != NULL)
               ? output_guard_name(cat->options, name, ".csv", &cat->from.fault)
               : QRES_OK;
}

static int write_text(void *context, const void *bytes, size_t size) {
    struct cat *cat = context;

    if (size != 0 && !cat->has_output) {
        cat->has_output = true;
        RETURN_IF_ERROR(check_text_name(cat, bytes, size));
    }
    return visible_rows_write(&cat->visible, &cat->to, bytes, size,
                              &cat->from.fault);
}

static int open_dataset(struct cat *cat, const struct options *options) {
    struct qres_input *inputs = calloc(options->operand_count, sizeof *inputs);
    const struct qres_dataset_plan plan = {
        .inputs = inputs,
        .input_count = options->operand_count,
        .filename = options->filename ? "filename" : NULL,
        .partitioning = options->partitions};
    struct qres_options how = reading_report(
        &cat->from, plan.input_count == 1 ? options->operands[0] : "dataset",
        choice_of_reading(options));
    int result = inputs != NULL ? QRES_OK : fault_memory(&cat->from.fault);

    for (size_t i = 0; result == QRES_OK && i < options->operand_count; i++) {
        inputs[i].path = options->operands[i];
        if (strcmp(inputs[i].path, "-") == 0) {
            result =
                fault_set(&cat->from.fault, QRES_E_ARG,
                          "standard input cannot be combined with other files, "
                          "--filename or --partitions; save it to a file");
        }
    }
    how.prior = options->prior;
    how.threads = workers_for_operands(options) - 1;
    how.notice = options->quiet ? reading_say_warning : say_any_notice;
    if (result == QRES_OK) {
        result = qres_dataset_open_plan(&cat->dataset, &plan, &how, NULL);
    }
    free(inputs);
    return result;
}

static int open_input(struct cat *cat, const struct options *options) {
    const char *path = options->operands[0];
    struct qres_options how = choice_of_reading(options);

    if (options->operand_count > 1 || options->filename ||
        options->partitions == QRES_PARTITIONS_ALL ||
        dataset_is_segment(path) ||
        (strcmp(path, "-") != 0 && !dataset_is_single(path))) {
        cat->is_dataset = true;
        return open_dataset(cat, options);
    }
    how.prior = options->prior;
    how.threads = workers_for_operands(options) - 1;
    if (options->from == NULL && options->to == NULL &&
        !format_is_binary(choice_of_form(options)) &&
        options->hints.column_types == NULL) {
        how.time = how.time_format = NULL;
    }
    return reading_open(&cat->from, path, &how);
}

/* The output replaces no input, and is as private as the most private one. */
static int protect_inputs(struct cat *cat, const char *output) {
    const struct qres_dataset_info *info = qres_dataset_describe(cat->dataset);
    struct platform_status input;

    for (uint64_t i = 0; i < info->file_count; i++) {
        if (platform_stat(info->paths[i], &input) != 0) {
            continue;
        }
        /* A file that the shell has just created for the output is empty. */
        if (input.size != 0 &&
            output_guard_input(output, info->paths[i], &cat->from.fault) !=
                QRES_OK) {
            cat->from.fault.is_output = true;
            return QRES_E_ARG;
        }
        permissions_limit(&cat->to.permissions, &input);
    }
    return QRES_OK;
}

static int open_output(struct cat *cat, const struct options *options) {
    const char *name = options->output != NULL ? options->output : "-";
    int result =
        interrupt_open(&cat->to, name, options->force, &cat->from.fault);

    cat->has_tabs =
        path_has_extension(name, ".tsv") && cat->from.file != NULL &&
        cat->from.in.can_seek &&
        choice_of_form_or(options, QRES_ORIGINAL) == QRES_ORIGINAL &&
        output_guard_is_tsv(cat->from.file);
    output_like(&cat->to, &cat->from.in, false);
    if (result == QRES_OK && cat->dataset != NULL) {
        result = protect_inputs(cat, name);
    }
    return result == QRES_OK && cat->to.is_terminal &&
                   format_is_binary(choice_of_form(options))
               ? fault_set(&cat->from.fault, QRES_E_ARG,
                           "refusing to write binary data to a terminal; use "
                           "-o FILE or redirect the output")
               : result;
}

static int print(struct cat *cat, const struct options *options,
                 struct qres_counts *counts) {
    const struct qres_selection wish = {.columns = options->columns,
                                        .rows = options->rows,
                                        .start = options->from,
                                        .stop = options->to,
                                        .counts = counts};
    struct fault ignored = {0};
    int result =
        cat->dataset != NULL
            ? dataset_export(cat->dataset, &wish,
                             format_of_form(choice_of_form(options)),
                             write_text, cat)
            : qres_file_export(cat->from.file, &wish,
                               choice_of_form_or(options, QRES_SOURCE_TEXT),
                               write_text, cat, NULL);

    if (result == QRES_OK) {
        result = write_text(cat, NULL, 0);
    }
    if (result == QRES_OK) {
        return output_commit(&cat->to, &cat->from.fault);
    }
    /* What was readable is printed also when the rest is not. */
    if (fault_exit_code(result) == EXIT_CODE_DATA && options->output == NULL) {
        (void)output_commit(&cat->to, &ignored);
    }
    return result;
}

static enum exit_code say_result(const struct cat *cat,
                                 const struct options *options,
                                 const struct qres_counts *counts) {
    const char *name = cat->from.in.name;

    if (cat->from.fault.result != QRES_OK) {
        return cat->from.fault.is_output
                   ? fault_say(&cat->from.fault, cat->to.name)
                   : reading_say(&cat->from, ADVICE_CAT);
    }
    if (!options->quiet) {
        say_left_out(counts, name);
    }
    if (!options->quiet && !cat->is_dataset &&
        options->hints.column_types != NULL &&
        choice_of_form(options) == QRES_CSV) {
        say("%s: cells are printed as in the original; --column-types affects "
            "only --jsonl and --npy",
            name);
    }
    if (!options->quiet && (options->from != NULL || options->to != NULL)) {
        say_times(counts, name);
    } else if (!options->quiet && options->rows != NULL && counts->rows == 0) {
        say("%s: no rows in the range %s; `qres info` shows the row count",
            name, options->rows);
    }
    return EXIT_CODE_DONE;
}

static bool asks_for_raw(const struct options *options) {
    const char *dot =
        options->output != NULL ? strrchr(options->output, '.') : NULL;

    return dot != NULL && strcasecmp(dot, ".raw") == 0 &&
           choice_of_form_or(options, QRES_ORIGINAL) == QRES_ORIGINAL;
}

enum exit_code run_cat(const struct options *options) {
    struct cat cat = {.options = options, .to = {.fd = -1}};
    struct qres_counts counts = {0};
    enum exit_code code;

    if (options->csv + options->npy + options->jsonl > 1) {
        return say_usage("cat",
                         "--csv, --npy and --jsonl are mutually exclusive");
    }
    if (asks_for_raw(options)) {
        return say_usage("cat", "cannot write raw samples; use `qres "
                                "decompress`, or --csv, --jsonl or --npy");
    }
    if (open_input(&cat, options) == QRES_OK &&
        open_output(&cat, options) == QRES_OK) {
        (void)print(&cat, options, &counts);
    }
    code = say_result(&cat, options, &counts);
    output_close(&cat.to);
    qres_dataset_close(cat.dataset);
    reading_close(&cat.from);
    return code;
}
