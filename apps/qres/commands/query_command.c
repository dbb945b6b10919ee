/*
 * query_command.c: qres query: what a recorder kept of a stream.
 *
 * Program: qres. The files of the days in question are read one behind the
 * other, also while the recorder goes on.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "archive_paths.h"
#include "archive_rows.h"
#include "choices.h"
#include "interrupt.h"
#include "moment.h"
#include "options.h"
#include "state_folder.h"
#include "wall_clock.h"

#define DAY_S      86400
#define TIME_SIZE  32
#define TIME_CLOCK 19 /* letters without the zone */

/* What the user asked for, and where it is printed. */
struct query {
    struct archive_rows rows;
    char since[TIME_SIZE];
    struct output to;
    struct fault fault; /* of the output */
};

/* "5m" or "90 s": seconds; 0 if it is none. */
static int64_t read_span(const char *text) {
    static const char units[] = "smhd";
    static const int seconds[] = {1, 60, 3600, DAY_S};
    char *end;
    long long count;
    const char *unit;

    errno = 0;
    count = strtoll(text, &end, 10);
    end += *end == ' ';
    unit = *end == '\0' || end[1] != '\0' ? NULL : strchr(units, *end);
    return errno != 0 || unit == NULL || count < 1 || count > 100000000
               ? 0
               : count * seconds[unit - units];
}

static void print_time(time_t when, char out[TIME_SIZE]) {
    (void)wall_clock_format(when, WALL_CLOCK_SECOND, out, TIME_SIZE);
}

/* ---- printing ----------------------------------------------------------- */

static int print_some(void *context, const void *bytes, size_t size) {
    struct query *query = context;

    return output_write(&query->to, bytes, size, &query->fault);
}

/* An array has one head: days become one table first. */
static int print_joined(struct query *query, const struct archive_list *list,
                        struct qres_error *error) {
    const struct qres_selection wish = query->rows.wish;
    char path[] = "/tmp/qres-query-XXXXXX";
    const struct qres_plan plan = {.mode = QRES_REPLACE};
    struct qres_appender *joined = NULL;
    int fd = mkstemp(path);
    size_t misfits = 0;
    int result;

    if (fd < 0) {
        (void)snprintf(error->text, sizeof error->text, "%s: %s", path,
                       strerror(errno));
        return QRES_E_IO;
    }
    (void)close(fd);
    result = qres_appender_open(&joined, path, &plan, NULL, error);
    for (size_t i = 0; i < list->count && result == QRES_OK; i++) {
        struct qres_file *file = NULL;

        result = archive_rows_open(&query->rows, &file, list->paths[i], error);
        if (file != NULL) {
            result = qres_appender_file(joined, file, &wish, error);
        }
        qres_file_close(file);
        if (result == QRES_E_ARG && ++misfits < list->count) {
            result = QRES_OK;
        }
    }
    if (result == QRES_OK) {
        result = qres_appender_finish(joined, error);
    }
    qres_appender_close(joined);
    if (result == QRES_OK) {
        memset(&query->rows.wish, 0,
               sizeof query->rows.wish); /* it was chosen */
        result = archive_rows_take(&query->rows, path, error);
    }
    (void)unlink(path);
    return result;
}

/*
 * A damaged day is said, and does not keep the others back. Columns may be
 * those of some days only: it is an error if no day has them.
 */
static int print_days(struct query *query, const struct archive_list *list,
                      const char *stream) {
    struct qres_error error = {0};
    bool is_joined = query->rows.form == QRES_NPY && list->count > 1;
    size_t count = is_joined ? 1 : list->count;
    size_t misfits = 0;
    int result = QRES_OK;

    for (size_t i = 0; i < count && query->fault.result == QRES_OK; i++) {
        int of_file =
            is_joined ? print_joined(query, list, &error)
                      : archive_rows_take(&query->rows, list->paths[i], &error);

        if (of_file == QRES_E_ARG) {
            misfits++;
        } else if (of_file != QRES_OK && query->fault.result == QRES_OK) {
            say("%s", error.text);
            result = result == QRES_OK ? of_file : result;
        }
    }
    if (misfits != 0 && misfits == count) {
        say("%s: %s (QRES_E_ARG)", stream, query->rows.misfit);
        result = QRES_E_ARG;
    }
    return result;
}

/* ---- the latest row ------------------------------------------------------ */

/* The time of the last row up to tomorrow, where a clock was set wrong once. */
static bool find_latest(const char *state, const char *stream,
                        struct qres_buffer *time_text) {
    struct archive_list list;
    struct fault fault = {0};
    char tomorrow[TIME_SIZE];
    bool is_found = false;

    print_time((time_t)wall_clock_s() + DAY_S, tomorrow);
    if (archive_list(&list, state, stream, "0000-00-00", tomorrow, &fault) !=
        QRES_OK) {
        return false;
    }
    for (size_t i = list.count; i > 0 && !is_found; i--) {
        is_found = archive_last_time(list.paths[i - 1], time_text) &&
                   time_text->size != 0;
    }
    archive_list_free(&list);
    return is_found;
}

/*
 * Times that say their zone, or seconds since 1970, are counted back from now.
 * Others are those of a clock that only the stream knows: from its last row.
 */
