/*
 * test_host_store.c: series against a model, through checkpoints and merges.
 *
 * Tests: host/store/series.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "file_wal.h"
#include "row_batch.h"
#include "rows.h"
#include "series_scan.h"
#include "series_snapshot.h"
#include "series_store.h"
#include "store_row.h"
#include "store_series_private.h"
#include "wall_clock.h"

#define STREAM      "s"
#define START_S     INT64_C(1767139200) /* 2025-12-31 */
#define FIELD_COUNT 40
#define DAY_S       INT64_C(86400)

/* Device 0 has no tags. A value is derived from its stamp; 0 is none. */
struct model_row {
    int64_t time_s;
    uint64_t sequence;
    uint64_t revision;
    unsigned device;
    bool has_own_time;
    bool is_point;
    bool is_removed;
    uint16_t stamps[FIELD_COUNT];
};

struct bench {
    unsigned random_count; /* of rows */
    char state[64];
    struct shared_log_writer log;
    struct series_claim claim;
    struct series_builder builder;
    struct row_batch batch;
    uint64_t payload_sequence;
    struct qres_buffer model;  /* the rows as they arrived */
    struct qres_buffer merged; /* by settle_model() */
    unsigned damage_count;
};

static struct qres_cell cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

static void expect_success(int result, const struct fault *fault) {
    assert_string_equal(fault->reason, "");
    assert_int_equal(result, QRES_OK);
}

static void open_bench(struct bench *bench) {
    struct fault fault = {0};

    *bench = (struct bench){.state = "series-XXXXXX"};
    assert_non_null(mkdtemp(bench->state));
    expect_success(shared_log_create(&bench->log, bench->state, &fault),
                   &fault);
    expect_success(
        series_claim_open(&bench->claim, bench->state, STREAM, &fault), &fault);
}

static void close_bench(struct bench *bench) {
    char command[80];

    series_claim_close(&bench->claim);
    shared_log_close(&bench->log, false);
    series_builder_free(&bench->builder);
    row_batch_free(&bench->batch);
    qres_buffer_free(&bench->model);
    qres_buffer_free(&bench->merged);
    (void)snprintf(command, sizeof command, "rm -r %s", bench->state);
    /* NOLINTNEXTLINE(cert-env33-c): the name is the test's own */
    assert_int_equal(system(command), 0);
}

/* ---- writing ------------------------------------------------------------ */

/* Field 1 changes its type, and the types have their extreme values. */
static struct series_value value_of(unsigned field, unsigned stamp) {
    static const char *const words[] = {"", "on", "a\nb,\"c\"", "\xff", "12"};
    unsigned type = 1 + (field == 1 ? stamp : field) % 5;
    struct series_value value = {.type = (enum series_type)type};

    if (type == SERIES_FLOAT) {
        value.real = stamp == 1 ? -0.0 : stamp / 7.0;
    } else if (type == SERIES_INTEGER) {
        value.integer = stamp == 1 ? INT64_MIN : stamp;
    } else if (type == SERIES_UNSIGNED) {
        value.natural = stamp == 1 ? UINT64_MAX : stamp;
    } else if (type == SERIES_BOOLEAN) {
        value.integer = stamp % 2;
    } else {
        value.text = cell_of(words[stamp / 5 % 5]);
    }
    return value;
}

static bool are_equal(struct series_value a, struct series_value b) {
    return a.type == b.type &&
           (a.type == SERIES_STRING ? qres_cell_compare(a.text, b.text) == 0
                                    : a.natural == b.natural);
}

static struct qres_cell name_field(unsigned field, char name[16]) {
    static const char *const odd[] = {"time", "_key", "a b%", "\xfe", "x::4"};

    (void)snprintf(name, 16, "f%u", field);
    return cell_of(field >= 2 && field < 7 ? odd[field - 2] : name);
}

