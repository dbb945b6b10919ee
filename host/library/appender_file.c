/*
 * appender_file.c: the rows of other files in a table that is written.
 *
 * Host room: file; door: qres-files.h. They come as the text of a table, as
 * those files spell them, and go to the columns of their names. Files with
 * like heads, as the days of a logger, share groups.
 */
#include <string.h>
#include <unistd.h>

#include "appender.h"

/* What is held back of a file at most. */
#define HELD_MOST ((size_t)1 << 22)

struct arrival {
    struct qres_appender *appender;
    struct fault *fault;
    struct qres_buffer text; /* the head, then what is not handed on yet */
    size_t head_size;        /* 0: its line is not whole */
    bool is_long;            /* some of it may be in the target already */
    uint64_t target_size;    /* before that; UINT64_MAX: there was none */
};

/* The line of names; a name may hold a line ending in quotes. */
static size_t find_head(const struct qres_buffer *text) {
    bool is_quoted = false;

    for (size_t i = 0; i < text->size; i++) {
        is_quoted = is_quoted != (text->data[i] == '"');
        if (text->data[i] == '\n' && !is_quoted) {
            return i + 1;
        }
    }
    return 0;
}

/* From here on rows may go into the target before the last one is known. */
static int begin_long(struct arrival *arrival) {
    struct qres_appender *appender = arrival->appender;
    struct input in;
    int result = appender_begin(appender, ROWS_BY_NAME, 1, arrival->fault);

    arrival->is_long = true;
    arrival->target_size = UINT64_MAX;
    if (result == QRES_OK && access(appender->target, F_OK) == 0) {
        result = input_open(&in, appender->target, arrival->fault);
        arrival->target_size = in.size;
        input_close(&in);
    }
    return result;
}

/* Hands on the rows that are whole, or with `all` everything. */
static int hand_on(struct arrival *arrival, bool all) {
    struct qres_appender *appender = arrival->appender;
    struct qres_buffer *text = &arrival->text;
    size_t head = arrival->head_size;
    size_t end = all ? text->size : rows_end(text->data, text->size);
    const struct qres_cell names = {text->data, head};
    size_t before = appender->text.size;
    int result = QRES_OK;

    if (end <= head) {
        return QRES_OK;
    }
    if (!all && !arrival->is_long) {
        result = begin_long(arrival);
    }
    if (result == QRES_OK) {
        result = appender_head(appender, names, 1, &before, arrival->fault);
    }
    if (result == QRES_OK) {
        result =
            qres_buffer_put(&appender->text, text->data + head, end - head);
    }
    result =
        result == QRES_OK
            ? appender_settle(appender,
                              rows_count(text->data + head, end - head),
                              arrival->fault)
            : fault_set(arrival->fault, result, "%s", qres_result_text(result));
    if (result != QRES_OK) {
        appender->text.size = before;
        return result;
    }
    memmove(text->data + head, text->data + end, text->size - end);
    text->size -= end - head;
    return result;
}

static int take(void *context, const void *bytes, size_t size) {
    struct arrival *arrival = context;
    struct c_locale locale;
    int result;

    if (qres_buffer_put(&arrival->text, bytes, size) != QRES_OK) {
        return fault_set(arrival->fault, QRES_E_MEMORY, "out of memory");
    }
    if (arrival->head_size == 0) {
        arrival->head_size = find_head(&arrival->text);
    }
    if (arrival->head_size == 0 || arrival->text.size < HELD_MOST) {
        return QRES_OK;
    }
    /* A sink is called in the application's locale. */
    c_locale_enter(&locale);
    result = hand_on(arrival, false);
    c_locale_leave(&locale);
    return result;
}

/* Nothing of a file goes in if not all of it does. */
static void take_back(const struct arrival *arrival) {
    struct qres_appender *appender = arrival->appender;

    appender->text.size = 0;
    appender->rows = 0;
    appender->fits = false;
    if (arrival->target_size == UINT64_MAX) {
        (void)unlink(appender->target);
    } else if (truncate(appender->target, (off_t)arrival->target_size) != 0) {
        (void)fault_system(arrival->fault, "cannot take rows back");
    }
}

int qres_appender_file(struct qres_appender *appender,
                       const struct qres_file *file,
                       const struct qres_selection *selection,
                       struct qres_error *error) {
    struct fault fault = {0};
    struct qres_error own = {0};
    struct arrival arrival = {.appender = appender, .fault = &fault};
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK) {
        result =
            qres_file_export(file, selection, QRES_CSV, take, &arrival, &own);
    }
    if (result == QRES_OK) {
        result = hand_on(&arrival, true);
    }
    if (result != QRES_OK && arrival.is_long) {
        take_back(&arrival);
    }
    qres_buffer_free(&arrival.text);
    if (fault.result == QRES_OK && own.code != QRES_OK) {
        /* The other file is the reason, and has its name in the sentence. */
        c_locale_leave(&appender->locale);
        if (error != NULL) {
            *error = own;
        }
        return own.code;
    }
    return appender_leave(appender, &fault, error);
}
