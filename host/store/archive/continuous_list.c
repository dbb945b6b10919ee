/*
 * continuous_list.c: the files of the continuous queries.
 *
 * Module: store/archive. Spec: spec/continuous.md 2.
 */
#include "store_archive_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "continuous_list.h"
#include "state_file.h"

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

#define QUERIES_TITLE "qres continuous queries 1"
#define RUNS_TITLE    "qres continuous runs 1"

/* Reads a number, and the byte that must follow it. */
static bool take_listed_time(char **line, char separator, int64_t *time_ns) {
    const char *start = *line;

    errno = 0;
    *time_ns = strtoll(start, line, 10);
    return errno == 0 && *line != start && *(*line)++ == separator;
}

static int read_query_line(struct continuous_list *list, char *line) {
    struct continuous_query query = {0};

    if (!take_listed_time(&line, ' ', &query.created_ns)) {
        return QRES_E_DATA;
    }
    query.text = line;
    query.done_ns = query.created_ns;
    return ARRAY_PUSH(&list->queries, query);
}

static int read_run_line(struct continuous_list *list, char *line) {
    struct continuous_query run;

    if (!take_listed_time(&line, ' ', &run.created_ns) ||
        !take_listed_time(&line, ' ', &run.done_ns) ||
        !take_listed_time(&line, '\0', &run.ahead_ns)) {
        return QRES_E_DATA;
    }
    for (size_t i = 0; i < list->queries.count; i++) {
        if (list->queries.items[i].created_ns == run.created_ns) {
            run.text = list->queries.items[i].text;
            list->queries.items[i] = run;
        }
    }
    return QRES_OK;
}

int continuous_list_parse(struct continuous_list *list,
                          const struct qres_buffer *text, bool is_runs) {
    const char *title = is_runs ? RUNS_TITLE : QUERIES_TITLE;
    struct qres_cell body = qres_buffer_view(text);
    size_t at = 0;

    if (text->data == NULL) {
        return QRES_OK;
    }
    if (!checked_file_unseal(&body) ||
        strcmp(state_file_line(text, &at), title) != 0) {
        return QRES_E_DATA;
    }
    while (at < body.size) {
        RETURN_IF_ERROR((is_runs ? read_run_line : read_query_line)(
            list, state_file_line(text, &at)));
    }
    return QRES_OK;
}

int continuous_list_read(struct continuous_list *list, const char *state,
                         struct fault *fault) {
    const char *path = STATE_PATH(CONTINUOUS_QUERIES_PATH, state);
    int result;

    *list = (struct continuous_list){0};
    RETURN_IF_ERROR(state_file_read(path, &list->text, fault));
    result = continuous_list_parse(list, &list->text, false);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result,
                           "%.100s is damaged; restore it, or move it away and "
                           "create its queries again",
                           path);
}

int continuous_list_read_runs(struct continuous_list *list, const char *state,
                              struct fault *fault) {
    const char *path = STATE_PATH(CONTINUOUS_RUNS_PATH, state);
    struct qres_buffer text = {0};
    int result;

    RETURN_IF_ERROR(state_file_read(path, &text, fault));
    result = continuous_list_parse(list, &text, true);
    qres_buffer_free(&text);
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "%.150s is damaged", path);
}

static int print_continuous_file(const struct continuous_list *list,
                                 bool is_runs, struct qres_buffer *text) {
    RETURN_IF_ERROR(
        state_file_print(text, "%s\n", is_runs ? RUNS_TITLE : QUERIES_TITLE));
    for (size_t i = 0; i < list->queries.count; i++) {
        const struct continuous_query *query = &list->queries.items[i];

        RETURN_IF_ERROR(
            state_file_print(text, "%" PRId64 " ", query->created_ns));
        RETURN_IF_ERROR(
            is_runs ? state_file_print(text, "%" PRId64 " %" PRId64 "\n",
                                       query->done_ns, query->ahead_ns)
                    : state_file_print(text, "%s\n", query->text));
    }
    return checked_file_seal(text);
}

static int write_continuous_file(const struct continuous_list *list,
                                 bool is_runs, const char *path,
                                 struct fault *fault) {
    struct qres_buffer text = {0};
    int result = print_continuous_file(list, is_runs, &text) == QRES_OK
                     ? state_file_write(path, 0, qres_buffer_view(&text), fault)
                     : fault_memory(fault);

    qres_buffer_free(&text);
    return result;
}

int continuous_list_write(const struct continuous_list *list, const char *state,
                          struct fault *fault) {
    return write_continuous_file(
        list, false, STATE_PATH(CONTINUOUS_QUERIES_PATH, state), fault);
}

int continuous_list_write_runs(const struct continuous_list *list,
                               const char *state, struct fault *fault) {
    return write_continuous_file(
        list, true, STATE_PATH(CONTINUOUS_RUNS_PATH, state), fault);
}

void continuous_list_free(struct continuous_list *list) {
    ARRAY_FREE(&list->queries);
    qres_buffer_free(&list->text);
}

/* File times can be coarse; the checksum misses a change that is undone. */
uint64_t continuous_list_version(const char *state) {
    int file =
        open(STATE_PATH(CONTINUOUS_QUERIES_PATH, state), O_RDONLY | O_CLOEXEC);
    uint64_t digits = 0;
    struct stat facts;

    if (file < 0) {
        return errno != ENOENT && errno != ENOTDIR;
    }
    if (lseek(file, -(off_t)sizeof digits - 1, SEEK_END) < 0 ||
        read(file, &digits, sizeof digits) < 0 || fstat(file, &facts) != 0) {
        digits = 0;
    } else {
        digits ^=
            (uint64_t)facts.st_mtime << 32 | (uint64_t)facts.st_mtim.tv_nsec;
    }
    (void)close(file);
    return digits != 0 ? digits : 1;
}
