/*
 * fuzz_series.c: any bytes as logged rows, a segment's summary and a name.
 *
 * Tests: fuzz of host/store. Whatever is accepted survives a round trip.
 */
#include <stdlib.h>
#include <string.h>

#include "file_wal.h"
#include "fuzz.h"
#include "row_batch.h"
#include "store_archive_private.h"
#include "store_series_private.h"

static int copy_row(void *context, const struct series_row *row,
                    struct fault *fault) {
    struct segment_summary summary = {0};

    (void)summary_add_tags(&summary, row->key);
    summary_free(&summary);
    return row_batch_put(context, row, fault);
}

static bool are_equal(const struct qres_buffer *a,
                      const struct qres_buffer *b) {
    return qres_cell_compare((struct qres_cell){a->data, a->size},
                             (struct qres_cell){b->data, b->size}) == 0;
}

static int read_logged(uint8_t kind, struct qres_cell payload,
                       struct qres_buffer *copy) {
    const struct shared_log_record record = {kind, "s", 0, payload};
    struct row_batch batch = {0};
    struct series_log log = {0};
    struct fault fault = {0};

    FUZZ_REQUIRE(series_log_add(&log, &record, &fault) == QRES_OK);
    (void)logged_stream_expand(series_log_find(&log, "s"), LOGGED_ALL, copy_row,
                               &batch, &fault);
    FUZZ_REQUIRE(row_batch_encode(&batch, copy) == QRES_OK);
    row_batch_free(&batch);
    series_log_free(&log);
    return fault.result;
}

static void try_rows(uint8_t kind, struct qres_cell input) {
    struct qres_buffer first = {0};
    struct qres_buffer second = {0};

    (void)read_logged(kind, input, &first);
    FUZZ_REQUIRE(first.size == 0 ||
                 read_logged(SHARED_LOG_NUMBERED, qres_buffer_view(&first),
                             &second) == QRES_OK);
    FUZZ_REQUIRE(are_equal(&first, &second));
    qres_buffer_free(&first);
    qres_buffer_free(&second);
}

static bool reformat(const char *text, struct qres_buffer *note) {
    struct segment_summary summary = {0};
    struct key_table keys = {0};
    bool is_valid = summary_parse(&summary, text) == QRES_OK &&
                    summary.table_row_count <= UINT32_MAX &&
                    summary_parse_keys(&summary, text, &keys) == QRES_OK;

    FUZZ_REQUIRE(!is_valid || summary_format(&summary, &keys, note) == QRES_OK);
    summary_free(&summary);
    key_table_free(&keys);
    return is_valid;
}

static void try_summary(const char *text) {
    struct qres_buffer notes[2] = {{0}, {0}};

    if (reformat(text, &notes[0])) {
        FUZZ_REQUIRE(reformat((const char *)notes[0].data, &notes[1]));
        FUZZ_REQUIRE(are_equal(&notes[0], &notes[1]));
    }
    qres_buffer_free(&notes[0]);
    qres_buffer_free(&notes[1]);
}

static void try_name(struct qres_cell name) {
    char stored[STREAM_NAME_SIZE];
    char shown[STREAM_NAME_SIZE];
    char resolved[STREAM_NAME_SIZE];
    const char *suffix;

    if (!stream_name_escape(name, stored)) {
        return;
    }
    suffix = strrchr(stored, '.');
    FUZZ_REQUIRE(stream_name_is_stored(stored) && strchr(stored, '/') == NULL);
    FUZZ_REQUIRE(suffix == NULL || (strcmp(suffix, ".hours") != 0 &&
                                    strcmp(suffix, ".text") != 0));
    stream_name_show(stored, shown);
    FUZZ_REQUIRE(stream_name_resolve(shown, resolved));
    FUZZ_REQUIRE(strcmp(resolved, stored) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *text = size == 0 ? NULL : strndup((const char *)data, size);

    if (text != NULL) {
        try_rows(SHARED_LOG_SERIES, (struct qres_cell){data, size});
        try_rows(SHARED_LOG_NUMBERED, (struct qres_cell){data, size});
        try_summary(text);
        try_name((struct qres_cell){data, size});
    }
    free(text);
    return 0;
}
