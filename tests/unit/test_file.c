/*
 * test_file.c: chunks, magic and end; the file examples and golden files.
 *
 * Tests: room file. Spec: spec/format.md 3. A file example is written to
 * exactly its bytes and read back; one with an `error` is refused so.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "example.h"
#include "qres/file.h"
#include "qres/hash.h"

#define BYTES_MAX 65536

static uint8_t want[BYTES_MAX];
static uint8_t got[BYTES_MAX];
static uint8_t rows_in[BYTES_MAX];
static uint8_t prior[QRES_PRIOR_SIZE];

/* ---- chunks -------------------------------------------------------------- */

struct chunk_row {
    const char *name;
    const char *bytes;
    size_t size;
    size_t chunk_max;
    int error;
    size_t view_size;
};

#define BYTES(text) text, sizeof(text) - 1
/* META with payload "hello". */
#define HELLO "\x81\x05hello\x46\xd9\x95\xa4"

static const struct chunk_row chunk_rows[] = {
    {"chunk: whole", BYTES(HELLO), 1000, QRES_OK, 11},
    {"chunk: with another behind", BYTES(HELLO "\x05"), 1000, QRES_OK, 11},
    {"chunk: nothing", BYTES(""), 1000, QRES_E_END, 0},
    {"chunk: type alone", BYTES("\x81"), 1000, QRES_E_END, 0},
    {"chunk: length cut", BYTES("\x81\x85"), 1000, QRES_E_END, 0},
    {"chunk: payload cut", BYTES("\x81\x05hel"), 1000, QRES_E_END, 11},
    {"chunk: checksum cut", BYTES("\x81\x05hello\x46\xd9\x95"), 1000,
     QRES_E_END, 11},
    {"chunk: length in two forms", BYTES("\x81\x85\x00hello"), 1000,
     QRES_E_DATA, 0},
    {"chunk: another type", BYTES("\x82\x05hello\x46\xd9\x95\xa4"), 1000,
     QRES_E_CHECKSUM, 11},
    {"chunk: another length", BYTES("\x81\x04hello\x46\xd9\x95\xa4"), 1000,
     QRES_E_CHECKSUM, 10},
    {"chunk: another payload", BYTES("\x81\x05hellp\x46\xd9\x95\xa4"), 1000,
     QRES_E_CHECKSUM, 11},
    {"chunk: another checksum", BYTES("\x81\x05hello\x47\xd9\x95\xa4"), 1000,
     QRES_E_CHECKSUM, 11},
    {"chunk: at the caller's limit", BYTES(HELLO), 21, QRES_OK, 11},
    {"chunk: above the caller's limit", BYTES(HELLO), 20, QRES_E_LIMIT, 0},
    {"chunk: a limit below all", BYTES(HELLO), 4, QRES_E_LIMIT, 0},
    {"chunk: of 2^64 - 1 bytes",
     BYTES("\x81\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"), SIZE_MAX,
     QRES_E_LIMIT, 0},
};

static void finds_chunk(void **state) {
    const struct chunk_row *row = *state;
    uint8_t *exact = malloc(row->size != 0 ? row->size : 1);
    struct qres_chunk_view view = {0};

    assert_non_null(exact);
    memcpy(exact, row->bytes, row->size);
    assert_int_equal(qres_chunk_unpack(exact, row->size, row->chunk_max, &view),
                     row->error);
    assert_int_equal(view.size, row->view_size);
    if (row->error == QRES_OK) {
        assert_int_equal(view.type, QRES_CHUNK_META);
        assert_int_equal(view.payload_size, 5);
        assert_memory_equal(view.payload, "hello", 5);
    }
    free(exact);
}

