/*
 * test_host_file_schema.c: large tables record their schema and open quickly.
 *
 * Tests: module file/timeindex. tests/property/recorded_schemas.py compares
 * records with inference.
 */
#include "made_table.h"

#include "day_files.h"
#include "file_wal.h"
#include "qres/hash.h"
#include "schema_record.h"

#define EDGE_SIZE 4096 /* the head or the tail of a file */

static const char head[] = "time,count,power\n";
/* Makes the counts real and the zone UTC. */
static const char late_row[] = "2025-02-01T00:00:00+01:00,0.5,1.25 kW\n";

static struct qres_buffer text;  /* its last row reaches the minimum size */
static struct qres_buffer large; /* the same, compressed */
static size_t last_row_size;
static uint64_t text_rows;

static int collect(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

struct counted {
    const struct qres_buffer *bytes;
    uint64_t total;
    uint64_t inner; /* bytes outside the head and the tail */
};

static int64_t read_counted(void *context, uint64_t offset, void *out,
                            size_t size) {
    struct counted *counted = context;
    size_t end = counted->bytes->size;

    if (offset >= end) {
        return 0;
    }
    size = size < end - offset ? size : end - (size_t)offset;
    memcpy(out, counted->bytes->data + offset, size);
    counted->total += size;
    /* Single bytes are probes for the size of the file. */
    if (size > 1 && offset + size > EDGE_SIZE && offset < end - EDGE_SIZE) {
        counted->inner += size;
    }
    return (int64_t)size;
}

static struct qres_buffer load_file(void) {
    struct qres_buffer file = {0};
    struct fault fault = {0};

    assert_int_equal(input_read_all(path, &file.data, &file.size, &fault),
                     QRES_OK);
    file.capacity = file.size;
    return file;
}

static void store_file(const struct qres_buffer *file) {
    FILE *out = fopen(path, "wb");

    assert_non_null(out);
    assert_int_equal(fwrite(file->data, file->size, 1, out), 1);
    assert_int_equal(fclose(out), 0);
}

static struct qres_buffer compress_text(const struct qres_options *options) {
    const struct qres_compression how = {.level = "fast", .replaces = 1};
    struct qres_compressed made;

    assert_int_equal(qres_compress_file(NULL, path, &how, options, &made, NULL),
                     QRES_OK);
    return load_file();
}

static int make_large(void) {
    uint32_t random = 1;
    int result = make_path(NULL) | collect(&text, head, strlen(head));

    for (unsigned s = 0; text.size < SCHEMA_RECORD_TEXT_MIN; s++) {
        char row[64];

        random = random * 1664525 + 1013904223;
        last_row_size = (size_t)snprintf(
            row, sizeof row, "2025-01-%02uT%02u:%02u:%02u+02:00,%u,%u.25 kW\n",
            1 + s / 86400, s / 3600 % 24, s / 60 % 60, s % 60, random >> 16,
            s % 7);
        result |= collect(&text, row, last_row_size);
        text_rows++;
    }
    large = compress_text(
        &(struct qres_options){.bytes = text.data, .size = text.size});
    return result;
}

static int read_record(const struct qres_buffer *file,
                       struct schema_record *record) {
    struct input in;

    input_memory(&in, file->data, file->size);
    return schema_record_read(record, &in, 3);
}

static bool has_record(void) {
    struct qres_buffer file = load_file();
    struct schema_record record;
    int result = read_record(&file, &record);

    schema_record_close(&record);
    qres_buffer_free(&file);
    return result == QRES_OK;
}

static void expect_schema(const struct qres_options *options, uint64_t rows,
                          bool has_late_row) {
    const struct qres_info *info;
    struct qres_file *file = NULL;

    assert_int_equal(qres_open(&file, path, options, NULL), QRES_OK);
    info = qres_file_info(file);
    assert_int_equal(info->row_count, rows);
    assert_int_equal(info->field_count, 3);
    assert_int_equal(info->fields[0].kind, QRES_TIME);
    assert_string_equal(info->fields[0].zone, has_late_row ? "UTC" : "+02:00");
    assert_int_equal(info->fields[1].kind, has_late_row ? QRES_F64 : QRES_I64);
    assert_string_equal(info->fields[2].unit, "kW");
    qres_file_close(file);
}

static int verify_file(struct qres_error *error) {
    struct qres_checked checked;

    return qres_verify(path, NULL, &checked, error);
}

static void test_open_reads_head_and_tail(void **state) {
    struct counted counted = {&large, 0, 0};
    const struct qres_options options = {.read = read_counted,
                                         .context = &counted};

    (void)state;
    assert_true(large.size > 40 * EDGE_SIZE);
    expect_schema(&options, text_rows, false);
    assert_int_equal(counted.inner, 0);
    assert_true(counted.total <= 3 * EDGE_SIZE);
}

static void expect_short_open(uint64_t rows) {
    struct qres_buffer bytes = load_file();
    struct counted counted = {&bytes, 0, 0};
    const struct qres_options options = {.read = read_counted,
                                         .context = &counted};
    struct qres_file *file = NULL;

    assert_true(bytes.size > 100 * EDGE_SIZE);
    assert_int_equal(qres_open(&file, NULL, &options, NULL), QRES_OK);
    assert_int_equal(qres_file_info(file)->row_count, rows);
    assert_true(counted.total <= 8 * EDGE_SIZE);
    qres_file_close(file);
    qres_buffer_free(&bytes);
}

/* They need no record. The text serves as arbitrary numbers. */
static void test_open_of_typed_table_and_array(void **state) {
    static const struct qres_field field = {.name = "n", .kind = QRES_I64};
    const struct qres_plan plan = {.fields = &field,
                                   .field_count = 1,
                                   .mode = QRES_REPLACE,
                                   .level = "fast"};
    const struct qres_compression how = {
        .level = "fast", .type = "i64", .replaces = 1};
    const uint64_t rows = 100000;
    const struct qres_options samples = {.bytes = text.data, .size = 8 * rows};
    const struct qres_cells cells = {.values = text.data};
    struct qres_appender *appender = NULL;
    struct qres_compressed made;

    (void)state;
    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                     QRES_OK);
    assert_int_equal(qres_appender_push(appender, &cells, rows, NULL), QRES_OK);
    finish(appender);
    expect_short_open(rows);
    assert_int_equal(
        qres_compress_file(NULL, path, &how, &samples, &made, NULL), QRES_OK);
    expect_short_open(rows);
}