static struct series_row build_row(struct series_builder *builder,
                                   const struct model_row *model) {
    struct series_row row = {.time_ns = model->time_s * SERIES_SECOND_NS,
                             .has_own_time = model->has_own_time,
                             .is_point = model->is_point};
    struct fault fault = {0};
    char name[16];

    series_builder_reset(builder);
    if (model->device != 0) {
        (void)snprintf(name, sizeof name, "r%u", model->device % 3);
        series_builder_tag(builder, cell_of("room"), cell_of(name));
        (void)snprintf(name, sizeof name, "d,=\\ %u", model->device);
        series_builder_tag(builder, cell_of("device"), cell_of(name));
    }
    for (unsigned i = 0; i < FIELD_COUNT; i++) {
        if (model->stamps[i] != 0) {
            series_builder_field(builder, name_field(i, name),
                                 value_of(i, model->stamps[i]));
        }
    }
    expect_success(series_builder_finish(builder, &row, &fault), &fault);
    return row;
}

static void commit(struct bench *bench) {
    struct qres_buffer payload = {0};
    struct fault fault = {0};

    assert_int_equal(row_batch_encode(&bench->batch, &payload), 0);
    if (payload.size != 0) {
        const struct shared_log_record record = {SHARED_LOG_NUMBERED, STREAM,
                                                 bench->payload_sequence,
                                                 qres_buffer_view(&payload)};

        expect_success(shared_log_add(&bench->log, &record, &fault), &fault);
        expect_success(shared_log_commit(&bench->log, &fault), &fault);
    }
    qres_buffer_free(&payload);
    bench->payload_sequence = bench->claim.next_sequence;
    row_batch_free(&bench->batch);
}

static void put_row(struct bench *bench, struct model_row model) {
    const struct series_row row = build_row(&bench->builder, &model);

    model.revision = model.sequence = bench->claim.next_sequence++;
    assert_int_equal(row_batch_put(&bench->batch, &row, &(struct fault){0}), 0);
    assert_int_equal(qres_buffer_put(&bench->model, &model, sizeof model), 0);
    if (numbered_block_size(&bench->batch.block) > SHARED_LOG_PAYLOAD_MAX / 2) {
        commit(bench);
    }
}

/* Without `releases`, it is a checkpoint that a crash has interrupted. */
static void checkpoint(struct bench *bench, bool releases) {
    struct fault fault = {0};
    struct shared_log_mark mark;
    struct series_log log;

    commit(bench);
    mark = bench->log.end;
    expect_success(series_store_checkpoint(&log, bench->state, &fault), &fault);
    for (size_t i = 0; i < log.streams.count; i++) {
        assert_int_equal(log.streams.items[i].failure.result, 0);
    }
    series_log_free(&log);
    if (releases) {
        expect_success(shared_log_release(&bench->log, &mark, &fault), &fault);
    }
}

static void compact(const struct bench *bench, unsigned keep_days) {
    struct series_compaction compaction = {.now_s = wall_clock_s() + DAY_S,
                                           .keep_days = keep_days};
    struct fault fault = {0};

    expect_success(
        series_store_compact(bench->state, STREAM, &compaction, &fault),
        &fault);
}

/* Times collide often and span two months; fields from 8 on are rare. */
static void put_random_rows(struct bench *bench, uint64_t *seed, unsigned count,
                            unsigned time_count) {
    for (unsigned i = 0; i < count; i++) {
        struct model_row row = {
            .time_s = START_S + (int64_t)(random_u64(seed) % time_count) *
                                    (2 * DAY_S / time_count),
            .device = (unsigned)(random_u64(seed) % 12),
            .has_own_time = random_u64(seed) % 8 != 0,
        };
        /* Half of the devices also send readings, which are often retries. */
        bool is_plain = row.device > 5 && random_u64(seed) % 4 != 0;
        unsigned value_count =
            is_plain ? 1 + (unsigned)(random_u64(seed) % 2) : 3;

        /* The first untagged rows are those of release 0.4. */
        row.is_point =
            !is_plain && (bench->random_count++ >= 150 || row.device != 0);
        for (unsigned k = 0; k < value_count; k++) {
            uint64_t bits = random_u64(seed);

            row.stamps[(bits >> 8) % (bits % 16 == 0 ? FIELD_COUNT
                                      : is_plain     ? 3
                                                     : 8)] =
                (uint16_t)(1 + (bits >> 32) % (is_plain ? 2 : 25) *
                                   (is_plain ? 6 : 1));
        }
        put_row(bench, row);
    }
    commit(bench);
}

