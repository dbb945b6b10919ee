/*
 * test_member_events.c: a node's life, written down and lived again.
 *
 * Tests: host room member. Spec: spec/event_log.md.
 */
#include "hosted_swarm.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "swarm_member_private.h"

enum { LOG_ROOM = 1 << 22 };

static uint8_t bytes[LOG_ROOM];
static char events_path[200];
static uint8_t digest[8];
static struct fault fault;

/* ---- a log --------------------------------------------------------------- */

/* All members live, and the first one writes down what happens to it. */
static void begin_recording(uint64_t size) {
    begin(0);
    path_of("node", ".events", events_path);
    world.hosts[0].events = events_path;
    world.hosts[0].events_size = size;
    for (unsigned i = 0; i < NODES; i++) {
        power_on(&world.hosts[i]);
    }
}

static void read_samples(unsigned seconds) {
    for (unsigned i = 0; i < seconds; i++) {
        live(SECOND_US);
        if (i % 5 == 2) {
            member_pause(world.hosts[0].member);
        }
        member_sample(world.hosts[0].member, clock_of(&world.hosts[0]),
                      1990 + i % 3);
    }
    memcpy(digest, look(0).report.digest, sizeof digest);
}

static size_t read_log(const char *behind) {
    char path[210];
    FILE *in;
    size_t size;

    (void)snprintf(path, sizeof path, "%s%s", events_path, behind);
    in = fopen(path, "rb");
    assert_non_null(in);
    size = fread(bytes, 1, sizeof bytes, in);
    assert_true(size != 0 && size < sizeof bytes);
    assert_int_equal(fclose(in), 0);
    assert_int_equal(unlink(path), 0);
    return size;
}

/* ---- a replay ------------------------------------------------------------ */

struct outcome {
    unsigned nodes;
    unsigned events;
    unsigned signatures;
    unsigned others;   /* events with another result */
    unsigned first;    /* of them */
    unsigned found;    /* and its differences */
    size_t left_out;   /* bytes */
    uint8_t digest[8]; /* of the newest model */
};

static struct outcome replay_of(size_t size, uint8_t is_trusted) {
    static struct event_replay own;
    struct outcome outcome = {0};
    enum event_look look;

    event_replay_open(&own, bytes, size);
    own.is_trusted = is_trusted;
    while ((look = event_replay_look(&own)) != EVENT_LOOK_END) {
        unsigned found;

        assert_true(look != EVENT_LOOK_MISSING);
        outcome.nodes += look == EVENT_LOOK_NODE;
        if (look == EVENT_LOOK_FAULT) {
            outcome.left_out += own.reader.position - own.position;
        }
        if (look != EVENT_LOOK_EVENT) {
            continue;
        }
        outcome.events++;
        found = event_replay_handle(&own);
        outcome.signatures += own.tap.effects.signature_count;
        if (own.tap.effects.authors != 0) {
            memcpy(outcome.digest, own.tap.effects.digest, 8);
        }
        if (found != 0 && outcome.others++ == 0) {
            outcome.first = outcome.events;
            outcome.found = found;
        }
    }
    event_replay_close(&own);
    return outcome;
}

static struct outcome replay(size_t size) {
    return replay_of(size, 0);
}

/* ---- cases --------------------------------------------------------------- */

/* Two starts, the first without an end, and one more for a clock set back. */
static void node_does_the_same_again(void **state) {
    struct outcome outcome;

    (void)state;
    begin_recording(LOG_ROOM);
    world.hosts[0].disk = QRES_E_IO;
    live(2 * SECOND_US);
    world.hosts[0].disk = QRES_OK;
    read_samples(12);
    power_off(&world.hosts[0]);
    power_on(&world.hosts[0]);
    live(10 * SECOND_US);
    assert_agreement();
    world.hosts[0].clock_us = 100 * SECOND_US;
    live(SECOND_US);
    world.hosts[0].clock_us = 0;
    read_samples(15);
    assert_agreement();
    end();
    outcome = replay(read_log(""));
    assert_int_equal(outcome.nodes, 2);
    assert_true(outcome.events > 1000);
    assert_true(outcome.signatures > 15);
    assert_int_equal(outcome.others, 0);
    assert_int_equal(outcome.left_out, 0);
    assert_memory_equal(outcome.digest, digest, sizeof digest);
}

/* Neither the secret of the join file nor a key that is made of it. */
static void log_has_no_secret(void **state) {
    struct node_keys keys;
    size_t size;

    (void)state;
    begin_recording(LOG_ROOM);
    read_samples(8);
    node_keys_derive(&keys, world.hosts[0].file.secret);
    end();
    size = read_log("");
    for (size_t i = 0; i + 8 <= size; i++) {
        assert_true(memcmp(bytes + i, world.hosts[0].file.secret, 8) != 0 &&
                    memcmp(bytes + i, keys.sign_secret, 8) != 0 &&
                    memcmp(bytes + i, keys.link_secret, 8) != 0);
    }
}

/* Each file can be replayed alone; memory is taken only if it is trusted. */
static void log_keeps_to_its_size(void **state) {
    struct outcome strange;
    struct outcome older;
    struct outcome newer;
    char path[210];
    size_t size;

    (void)state;
    begin_recording(1);
    (void)snprintf(path, sizeof path, "%s.1", events_path);
    while (access(path, F_OK) != 0) {
        read_samples(10);
    }
    read_samples(10);
    end();
    size = read_log("");
    strange = replay_of(size, 0);
    assert_int_equal(strange.events, 0);
    assert_true(strange.left_out > size / 2);
    newer = replay_of(size, 1);
    older = replay_of(read_log(".1"), 1);
    assert_int_equal(older.others + newer.others, 0);
    assert_int_equal(older.left_out + newer.left_out, 0);
    assert_int_equal(older.nodes + newer.nodes, 2);
    assert_true(older.events > 1000);
    assert_memory_equal(newer.digest, digest, sizeof digest);
}