/* Below SCHEMA_RECORD_TEXT_MIN at level fast, the compressed size decides. */
static void test_small_table_has_no_record(void **state) {
    const size_t sizes[] = {text.size / 6, text.size / 3,
                            text.size - last_row_size};

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        struct qres_buffer file = compress_text(
            &(struct qres_options){.bytes = text.data, .size = sizes[i]});

        assert_int_equal(file.size >= SCHEMA_RECORD_SIZE_MIN, i != 0);
        assert_int_equal(has_record(), i != 0);
        assert_int_equal(verify_file(NULL), QRES_OK);
        qres_buffer_free(&file);
    }
}

static void test_text_size_decides_at_file_levels(void **state) {
    static const char *const levels[] = {NULL, "quick", "best"};

    (void)state;
    for (unsigned i = 0; i < 12; i++) {
        const struct qres_compression how = {.level = levels[i / 4],
                                             .replaces = 1};
        struct qres_buffer part = {text.data, SCHEMA_RECORD_SIZE_MIN - i % 2,
                                   0};
        struct counted counted = {&part, 0, 0};
        const struct qres_options inputs[] = {
            {.bytes = part.data, .size = part.size},
            {.read = read_counted, .context = &counted, .in_order = 1}};
        struct qres_compressed made;

        assert_int_equal(qres_compress_file(NULL, path, &how,
                                            &inputs[i / 2 % 2], &made, NULL),
                         QRES_OK);
        assert_int_equal(has_record(), i % 2 == 0);
        assert_int_equal(verify_file(NULL), QRES_OK);
    }
}

