/*
 * test_host_file_arrow.c: Arrow streams to a file and back.
 *
 * Tests: module library. The arrays are laid out by hand, as the specification
 * of the C data interface describes them.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rows.h"
#include "table_format_private.h"

#define PATH "a.qres"

/* ---- a stream of one column --------------------------------------------- */

struct producer {
    struct ArrowSchema field;
    const char *metadata;
    struct ArrowArray arrays[3];
    size_t count;
    int64_t skipped; /* the offset of each batch */
    int last_code;   /* returned in place of the end */
    struct ArrowSchema *fields[1];
    struct ArrowArray *children[3];
    size_t next;
    int owed; /* releases */
};

static void on_schema_end(struct ArrowSchema *schema) {
    ((struct producer *)schema->private_data)->owed--;
    schema->release = NULL;
}

static void on_batch_end(struct ArrowArray *batch) {
    ((struct producer *)batch->private_data)->owed--;
    batch->release = NULL;
}

static void on_stream_end(struct ArrowArrayStream *stream) {
    ((struct producer *)stream->private_data)->owed--;
    stream->release = NULL;
}

static int on_schema(struct ArrowArrayStream *stream, struct ArrowSchema *out) {
    struct producer *own = stream->private_data;

    own->fields[0] = &own->field;
    *out = (struct ArrowSchema){.format = "+s",
                                .metadata = own->metadata,
                                .n_children = 1,
                                .children = own->fields,
                                .release = on_schema_end,
                                .private_data = own};
    own->owed++;
    return 0;
}

static int on_batch(struct ArrowArrayStream *stream, struct ArrowArray *out) {
    static const void *no_validity[1];
    struct producer *own = stream->private_data;
    size_t i = own->next++;

    if (i == own->count) {
        out->release = NULL;
        return own->last_code;
    }
    own->children[i] = &own->arrays[i];
    *out = (struct ArrowArray){.length = own->arrays[i].length - own->skipped,
                               .offset = own->skipped,
                               .n_buffers = 1,
                               .buffers = no_validity,
                               .n_children = 1,
                               .children = &own->children[i],
                               .release = on_batch_end,
                               .private_data = own};
    own->owed++;
    return 0;
}

static const char *on_error(struct ArrowArrayStream *stream) {
    (void)stream;
    return "the source is offline";
}

static struct qres_error error;

static int write_stream(struct producer *own, uint64_t mode) {
    struct ArrowArrayStream stream = {on_schema, on_batch, on_error,
                                      on_stream_end, own};
    struct qres_plan plan = {.mode = mode, .level = "fast"};
    int result;

    own->next = 0;
    own->owed = 1;
    result = qres_arrow_write(PATH, &stream, &plan, NULL, &error);
    assert_int_equal(own->owed, 0);
    return result;
}

static struct ArrowSchema make_field(const char *format) {
    return (struct ArrowSchema){
        .format = format, .name = "v", .flags = ARROW_FLAG_NULLABLE};
}

static struct ArrowArray make_array(int64_t length, const void **buffers,
                                    int64_t buffer_count) {
    return (struct ArrowArray){.length = length,
                               .null_count = buffers[0] != NULL ? -1 : 0,
                               .n_buffers = buffer_count,
                               .buffers = buffers};
}

/* The only column of the file, moved out of its batch and its stream. */
struct consumer {
    struct ArrowSchema schema;
    struct ArrowArray column;
    const struct ArrowSchema *field;
};

static void read_back(struct consumer *back) {
    struct qres_selection all = {.batch_rows = UINT64_MAX};
    struct ArrowArrayStream stream;
    struct ArrowArray batch;
    struct qres_file *file;

    assert_int_equal(qres_open(&file, PATH, NULL, NULL), QRES_OK);
    assert_int_equal(qres_file_arrow(file, &all, &stream, NULL), QRES_OK);
    qres_file_close(file);
    assert_int_equal(stream.get_schema(&stream, &back->schema), 0);
    assert_int_equal(stream.get_next(&stream, &batch), 0);
    assert_non_null(batch.release);
    back->field = back->schema.children[0];
    back->column = *batch.children[0];
    batch.children[0]->release = NULL;
    batch.release(&batch);
    assert_int_equal(stream.get_next(&stream, &batch), 0);
    assert_null(batch.release);
    stream.release(&stream);
}

static void finish(struct consumer *back) {
    back->schema.release(&back->schema);
    back->column.release(&back->column);
    assert_int_equal(unlink(PATH), 0);
}

/* ---- values of one size ------------------------------------------------- */

struct sized_case {
    const char *name; /* the format */
    uint32_t width;
    int64_t low; /* the values, or their bits, are `low` and `high` in turn */
    int64_t high;
};