static void packs_chunks_in_their_room(void **state) {
    size_t written = 7;

    (void)state;
    for (size_t room = 0; room < 11; room++) {
        assert_int_equal(qres_chunk_pack(QRES_CHUNK_META,
                                         (const uint8_t *)"hello", 5, got, room,
                                         &written),
                         QRES_E_SPACE);
        assert_int_equal(written, 7);
    }
    assert_int_equal(qres_chunk_pack(QRES_CHUNK_META, NULL, SIZE_MAX, got,
                                     sizeof got, &written),
                     QRES_E_SPACE);
    assert_int_equal(
        qres_chunk_pack(QRES_CHUNK_META, NULL, 0, got, 6, &written), QRES_OK);
    assert_int_equal(written, 6);
    /* The payload may stand where its chunk comes to stand. */
    memcpy(got + QRES_CHUNK_EXTRA, "hello", 5);
    assert_int_equal(qres_chunk_pack(QRES_CHUNK_META, got + QRES_CHUNK_EXTRA, 5,
                                     got, sizeof got, &written),
                     QRES_OK);
    assert_memory_equal(got, HELLO, written);
}

struct magic_row {
    const char *name;
    const char *bytes;
    int error;
};

static const struct magic_row magic_rows[] = {
    {"magic: version 0.2", "\x89QRES\n\x00\x02", QRES_OK},
    {"magic: version 1.0", "\x89QRES\n\x01\x00", QRES_OK},
    {"magic: version 0.3", "\x89QRES\n\x00\x03", QRES_E_VERSION},
    {"magic: version 1.1", "\x89QRES\n\x01\x01", QRES_OK},
    {"magic: version 1.2", "\x89QRES\n\x01\x02", QRES_OK},
    {"magic: later minor version", "\x89QRES\n\x01\x06", QRES_E_VERSION},
    {"magic: version 0.1", "\x89QRES\n\x00\x01", QRES_E_VERSION},
    {"magic: later major version", "\x89QRES\n\x02\x00", QRES_E_VERSION},
    {"magic: seven bits", "\x09QRES\n\x00\x01", QRES_E_DATA},
    {"magic: another name", "\x89QREX\n\x00\x01", QRES_E_DATA},
    {"magic: another line end", "\x89QRES\r\x00\x02", QRES_E_DATA},
};

static void checks_magic(void **state) {
    const struct magic_row *row = *state;

    assert_int_equal(qres_magic_check((const uint8_t *)row->bytes), row->error);
}

static void packs_magic_of_versions(void **state) {
    uint8_t magic[QRES_MAGIC_SIZE] = {7};

    (void)state;
    assert_int_equal(qres_magic_pack_format(magic, QRES_FORMAT(0, 3)),
                     QRES_E_VERSION);
    assert_int_equal(qres_magic_pack_format(magic, QRES_FORMAT_NEWEST + 1),
                     QRES_E_VERSION);
    assert_int_equal(magic[0], 7);
    assert_int_equal(qres_magic_pack_format(magic, QRES_FORMAT_NEWEST),
                     QRES_OK);
    assert_memory_equal(magic, "\x89QRES\n\x01\x05", QRES_MAGIC_SIZE);
    assert_int_equal(qres_magic_format(magic), QRES_FORMAT(1, 5));
    qres_magic_pack(magic);
    assert_memory_equal(magic, "\x89QRES\n\x00\x02", QRES_MAGIC_SIZE);
}

static void spec_is_of_this_version(void **state) {
    FILE *file = fopen("spec/VERSION", "r");
    char said[16] = {0};
    char known[16];

    (void)state;
    assert_non_null(file);
    assert_non_null(fgets(said, sizeof said, file));
    (void)fclose(file);
    (void)snprintf(known, sizeof known, "%d.%d\n", QRES_SPEC_MAJOR,
                   QRES_SPEC_MINOR);
    assert_string_equal(said, known);
}