static void test_pipe_gives_the_same_bytes(void **state) {
    struct counted counted = {&text, 0, 0};
    struct qres_buffer file = compress_text(&(struct qres_options){
        .read = read_counted, .context = &counted, .in_order = 1});

    (void)state;
    assert_int_equal(file.size, large.size);
    assert_memory_equal(file.data, large.data, large.size);
    qres_buffer_free(&file);
}

static void test_append_continues_the_record(void **state) {
    struct qres_appender *appender;

    (void)state;
    store_file(&large);
    appender = open_as(QRES_APPEND, NULL, 0);
    assert_int_equal(
        qres_appender_text(appender, late_row, strlen(late_row), NULL),
        QRES_OK);
    assert_int_equal(qres_appender_sync(appender, NULL), QRES_OK);
    expect_schema(NULL, text_rows + 1, true); /* from the write-ahead log */
    finish(appender);
    assert_true(has_record());
    expect_schema(NULL, text_rows + 1, true);
    assert_int_equal(verify_file(NULL), QRES_OK);
}

/* The recorder appends as release 0.3 does, which leaves the record stale. */
static void record_late_row(void) {
    const struct row_text rows = {(const uint8_t *)late_row, strlen(late_row),
                                  ROWS_ONLY, 0, 0};
    struct fault fault = {0};
    struct row_tail log;

    assert_int_equal(row_tail_open(&log, path, &fault), QRES_OK);
    assert_int_equal(row_tail_add(&log, &rows, 1, &fault), QRES_OK);
    assert_int_equal(archive_code(path, log.fd, rows.size, head, &fault),
                     QRES_OK);
    row_tail_close(&log);
}

static void test_stale_record_is_ignored(void **state) {
    struct archive_gain gain = {0};
    struct fault fault = {0};

    (void)state;
    store_file(&large);
    for (unsigned i = 0; i < 8; i++) {
        record_late_row();
    }
    assert_false(has_record());
    expect_schema(NULL, text_rows + 8, true);
    assert_int_equal(verify_file(NULL), QRES_OK);
    /* Compaction writes a new one. */
    assert_int_equal(archive_pack(path, &gain, &fault), QRES_OK);
    assert_true(has_record());
    expect_schema(NULL, text_rows + 8, true);
    assert_int_equal(verify_file(NULL), QRES_OK);
}

/* Stores the large file with another record, which it closes. */
static void store_with(struct schema_record *record) {
    struct qres_buffer chunk = {0};
    struct qres_buffer file = {0};

    assert_int_equal(schema_record_pack(record, &chunk), QRES_OK);
    assert_int_equal(collect(&file, large.data, (size_t)record->offset) |
                         collect(&file, chunk.data, chunk.size) |
                         collect(&file, large.data + large.size - QRES_END_SIZE,
                                 QRES_END_SIZE),
                     QRES_OK);
    store_file(&file);
    qres_buffer_free(&chunk);
    qres_buffer_free(&file);
    schema_record_close(record);
}

static void test_verify_reports_a_wrong_record(void **state) {
    static const char *const problems[] = {"column count", "column time",
                                           "timestamp column", "row count"};

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct qres_error error = {0};
        struct schema_record record;

        assert_int_equal(read_record(&large, &record), QRES_OK);
        record.columns[1].meaning.exact = i == 0;
        record.columns[0].zone += i == 1;
        record.times.key.columns[0] += i == 2;
        record.row_count += i == 3;
        store_with(&record);
        assert_int_equal(verify_file(&error), QRES_E_DATA);
        assert_non_null(strstr(error.text, problems[i]));
    }
    expect_schema(NULL, text_rows, false); /* not from the last record */
}