/* What comes while the disk is full is missing; the rest can be replayed. */
static void log_goes_on_behind_a_full_disk(void **state) {
    struct rlimit limit;
    struct rlimit before;
    struct outcome outcome;

    (void)state;
    begin_recording(LOG_ROOM);
    read_samples(3);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    limit = before;
    limit.rlim_cur = 20000;
    assert_true(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    read_samples(10);
    assert_true(event_log_is_failing(world.hosts[0].log));
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    read_samples(70);
    assert_false(event_log_is_failing(world.hosts[0].log));
    end();
    outcome = replay_of(read_log(""), 1);
    assert_int_equal(outcome.nodes, 2);
    assert_int_equal(outcome.others, 0);
    assert_true(outcome.left_out < 1000);
    assert_memory_equal(outcome.digest, digest, sizeof digest);
}

/*
 * Up to the damage all is as it was, and from the next start on. Nothing else
 * than the damage is left out.
 */
static void damage_is_told(void **state) {
    struct outcome whole;
    size_t size;
    size_t first = 0;

    (void)state;
    begin_recording(LOG_ROOM);
    live(3 * SECOND_US);
    power_off(&world.hosts[0]);
    power_on(&world.hosts[0]);
    live(3 * SECOND_US);
    end();
    size = read_log("");
    whole = replay(size);
    assert_int_equal(whole.nodes, 2);
    do {
        first++;
    } while (!event_reader_knows(bytes + first, size - first));
    for (size_t i = 0; i < first; i += 1499 * THINNED) {
        struct outcome outcome;

        bytes[i] ^= 0x10;
        outcome = replay(size);
        bytes[i] ^= 0x10;
        assert_int_equal(outcome.others, 0);
        assert_true(outcome.left_out != 0 && outcome.left_out <= first);
        assert_true(outcome.nodes >= 1 && outcome.events < whole.events);
        assert_memory_equal(outcome.digest, whole.digest, sizeof digest);
        outcome = replay(i);
        assert_int_equal(outcome.others, 0);
        assert_true(outcome.left_out <= i);
    }
}

/* Writes the record of an event anew with another sample. */
static unsigned change_sample(size_t size, unsigned wanted) {
    struct event_reader reader = {bytes, size, 0};
    struct event_record record;
    unsigned events = 0;

    while (event_reader_next(&reader, &record) == QRES_OK) {
        events += record.kind == EVENT_RECORD_EVENT;
        if (events >= wanted && record.kind == EVENT_RECORD_EVENT &&
            (record.body[0] & 15) == QRES_EVENT_SAMPLE) {
            uint8_t *end = bytes + reader.position - 4;
            uint8_t head[EVENT_HEAD_MAX];
            size_t above = event_head(EVENT_RECORD_EVENT, record.size, head);

            end[-1] ^= 1; /* the sign of the sample, or its value */
            qres_store32(end, qres_crc32c(0, end - record.size - above,
                                          above + record.size));
            return events;
        }
    }
    assert_true(0);
    return 0;
}

/* What the node learned otherwise shows when it speaks next. */
static void first_difference_is_found(void **state) {
    struct outcome outcome;
    unsigned changed;
    size_t size;

    (void)state;
    begin_recording(LOG_ROOM);
    read_samples(15);
    end();
    size = read_log("");
    changed = change_sample(size, 50);
    outcome = replay(size);
    assert_true(outcome.others != 0);
    assert_true(outcome.first > changed);
    assert_true((outcome.found & EVENT_OTHER_SIGNED) != 0);
}

static struct event_log *open_log(const char *path) {
    fault = (struct fault){0};
    return event_log_open(path, LOG_ROOM, &world.hosts[0].file, 1, &fault);
}

static void other_files_stay(void **state) {
    struct event_log *log;
    char path[200];

    (void)state;
    begin(1);
    assert_null(open_log(world.hosts[0].path));
    assert_int_equal(fault.result, QRES_E_DATA);
    path_of("no", "/log", path);
    assert_null(open_log(path));
    assert_int_equal(fault.result, QRES_E_FOUND);
    path_of("node", ".events", path);
    log = open_log(path);
    assert_non_null(log);
    assert_null(open_log(path));
    assert_int_equal(fault.result, QRES_E_STATE);
    event_log_close(log);
    assert_int_equal(unlink(path), 0);
    end();
}

/* Who prepares the file need not think of its mode. */
static void only_its_owner_reads_it(void **state) {
    struct stat status;
    char path[200];
    int file;

    (void)state;
    begin(1);
    path_of("node", ".events", path);
    file = open(path, O_WRONLY | O_CREAT, 0644);
    assert_true(file >= 0 && fchmod(file, 0644) == 0);
    assert_int_equal(close(file), 0);
    event_log_close(open_log(path));
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(unlink(path), 0);
    end();
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, node_does_the_same_again);
    ROWS_TEST(&rows, log_has_no_secret);
    ROWS_TEST(&rows, log_keeps_to_its_size);
    ROWS_TEST(&rows, log_goes_on_behind_a_full_disk);
    ROWS_TEST(&rows, damage_is_told);
    ROWS_TEST(&rows, first_difference_is_found);
    ROWS_TEST(&rows, other_files_stay);
    ROWS_TEST(&rows, only_its_owner_reads_it);
    return rows_run("member_events", &rows);
}
