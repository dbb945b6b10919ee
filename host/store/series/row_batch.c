/*
 * row_batch.c: rows that wait to be stored together.
 *
 * Module: store/series. Spec: spec/series.md 2.2 and 2.3.
 */
#include "store_series_private.h"

#include "file_wal.h"
#include "qres/fix.h"
#include "row_batch.h"

/* Part of the format. */
#define PLAIN_HAS_OWN_TIME 1u
#define PLAIN_HAS_NAMES    2u /* otherwise those of the previous row apply */
#define PLAIN_IS_NOTE      4u

int row_batch_put(void *context, const struct series_row *row,
                  struct fault *fault) {
    struct row_batch *batch = context;

    return fault_code(fault,
                      numbered_block_put(&batch->block, &batch->numbering, row,
                                         &(struct row_memo){0}));
}

int row_batch_encode(const struct row_batch *batch, struct qres_buffer *out) {
    struct numbered_scope scope = {0};
    int result = batch->block.row_count == 0
                     ? QRES_OK
                     : numbered_record_build(&scope, &batch->block, 0, out);

    numbered_scope_reset(&scope);
    return result;
}

int row_batch_decode(struct qres_cell bytes, series_row_put *put, void *context,
                     struct fault *fault) {
    const struct shared_log_record record = {
        .kind = bytes.size != 0 && bytes.text[0] == 0 ? SHARED_LOG_NUMBERED
                                                      : SHARED_LOG_SERIES,
        .name = "",
        .payload = bytes};
    struct series_log log = {0};
    int result = series_log_add(&log, &record, fault);

    if (result == QRES_OK) {
        result = logged_stream_expand(series_log_find(&log, ""), LOGGED_ALL,
                                      put, context, fault);
    }
    series_log_free(&log);
    return result;
}

int row_batch_visit(const struct row_batch *batch, series_row_put *put,
                    void *context, struct fault *fault) {
    struct qres_buffer bytes = {0};
    int result = fault_code(fault, row_batch_encode(batch, &bytes));

    if (result == QRES_OK) {
        result =
            row_batch_decode(qres_buffer_view(&bytes), put, context, fault);
    }
    qres_buffer_free(&bytes);
    return result;
}

void row_batch_free(struct row_batch *batch) {
    row_numbering_reset(&batch->numbering);
    numbered_block_free(&batch->block);
}

/* ---- plain records ------------------------------------------------------ */

ARRAY_STRUCT(plain_fields, struct series_field);

static int take_plain_value(struct qres_reader *in,
                            struct series_field *field) {
    uint8_t type = qres_reader_u8(in);

    if (type >= SERIES_TYPE_COUNT || field->name.size > SERIES_NAME_MAX) {
        return QRES_E_DATA;
    }
    if (type == SERIES_FLOAT) {
        const uint8_t *bytes = qres_reader_bytes(in, 8);

        field->value.type = SERIES_FLOAT;
        field->value.natural = bytes == NULL ? 0 : qres_load64(bytes);
    } else {
        numbered_value(in, (enum series_type)type, &field->value);
    }
    return QRES_OK;
}

/* The reader of numbered records makes the remaining checks. */
static int take_plain_row(struct row_batch *batch, struct qres_reader *in,
                          struct plain_fields *fields) {
    uint8_t flags = qres_reader_u8(in);
    struct series_row row = {.field_count = fields->count};

    if (flags == PLAIN_IS_NOTE && in->position == 1) {
        return numbered_block_note(&batch->block, numbered_text(in));
    }
    row.time_ns = qres_add64_wrap(batch->block.previous_ns,
                                  qres_unzigzag(qres_reader_varint(in)));
    row.key = numbered_text(in);
    series_row_set_class(&row, flags & PLAIN_HAS_OWN_TIME);
    if ((flags & PLAIN_HAS_NAMES) != 0) {
        row.field_count = qres_reader_size(in, SERIES_FIELD_COUNT_MAX);
        RETURN_IF_ERROR(ARRAY_RESIZE(fields, row.field_count));
        for (size_t i = 0; i < row.field_count; i++) {
            fields->items[i].name = numbered_text(in);
        }
    }
    for (size_t i = 0; i < row.field_count; i++) {
        RETURN_IF_ERROR(take_plain_value(in, &fields->items[i]));
    }
    row.fields = fields->items;
    return flags >= PLAIN_IS_NOTE
               ? QRES_E_DATA
               : row_batch_put(batch, &row, &(struct fault){0});
}

int row_batch_put_plain(struct row_batch *batch, struct qres_cell payload) {
    struct qres_reader in = {.data = payload.text, .size = payload.size};
    struct plain_fields fields = {0};
    int result = QRES_OK;

    while (result == QRES_OK && in.error == QRES_OK && in.position < in.size) {
        result = take_plain_row(batch, &in, &fields);
    }
    ARRAY_FREE(&fields);
    return in.error != QRES_OK ? QRES_E_DATA : result;
}