/* What stands in the notes of a file may need more than its pages do. */
static void encoder_tells_what_notes_need(void **state) {
    const struct qres_column column = {.type = QRES_TYPE_U8};
    struct qres_encoder_config config = {.columns = &column,
                                         .column_count = 1,
                                         .rows = 8,
                                         .needs = QRES_FORMAT_NEWEST};
    struct qres_memory memory = {0};
    struct qres_writer out;

    (void)state;
    assert_int_equal(qres_encoder_size(&config, &memory.size), QRES_OK);
    memory.bytes = malloc(memory.size);
    assert_non_null(memory.bytes);
    qres_writer_init(&out, got, sizeof got);
    assert_int_equal(
        qres_compress(&config, (const uint8_t *)"12345678", 8, &memory, &out),
        QRES_OK);
    assert_int_equal(qres_magic_format(got), QRES_FORMAT_NEWEST);
    free(memory.bytes);
    config.format = QRES_FORMAT_FIRST;
    assert_int_equal(qres_encoder_size(&config, &memory.size), QRES_E_ARG);
}

/* The lowest version that reads a file, whatever is allowed. */
static void encoder_tells_the_lowest_version(void **state) {
    static const uint16_t formats[] = {0, QRES_FORMAT_FIRST,
                                       QRES_FORMAT_NEWEST};
    const struct qres_column column = {.type = QRES_TYPE_U8};
    struct qres_encoder_config config = {
        .columns = &column, .column_count = 1, .rows = 8};
    struct qres_memory memory = {0};
    struct qres_writer out;

    (void)state;
    assert_int_equal(qres_encoder_size(&config, &memory.size), QRES_OK);
    memory.bytes = malloc(memory.size);
    assert_non_null(memory.bytes);
    for (size_t i = 0; i < 3; i++) {
        config.format = formats[i];
        qres_writer_init(&out, got, sizeof got);
        assert_int_equal(qres_compress(&config, (const uint8_t *)"12345678", 8,
                                       &memory, &out),
                         QRES_OK);
        assert_int_equal(qres_magic_format(got), QRES_FORMAT_FIRST);
    }
    free(memory.bytes);
    config.format = QRES_FORMAT_NEWEST + 1;
    assert_int_equal(qres_encoder_size(&config, &memory.size), QRES_E_ARG);
}

static void end_is_checked(void **state) {
    struct qres_chunk_view view = {0};
    uint8_t payload[10] = {1, 2, 3, 4, 5, 6, 7, 8, 0, 0};
    uint64_t offset = 0;

    (void)state;
    view.type = QRES_CHUNK_END;
    view.payload = payload;
    view.payload_size = 10;
    assert_int_equal(qres_end_unpack(&view, &offset), QRES_OK);
    assert_true(offset == UINT64_C(0x0807060504030201));
    payload[9] = 1;
    assert_int_equal(qres_end_unpack(&view, &offset), QRES_E_DATA);
    payload[9] = 0;
    view.payload_size = 9;
    assert_int_equal(qres_end_unpack(&view, &offset), QRES_E_DATA);
    view.payload_size = 10;
    view.type = QRES_CHUNK_INDEX;
    assert_int_equal(qres_end_unpack(&view, &offset), QRES_E_DATA);
}

struct index_row {
    const char *name;
    const char *bytes;
    size_t size;
    int error; /* of open, next and column, the first that fails */
};

static const struct index_row index_rows[] = {
    {"index: of no groups", BYTES("\x00\x00\x01\x00"), QRES_E_STATE},
    {"index: one group", BYTES("\x00\x00\x01\x01\x08\x08\x05\x03\x01\x00\x00"),
     QRES_OK},
    {"index: with a range",
     BYTES("\x00\x00\x01\x01\x08\x08\x05\x03\x01\x00\x01\x02\x03"), QRES_OK},
    {"index: nothing", BYTES(""), QRES_E_END},
    {"index: too many columns", BYTES("\x00\x00\x81\x20\x00"), QRES_E_LIMIT},
    {"index: too many groups", BYTES("\x00\x00\x01\x81\x02"), QRES_E_LIMIT},
    {"index: too many rows", BYTES("\x00\x00\x01\x01\x08\x08\x05\x81\x80\x04"),
     QRES_E_LIMIT},
    {"index: too many missing",
     BYTES("\x00\x00\x01\x01\x08\x08\x05\x03\x01\x81\x80\x04\x00"),
     QRES_E_LIMIT},
    {"index: range of another kind",
     BYTES("\x00\x00\x01\x01\x08\x08\x05\x03\x01\x00\x02"), QRES_E_DATA},
    {"index: a byte left",
     BYTES("\x00\x00\x01\x01\x08\x08\x05\x03\x01\x00\x00\x00"), QRES_E_DATA},
    {"index: group cut", BYTES("\x00\x00\x01\x01\x08\x08\x05"), QRES_E_END},
    {"index: column cut",
     BYTES("\x00\x00\x01\x01\x08\x08\x05\x03\x01\x00\x01\x02"), QRES_E_END},
};