/* Revision 3 stored a numeric type in spite of rare cells with a unit. */
static void test_earlier_record_loses_no_value(void **state) {
    (void)state;
    for (unsigned has_counts = 0; has_counts < 2; has_counts++) {
        const struct qres_batch *batch = NULL;
        struct qres_error error = {0};
        struct qres_file *file = NULL;
        struct qres_rows *rows = NULL;
        struct schema_record record;

        assert_int_equal(read_record(&large, &record), QRES_OK);
        record.revision = 3;
        record.columns[2].meaning.unit = 0;
        record.columns[2].counts.count[COUNT_UNIT] = has_counts;
        store_with(&record);
        assert_int_equal(qres_open(&file, path, NULL, NULL), QRES_OK);
        assert_int_equal(qres_file_info(file)->fields[2].kind,
                         has_counts ? QRES_TEXT : QRES_F64);
        assert_int_equal(qres_file_read(file, NULL, &rows, NULL), QRES_OK);
        assert_int_equal(qres_rows_next(rows, &batch, &error),
                         has_counts ? QRES_OK : QRES_E_RANGE);
        assert_true(has_counts || strstr(error.text, "\"0.25 kW\"") != NULL);
        qres_rows_close(rows);
        qres_file_close(file);
    }
}

static void test_user_choice_overrides_the_record(void **state) {
    const struct qres_options options = {.time = "time"};
    struct schema_record record;

    (void)state;
    assert_int_equal(read_record(&large, &record), QRES_OK);
    record.columns[0].zone++;
    store_with(&record);
    expect_schema(&options, text_rows, false);
}

static void test_damaged_record_is_ignored(void **state) {
    struct qres_buffer file = large;
    struct schema_record record;
    size_t start;

    (void)state;
    assert_int_equal(read_record(&large, &record), QRES_OK);
    start = (size_t)record.offset;
    schema_record_close(&record);
    for (size_t at = start; at < large.size; at++) {
        large.data[at] ^= 4;
        assert_int_equal(read_record(&large, &record), QRES_E_FOUND);
        large.data[at] ^= 4;
        file.size = at;
        assert_int_equal(read_record(&file, &record), QRES_E_FOUND);
    }
    file.size = start + 20;
    store_file(&file);
    expect_schema(NULL, text_rows, false);
    large.data[start + 20] ^= 4;
    store_file(&large);
    large.data[start + 20] ^= 4;
    expect_schema(NULL, text_rows, false);
    assert_int_equal(verify_file(NULL), QRES_E_CHECKSUM);
}

/* Each byte of the payload is changed under a correct checksum. */
static void test_malformed_record_is_safe(void **state) {
    static const uint8_t values[] = {0, 3, 0x7f, 0xff};
    const struct qres_options options = {.bytes = large.data,
                                         .size = large.size};
    uint8_t *sum = large.data + large.size - QRES_END_SIZE - 4;
    struct schema_record record;
    uint8_t *start;

    (void)state;
    assert_int_equal(read_record(&large, &record), QRES_OK);
    start = large.data + record.offset;
    schema_record_close(&record);
    for (size_t i = 0; start + i / 4 < sum; i++) {
        const struct qres_selection first = {.end_row = 1};
        uint8_t before = start[i / 4];
        struct qres_buffer out = {0};
        struct qres_file *file = NULL;

        start[i / 4] = values[i % 4];
        qres_store32(sum, qres_crc32c(0, start, (size_t)(sum - start)));
        if (read_record(&large, &record) == QRES_OK) {
            assert_int_equal(qres_open(&file, NULL, &options, NULL), QRES_OK);
            assert_int_equal(qres_file_info(file)->row_count, text_rows);
            (void)qres_file_export(file, &first, QRES_JSONL, collect, &out,
                                   NULL);
        }
        start[i / 4] = before;
        qres_buffer_free(&out);
        qres_file_close(file);
        schema_record_close(&record);
    }
    qres_store32(sum, qres_crc32c(0, start, (size_t)(sum - start)));
}