/* ---- the model ---------------------------------------------------------- */

static int compare_model_rows(const void *left, const void *right) {
    const struct model_row *a = left;
    const struct model_row *b = right;

    return a->time_s != b->time_s ? (a->time_s < b->time_s ? -1 : 1)
                                  : (a->sequence < b->sequence ? -1 : 1);
}

static bool has_same_value(const struct model_row *a, const struct model_row *b,
                           unsigned field) {
    return a->stamps[field] == b->stamps[field] ||
           (a->stamps[field] != 0 && b->stamps[field] != 0 &&
            are_equal(value_of(field, a->stamps[field]),
                      value_of(field, b->stamps[field])));
}

static bool is_reading(const struct model_row *row) {
    return row->has_own_time && row->device != 0 && !row->is_point;
}

/* Of a reading among the `index` rows before it. */
static bool is_retry(const struct model_row *row, size_t index) {
    for (const struct model_row *old = row;
         index-- != 0 && (--old)->time_s == row->time_s;) {
        unsigned field = 0;

        while (field < FIELD_COUNT && has_same_value(old, row, field)) {
            field++;
        }
        if (field == FIELD_COUNT && old->device == row->device &&
            is_reading(old)) {
            return true;
        }
    }
    return false;
}

static bool conflicts(const struct model_row *a, const struct model_row *b) {
    for (unsigned i = 0; i < FIELD_COUNT; i++) {
        if (a->stamps[i] != 0 && b->stamps[i] != 0 &&
            !has_same_value(a, b, i)) {
            return true;
        }
    }
    return a->is_removed;
}

static void merge_into(struct model_row *into, const struct model_row *row) {
    for (unsigned i = 0; i < FIELD_COUNT; i++) {
        if (row->stamps[i] != 0 && !has_same_value(into, row, i)) {
            into->stamps[i] = row->stamps[i];
            into->revision = row->revision;
        }
    }
}

static void remove_fields(struct model_row *row,
                          const struct model_row *point) {
    row->is_removed = true;
    for (unsigned i = 0; i < FIELD_COUNT; i++) {
        row->stamps[i] = point->stamps[i] != 0 ? 0 : row->stamps[i];
        row->is_removed &= row->stamps[i] == 0;
    }
}

/* The row that another merges into, among the `count` that precede it. */
static struct model_row *find_target(struct model_row *rows, size_t count,
                                     const struct model_row *row) {
    struct model_row *first = NULL;
    struct model_row *last = NULL;

    for (size_t k = count; k-- > 0 && rows[k].time_s == row->time_s;) {
        if (rows[k].device == row->device && rows[k].has_own_time) {
            if (first != NULL && row->device != 0 && row->is_point) {
                remove_fields(first, row);
            }
            first = &rows[k];
            last = last != NULL ? last : first;
        }
    }
    if (row->device == 0) {
        return row->is_point ? last : NULL;
    }
    if (first == NULL || row->is_point || !conflicts(first, row)) {
        return first;
    }
    return conflicts(last, row) ? NULL : last;
}