static void reads_index(void **state) {
    const struct index_row *row = *state;
    uint8_t *exact = malloc(row->size != 0 ? row->size : 1);
    struct qres_index_reader reader;
    struct qres_index_group group;
    struct qres_index_column column;
    int error;

    assert_non_null(exact);
    memcpy(exact, row->bytes, row->size);
    error = qres_index_open(&reader, exact, row->size);
    if (error == QRES_OK) {
        error = qres_index_next(&reader, &group);
    }
    if (error == QRES_OK) {
        error = qres_index_next_column(&reader, &column);
    }
    assert_int_equal(error, row->error);
    free(exact);
}

/* ---- priors -------------------------------------------------------------- */

struct prior_row {
    const char *name;
    unsigned form;
    size_t size; /* of the payload */
    int error;
};

static const struct prior_row prior_rows[] = {
    {"prior: there", 0, 1 + QRES_PRIOR_SIZE, QRES_OK},
    {"prior: named", 1, 1 + QRES_DIGEST_SIZE, QRES_OK},
    {"prior: of no bytes", 0, 0, QRES_E_DATA},
    {"prior: of another form", 2, 1 + QRES_PRIOR_SIZE, QRES_E_VERSION},
    {"prior: too short", 0, QRES_PRIOR_SIZE, QRES_E_DATA},
    {"prior: too long", 0, 2 + QRES_PRIOR_SIZE, QRES_E_DATA},
    {"prior: name too short", 1, QRES_DIGEST_SIZE, QRES_E_DATA},
    {"prior: name too long", 1, 1 + QRES_PRIOR_SIZE, QRES_E_DATA},
};

static void reads_prior(void **state) {
    const struct prior_row *row = *state;
    uint8_t *exact = calloc(1, row->size + 1);
    struct qres_prior view = {NULL, NULL};

    assert_non_null(exact);
    exact[0] = (uint8_t)row->form;
    assert_int_equal(qres_prior_unpack(&view, exact, row->size), row->error);
    assert_ptr_equal(
        view.bytes, row->error == QRES_OK && row->form == 0 ? exact + 1 : NULL);
    assert_ptr_equal(view.digest, row->error == QRES_OK && row->form == 1
                                      ? exact + 1
                                      : NULL);
    free(exact);
}

static void name_prior(const uint8_t *bytes, uint8_t digest[QRES_DIGEST_SIZE]) {
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, bytes, QRES_PRIOR_SIZE);
    qres_blake3_pull(&hash, 0, digest, QRES_DIGEST_SIZE);
}

static void finds_the_prior_that_is_named(void **state) {
    static const uint8_t bytes[QRES_PRIOR_SIZE];
    static const uint8_t name[QRES_DIGEST_SIZE] = {1};
    static const uint8_t other[QRES_DIGEST_SIZE] = {2};
    const struct qres_prior named = {NULL, name};
    const struct qres_prior there = {bytes, NULL};
    const uint8_t *found = NULL;

    (void)state;
    assert_int_equal(
        qres_prior_find(&named, &(struct qres_prior){NULL, NULL}, &found),
        QRES_E_FOUND);
    assert_int_equal(
        qres_prior_find(&named, &(struct qres_prior){bytes, NULL}, &found),
        QRES_E_FOUND);
    assert_int_equal(
        qres_prior_find(&named, &(struct qres_prior){bytes, other}, &found),
        QRES_E_FOUND);
    assert_null(found);
    assert_int_equal(
        qres_prior_find(&named, &(struct qres_prior){bytes, name}, &found),
        QRES_OK);
    assert_ptr_equal(found, bytes);
    assert_int_equal(
        qres_prior_find(&there, &(struct qres_prior){prior, other}, &found),
        QRES_OK);
    assert_ptr_equal(found, bytes);
}

