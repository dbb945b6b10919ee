/*
 * test_host_shared_log.c: the recorder's write-ahead log and linked tails.
 *
 * Tests: unit of host/file/wal. Spec: spec/wal.md.
 */
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file_wal.h"
#include "rows.h"

#define PAGE       SHARED_LOG_PAGE_SIZE
#define RING       SHARED_LOG_RING_OFFSET
#define SMALL_SIZE (RING + 16 * PAGE)
#define PATH_SIZE  320

struct fixture {
    char state[256];
    struct shared_log_writer log;
    uint64_t next; /* position of the next record */
    _Atomic uint64_t durable;
    _Atomic uint64_t released;
    atomic_bool is_done;
};

static void open_fixture(struct fixture *own) {
    const char *scratch = getenv("TMPDIR");
    struct fault fault = {0};

    (void)snprintf(own->state, sizeof own->state, "%s/log-XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    assert_non_null(mkdtemp(own->state));
    assert_int_equal(shared_log_create(&own->log, own->state, &fault), 0);
    own->log.size_max = SMALL_SIZE;
}

/* Every byte of a payload is the low byte of its position. */
static int add(struct fixture *own, size_t size) {
    uint8_t bytes[3 * PAGE];
    const struct shared_log_record record = {
        SHARED_LOG_SERIES, "s", own->next, {bytes, size}};
    struct fault fault = {0};
    int result;

    memset(bytes, (uint8_t)own->next, size);
    result = shared_log_add(&own->log, &record, &fault);
    own->next += result == QRES_OK;
    return result;
}

static void commit(struct fixture *own) {
    struct fault fault = {0};

    assert_int_equal(shared_log_commit(&own->log, &fault), 0);
}

struct found {
    uint64_t first;
    uint64_t end;
    uint64_t count;
    uint64_t set; /* of the positions below 64 */
    struct fault damage;
};

static int note(void *context, const struct shared_log_record *record,
                struct fault *fault) {
    struct found *found = context;

    (void)fault;
    assert_true(record->position >= found->end);
    for (size_t i = 0; i < record->payload.size; i++) {
        assert_true(record->payload.text[i] == (uint8_t)record->position);
    }
    found->first = found->count++ == 0 ? record->position : found->first;
    found->end = record->position + 1;
    found->set |= record->position < 64 ? UINT64_C(1) << record->position : 0;
    return QRES_OK;
}

static struct found read_all(const struct fixture *own) {
    struct shared_log_selection all = {0};
    struct found found = {0};
    struct fault fault = {0};

    assert_int_equal(shared_log_select(own->state, &all, note, &found, &fault),
                     0);
    found.damage = all.damage;
    return found;
}

static void flip_byte(const struct fixture *own, size_t offset) {
    uint8_t byte;

    assert_int_equal(pread(own->log.fd, &byte, 1, (off_t)offset), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(own->log.fd, &byte, 1, (off_t)offset), 1);
}

/* ---- the ring ----------------------------------------------------------- */

/* A checkpoint frees the records before a mark that is some commits old. */
static void ring_is_reused(void **state) {
    struct fixture own = {0};
    struct shared_log_mark mark = {0};
    uint64_t seed = 38;
    unsigned wrap_count = 0;
    struct stat status;

    (void)state;
    open_fixture(&own);
    for (unsigned i = 0; i < 300; i++) {
        size_t size = 1 + random_u64(&seed) % (i % 4 == 0 ? 3 * PAGE : 900);
        size_t before = own.log.end.offset;
        struct fault fault = {0};
        struct found found;

        if (add(&own, size) == QRES_E_SPACE) {
            assert_true(own.log.end.used - own.log.begin.used >=
                        SMALL_SIZE / 2);
            assert_int_equal(shared_log_release(&own.log, &mark, &fault), 0);
            mark = own.log.end;
            continue;
        }
        size = own.log.staged.size;
        commit(&own);
        assert_true(size > PAGE || (own.log.end.offset - size) / PAGE ==
                                       (own.log.end.offset - 1) / PAGE);
        wrap_count += own.log.end.offset < before;
        mark = i % 8 == 0 ? own.log.end : mark;
        found = read_all(&own);
        assert_int_equal(found.damage.result, 0);
        assert_int_equal(found.first, own.log.begin.number);
        assert_int_equal(found.count, own.next - found.first);
    }
    assert_true(wrap_count >= 3);
    assert_int_equal(fstat(own.log.fd, &status), 0);
    assert_true((size_t)status.st_size <= SMALL_SIZE);
    shared_log_close(&own.log, true);
    assert_int_equal(read_all(&own).count, 0);
}

/* Returns whether the bookmark was usable. note() refuses a repeated record. */
static bool read_on(const struct fixture *own, struct shared_log_selection *all,
                    struct found *found) {
    all->bookmark = all->next;
    assert_int_equal(
        shared_log_select(own->state, all, note, found, &(struct fault){0}), 0);
    return all->next.offset != 0;
}

static void reader_continues_at_its_bookmark(void **state) {
    struct fixture own = {0};
    struct shared_log_selection all = {0};
    struct shared_log_writer second;
    struct shared_log_mark mark = {0};
    struct found found = {0};
    struct fault fault = {0};

    (void)state;
    open_fixture(&own);
    for (unsigned i = 1; i < 120; i++) { /* three laps of the ring */
        assert_int_equal(add(&own, 1500), 0);
        commit(&own);
        if (i % 10 == 5) {
            mark = own.log.end;
        } else if (i % 10 == 0) {
            assert_int_equal(shared_log_release(&own.log, &mark, &fault), 0);
            assert_false(read_on(&own, &all, &found));
            found = (struct found){0};
        }
        assert_true(read_on(&own, &all, &found));
        assert_true(read_on(&own, &all, &found));
        assert_int_equal(found.count, own.next - own.log.begin.number);
    }
    assert_int_equal(shared_log_create(&second, own.state, &fault), 0);
    assert_false(read_on(&own, &all, &found));
    shared_log_close(&second, true);
    assert_true(read_on(&own, &all, &(struct found){0}));
    assert_int_equal(ftruncate(own.log.fd, RING), 0);
    assert_false(read_on(&own, &all, &found));
    shared_log_close(&own.log, true);
}

/* cmocka's assertions must not run on this thread. */
static void *write_laps(void *context) {
    struct fixture *own = context;
    struct shared_log_mark mark = own->log.end;
    struct fault fault = {0};

    while (own->next < 400 && add(own, 1500) == QRES_OK &&
           shared_log_commit(&own->log, &fault) == QRES_OK) {
        own->durable = own->next;
        if (own->next % 10 == 0) {
            own->released = mark.number;
            (void)shared_log_release(&own->log, &mark, &fault);
            mark = own->log.end;
        }
    }
    own->is_done = true;
    return NULL;
}

static void reader_keeps_up_with_a_writer(void **state) {
    static struct fixture own;
    pthread_t thread;

    (void)state;
    open_fixture(&own);
    assert_int_equal(pthread_create(&thread, NULL, write_laps, &own), 0);
    while (!own.is_done) {
        uint64_t durable = own.durable;
        struct found found = read_all(&own);
        uint64_t released = own.released;

        assert_int_equal(found.damage.result, 0);
        assert_int_equal(found.count, found.end - found.first);
        assert_true(found.first <= released);
        assert_true(found.end >= durable || released >= durable);
    }
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(own.next, 400);
    shared_log_close(&own.log, true);
}

static void recorders_have_a_log_each(void **state) {
    struct fixture own = {0};
    struct shared_log_writer second;
    struct fault fault = {0};
    char path[PATH_SIZE];
    int lock;

    (void)state;
    open_fixture(&own);
    assert_int_equal(shared_log_create(&second, own.state, &fault), 0);
    assert_string_equal(second.file, "1.wal");
    (void)snprintf(path, sizeof path, "%s", second.path);
    assert_int_equal(shared_log_lock(path), -1);
    shared_log_close(&second, false);
    lock = shared_log_lock(path);
    assert_true(lock >= 0);
    assert_int_equal(close(lock), 0);
    shared_log_close(&own.log, true);
}

/* ---- damage ------------------------------------------------------------- */

#define RECORD(number) (RING + (size_t)(number) * (SHARED_LOG_FRAME_SIZE + 11))

/* Three commits of two records each. */
static const struct damage {
    const char *name;
    size_t offset;
    size_t other_offset; /* or 0 */
    uint64_t set;
    bool is_reported;
} damages[] = {{"first header", 13, 0, 0x3f, false},
               {"second header", PAGE + 13, 0, 0x3f, false},
               {"extent", SHARED_LOG_HEADER_SIZE, 0, 0x3f, false},
               {"both headers", 13, PAGE + 13, 0, true},
               {"salt of the first record", RECORD(0), 0, 0x3e, true},
               {"size in the middle", RECORD(2) + 28, 0, 0x3b, true},
               {"payload in the middle", RECORD(4) - 1, 0, 0x37, true},
               {"two records", RECORD(1) + 8, RECORD(3) + 8, 0x35, true},
               {"torn start of the last commit", RECORD(5) - 1, 0, 0x0f, false},
               {"torn end of the last commit", RECORD(6) - 1, 0, 0x1f, false}};

static void damage_hides_no_other_record(void **state) {
    const struct damage *row = *state;
    struct fixture own = {0};
    struct found found;

    open_fixture(&own);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(add(&own, 10), 0);
        assert_int_equal(add(&own, 10), 0);
        commit(&own);
    }
    flip_byte(&own, row->offset);
    if (row->other_offset != 0) {
        flip_byte(&own, row->other_offset);
    }
    found = read_all(&own);
    assert_int_equal(found.set, row->set);
    assert_int_equal(found.damage.result, row->is_reported ? QRES_E_DATA : 0);
    shared_log_close(&own.log, true);
}