static size_t settle_model(struct bench *bench) {
    struct model_row *arrived = (void *)bench->model.data;
    size_t count = bench->model.size / sizeof *arrived;
    struct model_row *rows;
    size_t merged_count = 0;
    size_t kept = 0;

    qsort(arrived, count, sizeof *arrived, compare_model_rows);
    bench->merged.size = 0;
    assert_int_equal(qres_buffer_put(&bench->merged, NULL, bench->model.size),
                     0);
    rows = (void *)bench->merged.data;
    for (size_t i = 0; i < count; i++) {
        const struct model_row *row = &arrived[i];
        struct model_row *into;

        if (is_reading(row) && is_retry(row, i)) {
            continue;
        }
        into = row->has_own_time ? find_target(rows, merged_count, row) : NULL;
        if (into != NULL) {
            merge_into(into, row);
        } else {
            rows[merged_count++] = *row;
        }
    }
    for (size_t i = 0; i < merged_count; i++) {
        if (!rows[i].is_removed) {
            rows[kept++] = rows[i];
        }
    }
    return kept;
}

static void expect_row(const struct series_row *row,
                       const struct series_row *expected,
                       const struct model_row *model) {
    assert_non_null(row);
    assert_int_equal(row->sequence, model->sequence);
    assert_true(row->revision >= model->revision);
    assert_int_equal(row->time_ns, expected->time_ns);
    assert_int_equal(series_row_class(row), series_row_class(expected));
    assert_int_equal(qres_cell_compare(row->key, expected->key), 0);
    assert_int_equal(row->field_count, expected->field_count);
    for (size_t i = 0; i < expected->field_count; i++) {
        size_t k = 0;

        while (qres_cell_compare(row->fields[k].name,
                                 expected->fields[i].name) != 0) {
            assert_true(++k < row->field_count);
        }
        assert_true(are_equal(row->fields[k].value, expected->fields[i].value));
    }
}

/* Calls `disturb`, unless it is NULL, after the first row. */
static void expect_scan(struct bench *bench, struct series_filter filter,
                        void (*disturb)(struct bench *bench)) {
    size_t count = settle_model(bench);
    const struct model_row *rows = (const void *)bench->merged.data;
    const struct series_row *row;
    struct series_scan *scan;
    struct fault fault = {0};

    expect_success(
        series_scan_open(&scan, bench->state, STREAM, &filter, &fault), &fault);
    for (size_t i = 0; i < count; i++) {
        const struct series_row expected = build_row(&bench->builder, &rows[i]);

        if (expected.time_ns >= filter.from_ns &&
            expected.time_ns < filter.to_ns &&
            series_key_matches(expected.key, filter.tags, filter.tag_count)) {
            expect_success(series_scan_next(scan, &row, &fault), &fault);
            expect_row(row, &expected, &rows[i]);
        }
        if (i == 0 && disturb != NULL) {
            disturb(bench);
        }
    }
    expect_success(series_scan_next(scan, &row, &fault), &fault);
    assert_null(row);
    series_scan_close(scan);
}

static const struct series_filter everything = {.from_ns = INT64_MIN,
                                                .to_ns = INT64_MAX};

/* The other fields still decide which rows merge. */
static void expect_one_field(struct bench *bench, unsigned field) {
    size_t count = settle_model(bench);
    const struct model_row *rows = (const void *)bench->merged.data;
    struct series_filter filter = everything;
    struct name_table fields = {0};
    const struct series_row *row;
    struct series_scan *scan;
    struct fault fault = {0};
    char name[16];

    assert_int_equal(name_table_add(&fields, name_field(field, name)), 0);
    filter.fields = &fields;
    expect_success(
        series_scan_open(&scan, bench->state, STREAM, &filter, &fault), &fault);
    for (size_t i = 0; i < count; i++) {
        unsigned stamp = rows[i].stamps[field];

        expect_success(series_scan_next(scan, &row, &fault), &fault);
        assert_non_null(row);
        assert_int_equal(row->sequence, rows[i].sequence);
        assert_int_equal(row->field_count, stamp != 0);
        assert_true(stamp == 0 ||
                    are_equal(row->fields[0].value, value_of(field, stamp)));
    }
    series_scan_close(scan);
    name_table_free(&fields);
}