/* ---- examples ------------------------------------------------------------ */

static void assert_bytes(const struct example *example, size_t size) {
    size_t want_size = example_bytes(example, "bytes", want, sizeof want);

    if (size != want_size || memcmp(want, got, size) != 0) {
        printf("# %s gives:", example->name);
        for (size_t i = 0; i < size; i++) {
            printf(" %02x", got[i]);
        }
        printf("\n");
        fail_msg("%zu bytes, not the %zu of the example", size, want_size);
    }
}

static void check_prior(const struct example *example) {
    uint8_t digest[QRES_DIGEST_SIZE];
    struct qres_prior shipped = {qres_residual_prior(), NULL};

    name_prior(shipped.bytes, digest);
    shipped.digest = example_integer(example, "form") != 0 ? digest : NULL;
    assert_bytes(example, qres_prior_pack(&shipped, got));
}

static void check_chunk(const struct example *example) {
    size_t size = example_bytes(example, "payload", rows_in, sizeof rows_in);
    size_t written;

    assert_int_equal(qres_chunk_pack((unsigned)example_integer(example, "type"),
                                     rows_in, size, got, sizeof got, &written),
                     QRES_OK);
    assert_bytes(example, written);
}

static size_t parse_columns(const struct example *example,
                            struct example_column *parsed,
                            struct qres_column *columns, size_t max) {
    size_t count = 0;

    for (size_t i = 0; i < example->count; i++) {
        if (strcmp(example->keys[i], "column") == 0) {
            assert_true(count < max);
            example_column_parse(&parsed[count], example->values[i]);
            columns[count] = parsed[count].column;
            count++;
        }
    }
    return count;
}

/* Memory of its exact size, from the function that says it. */
static int decompress(size_t size, const struct qres_prior *known,
                      size_t *written) {
    uint8_t *exact = malloc(size != 0 ? size : 1);
    struct qres_memory memory;
    struct qres_writer out;
    int error;

    memset(&memory, 0, sizeof memory);
    memory.limits.chunk_max = BYTES_MAX;
    memory.limits.cell_max = 4096;
    memory.limits.column_max = 8;
    memory.limits.alphabet_max = 1024;
    if (known != NULL) {
        memory.limits.prior = *known;
    }
    assert_int_equal(qres_decoder_size(&memory.limits, &memory.size), QRES_OK);
    memory.bytes = malloc(memory.size);
    assert_true(exact != NULL && memory.bytes != NULL);
    memcpy(exact, want, size);
    qres_writer_init(&out, got, sizeof got);
    error = qres_decompress(exact, size, &memory, &out);
    if (error == QRES_OK) {
        *written = out.position;
    }
    free(memory.bytes);
    free(exact);
    return error;
}

static void check_file_error(const struct example *example) {
    size_t size = example_bytes(example, "bytes", want, sizeof want);
    size_t written;

    /* A frozen vector uses 1.2 as an unknown version, but it now exists. */
    if (size >= QRES_MAGIC_SIZE &&
        qres_magic_format(want) == QRES_FORMAT(1, 2)) {
        want[6] = 2;
    }
    assert_int_equal(decompress(size, NULL, &written),
                     example_error(example_value(example, "error")));
}

