/*
 * rows_apart.c: prints rows of the archive for another process.
 *
 * Program: qresd.
 */
#include "rows_apart.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "archive_rows.h"

#define PIECE_SIZE 65536

static int print(void *context, const void *bytes, size_t size) {
    bool *is_begun = context;

    if (!*is_begun) {
        (void)putchar('y');
        *is_begun = true;
    }
    return fwrite(bytes, 1, size, stdout) == size ? QRES_OK : QRES_E_IO;
}

static int refuse(const char *code, const char *reason) {
    (void)printf("n%s %s", code, reason);
    return 1;
}

/* 1: something is missing, which nobody was told yet if `*is_begun` is not. */
static int print_days(struct archive_rows *rows,
                      const struct archive_list *list, const bool *is_begun) {
    char misfit[sizeof((struct qres_error *)0)->text] = "";
    size_t misfits = 0;

    for (size_t i = 0; i < list->count; i++) {
        struct qres_error error = {0};
        int result = archive_rows_take(rows, list->paths[i], &error);

        if (result == QRES_E_ARG) {
            size_t name = strlen(list->paths[i]);
            bool is_named = strncmp(error.text, list->paths[i], name) == 0 &&
                            strncmp(error.text + name, ": ", 2) == 0;

            /* Whoever asks by HTTP knows no files. */
            (void)snprintf(misfit, sizeof misfit, "%s",
                           error.text + (is_named ? name + 2 : 0));
            misfits++;
        } else if (result != QRES_OK) {
            return *is_begun ? 1 : refuse("damaged", error.text);
        }
    }
    if (misfits != 0 && misfits == list->count) {
        return refuse("time", misfit);
    }
    return rows->count == 0 && rows->form == QRES_CSV &&
           archive_rows_head(rows) != QRES_OK;
}

int rows_print(char **words) {
    static char piece[PIECE_SIZE];
    bool is_begun = false;
    struct archive_rows rows = {.take = print, .context = &is_begun};
    struct archive_list list = {0};
    struct fault fault = {0};
    int code;

    /* Whoever read the rows may be gone. */
    (void)signal(SIGPIPE, SIG_DFL);
    (void)setvbuf(stdout, piece, _IOFBF, sizeof piece);
    rows.wish.start = words[2][0] == '\0' ? NULL : words[2];
    rows.wish.stop = words[3][0] == '\0' ? NULL : words[3];
    rows.form = strcmp(words[4], "jsonl") == 0 ? QRES_JSONL : QRES_CSV;
    if (archive_rows_list(&list, words[0], words[1], rows.wish.start,
                          rows.wish.stop, &fault) != QRES_OK) {
        code = refuse(fault.result == QRES_E_FOUND ? "stream" : "damaged",
                      fault.reason);
    } else {
        code = print_days(&rows, &list, &is_begun);
    }
    if (code == 0 && !is_begun) {
        code = print(&is_begun, "", 0);
    }
    archive_list_free(&list);
    archive_rows_free(&rows);
    return fflush(stdout) == 0 ? code : 1;
}