static const struct sized_case sized_cases[] = {
    {"c", 1, INT8_MIN, INT8_MAX},
    {"C", 1, 0, -1},
    {"s", 2, INT16_MIN, INT16_MAX},
    {"S", 2, 0, -1},
    {"i", 4, INT32_MIN, INT32_MAX},
    {"I", 4, 0, -1},
    {"l", 8, INT64_MIN, INT64_MAX},
    {"L", 8, 0, -1},
    {"e", 2, 1, 0x7e01},
    {"f", 4, INT32_MIN, 0x7fc00001},
    {"g", 8, 1, 0x7ff8000000000001},
    {"tss:", 8, -9223372036854, 9223372036854},
    {"tsm:+05:30", 8, -1, 1750000000123},
    {"tsu:America/Argentina/ComodRivadavia", 8, -INT64_MAX, INT64_MAX},
    {"tsn:UTC", 8, -INT64_MAX, INT64_MAX},
    {"tdD", 4, -719162, 2932896},
    {"tdm", 8, -86400000, 86400000},
    {"tts", 4, 0, 86399},
    {"ttm", 4, 0, 86399999},
    {"ttu", 8, 0, 86399999999},
    {"ttn", 8, 0, 86399999999999},
    {"tDs", 8, INT64_MIN, INT64_MAX},
    {"tDm", 8, -1, 1},
    {"tDu", 8, -1, 1},
    {"tDn", 8, -1, 1},
    {"d:9,2,32", 4, -999999999, 999999999},
    {"d:18,0,64", 8, -1, 999999999999999999},
    {"d:38,18", 16, INT64_MIN, INT64_MAX},
    {"d:76,3,256", 32, INT64_MIN, INT64_MAX},
    {"w:4", 4, 0, -1},
};

/* Each sum of the two offsets selects another path through the importer. */
static void keeps_sized_values(void **state) {
    static const uint8_t present[3] = {0xff, 0xfb, 0xff}; /* without row 10 */
    const struct sized_case *row = *state;
    size_t width = row->width;
    _Alignas(32) uint8_t values[20 * 32];
    const void *buffers[2] = {present, values};

    for (size_t i = 0; i < 20; i++) {
        (void)arrow_integer_store(values + i * width, row->width,
                                  i % 2 != 0 ? row->high : row->low);
    }
    memset(values + 10 * width, 0x80, width);
    for (int64_t offset = 4; offset <= 5; offset++) {
        struct producer own = {
            .field = make_field(row->name), .count = 1, .skipped = 3};
        size_t first = (size_t)offset + 3;
        struct consumer back;

        own.arrays[0] = make_array(20 - offset, buffers, 2);
        own.arrays[0].offset = offset;
        assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
        read_back(&back);
        assert_string_equal(back.field->format, row->name);
        assert_int_equal(back.column.length, 20 - first);
        assert_int_equal(back.column.null_count, 1);
        for (size_t i = first; i < 20; i++) {
            const uint8_t *found = back.column.buffers[1];

            assert_int_equal(arrow_bit(back.column.buffers[0], i - first),
                             i != 10);
            assert_true(i == 10 || memcmp(found + (i - first) * width,
                                          values + i * width, width) == 0);
        }
        finish(&back);
    }
}

static void keeps_every_binary16(void **state) {
    static uint16_t values[1 << 16];
    const void *buffers[2] = {NULL, values};
    struct producer own = {.field = make_field("e"), .count = 1};
    struct consumer back;

    (void)state;
    for (size_t i = 0; i < 1 << 16; i++) {
        values[i] = (uint16_t)i;
    }
    own.arrays[0] = make_array(1 << 16, buffers, 2);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    read_back(&back);
    assert_int_equal(back.column.null_count, 0);
    assert_memory_equal(back.column.buffers[1], values, sizeof values);
    finish(&back);
}

static void keeps_booleans_and_nulls(void **state) {
    static const uint8_t bits[2] = {0xa4, 0x03};
    const void *buffers[2] = {NULL, bits};
    struct producer own = {.field = make_field("b"), .count = 1, .skipped = 2};
    struct consumer back;

    (void)state;
    own.arrays[0] = make_array(10, buffers, 2);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    read_back(&back);
    assert_string_equal(back.field->format, "b");
    assert_int_equal(*(const uint8_t *)back.column.buffers[1], 0xe9);
    finish(&back);
    own.field = make_field("n");
    own.arrays[0] = (struct ArrowArray){.length = 10, .null_count = 10};
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    read_back(&back);
    assert_string_equal(back.field->format, "n");
    assert_int_equal(back.column.n_buffers, 0);
    assert_int_equal(back.column.null_count, 8);
    finish(&back);
}

