/*
 * test_platform.c: behaviour that must be the same on every system.
 *
 * Tests: host/base/platform. Also runs under Wine.
 */
#include <errno.h>
#include <math.h>

#include "directories.h"
#include "fault.h"
#include "qres/hash.h"
#include "rows.h"
#include "state_file.h"
#include "wall_clock.h"

#define THREAD_COUNT    4
#define IN_TOP(name)    STATE_PATH("%s/%s", top, name)
#define assert_ok(call) assert_int_equal(call, 0)
#define assert_fails(call, error)                                              \
    assert_int_equal((call) == -1 ? errno : 0, error)

static char top[1024];

static bool is_windows(void) {
    return platform_is_separator('\\');
}

static int create(const char *path, const char *text) {
    int fd = platform_open(path, PLATFORM_READ_WRITE | PLATFORM_CREATE |
                                     PLATFORM_EXCLUSIVE);

    assert_true(fd > PLATFORM_STDERR);
    assert_int_equal(platform_write(fd, text, strlen(text)), strlen(text));
    return fd;
}

static void expect_and_close(int fd, const char *expected) {
    char text[64] = "";

    assert_int_equal(platform_read_at(fd, text, 63, 0), strlen(expected));
    assert_string_equal(text, expected);
    assert_ok(platform_close(fd));
}

/* Returns the number of files that the directory and its children had. */
static size_t empty_directory(const char *path) {
    struct platform_status status;
    struct dir_list list;
    const char *name;
    size_t count = 0;

    assert_true(dir_list_open(&list, path));
    while ((name = dir_list_next(&list)) != NULL) {
        assert_true(dir_list_stat(&list, name, &status));
        if (status.kind == PLATFORM_DIRECTORY) {
            count += empty_directory(STATE_PATH("%s/%s", path, name));
            assert_ok(platform_rmdir(STATE_PATH("%s/%s", path, name)));
        } else {
            dir_list_remove(&list, name);
            count++;
        }
    }
    dir_list_close(&list);
    return count;
}

/* ---- paths -------------------------------------------------------------- */

static void splits_paths(void **state) {
    static const struct {
        const char *path;
        size_t root[2]; /* POSIX and Windows */
        size_t directory[2];
    } cases[] = {{"", {0, 0}, {0, 0}},
                 {"/a/b", {1, 1}, {3, 3}},
                 {"a/b\\c", {0, 0}, {2, 4}},
                 {"C:a", {0, 2}, {0, 2}},
                 {"c:\\a\\", {0, 3}, {0, 5}},
                 {"\\\\s\\d", {0, 5}, {0, 5}},
                 {"//s/d/a/b", {1, 6}, {8, 8}},
                 {"\\\\?\\C:\\a", {0, 7}, {0, 7}},
                 {"\\\\?\\UNC\\s\\d\\a", {0, 12}, {0, 12}}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *path = cases[i].path;

        assert_int_equal(platform_root_size(path), cases[i].root[is_windows()]);
        assert_string_equal(platform_base_name(path),
                            path + cases[i].directory[is_windows()]);
    }
}

static void opens_long_unicode_paths(void **state) {
    char *directory = STATE_PATH("%s/%0150d/温度 é/%0150d", top, 1, 2);
    const char *path = STATE_PATH("%s/🌡.csv", directory);
    struct fault fault = {0};
    char *real;

    (void)state;
    assert_ok(folder_make_path(directory, 1, &fault));
    assert_ok(platform_close(create(path, "a\r\n\x1a\n")));
    real = platform_real_path(path);
    assert_non_null(real);
    assert_non_null(strstr(real, path + strlen(top)));
    expect_and_close(platform_open(real, PLATFORM_READ), "a\r\n\x1a\n");
    free(real);
    assert_int_equal(empty_directory(top), 1);
}

