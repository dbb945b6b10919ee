/*
 * test_host_recorder_review.c: the hourly sensor check of stored series.
 *
 * Tests: host/recorder/monitor and analysis/hourly.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "file_wal.h"
#include "hour_rollup.h"
#include "recorder_monitor_private.h"
#include "row_batch.h"
#include "rows.h"
#include "series_store.h"

#define FIRST_DAY INT64_C(20790) /* 2026-12-03 */
#define START_S   (FIRST_DAY * 86400)

/* ---- a stream x --------------------------------------------------------- */

static struct {
    char state[256];
    struct series_claim claim;
    struct shared_log_writer log;
    struct row_batch batch;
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
    row_batch_free(&own.batch);
}

static void checkpoint(void) {
    struct shared_log_record record = {
        SHARED_LOG_NUMBERED, "x", own.claim.next_sequence, {0}};
    struct qres_buffer payload = {0};
    struct series_log log;

    assert_int_equal(row_batch_encode(&own.batch, &payload), 0);
    record.payload = qres_buffer_view(&payload);
    assert_int_equal(shared_log_add(&own.log, &record, &own.fault), 0);
    assert_int_equal(shared_log_commit(&own.log, &own.fault), 0);
    assert_int_equal(series_store_checkpoint(&log, own.state, &own.fault), 0);
    assert_int_equal(log.streams.items[0].failure.result, 0);
    series_log_free(&log);
    assert_int_equal(shared_log_release(&own.log, &own.log.end, &own.fault), 0);
    own.claim.next_sequence += own.batch.block.row_count;
    row_batch_free(&own.batch);
    qres_buffer_free(&payload);
}

static void put(unsigned device, const char *name, int64_t time_s,
                double value) {
    const struct series_field field = {
        qres_cell_of(name),
        {.type = SERIES_FLOAT, .real = round(10 * value) / 10}};
    char key[32];
    struct series_row row = {.time_ns = time_s * SERIES_SECOND_NS,
                             .has_own_time = true,
                             .fields = &field,
                             .field_count = 1};

    if (numbered_block_size(&own.batch.block) > SHARED_LOG_PAYLOAD_MAX - 1000) {
        checkpoint();
    }
    (void)snprintf(key, sizeof key, "d=%02u", device);
    row.key = qres_cell_of(key);
    assert_int_equal(row_batch_put(&own.batch, &row, &own.fault), 0);
}

/* ---- the check ---------------------------------------------------------- */

#define HOUR_COUNT   (20 * 24)
#define DEVICE_COUNT (REVIEW_GROUP_MAX + 2)

/* Device 3 drifts, 20 is stuck, 19 has stopped, and 77 only passed by. */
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
            for (int k = 0; k < 5 && (i != 19 || left > 30); k++) {
                put(i, "temp", time_s + 720 * k + (left == 31 ? 100 : 0),
                    i == 20 && left < 50 ? 11.1 : value + 0.1 * (k % 2));
            }
        }
    }
    for (int k = 0; k < 4; k++) {
        put(77, "temp", START_S + k, 1);
    }
    checkpoint();
}

#define END_S       (START_S + HOUR_COUNT * 3600)
#define FAULTS      "suspect temp{d=03};missing temp{d=19};frozen temp{d=20};"
#define LATE_FAULTS "suspect temp{d=03};frozen temp{d=20};"

/* Returns the start of the second finding. `now_s` counts from the end. */
static int64_t list_findings(struct review_request request, char found[1000]) {
    static const char *const kinds[] = {"missing", "frozen", "suspect"};
    static const struct series_log log;
    struct findings findings = {.clock = {START_S, 3600}};
    int64_t from_s = 0;

    request.state = own.state;
    request.now_s += END_S;
    request.log = &log;
    request.series_max = 100;
    assert_int_equal(sensor_review_series(&request, "x", &findings, &own.fault),
                     0);
    for (size_t i = 0; i < findings.list.count; i++) {
        const struct finding *finding = &findings.list.items[i];

        (void)snprintf(found + strlen(found), 1000 - strlen(found), "%s %s;",
                       kinds[finding->kind], finding->name);
        from_s = i == 1 ? finding->from_s : from_s;
    }
    findings_free(&findings);
    return from_s;
}

static int64_t assert_findings(struct review_request request,
                               const char *expected) {
    char found[1000] = "";
    int64_t from_s = list_findings(request, found);

    assert_string_equal(found, expected);
    return from_s;
}

