/*
 * test_host_file_details.c: how a file is stored, as qres-files.h tells it.
 *
 * Tests: host room file.
 */
#include "made_file.h"
#include "qres/file.h"
#include "qres/hash.h"

#define ROWS  3000
#define GROUP 1000

static void tells_of_a_table(void **state) {
    char *text = make_table(ROWS);
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);
    struct qres_file *file = open_bytes(bytes, size);
    const struct qres_details *details = NULL;
    const struct qres_details *again = NULL;
    const struct qres_stored_column *x;
    uint64_t pages = 0;
    uint64_t coded = 0;

    (void)state;
    assert_int_equal(qres_file_details(file, &details, NULL), QRES_OK);
    assert_string_equal(details->origin, "csv");
    assert_string_equal(details->words, "CSV");
    assert_int_equal(details->size, size);
    assert_int_equal(details->is_complete, 1);
    assert_int_equal(details->row_count, ROWS);
    assert_int_equal(details->group_count, ROWS / GROUP);
    assert_int_equal(details->group_rows, GROUP);
    assert_null(details->prior);
    assert_int_equal(details->header_line, 1);
    assert_int_equal(details->first_line, 2);
    assert_int_equal(details->time_count, 1);
    assert_int_equal(details->times[0], 0);
    assert_string_equal(details->first_time, "2025-06-01 00:00:00");
    assert_string_equal(details->last_time, "2025-06-03 01:59:00");
    /* time, n, x, and what no column has. */
    assert_int_equal(details->column_count, 4);
    x = &details->columns[2];
    assert_string_equal(x->name, "x");
    assert_string_equal(x->meaning, "real");
    assert_int_equal(x->row_count, ROWS);
    for (uint64_t i = 0; i < x->method_count; i++) {
        pages += x->pages[i].count;
    }
    assert_int_equal(pages, ROWS / GROUP);
    for (uint64_t i = 0; i < details->column_count; i++) {
        coded += details->columns[i].size;
    }
    assert_true(coded > 0 && coded < size);
    assert_int_equal(qres_file_details(file, &again, NULL), QRES_OK);
    assert_ptr_equal(again, details);
    qres_file_close(file);
    free(bytes);
    free(text);
}

/* Of a cut file there are both. */
static void tells_what_is_left(void **state) {
    char *text = make_table(ROWS);
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);
    struct qres_file *whole = open_bytes(bytes, size);
    const struct qres_details *details = NULL;
    struct qres_error error = {0};
    struct qres_file *file;

    (void)state;
    assert_int_equal(qres_file_details(whole, &details, NULL), QRES_OK);
    qres_file_close(whole);
    details = NULL;
    file = open_bytes(bytes, size / 2);
    assert_int_equal(qres_file_details(file, &details, &error), QRES_E_END);
    assert_non_null(strstr(error.text, "truncated file"));
    assert_non_null(details);
    assert_int_equal(details->is_complete, 0);
    assert_int_equal(details->row_count, GROUP);
    assert_int_equal(details->column_count, 4);
    /* It is not forgotten. */
    assert_int_equal(qres_file_details(file, &details, NULL), QRES_E_END);
    qres_file_close(file);
    free(bytes);
    free(text);
}

/* What was known of the text stays when a later SCHEMA is none. */
static void survives_a_bad_schema(void **state) {
    char *text = make_table(ROWS);
    struct qres_chunk_view schema;
    struct qres_chunk_view group;
    unsigned refused = 0;
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);
    uint8_t *again;

    (void)state;
    assert_int_equal(qres_chunk_unpack(bytes + QRES_MAGIC_SIZE,
                                       size - QRES_MAGIC_SIZE, size, &schema),
                     QRES_OK);
    assert_int_equal(schema.type, QRES_CHUNK_SCHEMA);
    again = bytes + QRES_MAGIC_SIZE + schema.size;
    assert_int_equal(qres_chunk_unpack(again,
                                       size - QRES_MAGIC_SIZE - schema.size,
                                       size, &group),
                     QRES_OK);
    again += group.size;
    for (size_t i = 0; i < schema.payload_size; i++) {
        size_t at = (size_t)(schema.payload - bytes) - QRES_MAGIC_SIZE + i;
        const struct qres_details *details = NULL;
        struct qres_file *file;

        memcpy(again, bytes + QRES_MAGIC_SIZE, schema.size);
        again[at] ^= 0x7f;
        qres_store32(again + schema.size - 4,
                     qres_crc32c(0, again, schema.size - 4));
        file = open_bytes(bytes, (size_t)(again - bytes) + schema.size);
        /* After a good one the END is missing. */
        if (qres_file_details(file, &details, NULL) != QRES_E_END ||
            details->schema_count == 1) {
            refused++;
            assert_string_equal(details->origin, "csv");
            assert_int_equal(details->header_line, 1);
            assert_int_equal(details->first_line, 2);
        }
        qres_file_close(file);
    }
    assert_true(refused > 10);
    free(bytes);
    free(text);
}

struct heard {
    uint64_t count;
    int32_t first;
    uint64_t offset;
};

static void hear(void *context, const struct qres_failure *what) {
    struct heard *heard = context;

    if (heard->count++ == 0) {
        heard->first = what->code;
        heard->offset = what->offset;
    }
}

/* Behind a damaged group the others are read. */
static void verifies_every_group(void **state) {
    char *text = make_table(ROWS);
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);
    struct heard heard = {0};
    struct qres_options options = {
        .bytes = bytes, .size = size, .failure = hear, .context = &heard};
    struct qres_checked checked;
    struct qres_error error = {0};

    (void)state;
    assert_int_equal(qres_verify(NULL, &options, &checked, &error), QRES_OK);
    assert_int_equal(checked.row_count, ROWS);
    assert_int_equal(checked.group_count, ROWS / GROUP);
    assert_int_equal(checked.page_count, 4 * (ROWS / GROUP));
    assert_int_equal(checked.fault_count + heard.count, 0);
    bytes[size / 2] ^= 1;
    assert_int_equal(qres_verify(NULL, &options, &checked, &error),
                     QRES_E_CHECKSUM);
    assert_int_equal(checked.row_count, ROWS - GROUP);
    assert_int_equal(checked.fault_count, heard.count);
    assert_int_equal(heard.first, QRES_E_CHECKSUM);
    assert_true(heard.offset < size / 2);
    assert_non_null(strstr(error.text, "checksum"));
    options.size = 5;
    assert_int_equal(qres_verify(NULL, &options, &checked, NULL), QRES_E_DATA);
    assert_int_equal(qres_verify("none.qres", NULL, &checked, &error),
                     QRES_E_FOUND);
    assert_int_equal(checked.fault_count, 1);
    free(bytes);
    free(text);
}

int main(void) {
    static struct rows tests;

    ROWS_TEST(&tests, tells_of_a_table);
    ROWS_TEST(&tests, tells_what_is_left);
    ROWS_TEST(&tests, survives_a_bad_schema);
    ROWS_TEST(&tests, verifies_every_group);
    return rows_run("host_file_details", &tests);
}