static void set_since(struct query *query, const char *state,
                      const char *stream, int64_t span) {
    struct qres_buffer latest = {0};
    char formats[1][QRES_MOMENT_FORMAT_SIZE];
    struct qres_moment moment = {.has_zone = true};

    if (find_latest(state, stream, &latest)) {
        struct qres_cell cell = {latest.data, latest.size};

        if (qres_moment_guess(cell, formats, 1) != 0 &&
            (qres_moment_parts(formats[0]) & QRES_MOMENT_EPOCH) == 0) {
            (void)qres_moment_read(formats[0], cell, &moment);
        }
    }
    if (moment.has_zone) {
        print_time((time_t)wall_clock_s() - (time_t)span, query->since);
    } else {
        print_time((time_t)(moment.clock_ns / 1000000000 - span), query->since);
        query->since[TIME_CLOCK] = '\0';
    }
    query->rows.wish.start = query->since;
    qres_buffer_free(&latest);
}

static void say_none(const char *state, const char *stream) {
    struct qres_buffer latest = {0};

    if (find_latest(state, stream, &latest)) {
        say("%s: no rows of that time; the last one is of %.*s", stream,
            (int)latest.size, (const char *)latest.data);
    } else {
        say("%s: no rows of that time", stream);
    }
    qres_buffer_free(&latest);
}

/* ---- the command -------------------------------------------------------- */

static int is_stream(const struct dirent *entry) {
    return archive_is_name(entry->d_name);
}

static enum exit_code list_streams(const char *state) {
    char *folder = archive_path(state, NULL, NULL);
    struct dirent **streams = NULL;
    int count =
        folder == NULL ? 0 : scandir(folder, &streams, is_stream, alphasort);

    if (count <= 0) {
        say("nothing was recorded in %s", state);
    }
    for (int i = 0; i < count; i++) {
        (void)puts(streams[i]->d_name);
        free(streams[i]);
    }
    free(streams);
    free(folder);
    return count > 0 ? EXIT_CODE_DONE : EXIT_CODE_NO;
}

static enum exit_code take_wish(struct query *query,
                                const struct options *options) {

    if (options->csv + options->npy + options->jsonl > 1) {
        return say_usage("query", "one of --csv, --npy and --jsonl");
    }
    if (options->output != NULL && options->operand_count == 0) {
        return say_usage("query", "-o takes the rows of a STREAM");
    }
    query->rows.form = choice_of_form(options);
    query->rows.wish.start = options->from;
    query->rows.wish.stop = options->to;
    query->rows.wish.columns = options->columns;
    if (options->last != NULL) {
        if (read_span(options->last) == 0 || options->from != NULL) {
            return say_usage("query",
                             "--last is a number and s, m, h or d, as in 5m, "
                             "and stands without --from");
        }
    }
    return EXIT_CODE_DONE;
}

static int open_output(struct query *query, const struct options *options) {
    const char *name = options->output != NULL ? options->output : "-";
    int result =
        interrupt_open(&query->to, name, options->force, &query->fault);

    return result == QRES_OK && query->to.is_terminal &&
                   query->rows.form == QRES_NPY
               ? fault_set(&query->fault, QRES_E_ARG,
                           "will not write binary data to a terminal")
               : result;
}

/* All days to the output; a file that is not whole gets no name. */
static enum exit_code print(struct query *query, const struct options *options,
                            const struct archive_list *list,
                            const char *state) {
    const char *stream = options->operands[0];
    int result = open_output(query, options);

    if (result == QRES_OK) {
        result = print_days(query, list, stream);
    }
    if (result == QRES_OK && query->rows.count == 0) {
        (void)archive_rows_head(&query->rows);
        if (!options->quiet) {
            say_none(state, stream);
        }
    }
    if (query->fault.result == QRES_OK &&
        (result == QRES_OK || options->output == NULL)) {
        (void)output_commit(&query->to, &query->fault);
    }
    output_close(&query->to);
    return query->fault.result != QRES_OK
               ? fault_say(&query->fault, query->to.name)
               : fault_exit_code(result);
}

enum exit_code run_query(const struct options *options) {
    struct query query = {.rows = {.take = print_some, .context = &query},
                          .to = {.fd = -1}};
    struct archive_list list = {0};
    struct fault fault = {0};
    char *state = state_folder(options->state);
    enum exit_code code = take_wish(&query, options);
    const char *stream = options->operands[0];
    int result;

    if (code != EXIT_CODE_DONE || state == NULL) {
        free(state);
        return state == NULL ? EXIT_CODE_INTERNAL : code;
    }
    if (options->operand_count == 0) {
        code = list_streams(state);
        free(state);
        return code;
    }
    if (options->last != NULL && archive_is_name(stream)) {
        set_since(&query, state, stream, read_span(options->last));
    }
    result =
        archive_is_name(stream)
            ? archive_rows_list(&list, state, stream, query.rows.wish.start,
                                query.rows.wish.stop, &fault)
            : QRES_E_FOUND;
    if (result == QRES_E_FOUND) {
        memset(&fault, 0, sizeof fault);
        (void)fault_set(&fault, result,
                        "no stream of that name: see `qres query`");
    }
    code = result == QRES_OK ? print(&query, options, &list, state)
                             : fault_say(&fault, stream);
    free(state);
    archive_list_free(&list);
    archive_rows_free(&query.rows);
    return code;
}