/* ---- strings ------------------------------------------------------------ */

static const char words[] = "abcdefghijklmnopqrstuvwxyz";
static const int32_t word_ends[] = {0, 1, 2, 3, 3, 16};
static const void *word_buffers[3] = {NULL, word_ends, words};

static void keeps_strings(void **state) {
    static const int32_t ends[] = {0, 1, 1, 14};
    struct producer own = {.field = make_field("u"), .count = 1, .skipped = 2};
    struct consumer back;

    (void)state;
    own.arrays[0] = make_array(5, word_buffers, 3);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    read_back(&back);
    assert_string_equal(back.field->format, "u");
    assert_memory_equal(back.column.buffers[1], ends, sizeof ends);
    assert_memory_equal(back.column.buffers[2], words + 2, 14);
    finish(&back);
}

struct view {
    int32_t size;
    char prefix[4];
    int32_t buffer;
    int32_t offset;
};

static void keeps_views(void **state) {
    static const int64_t sizes[2] = {0, 26};
    struct view views[2] = {{3, "\xff\0a", 0, 0}, {13, "def", 1, 3}};
    const void *buffers[5] = {NULL, views, NULL, words, sizes};
    struct producer own = {.field = make_field("vz"), .count = 1};
    struct consumer back;

    (void)state;
    views[1].prefix[3] = 'g';
    own.arrays[0] = make_array(2, buffers, 5);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    read_back(&back);
    views[1].buffer = 0;
    views[1].offset = 0;
    assert_int_equal(back.column.n_buffers, 4);
    assert_memory_equal(back.column.buffers[1], views, sizeof views);
    assert_memory_equal(back.column.buffers[2], words + 3, 13);
    assert_int_equal(*(const int64_t *)back.column.buffers[3], 13);
    finish(&back);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_E_DATA);
}

/* ---- dictionaries and metadata ------------------------------------------ */

static void merges_dictionaries(void **state) {
    static const uint16_t indices[2] = {1, 1};
    static const uint16_t merged[4] = {1, 1, 0, 0};
    const void *buffers[2] = {NULL, indices};
    struct ArrowSchema values = make_field("u");
    struct ArrowArray lists[2] = {make_array(2, word_buffers, 3),
                                  make_array(2, word_buffers, 3)};
    struct producer own = {.field = make_field("S"), .count = 2};
    struct ArrowArray moved;
    struct consumer back;

    (void)state;
    own.field.dictionary = &values;
    own.field.flags |= ARROW_FLAG_DICTIONARY_ORDERED;
    lists[0].offset = 1; /* b, c and then a, b */
    for (int i = 0; i < 2; i++) {
        own.arrays[i] = make_array(2, buffers, 2);
        own.arrays[i].dictionary = &lists[i];
    }
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    read_back(&back);
    assert_string_equal(back.field->format, "S");
    assert_string_equal(back.field->dictionary->format, "u");
    assert_int_equal(back.field->flags, own.field.flags);
    assert_memory_equal(back.column.buffers[1], merged, sizeof merged);
    moved = *back.column.dictionary;
    back.column.dictionary->release = NULL;
    finish(&back);
    assert_int_equal(moved.length, 3);
    assert_memory_equal(moved.buffers[2], "bca", 3);
    moved.release(&moved);
    lists[1].length = 1;
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_E_DATA);
    assert_non_null(strstr(error.text, "column \"v\", row 3: invalid"));
}

static void keeps_names_and_metadata(void **state) {
    static const struct {
        int32_t count, key_size;
        char key[4];
        int32_t value_size;
        char value[4];
    } metadata = {1, 4, "=;\0", 4, {'%', '4', '1', '\xff'}};
    struct producer own = {.field = make_field("u"),
                           .metadata = (const char *)&metadata,
                           .count = 1};
    struct consumer back;

    (void)state;
    own.field.name = "";
    own.field.flags = 0;
    own.field.metadata = own.metadata;
    own.arrays[0] = make_array(2, word_buffers, 3);
    assert_int_equal(write_stream(&own, QRES_APPEND), QRES_OK);
    assert_int_equal(write_stream(&own, QRES_APPEND), QRES_OK);
    read_back(&back);
    assert_int_equal(back.column.length, 4);
    assert_string_equal(back.field->name, "");
    assert_int_equal(back.field->flags, 0);
    assert_memory_equal(back.field->metadata, &metadata, sizeof metadata);
    assert_memory_equal(back.schema.metadata, &metadata, sizeof metadata);
    finish(&back);
}

/* ---- appending and errors ----------------------------------------------- */

