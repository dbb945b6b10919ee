/*
 * test_io_dir_list_errors.c: a read error is not the end of a directory.
 *
 * Tests: host/base/io.
 */
#define _FILE_OFFSET_BITS 64 /* as in host/, so that the symbol is the same */

#include <dirent.h>
#include <errno.h>

#include "directories.h"
#include "rows.h"

static unsigned read_count;

/* Replaces the C library's function: one entry, and then a disk error. */
struct dirent *readdir(DIR *stream) {
    static struct dirent entry = {.d_name = "first"};

    (void)stream;
    if (read_count++ == 0) {
        return &entry;
    }
    errno = EIO;
    return NULL;
}

static void fails_after_some_names(void **state) {
    struct dir_list files;

    (void)state;
    assert_false(dir_list_open(&files, "."));
    assert_int_equal(errno, EIO);
    assert_int_equal(read_count, 2);
    assert_null(dir_list_next(&files));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, fails_after_some_names);
    return rows_run("dir_list_errors", &rows);
}
