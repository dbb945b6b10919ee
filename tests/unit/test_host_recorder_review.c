/*
 * test_host_recorder_review.c: the hourly sensor check of stored series.
 *
 * Tests: host/recorder/monitor and host/series/hours.
 */
#include <dirent.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "hour_cache.h"
#include "rows.h"
#include "segment_list.h"
#include "series_record.h"
#include "series_review.h"
#include "series_store.h"
#include "shared_log_writer.h"

#define FIRST_DAY INT64_C(20790) /* 2026-12-03 */
#define START_S   (FIRST_DAY * 86400)

static struct qres_cell cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

/* ---- a stream x --------------------------------------------------------- */

static struct {
    char state[256];
    struct series_claim claim;
    struct shared_log_writer log;
    struct series_record_writer writer;
    struct qres_buffer payload;
    uint64_t row_count; /* in the payload */
    struct fault fault;
} own;

static void begin(void) {
    const char *scratch = getenv("TMPDIR");

    memset(&own, 0, sizeof own);
    (void)snprintf(own.state, sizeof own.state, "%s/review-XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    assert_non_null(mkdtemp(own.state));
    assert_int_equal(series_claim_open(&own.claim, own.state, "x", &own.fault),
                     0);
    assert_int_equal(shared_log_create(&own.log, own.state, &own.fault), 0);
}

static void end(void) {
    shared_log_close(&own.log, true);
    series_claim_close(&own.claim);
    qres_buffer_free(&own.payload);
}

static void checkpoint(void) {
    const struct shared_log_record record = {
        SHARED_LOG_SERIES, "x", own.claim.next_sequence,
        (struct qres_cell){own.payload.data, own.payload.size}};

    assert_int_equal(shared_log_add(&own.log, &record, &own.fault), 0);
    assert_int_equal(shared_log_commit(&own.log, &own.fault), 0);
    assert_int_equal(series_store_checkpoint(own.state, &own.fault), 0);
    assert_int_equal(shared_log_release(&own.log, &own.log.end, &own.fault), 0);
    own.claim.next_sequence += own.row_count;
    own.row_count = 0;
    own.payload.size = 0;
    own.writer = (struct series_record_writer){0};
}

static void put(unsigned device, const char *name, int64_t time_s,
                double value) {
    const struct series_field field = {
        cell_of(name), {.type = SERIES_FLOAT, .real = round(10 * value) / 10}};
    char key[32];
    struct series_row row = {.time_ns = time_s * SERIES_SECOND_NS,
                             .has_own_time = true,
                             .fields = &field,
                             .field_count = 1};

    if (own.payload.size > SHARED_LOG_PAYLOAD_MAX - 1000) {
        checkpoint();
    }
    (void)snprintf(key, sizeof key, "d=%02u", device);
    row.key = cell_of(key);
    assert_int_equal(series_record_put(&own.writer, &own.payload, &row), 0);
    own.row_count++;
}

/* ---- the check ---------------------------------------------------------- */

#define HOUR_COUNT   (20 * 24)
#define DEVICE_COUNT (REVIEW_GROUP_MAX + 2)

/* Device 3 drifts, 20 is stuck, 9 has stopped, and 77 only passed by. */
static void put_fleet(void) {
    uint64_t seed = 1;
    double weather = 10;

    for (int64_t hour = 0; hour < HOUR_COUNT; hour++) {
        int64_t time_s = START_S + hour * 3600;
        int64_t left = HOUR_COUNT - hour;

        weather += (double)(random_u64(&seed) % 101) / 100 - 0.5;
        for (unsigned i = 0; i < DEVICE_COUNT; i++) {
            double value = weather + 4 * sin((double)hour * 0.2618) +
                           (double)(random_u64(&seed) % 5 + i) / 10;

            value += i == 3 && left < 120 ? (double)(120 - left) / 20 : 0;
            if (i != 9 || left > 30) {
                put(i, "temp", time_s, i == 20 && left < 50 ? 11.1 : value);
            }
        }
    }
    put(77, "temp", START_S, 1);
    checkpoint();
}

static void describe_findings(size_t memory_size, char *out, size_t size) {
    struct series_review review = {.state = own.state,
                                   .stream = "x",
                                   .now_s = START_S + HOUR_COUNT * 3600,
                                   .memory_size = memory_size,
                                   .budget.max = 100,
                                   .findings.clock = {START_S, 3600}};

    out[0] = '\0';
    assert_int_equal(series_review_run(&review, &own.fault), 0);
    for (size_t i = 0; i < findings_count(&review.findings); i++) {
        static const char *const kinds[] = {"missing", "frozen", "suspect"};
        const struct finding *finding = findings_at(&review.findings, i);
        uint32_t key;
        uint32_t field;

        series_index_at(&review.index, finding->sensor, &key, &field);
        (void)snprintf(
            out + strlen(out), size - strlen(out), "%s %s;",
            kinds[finding->kind],
            (const char *)name_table_at(&review.index.keys, key).text);
    }
    series_review_free(&review);
}

static void finds_the_same_faults_in_one_pass_and_in_several(void **state) {
    static const size_t sizes[] = {REVIEW_MEMORY_SIZE, 1};
    char found[1000];

    (void)state;
    begin();
    put_fleet();
    for (size_t i = 0; i < 2; i++) {
        describe_findings(sizes[i], found, sizeof found);
        assert_string_equal(found, "suspect d=03;missing d=09;frozen d=20;");
    }
    end();
}

/* ---- the cache ---------------------------------------------------------- */

static int add_readings(void *context, const struct day_track *track) {
    struct hour_track_reader reader = {0};
    struct hour_summary summary;
    unsigned hour;

    qres_reader_init(&reader.bytes, track->track.text, track->track.size);
    while (hour_track_next(&reader, &hour, &summary)) {
        *(uint64_t *)context += summary.hour.count;
    }
    return reader.bytes.error;
}

static void ignore_damage(void *context, const char *reason) {
    (void)context;
    (void)reason;
}

/* Of three days; the last is not over. */
static uint64_t count_readings(void) {
    uint64_t count = 0;
    const struct hour_request request = {.state = own.state,
                                         .stream = "x",
                                         .first_day = FIRST_DAY,
                                         .now_s = START_S + 2 * 86400 + 10,
                                         .put = add_readings,
                                         .on_damage = ignore_damage,
                                         .context = &count};

    assert_int_equal(hour_cache_read(&request, &own.fault), 0);
    hour_cache_prune(own.state, "x", FIRST_DAY);
    return count;
}

/* Counts the files of a directory of the stream, and may truncate them. */
static unsigned visit_files(const char *name, bool truncates) {
    const struct dirent *entry;
    unsigned count = 0;
    char path[1024];
    DIR *entries;

    (void)snprintf(path, sizeof path, "%s/archive/x/%s", own.state, name);
    entries = opendir(path);
    while (entries != NULL && (entry = readdir(entries)) != NULL) {
        (void)snprintf(path, sizeof path, "%s/archive/x/%s/%s", own.state, name,
                       entry->d_name);
        if (entry->d_name[0] == '2') {
            count++;
            assert_true(!truncates || truncate(path, 9) == 0);
        }
    }
    if (entries != NULL) {
        (void)closedir(entries);
    }
    return count;
}

static void caches_dense_days_until_they_change(void **state) {
    struct segment_list list;

    (void)state;
    begin();
    for (int64_t day = 0; day < 3; day++) {
        for (int64_t i = 0; i < (day == 1 ? 5 : 200); i++) {
            put(1, "temp", START_S + day * 86400 + i, (double)(i % 7));
        }
        checkpoint();
    }
    assert_int_equal(count_readings(), 405);
    assert_int_equal(visit_files("hours-cache", true), 1);
    assert_int_equal(count_readings(), 405); /* from the rows again */

    put(1, "temp", START_S + 5, 5); /* a retry */
    put(1, "temp", START_S + 1000, 1);
    checkpoint();
    assert_int_equal(count_readings(), 406);
    assert_int_equal(visit_files("hours-cache", false), 1);

    assert_int_equal(visit_files("series", true), 4);
    assert_int_equal(count_readings(), 201); /* only the cache is readable */
    assert_int_equal(segment_list_read(&list, own.state, "x", &own.fault), 0);
    for (size_t i = 0; i < list.count; i++) {
        assert_int_equal(
            segment_list_delete(&list, &list.segments[i], &own.fault), 0);
    }
    segment_list_free(&list);
    assert_int_equal(count_readings(), 0);
    assert_int_equal(visit_files("hours-cache", false), 0);
    end();
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, finds_the_same_faults_in_one_pass_and_in_several);
    ROWS_TEST(&rows, caches_dense_days_until_they_change);
    return rows_run("recorder_review", &rows);
}