static void expect_all_scans(struct bench *bench, size_t memory_max) {
    const struct series_tag tags[] = {{cell_of("device"), cell_of("d,=\\ 1")},
                                      {cell_of("room"), cell_of("r2")},
                                      {cell_of("room"), cell_of("")},
                                      {cell_of("floor"), cell_of("1")}};
    struct series_filter filter = everything;

    filter.memory_max = memory_max;
    expect_scan(bench, filter, NULL);
    filter.tag_count = 1;
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
        filter.tags = &tags[i];
        expect_scan(bench, filter, NULL);
    }
    filter.tag_count = 0;
    filter.from_ns = (START_S + DAY_S) * SERIES_SECOND_NS;
    filter.to_ns = filter.from_ns + DAY_S / 2 * SERIES_SECOND_NS;
    expect_scan(bench, filter, NULL);
}

static size_t count_segments(const struct bench *bench) {
    struct segment_list list;
    struct fault fault = {0};
    size_t count;

    expect_success(segment_list_read(&list, bench->state, STREAM, &fault),
                   &fault);
    count = list.count;
    segment_list_free(&list);
    return count;
}

/* ---- cases -------------------------------------------------------------- */

static void scans_match_the_model_at_every_stage(void **state) {
    uint64_t seed = 38;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 12; round++) {
        put_random_rows(&bench, &seed, 150, 48);
        if (round % 3 != 1) {
            checkpoint(&bench, round % 3 == 0);
        }
        if (round == 4) {
            compact(&bench, 0);
        }
        expect_all_scans(&bench, round % 4 == 0 ? 20000 : 0);
    }
    checkpoint(&bench, true);
    compact(&bench, 0);
    assert_int_equal(count_segments(&bench), 1); /* both months are sparse */
    expect_all_scans(&bench, 1); /* no window can hold one timestamp */
    close_bench(&bench);
}

/* Appends all that a cursor returns for the selection, and the schema. */
static void dump_snapshot(struct snapshot_request request,
                          struct series_selection selection,
                          struct u64_array *out) {
    struct series_snapshot snapshot = {0};
    struct series_cursor *cursor;
    const struct series_run *run;
    struct fault fault = {0};

    expect_success(series_snapshot_open(&snapshot, &request, &fault), &fault);
    selection.sources = snapshot.sources;
    selection.fields = &snapshot.summary.fields;
    (void)series_cursor_open(&cursor, &selection, &fault);
    while ((run = series_cursor_next(cursor)) != NULL) {
        for (size_t row = run->first; row < run->end; row++) {
            const struct series_row head = run_head(run, row);
            const uint64_t numbers[] = {(uint64_t)head.time_ns, head.sequence,
                                        head.revision};

            assert_int_equal(ARRAY_APPEND(out, numbers, 3), 0);
        }
    }
    expect_success(fault.result, &fault);
    assert_int_equal(ARRAY_PUSH(out, summary_cell_count(&snapshot.summary)), 0);
    series_cursor_close(cursor);
    series_snapshot_close(&snapshot);
}

static void cached_snapshots_equal_fresh_ones(void **state) {
    const struct series_tag tags[] = {{cell_of("room"), cell_of("r1")},
                                      {cell_of("device"), cell_of("d,=\\ 7")}};
    struct series_cache cache = {0};
    uint64_t seed = 128;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 120; round++) {
        struct snapshot_request request = {bench.state, STREAM, ALL_TIME,
                                           .logged_range = ALL_TIME};
        const struct series_selection selection = {.range = ALL_TIME,
                                                   .tags = tags,
                                                   .tag_count = round % 3,
                                                   .has_sequences = true};
        struct u64_array fresh = {0};
        struct u64_array cached = {0};

        put_random_rows(&bench, &seed, round % 7, 48);
        commit(&bench);
        if (round % 25 == 24) {
            checkpoint(&bench, round == 49);
        }
        if (round % 10 >= 6) {
            request.logged_range.first = (START_S + DAY_S) * SERIES_SECOND_NS;
        }
        dump_snapshot(request, selection, &fresh);
        request.cache = &cache;
        dump_snapshot(request, selection, &cached);
        assert_int_equal(cached.count, fresh.count);
        assert_memory_equal(cached.items, fresh.items,
                            fresh.count * sizeof(uint64_t));
        ARRAY_FREE(&fresh);
        ARRAY_FREE(&cached);
    }
    series_cache_free(&cache);
    close_bench(&bench);
}