static void finds_the_same_faults_in_passes_and_in_rollups(void **state) {
    (void)state;
    begin();
    put_fleet();
    assert_int_equal(rollup_update(own.state, "x", END_S, 1, NULL, &own.fault),
                     0);
    for (unsigned i = 0; i < 4; i++) {
        const struct review_request request = {
            .memory_size = i % 2 == 0 ? REVIEW_MEMORY_SIZE : 1,
            .exact_max = i < 2 ? REVIEW_EXACT_MAX : 0};

        /* Only the rows tell that the last reading was 100 s late. */
        assert_int_equal(assert_findings(request, FAULTS),
                         END_S - 30 * 3600 + (i < 2 ? 100 : 0));
    }
    end();
}

static void occasional_error_codes_are_no_outage(void **state) {
    (void)state;
    begin();
    for (int i = 0; i < 6 * 72; i++) {
        put(0, "temp", START_S + 600 * i, i % 7);
        put(1, "temp", START_S + 600 * i, i > 300 && i % 6 == 0 ? -999 : i % 7);
    }
    checkpoint();
    assert_int_equal(rollup_update(own.state, "x", END_S, 1, NULL, &own.fault),
                     0);
    (void)assert_findings((struct review_request){0}, "");
    end();
}

static void keeps_completed_days_until_they_change(void **state) {
    char path[300];
    const struct review_request request = {.saved_path = path};
    struct segment_list list;
    char *damaged;
    int64_t from_s;

    (void)state;
    begin();
    (void)snprintf(path, sizeof path, "%s/saved", own.state);
    put_fleet();
    from_s = assert_findings(request, FAULTS);
    assert_int_equal(rollup_update(own.state, "x", END_S, 1, NULL, &own.fault),
                     0);
    put(0, "temp", END_S, 10);
    checkpoint();
    /* Reading the past days again would now give the time of a rollup. */
    assert_int_equal(assert_findings(request, FAULTS), from_s);
    assert_int_equal(truncate(path, 9), 0);
    assert_int_not_equal(assert_findings(request, FAULTS), from_s);

    put(19, "temp", END_S - 7200, 10); /* a late row */
    checkpoint();
    (void)assert_findings(request, LATE_FAULTS);

    assert_int_equal(segment_list_read(&list, own.state, "x", &own.fault), 0);
    damaged = segment_path(&list, &list.segments[list.count - 1]);
    assert_int_equal(truncate(damaged, 9), 0);
    (void)assert_findings(request, FAULTS);
    free(damaged);
    segment_list_free(&list);
    end();
}

static void saved_results_delay_no_finding(void **state) {
    char path[300];

    (void)state;
    begin();
    (void)snprintf(path, sizeof path, "%s/saved", own.state);
    put_fleet();
    for (int64_t left = 96; left > 0; left -= 3 * THINNED) {
        struct review_request request = {.now_s = -3600 * left,
                                         .memory_size = REVIEW_MEMORY_SIZE};
        char found[1000] = "";
        int64_t from_s = list_findings(request, found);

        request.saved_path = path;
        assert_int_equal(assert_findings(request, found), from_s);
    }
    end();
}

static const struct review_request exact_request = {
    .memory_size = REVIEW_MEMORY_SIZE, .exact_max = REVIEW_EXACT_MAX};

/* Of two rooms, the first `cold_count` lose 8 degrees for the last hours. */
static void check_cold_rooms(unsigned cold_count, const char *expected) {
    uint64_t seed = 1;
    double weather = 0;

    begin();
    for (int64_t hour = 0; hour < HOUR_COUNT; hour++) {
        weather =
            0.9 * weather + (double)(random_u64(&seed) % 101) / 200 - 0.25;
        for (unsigned i = 0; i < 2 * 4; i++) {
            bool is_cold = i % 2 < cold_count && hour >= HOUR_COUNT - 10;

            put(i % 2, "temp", START_S + 3600 * hour + 900 * (i / 2),
                (is_cold ? 13 : 21) + weather + 2 * sin((double)hour * 0.2618) +
                    (double)(random_u64(&seed) % 3) / 10);
        }
    }
    checkpoint();
    (void)assert_findings(exact_request, expected);
    end();
}

static void a_shift_that_a_peer_shares_is_no_fault(void **state) {
    (void)state;
    check_cold_rooms(1, "suspect temp{d=00};");
    check_cold_rooms(2, "");
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, finds_the_same_faults_in_passes_and_in_rollups);
    ROWS_TEST(&rows, occasional_error_codes_are_no_outage);
    ROWS_TEST(&rows, keeps_completed_days_until_they_change);
    ROWS_TEST(&rows, saved_results_delay_no_finding);
    ROWS_TEST(&rows, a_shift_that_a_peer_shares_is_no_fault);
    return rows_run("recorder_review", &rows);
}