static void reports_bad_paths(void **state) {
    const unsigned flags = PLATFORM_WRITE | PLATFORM_CREATE;

    (void)state;
    assert_fails(platform_open("", PLATFORM_READ), ENOENT);
    assert_fails(platform_open(IN_TOP("*.csv"), PLATFORM_READ), ENOENT);
    assert_fails(platform_open("s3://bucket/a", flags), ENOENT);
    assert_fails(platform_open(top, flags), EISDIR);
    assert_fails(platform_open(STATE_PATH("%s/%0256d", top, 0), flags),
                 ENAMETOOLONG);
    assert_fails(platform_mkdir(top, 0777), EEXIST);
    assert_fails(platform_close(-1), EBADF);
    if (is_windows()) {
        assert_fails(platform_open(IN_TOP("12:00.qres"), flags), EILSEQ);
    }
    assert_int_equal(empty_directory(top), 0);
}

static void matches_patterns(void **state) {
    static const char *const files[] = {"a.csv", "B.CSV", "a.csv2", ".h.csv",
                                        "d[1]/é.csv"};
    /* The pattern, its matches, and those on Windows if they differ. */
    static const char *const cases[][3] = {{"*.csv", "/a.csv", "/B.CSV/a.csv"},
                                           {"*.*s*?2", "/a.csv2"},
                                           {"[a-c].csv?", "/a.csv2"},
                                           {"[!a].*", "/B.CSV"},
                                           {".*.csv", "/.h.csv"},
                                           {"*/", "/d[1]/"},
                                           {"*/é.csv", "/d[1]/é.csv"},
                                           {"d[[]1]/*", "/d[1]/é.csv"},
                                           {"D*\\É*", "", "/d[1]\\é.csv"},
                                           {"*/absent", ""},
                                           {"absent/*", ""},
                                           {"a.csv/*", ""},
                                           {"[", ""}};

    (void)state;
    assert_ok(platform_mkdir(IN_TOP("d[1]"), 0777));
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        assert_ok(platform_close(create(IN_TOP(files[i]), "")));
    }
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct string_array paths = {0};
        char all[256] = "";

        assert_ok(path_match(top, cases[i][0], &paths));
        for (size_t k = 0; k < paths.count; k++) {
            (void)snprintf(all + strlen(all), 32, "%s",
                           paths.items[k] + strlen(top));
        }
        assert_string_equal(
            all, cases[i][is_windows() && cases[i][2] != NULL ? 2 : 1]);
        string_array_free(&paths);
    }
    assert_int_equal(empty_directory(top), 5);
}

/* ---- files -------------------------------------------------------------- */

static void transfers_beyond_4_gb(void **state) {
    const uint64_t offset = UINT64_C(5) << 30;
    int fd = platform_open_scratch();
    struct platform_status status;
    char text[8] = "";

    (void)state;
    assert_int_equal(platform_write(fd, "a", 1), 1);
    assert_int_equal(platform_write_at(fd, "far", 3, offset), 3);
    assert_int_equal(platform_read_at(fd, text, 7, offset + 1), 2);
    assert_int_equal(platform_read_at(fd, text, 7, offset + 9), 0);
    assert_string_equal(text, "ar");
    assert_int_equal(platform_write(fd, "b", 1), 1);
    assert_ok(platform_truncate(fd, offset));
    assert_ok(platform_fstat(fd, &status));
    assert_int_equal(status.size, offset);
    assert_int_equal(platform_seek(fd, -1, SEEK_END), offset - 1);
    assert_ok(platform_truncate(fd, 2));
    expect_and_close(fd, "ab");
}

static void identifies_and_dates_files(void **state) {
    const struct platform_time time = {1234567890, 123456700};
    int fd = create(IN_TOP("a"), "same");
    struct platform_status a;
    struct platform_status b;

    (void)state;
    assert_ok(platform_close(create(IN_TOP("b"), "same")));
    assert_ok(platform_set_time(fd, time));
    assert_ok(platform_fstat(fd, &a));
    assert_ok(platform_close(fd));
    assert_ok(platform_stat(IN_TOP("b"), &b));
    assert_false(platform_is_same_file(&a, &b));
    assert_fails(platform_link(IN_TOP("a"), IN_TOP("b")), EEXIST);
    assert_ok(platform_link(IN_TOP("a"), IN_TOP("c")));
    assert_ok(platform_stat(IN_TOP("./c"), &b));
    assert_true(platform_is_same_file(&a, &b));
    assert_int_equal(b.modified.seconds, time.seconds);
    assert_int_equal(b.modified.nanoseconds, time.nanoseconds);
    assert_int_equal(empty_directory(top), 3);
}