/* The earlier rows become unreadable, so parsing any of them would fail. */
static void lookup_parses_only_new_logged_rows(void **state) {
    const struct series_tag tag = {cell_of("device"), cell_of("d,=\\ 77")};
    struct series_cache cache = {0};
    struct series_snapshot snapshot = {0};
    struct fault fault = {0};
    struct bench bench;
    const struct snapshot_request request = {bench.state, STREAM, ALL_TIME,
                                             .logged_range = ALL_TIME,
                                             .cache = &cache};

    (void)state;
    open_bench(&bench);
    for (unsigned round = 1; round <= 4; round++) {
        struct u32_array spans = {0};
        struct qres_buffer *parsed;

        for (unsigned device = 1; device <= 100 * round; device++) {
            put_row(&bench, (struct model_row){.time_s = START_S + round,
                                               .device = device,
                                               .stamps = {1}});
        }
        commit(&bench);
        expect_success(series_snapshot_open(&snapshot, &request, &fault),
                       &fault);
        assert_int_equal(logged_rows_select(&snapshot.logged, &tag, 1, &spans),
                         0);
        assert_int_equal(spans.count, 1);
        assert_int_equal(
            snapshot.logged.keys.spans.items[spans.items[0]].row_count, round);
        parsed = &snapshot.own_log.streams.items[0].rows;
        memset(parsed->data, 0xff, parsed->size);
        series_snapshot_close(&snapshot);
        ARRAY_FREE(&spans);
    }
    series_cache_free(&cache);
    close_bench(&bench);
}

static void readings_merge_alike_at_every_stage(void **state) {
    uint64_t seed = 42;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 12; round++) {
        put_random_rows(&bench, &seed, 200, 8);
        if (round % 3 != 1) {
            checkpoint(&bench, round % 3 == 0);
        }
        if (round % 5 == 4) {
            compact(&bench, 0);
        }
        expect_scan(&bench, everything, NULL);
        expect_one_field(&bench, round % 4 == 3 ? 9 : round % 4);
    }
    close_bench(&bench);
}

/* They fill several runs. */
static void stopped_clock_keeps_every_reading(void **state) {
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < 1500; i++) {
            put_row(&bench,
                    (struct model_row){.time_s = START_S + (i == 7),
                                       .device = 1,
                                       .has_own_time = true,
                                       .stamps = {(uint16_t)(1 + i), [5] = 2}});
        }
        checkpoint(&bench, true);
    }
    assert_int_equal(settle_model(&bench), 1500);
    expect_one_field(&bench, 5);
    compact(&bench, 0);
    expect_scan(&bench, everything, NULL);
    close_bench(&bench);
}

static void rows_cross_row_groups_and_windows(void **state) {
    uint64_t seed = 39;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 20; round++) {
        put_random_rows(&bench, &seed, 3000 / THINNED, 86400);
        checkpoint(&bench, true);
    }
    assert_true(count_segments(&bench) < 20); /* checkpoints merge piles */
    compact(&bench, 0);
    assert_int_equal(count_segments(&bench), 1);
    expect_all_scans(&bench, (2u << 20) / THINNED);
    close_bench(&bench);
}

static void reorganise(struct bench *bench) {
    checkpoint(bench, true);
    compact(bench, 0);
}

static void scan_survives_checkpoint_and_compaction(void **state) {
    struct series_filter filter = everything;
    uint64_t seed = 40;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 3; round++) {
        checkpoint(&bench, true);
        put_random_rows(&bench, &seed, 500, 480);
    }
    filter.memory_max = 10000;
    expect_scan(&bench, filter, reorganise);
    close_bench(&bench);
}