static void check_file(const struct example *example) {
    struct example_column parsed[8];
    struct qres_column columns[8];
    struct qres_encoder_config config;
    struct qres_memory memory;
    size_t raw = example_bytes(example, "rows", rows_in, sizeof rows_in);
    size_t row_size = 0;
    struct qres_writer out;
    size_t written;
    uint8_t digest[QRES_DIGEST_SIZE];
    int is_named = example_value(example, "named") != NULL;

    memset(&config, 0, sizeof config);
    memset(&memory, 0, sizeof memory);
    config.columns = columns;
    config.column_count = (uint32_t)parse_columns(example, parsed, columns, 8);
    config.rows = (uint32_t)example_integer(example, "group");
    config.level = (uint8_t)example_integer(example, "level");
    if (is_named || example_value(example, "prior") != NULL) {
        (void)example_bytes(example, is_named ? "named" : "prior", prior,
                            sizeof prior);
        name_prior(prior, digest);
        config.prior.bytes = prior;
        config.prior.digest = is_named ? digest : NULL;
    }
    for (uint32_t i = 0; i < config.column_count; i++) {
        row_size += qres_type_width((enum qres_type)columns[i].type);
    }
    assert_int_equal(qres_encoder_size(&config, &memory.size), QRES_OK);
    memory.bytes = malloc(memory.size);
    assert_non_null(memory.bytes);
    qres_writer_init(&out, got, sizeof got);
    assert_int_equal(
        qres_compress(&config, rows_in, raw / row_size, &memory, &out),
        QRES_OK);
    written = out.position;
    free(memory.bytes);
    assert_bytes(example, written);
    assert_int_equal(decompress(written, &config.prior, &written), QRES_OK);
    assert_int_equal(written, raw);
    assert_memory_equal(got, rows_in, raw);
}

/* What readers understand, though this encoder may write it otherwise. */
static void check_other_file(const struct example *example) {
    size_t raw = example_bytes(example, "rows", rows_in, sizeof rows_in);
    size_t size = example_bytes(example, "bytes", want, sizeof want);
    size_t written;

    assert_int_equal(decompress(size, NULL, &written), QRES_OK);
    assert_int_equal(written, raw);
    assert_memory_equal(got, rows_in, raw);
}

static void checks_example(void **state) {
    const struct example *example = *state;

    if (example_is(example, "magic")) {
        qres_magic_pack(got);
        assert_bytes(example, QRES_MAGIC_SIZE);
    } else if (example_is(example, "chunk")) {
        check_chunk(example);
    } else if (example_is(example, "prior")) {
        check_prior(example);
    } else if (example_is(example, "end")) {
        qres_end_pack((uint64_t)example_integer(example, "offset"), got);
        assert_bytes(example, QRES_END_SIZE);
    } else if (example_value(example, "error") != NULL) {
        check_file_error(example);
    } else if (example_value(example, "form") != NULL) {
        check_other_file(example);
    } else {
        check_file(example);
    }
}

static int is_of_files(const struct example *example) {
    return example_is(example, "magic") || example_is(example, "chunk") ||
           example_is(example, "end") || example_is(example, "prior") ||
           example_is(example, "file");
}

int main(void) {
    static struct examples examples;
    static struct rows rows;

    ROWS_TABLE(&rows, finds_chunk, chunk_rows);
    ROWS_TEST(&rows, packs_chunks_in_their_room);
    ROWS_TABLE(&rows, checks_magic, magic_rows);
    ROWS_TEST(&rows, packs_magic_of_versions);
    ROWS_TEST(&rows, spec_is_of_this_version);
    ROWS_TEST(&rows, encoder_tells_the_lowest_version);
    ROWS_TEST(&rows, encoder_tells_what_notes_need);
    ROWS_TEST(&rows, end_is_checked);
    ROWS_TABLE(&rows, reads_index, index_rows);
    ROWS_TABLE(&rows, reads_prior, prior_rows);
    ROWS_TEST(&rows, finds_the_prior_that_is_named);
    examples_load(&examples, "spec/format.md");
    examples_load(&examples, "tests/golden/1.0/files.txt");
    examples_load(&examples, "tests/golden/1.0/errors.txt");
    examples_load(&examples, "tests/golden/1.1/lanes.txt");
    examples_load(&examples, "tests/golden/1.1/swift.txt");
    for (size_t i = 0; i < examples.count; i++) {
        if (is_of_files(&examples.list[i])) {
            rows_add(&rows, examples.list[i].name, checks_example,
                     &examples.list[i]);
        }
    }
    return rows_run("file", &rows);
}