static void replaces_and_deletes_open_files(void **state) {
    int first = create(IN_TOP("a"), "first");
    int second = create(IN_TOP("b"), "second");

    (void)state;
    assert_fails(platform_rename(IN_TOP("absent"), IN_TOP("a")), ENOENT);
    assert_true(folder_has_file(first, IN_TOP("a")));
    assert_ok(platform_rename(IN_TOP("b"), IN_TOP("a")));
    expect_and_close(platform_open(IN_TOP("a"), PLATFORM_READ), "second");
    assert_ok(platform_unlink(IN_TOP("a")));
    assert_ok(platform_close(create(IN_TOP("a"), "third")));
    expect_and_close(first, "first");
    expect_and_close(second, "second");
    expect_and_close(platform_open(IN_TOP("a"), PLATFORM_READ), "third");
    assert_int_equal(empty_directory(top), 1);
}

static void writes_to_the_null_device(void **state) {
    const char *path = is_windows() ? "nul" : "/dev/null";
    int fd = platform_open(path, PLATFORM_WRITE);
    struct platform_status status;

    (void)state;
    assert_ok(platform_stat(path, &status));
    assert_int_equal(status.kind, PLATFORM_SPECIAL);
    assert_false(platform_is_terminal(fd));
    assert_int_equal(platform_write(fd, "a", 1), 1);
    assert_ok(folder_sync_file(fd));
    assert_ok(platform_close(fd));
}

static void locks_exclude_only_locks(void **state) {
    int first = create(IN_TOP("a"), "data");
    int second = platform_open(IN_TOP("a"), PLATFORM_READ_WRITE);

    (void)state;
    assert_ok(platform_lock(first, PLATFORM_LOCK_WAIT));
    assert_fails(platform_lock(second, PLATFORM_LOCK_TRY), EAGAIN);
    assert_int_equal(platform_write(second, "D", 1), 1);
    expect_and_close(first, "Data");
    assert_ok(platform_lock(second, PLATFORM_LOCK_TRY));
    assert_ok(platform_close(second));

    first = platform_lock_directory(top, PLATFORM_LOCK_TRY);
    assert_fails(platform_lock_directory(IN_TOP("."), PLATFORM_LOCK_TRY),
                 EAGAIN);
    assert_ok(platform_close(first));
    assert_ok(platform_close(platform_lock_directory(top, PLATFORM_LOCK_TRY)));
    assert_int_equal(empty_directory(top), 1);
}

/* ---- threads ------------------------------------------------------------ */

struct shared_reads {
    struct platform_condition has_started;
    unsigned started;
    _Atomic unsigned correct;
    int fd;
};

static void *read_digits(void *context) {
    struct shared_reads *reads = context;
    char large_frame[3 << 19];

    platform_mutex_lock(platform_static_mutex());
    reads->started++;
    platform_condition_broadcast(&reads->has_started);
    while (reads->started != THREAD_COUNT) {
        platform_condition_wait(&reads->has_started, platform_static_mutex());
    }
    platform_mutex_unlock(platform_static_mutex());
    for (unsigned i = 0; i < 1000; i++) {
        reads->correct +=
            platform_read_at(reads->fd, large_frame, 1, i % 10) == 1 &&
            large_frame[0] == (char)('0' + i % 10);
    }
    return NULL;
}

static void threads_share_a_descriptor(void **state) {
    struct shared_reads reads = {.fd = create(IN_TOP("a"), "0123456789.")};
    struct platform_thread threads[THREAD_COUNT];

    (void)state;
    platform_condition_init(&reads.has_started);
    for (unsigned i = 0; i < THREAD_COUNT; i++) {
        assert_true(platform_thread_start(&threads[i], read_digits, &reads));
    }
    for (unsigned i = 0; i < THREAD_COUNT; i++) {
        platform_thread_join(&threads[i]);
    }
    platform_condition_destroy(&reads.has_started);
    assert_int_equal(reads.correct, THREAD_COUNT * 1000);
    assert_int_equal(platform_seek(reads.fd, 0, SEEK_CUR), 11);
    assert_ok(platform_close(reads.fd));
    assert_int_equal(empty_directory(top), 1);
}

/* ---- the C library ------------------------------------------------------ */