/* A crash leaves the first months of a checkpoint, and all of its log. */
static void months_merge_around_interrupted_checkpoints(void **state) {
    uint64_t seed = 62;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned round = 0; round < 40; round++) {
        struct segment_list list;
        struct fault fault = {0};
        unsigned written = 0;

        for (unsigned i = 0; i < 4; i++) {
            int64_t month = (int64_t)(random_u64(&seed) % 60);

            put_row(&bench,
                    (struct model_row){.time_s = START_S - month * 30 * DAY_S,
                                       .device = i % 2,
                                       .has_own_time = true,
                                       .stamps = {(uint16_t)(1 + round)}});
        }
        checkpoint(&bench, round % 2 != 0);
        expect_success(segment_list_read(&list, bench.state, STREAM, &fault),
                       &fault);
        for (size_t i = 0; i < list.count && round % 2 == 0; i++) {
            char *path = segment_path(&list, &list.segments[i]);

            if (list.segments[i].first_sequence >= 4 * (uint64_t)round &&
                written++ != 0) {
                expect_success(segment_list_forget(&list, &fault), &fault);
                assert_int_equal(unlink(path), 0);
            }
            free(path);
        }
        segment_list_free(&list);
        if (round % 3 == 0) {
            compact(&bench, 0);
        }
        expect_scan(&bench, everything, NULL);
    }
    assert_int_equal(count_segments(&bench), 1);
    close_bench(&bench);
}

static void retry_does_not_change_the_revision(void **state) {
    struct model_row model = {.time_s = START_S,
                              .device = 1,
                              .has_own_time = true,
                              .is_point = true,
                              .stamps = {3}};
    const struct series_row *row;
    struct series_scan *scan;
    struct fault fault = {0};
    struct bench bench;

    (void)state;
    open_bench(&bench);
    for (unsigned i = 0; i < 4; i++) {
        model.stamps[0] = i == 0 ? 3 : 4;
        put_row(&bench, model);
        checkpoint(&bench, true);
    }
    compact(&bench, 0);
    expect_success(
        series_scan_open(&scan, bench.state, STREAM, &everything, &fault),
        &fault);
    expect_success(series_scan_next(scan, &row, &fault), &fault);
    assert_int_equal(row->sequence, 0);
    assert_int_equal(row->revision, 1);
    series_scan_close(scan);
    close_bench(&bench);
}

static void sequence_outlives_its_segments(void **state) {
    struct series_claim second;
    struct segment_list list;
    struct fault fault = {0};
    uint64_t seed = 41;
    uint64_t count;
    struct bench bench;

    (void)state;
    open_bench(&bench);
    put_random_rows(&bench, &seed, 70, 48);
    expect_success(series_store_count(bench.state, STREAM, &count, &fault),
                   &fault);
    assert_int_equal(count, 70);
    checkpoint(&bench, true);
    expect_success(segment_list_lock(&list, bench.state, STREAM, true, &fault),
                   &fault);
    for (size_t i = 0; i < list.count; i++) {
        expect_success(segment_list_delete(&list, &list.segments[i], &fault),
                       &fault);
    }
    segment_list_free(&list);
    assert_int_equal(count_segments(&bench), 0);
    series_claim_close(&bench.claim);
    expect_success(series_claim_open(&bench.claim, bench.state, STREAM, &fault),
                   &fault);
    assert_int_equal(bench.claim.next_sequence, 70);
    assert_int_equal(series_claim_open(&second, bench.state, STREAM, &fault),
                     QRES_E_IO);
    assert_non_null(strstr(fault.reason, "another recorder"));
    close_bench(&bench);
}

static bool count_damage(void *context, const char *reason) {
    assert_non_null(strstr(reason, STREAM "/series/2025"));
    ((struct bench *)context)->damage_count++;
    return true;
}

