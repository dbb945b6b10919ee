/*
 * watch_command.c: qres watch: which sensor lies, stands still or is dead.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <string.h>

#include "analysis_drawing.h"
#include "choices.h"
#include "interrupt.h"
#include "options.h"
#include "reading.h"
#include "say_counts.h"
#include "say_inputs.h"
#include "watch_report.h"

static bool ends_with(const char *path, const char *ending) {
    size_t size = strlen(path);

    return size > strlen(ending) &&
           strcmp(path + size - strlen(ending), ending) == 0;
}

static enum exit_code check(const struct options *options) {
    if (options->fill != NULL && options->operand_count != 1) {
        return say_usage("watch",
                         "--fill requires exactly one FILE, but %zu were given",
                         options->operand_count);
    }
    if (options->fill != NULL && !ends_with(options->fill, ".csv") &&
        !ends_with(options->fill, ".qres")) {
        return say_usage("watch",
                         "invalid --fill value '%s': expected a name ending in "
                         ".csv or .qres",
                         options->fill);
    }
    return EXIT_CODE_DONE;
}

static int fail(struct qres_error *error, int result, const char *path,
                const struct fault *fault) {
    if (fault->result != QRES_OK) {
        (void)snprintf(error->text, sizeof error->text, "%.200s: %s", path,
                       fault->reason);
    }
    return result;
}

static int fill_csv(const struct watch_tables *all, const char *path,
                    bool force, struct qres_error *error) {
    struct fault fault = {0};
    struct output out;
    int result = interrupt_open(&out, path, force, &fault);

    if (result == QRES_OK) {
        result = watch_fill_csv(all, &out, error);
    }
    result = output_finish(&out, result, &fault);
    return fail(error, result, path, &fault);
}

static int draw(const struct watch_tables *all, const char *path, bool force,
                struct qres_error *error) {
    struct fault fault = {0};
    struct output out;
    int result = interrupt_open(&out, path, force, &fault);

    if (result == QRES_OK) {
        result = watch_draw(all, &out, &fault);
    }
    result = output_finish(&out, result, &fault);
    return fail(error, result, path, &fault);
}

static int write_files(const struct watch_tables *all,
                       const struct options *options,
                       struct qres_error *error) {
    int result = QRES_OK;

    if (options->fill != NULL) {
        result =
            ends_with(options->fill, ".csv")
                ? fill_csv(all, options->fill, options->force, error)
                : watch_fill_qres(all, options->fill, options->force, error);
    }
    if (result == QRES_OK && options->svg != NULL) {
        result = draw(all, options->svg, options->force, error);
    }
    return result;
}

static void say_reading(const struct watch_tables *all) {
    char layout[WATCH_LAYOUT_SIZE];

    watch_layout_describe(all, layout);
    if (layout[0] != '\0' && all->count == 1) {
        say("%s: %s", all->tables[0].path, layout);
    } else if (layout[0] != '\0') {
        say("%s", layout);
    }
    for (size_t i = 0; i < all->count; i++) {
        say_encoding(all->tables[i].data.file, all->tables[i].path);
    }
}

enum exit_code run_watch(const struct options *options) {
    struct qres_options reading = choice_of_reading(options);
    struct watch_tables all;
    struct qres_error error = {0};
    enum exit_code code = check(options);
    int result;

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (refuse_copies(options) != QRES_OK) {
        return EXIT_CODE_DATA;
    }
    reading.notice = options->quiet ? NULL : say_any_notice;
    result = watch_tables_read(&all, options->operands, options->operand_count,
                               &reading, options->sensor, &error);
    if (result == QRES_OK) {
        result = watcher_judge(&all.watcher);
        if (result != QRES_OK) {
            (void)snprintf(error.text, sizeof error.text, "out of memory");
        }
    }
    if (result == QRES_OK) {
        result = write_files(&all, options, &error);
    }
    if (result == QRES_OK && options->json) {
        watch_print_json(&all);
    } else if (result == QRES_OK && !options->quiet) {
        watch_print(&all);
    }
    if (result == QRES_OK && !options->quiet) {
        say_reading(&all);
        say_differences(&all);
    }
    watch_tables_free(&all);
    if (result != QRES_OK) {
        say("%s", error.text);
        return fault_exit_code(result);
    }
    return EXIT_CODE_DONE;
}