/* ---- table rows --------------------------------------------------------- */

static void assert_rows(struct row_tail *tail, const char *expected) {
    assert_int_equal(tail->rows.size, strlen(expected));
    assert_memory_equal(tail->rows.bytes, expected, tail->rows.size);
    row_tail_close(tail);
}

static void log_row(struct fixture *own, const struct row_tail *tail,
                    uint64_t link, uint64_t offset, const char *text) {
    const struct qres_cell row = {(const uint8_t *)text, strlen(text)};
    struct fault fault = {0};

    assert_int_equal(
        tail_link_log(&own->log, tail->path, link, offset, row, &fault), 0);
    commit(own);
}

static void tail_continues_in_the_log(void **state) {
    static const char *const ends[] = {"", "/s", "/s/d.qres"};
    const struct row_text first = {(const uint8_t *)"v\n1\n", 4, ROWS_WITH_HEAD,
                                   0, 0};
    struct fixture own = {0};
    struct fault fault = {0};
    struct row_tail tail;
    char path[PATH_SIZE];

    (void)state;
    open_fixture(&own);
    for (size_t i = 0; i < 3; i++) {
        (void)snprintf(path, sizeof path, "%s/archive%s", own.state, ends[i]);
        assert_true(i == 2 || mkdir(path, 0777) == 0);
    }
    assert_int_equal(row_tail_open(&tail, path, &fault), 0);
    tail.new_link = 7;
    assert_int_equal(row_tail_add(&tail, &first, 1, &fault), 0);
    log_row(&own, &tail, 6, 4, "obsolete\n");
    log_row(&own, &tail, 7, 2, "1\n2\n"); /* partly checkpointed */
    log_row(&own, &tail, 7, 8, "4\n");    /* after a lost record */
    row_tail_close(&tail);
    assert_int_equal(row_tail_peek(&tail, path, &fault), 0);
    assert_rows(&tail, "v\n1\n");
    assert_int_equal(row_tail_look(&tail, path, &fault), 0);
    assert_rows(&tail, "v\n1\n2\n4\n");
    /* Locking it restores the rows, once. */
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(row_tail_open(&tail, path, &fault), 0);
        assert_rows(&tail, "v\n1\n2\n4\n");
    }
    shared_log_close(&own.log, true);
    assert_int_equal(row_tail_look(&tail, path, &fault), 0);
    assert_rows(&tail, "v\n1\n2\n4\n");
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, ring_is_reused);
    ROWS_TEST(&rows, reader_continues_at_its_bookmark);
    ROWS_TEST(&rows, reader_keeps_up_with_a_writer);
    ROWS_TEST(&rows, recorders_have_a_log_each);
    ROWS_TABLE(&rows, damage_hides_no_other_record, damages);
    ROWS_TEST(&rows, tail_continues_in_the_log);
    return rows_run("shared_log", &rows);
}