static void damage_is_reported_and_never_merged(void **state) {
    struct series_filter filter = everything;
    struct series_compaction compaction = {.now_s = wall_clock_s() + DAY_S};
    const struct model_row *rows;
    struct segment_list list;
    struct fault fault = {0};
    struct bench bench;
    char *path;

    (void)state;
    open_bench(&bench);
    for (unsigned i = 0; i < 3; i++) {
        put_row(&bench,
                (struct model_row){.time_s = START_S + i, .stamps = {3}});
        checkpoint(&bench, true);
    }
    expect_success(segment_list_read(&list, bench.state, STREAM, &fault),
                   &fault);
    path = segment_path(&list, &list.segments[0]);
    assert_int_equal(truncate(path, (off_t)list.segments[0].size / 2), 0);
    assert_int_not_equal(
        series_store_compact(bench.state, STREAM, &compaction, &fault), 0);
    assert_int_equal(access(path, F_OK), 0);
    assert_int_equal(count_segments(&bench), 2);
    rows = (const void *)bench.model.data;
    bench.model.size -= sizeof *rows;
    memmove(bench.model.data, rows + 1, bench.model.size);
    filter.on_damage = count_damage;
    filter.context = &bench;
    expect_scan(&bench, filter, NULL);
    assert_int_equal(bench.damage_count, 1);
    free(path);
    segment_list_free(&list);
    close_bench(&bench);
}

#ifndef QRES_SLOW_BUILD /* it compresses 17 MB of names twice */
/* A summary takes three bytes for each byte of these names. */
static void oversized_summary_is_split(void **state) {
    enum { ROW_COUNT = 23000 };
    const struct series_filter all = {.from_ns = INT64_MIN, .to_ns = INT64_MAX};
    char name[SERIES_NAME_MAX];
    const struct series_field field = {{(const uint8_t *)name, sizeof name},
                                       {SERIES_INTEGER, {.integer = 1}}};
    const struct series_row row = {.fields = &field, .field_count = 1};
    const struct series_row *found;
    struct series_scan *scan;
    struct fault fault = {0};
    struct bench bench;

    (void)state;
    open_bench(&bench);
    bench.log.size_max = (size_t)8 << 20;
    for (unsigned i = 0; i < ROW_COUNT; i++) {
        memset(name, '%', sizeof name);
        name[snprintf(name, sizeof name, "%u", i)] = '%';
        assert_int_equal(row_batch_put(&bench.batch, &row, &fault), 0);
        bench.claim.next_sequence++;
        if (numbered_block_size(&bench.batch.block) >
            SHARED_LOG_PAYLOAD_MAX / 2) {
            commit(&bench);
        }
    }
    checkpoint(&bench, true);
    compact(&bench, 0);
    assert_int_equal(count_segments(&bench), 2);
    expect_success(series_scan_open(&scan, bench.state, STREAM, &all, &fault),
                   &fault);
    for (unsigned i = 0; i < ROW_COUNT; i++) {
        expect_success(series_scan_next(scan, &found, &fault), &fault);
        assert_non_null(found);
        assert_int_equal(found->sequence, i);
        assert_int_equal(found->field_count, 1);
    }
    series_scan_close(scan);
    close_bench(&bench);
}
#endif

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, scans_match_the_model_at_every_stage);
    ROWS_TEST(&rows, cached_snapshots_equal_fresh_ones);
    ROWS_TEST(&rows, lookup_parses_only_new_logged_rows);
    ROWS_TEST(&rows, readings_merge_alike_at_every_stage);
    ROWS_TEST(&rows, stopped_clock_keeps_every_reading);
    ROWS_TEST(&rows, rows_cross_row_groups_and_windows);
    ROWS_TEST(&rows, scan_survives_checkpoint_and_compaction);
    ROWS_TEST(&rows, months_merge_around_interrupted_checkpoints);
    ROWS_TEST(&rows, retry_does_not_change_the_revision);
    ROWS_TEST(&rows, sequence_outlives_its_segments);
    ROWS_TEST(&rows, damage_is_reported_and_never_merged);
#ifndef QRES_SLOW_BUILD
    ROWS_TEST(&rows, oversized_summary_is_split);
#endif
    return rows_run("store", &rows);
}
