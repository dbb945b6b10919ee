/*
 * test_io_dir_list.c: the order, completeness and errors of a listing.
 *
 * Tests: host/base/io.
 */
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base_platform.h"
#include "directories.h"
#include "rows.h"

/* More than one read of the directory returns. */
enum { FILE_COUNT = 3000, PATH_SIZE = 96 };

static void create_file(const char *top, const char *name) {
    char path[PATH_SIZE];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/%s", top, name);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(name, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* Fails if the listing misses a file. */
static void remove_all(const char *top) {
    struct dir_list files;
    const char *name;

    assert_true(dir_list_open(&files, top));
    while ((name = dir_list_next(&files)) != NULL) {
        dir_list_remove(&files, name);
    }
    dir_list_close(&files);
    assert_int_equal(rmdir(top), 0);
}

static void lists_in_byte_order(void **state) {
    static const char *const names[] = {"..a",    ".join", "B.join",  "a.joins",
                                        "b.join", "n",     "\xc3\xa4"};
    const size_t count = sizeof names / sizeof *names;
    char top[] = "dir-list-XXXXXX";
    struct dir_list files;
    struct platform_status status;

    (void)state;
    assert_non_null(mkdtemp(top));
    for (size_t i = 0; i < count; i++) {
        create_file(top, names[i * 3 % count]);
    }
    assert_true(dir_list_open(&files, top));
    for (size_t i = 0; i < count; i++) {
        assert_string_equal(dir_list_next(&files), names[i]);
        assert_true(dir_list_stat(&files, names[i], &status));
        assert_int_equal(status.size, strlen(names[i]));
    }
    assert_null(dir_list_next(&files));
    assert_false(dir_list_stat(&files, "absent", &status));
    dir_list_close(&files);

    assert_true(dir_list_open(&files, top));
    assert_string_equal(dir_list_next_ending(&files, ".join"), ".join");
    assert_string_equal(dir_list_next_ending(&files, ".join"), "B.join");
    assert_string_equal(dir_list_next_ending(&files, ".join"), "b.join");
    assert_null(dir_list_next_ending(&files, ".join"));
    dir_list_close(&files);
    remove_all(top);
}

static void ignores_changes_during_the_loop(void **state) {
    char top[] = "dir-list-XXXXXX";
    struct dir_list files;
    char name[16];

    (void)state;
    assert_non_null(mkdtemp(top));
    for (unsigned i = 0; i < FILE_COUNT; i++) {
        (void)snprintf(name, sizeof name, "%05u", i);
        create_file(top, name);
    }
    assert_true(dir_list_open(&files, top));
    for (unsigned i = 0; i < FILE_COUNT; i++) {
        (void)snprintf(name, sizeof name, "%05u", i);
        assert_string_equal(dir_list_next(&files), name);
        dir_list_remove(&files, name);
        (void)snprintf(name, sizeof name, "%05u.new", i);
        create_file(top, name);
    }
    assert_null(dir_list_next(&files));
    dir_list_close(&files);
    remove_all(top);
}

static const struct failure {
    const char *name;
    const char *path;
    int error;
} failures[] = {{"a missing directory", "no such directory", ENOENT},
                {"a file", "/dev/null", ENOTDIR},
                {"a path that could not be allocated", NULL, ENOMEM}};

static void is_empty_after_a_failure(void **state) {
    const struct failure *row = *state;
    struct dir_list files;

    assert_false(dir_list_open(&files, row->path));
    assert_int_equal(errno, row->error);
    assert_null(dir_list_next(&files));
    dir_list_close(&files);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, lists_in_byte_order);
    ROWS_TEST(&rows, ignores_changes_during_the_loop);
    ROWS_TABLE(&rows, is_empty_after_a_failure, failures);
    return rows_run("directory", &rows);
}