static void widens_for_appended_rows(void **state) {
    static const uint8_t present = 0x1e;
    const void *fixed[2] = {NULL, words};
    const void *other[3] = {&present, word_ends, words};
    struct producer own = {.field = make_field("w:1"), .count = 1};
    struct consumer back;

    (void)state;
    own.field.flags = 0;
    own.arrays[0] = make_array(2, fixed, 2);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    own.field = make_field("z");
    own.arrays[0] = make_array(5, other, 3);
    assert_int_equal(write_stream(&own, QRES_APPEND), QRES_OK);
    read_back(&back);
    assert_string_equal(back.field->format, "Z");
    assert_int_equal(back.field->flags, ARROW_FLAG_NULLABLE);
    assert_int_equal(back.column.length, 7);
    finish(&back);
}

static void appends_all_rows_or_none(void **state) {
    static const int8_t values[40000];
    const void *buffers[2] = {NULL, values};
    struct producer own = {
        .field = make_field("c"), .count = 3, .last_code = EIO};
    struct consumer back;

    (void)state;
    for (int i = 0; i < 3; i++) {
        own.arrays[i] = make_array(sizeof values, buffers, 2);
    }
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_E_IO);
    assert_non_null(strstr(error.text, "the source is offline"));
    assert_int_not_equal(access(PATH, F_OK), 0);
    own.last_code = 0;
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_OK);
    assert_int_equal(write_stream(&own, QRES_NEW), QRES_E_EXISTS);
    assert_int_equal(write_stream(&own, QRES_APPEND), QRES_OK);
    own.last_code = EIO;
    assert_int_equal(write_stream(&own, QRES_APPEND), QRES_E_IO);
    read_back(&back);
    assert_int_equal(back.column.length, 6 * sizeof values);
    finish(&back);
}

struct rejected_case {
    const char *name; /* the format */
    int64_t values[2];
    int64_t buffer_count;
    int code;
    const char *words;
};

static const struct rejected_case rejected_cases[] = {
    {"+l", {0}, 2, QRES_E_ARG, "unsupported Arrow type list"},
    {"+m", {0}, 2, QRES_E_ARG, "unsupported Arrow type map"},
    {"tin", {0}, 2, QRES_E_ARG, "unsupported Arrow type interval"},
    {"d:5,-2", {0}, 2, QRES_E_ARG, "scale outside 0 to 18"},
    {"d:38,19", {0}, 2, QRES_E_ARG, "scale outside 0 to 18"},
    {"w:", {0}, 2, QRES_E_ARG, "unsupported Arrow type unknown"},
    {"d:38,0", {1, 1}, 2, QRES_E_RANGE, "row 1: the decimal"},
    {"tsn:", {INT64_MIN}, 2, QRES_E_RANGE, "row 1: the timestamp"},
    {"tss:UTC", {9223372036855}, 2, QRES_E_RANGE, "row 1: the timestamp"},
    {"U", {2, 1}, 3, QRES_E_DATA, "row 1: invalid offset"},
    {"Z", {0, 1}, 2, QRES_E_DATA, "do not match its schema"},
};

static void rejects(void **state) {
    const struct rejected_case *row = *state;
    const void *buffers[3] = {NULL, row->values, words};
    struct producer own = {.field = make_field(row->name), .count = 1};

    own.arrays[0] = make_array(1, buffers, row->buffer_count);
    assert_int_equal(write_stream(&own, QRES_APPEND), row->code);
    assert_non_null(strstr(error.text, PATH ": column \"v\""));
    assert_non_null(strstr(error.text, row->words));
    assert_int_not_equal(access(PATH, F_OK), 0);
}

int main(void) {
    static struct rows tests;
    const char *top = getenv("TMPDIR");
    char directory[512];
    int result;

    (void)snprintf(directory, sizeof directory, "%s/qres-arrow-XXXXXX",
                   top != NULL ? top : "/tmp");
    if (mkdtemp(directory) == NULL || chdir(directory) != 0) {
        return 1;
    }
    ROWS_TABLE(&tests, keeps_sized_values, sized_cases);
    ROWS_TEST(&tests, keeps_every_binary16);
    ROWS_TEST(&tests, keeps_booleans_and_nulls);
    ROWS_TEST(&tests, keeps_strings);
    ROWS_TEST(&tests, keeps_views);
    ROWS_TEST(&tests, merges_dictionaries);
    ROWS_TEST(&tests, keeps_names_and_metadata);
    ROWS_TEST(&tests, widens_for_appended_rows);
    ROWS_TEST(&tests, appends_all_rows_or_none);
    ROWS_TABLE(&tests, rejects, rejected_cases);
    result = rows_run("host_file_arrow", &tests);
    /* This fails if a temporary file was left behind. */
    return rmdir(directory) == 0 ? result : 1;
}