static void formats_distant_dates(void **state) {
    (void)state;
    assert_string_equal(UTC_TEXT(-2203891201, SECOND), "1900-02-28T23:59:59Z");
    assert_string_equal(UTC_TEXT(951782400, MINUTE), "2000-02-29 00:00 UTC");
    assert_string_equal(UTC_TEXT(253402300800, DAY), "10000-01-01");
    assert_string_equal(UTC_TEXT(INT64_MIN, DAY), "");
}

/* Stored bytes depend on these functions. The checksum is that of glibc. */
static void rounds_numbers_correctly(void **state) {
    uint64_t bits = 1;
    uint32_t sum = 0;

    (void)state;
    for (int i = 0; i < 20000; i++) {
        char text[1024];
        double value;

        bits = bits * UINT64_C(6364136223846793005) + 1;
        (void)snprintf(text, sizeof text, "%llue%d",
                       (unsigned long long)(bits >> i % 61),
                       i % 2 == 0 ? i % 631 - 343 : i % 83 - 64);
        value = i % 3 == 0   ? (double)(bits >> 54) / 16 - 32 /* ties */
                : i % 3 == 1 ? strtod(text, NULL)
                             : strtof(text, NULL);
        (void)snprintf(text, sizeof text, "%.17g %.*e %.*f %.17g", value,
                       i % 17, value, i % 7, value, nearbyint(value));
        sum = qres_crc32c(sum, (const uint8_t *)text, strlen(text));
    }
    assert_int_equal(sum, 0x3daecf3d);
}

#if !defined(__APPLE__) /* its C library has no tables */
static void expect_conversion(const char *name, bool to_utf8, const char *text,
                              const char *expected, size_t rest) {
    struct platform_converter *converter =
        platform_converter_open(name, to_utf8);
    const uint8_t *at = (const uint8_t *)text;
    size_t size = strlen(text);
    char out[64];
    size_t out_size = sizeof out;

    assert_non_null(converter);
    assert_false(platform_convert(converter, &at, &size, out, &out_size));
    assert_int_equal(out_size, strlen(expected));
    assert_memory_equal(out, expected, out_size);
    assert_int_equal(size, rest);
    platform_converter_close(converter);
}

static void converts_character_sets(void **state) {
    (void)state;
    expect_conversion("CP932", true, "\x89\xb7\\\x93", "温\\", 1);
    expect_conversion("CP932", true, "a\xa0", "a", 1);
    expect_conversion("CP932", false, "温é", "\x89\xb7", 2);
    expect_conversion("WINDOWS-1251", true, "\xc6\x98", "Ж", 1);
    expect_conversion("ISO-8859-15", true, "\xa4", "€", 0);
    expect_conversion("GBK", true, "\xce\xc2", "温", 0);
    assert_null(platform_converter_open("CP1", true));
}
#endif

int main(void) {
    static struct rows rows;
    const char *parent = platform_getenv(is_windows() ? "TEMP" : "TMPDIR");
    unsigned long long name;
    int result;

    assert_ok(platform_random(&name, sizeof name));
    (void)snprintf(top, sizeof top, "%s/qres[%llx]",
                   parent != NULL ? parent : "/tmp", name);
    assert_ok(platform_mkdir(top, 0700));
    ROWS_TEST(&rows, splits_paths);
    ROWS_TEST(&rows, opens_long_unicode_paths);
    ROWS_TEST(&rows, reports_bad_paths);
    ROWS_TEST(&rows, matches_patterns);
    ROWS_TEST(&rows, transfers_beyond_4_gb);
    ROWS_TEST(&rows, identifies_and_dates_files);
    ROWS_TEST(&rows, replaces_and_deletes_open_files);
    ROWS_TEST(&rows, writes_to_the_null_device);
    ROWS_TEST(&rows, locks_exclude_only_locks);
    ROWS_TEST(&rows, threads_share_a_descriptor);
    ROWS_TEST(&rows, formats_distant_dates);
    ROWS_TEST(&rows, rounds_numbers_correctly);
#if !defined(__APPLE__)
    ROWS_TEST(&rows, converts_character_sets);
#endif
    result = rows_run("platform", &rows);
    return platform_rmdir(top) == 0 ? result : 1;
}