#define WIDE_COLUMNS 150

static int read_wide(const struct qres_buffer *file,
                     struct schema_record *record) {
    struct input in;

    input_memory(&in, file->data, file->size);
    return schema_record_read(record, &in, WIDE_COLUMNS);
}

/* Integers and reals alternate; `last` is the last cell of each row. */
static struct qres_buffer compress_wide(const char *last) {
    const struct qres_compression how = {.level = "quick", .replaces = 1};
    struct qres_buffer wide = {0};
    struct qres_compressed made;

    for (unsigned i = 1; i <= 200 * WIDE_COLUMNS; i++) {
        const char *cell = i % WIDE_COLUMNS == 0 ? last
                           : i % 2 != 0          ? "17,"
                                                 : "2.5,";

        assert_int_equal(collect(&wide, cell, strlen(cell)), QRES_OK);
    }
    assert_int_equal(
        qres_compress_file(
            NULL, path, &how,
            &(struct qres_options){.bytes = wide.data, .size = wide.size},
            &made, NULL),
        QRES_OK);
    qres_buffer_free(&wide);
    assert_int_equal(verify_file(NULL), QRES_OK);
    return load_file();
}

static void test_short_form_stores_repeats_once(void **state) {
    struct qres_buffer file = compress_wide("3 kW\n");
    uint8_t *sum = file.data + file.size - QRES_END_SIZE - 4;
    struct schema_record record;
    uint8_t *start;

    (void)state;
    assert_int_equal(read_wide(&file, &record), QRES_OK);
    start = file.data + record.offset;
    assert_true(sum - start < 5 * WIDE_COLUMNS);
    /* Earlier releases ignore revision 0, even in `verify`. */
    assert_memory_equal(start + 3, "schema\n\0\4", 9);
    for (unsigned i = 0; i + 1 < WIDE_COLUMNS; i++) {
        assert_int_equal(record.columns[i].meaning.kind,
                         i % 2 == 0 ? QRES_MEANING_INTEGER : QRES_MEANING_REAL);
        assert_memory_equal(record.columns[i].counts.count,
                            record.columns[i % 2].counts.count,
                            sizeof record.columns->counts.count);
    }
    schema_record_close(&record);
    for (size_t i = 0; start + i / 4 < sum; i++) {
        uint8_t before = start[i / 4];

        start[i / 4] = (uint8_t) "\0\1\x7f\xff"[i % 4];
        qres_store32(sum, qres_crc32c(0, start, (size_t)(sum - start)));
        (void)read_wide(&file, &record);
        schema_record_close(&record);
        start[i / 4] = before;
    }
    qres_buffer_free(&file);
}

int main(void) {
    static struct rows rows;
    int result = make_large();

    ROWS_TEST(&rows, test_open_reads_head_and_tail);
    ROWS_TEST(&rows, test_open_of_typed_table_and_array);
    ROWS_TEST(&rows, test_small_table_has_no_record);
    ROWS_TEST(&rows, test_text_size_decides_at_file_levels);
    ROWS_TEST(&rows, test_pipe_gives_the_same_bytes);
    ROWS_TEST(&rows, test_append_continues_the_record);
    ROWS_TEST(&rows, test_stale_record_is_ignored);
    ROWS_TEST(&rows, test_verify_reports_a_wrong_record);
    ROWS_TEST(&rows, test_earlier_record_loses_no_value);
    ROWS_TEST(&rows, test_user_choice_overrides_the_record);
    ROWS_TEST(&rows, test_damaged_record_is_ignored);
    ROWS_TEST(&rows, test_malformed_record_is_safe);
    ROWS_TEST(&rows, test_short_form_stores_repeats_once);
    result = result == QRES_OK ? rows_run("schema", &rows) : 1;
    qres_buffer_free(&text);
    qres_buffer_free(&large);
    (void)remove_path(NULL);
    return result;
}
