/*
 * forward_batch.c: compresses the rows of a batch, column by column.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 3.
 */
#include "replica_forward_private.h"

#include <math.h>

#include "file_wal.h"
#include "text_csv.h"

#define CELL_COUNT_MAX ((size_t)1 << 18) /* part of the format */

enum { KEY_ROW_COUNT, KEY_FIRST_TIME, KEY_COLUMN_COUNT };
enum { ROW_TIME_STEP, ROW_OWN_TIME, ROW_VALUES };

struct value_column {
    uint32_t field;
    uint8_t type; /* enum series_type */
    int64_t null; /* a cell that no value has */
};

/* What both directions know about a batch. */
struct layout {
    size_t row_count;
    size_t key_count;
    size_t string_count;
    ARRAY(struct value_column) columns;
    struct forward_group keys;
    struct forward_group rows;
};

static enum qres_type page_type_of(uint8_t type) {
    return type == SERIES_FLOAT ? QRES_TYPE_F64 : QRES_TYPE_I64;
}

static int allocate_layout(struct layout *layout) {
    size_t width = layout->columns.count + ROW_VALUES;

    if (layout->columns.count == 0 ||
        layout->row_count > FORWARD_BATCH_ROWS_MAX ||
        width > QRES_COLUMNS_MAX ||
        layout->row_count * width > CELL_COUNT_MAX) {
        return QRES_E_LIMIT;
    }
    RETURN_IF_ERROR(
        forward_group_init(&layout->keys, layout->key_count, KEY_COLUMN_COUNT));
    return forward_group_init(&layout->rows, layout->row_count,
                              (uint32_t)width);
}

static void free_layout(struct layout *layout) {
    ARRAY_FREE(&layout->columns);
    forward_group_free(&layout->keys);
    forward_group_free(&layout->rows);
}

/* ---- encoding ----------------------------------------------------------- */

struct encoder {
    const struct forward_rows *source;
    struct layout layout;
    struct u32_array numbers; /* by field and type: 1 + its column, or 0 */
    ARRAY(bool) is_present;   /* column after column */
    struct name_table strings;
    struct cell_array texts; /* the keys, field names and strings */
    struct qres_buffer page; /* of those */
};

static bool starts_key(const struct set_row *rows, size_t index) {
    return index == 0 || rows[index].key != rows[index - 1].key;
}

static uint32_t *number_of(const struct encoder *encoder,
                           const struct packed_value *value) {
    return &encoder->numbers
                .items[(size_t)value->field * SERIES_TYPE_COUNT + value->type];
}

static int plan_columns(struct encoder *encoder) {
    const struct name_table *fields = &encoder->source->fields;
    const struct row_set *set = &encoder->source->set;
    const struct set_row *rows = set->rows.items;
    struct layout *layout = &encoder->layout;

    RETURN_IF_ERROR(ARRAY_PAD(&encoder->numbers,
                              (size_t)fields->count * SERIES_TYPE_COUNT));
    RETURN_IF_ERROR(ARRAY_RESERVE(&encoder->texts, set->rows.count));
    for (size_t i = 0; i < set->rows.count; i++) {
        if (starts_key(rows, i)) {
            encoder->texts.items[encoder->texts.count++] =
                name_table_at(&set->keys, rows[i].key);
        }
        for (uint32_t k = 0; k < rows[i].value_count; k++) {
            *number_of(encoder, &set->values.items[rows[i].first_value + k]) =
                1;
        }
    }
    layout->row_count = set->rows.count;
    layout->key_count = encoder->texts.count;
    for (uint32_t i = 0; i < encoder->numbers.count; i++) {
        const struct value_column column = {
            i / SERIES_TYPE_COUNT, (uint8_t)(i % SERIES_TYPE_COUNT), 0};

        if (encoder->numbers.items[i] != 0) {
            RETURN_IF_ERROR(ARRAY_PUSH(&layout->columns, column));
            RETURN_IF_ERROR(ARRAY_PUSH(&encoder->texts,
                                       name_table_at(fields, column.field)));
            encoder->numbers.items[i] = (uint32_t)layout->columns.count;
        }
    }
    RETURN_IF_ERROR(allocate_layout(layout));
    return ARRAY_PAD(&encoder->is_present,
                     layout->row_count * layout->columns.count);
}

static int64_t encode_own_time(const struct row_set *set,
                               const struct set_row *row) {
    const struct series_row head = row_set_head(set, row);

    return series_row_class(&head) == CLASS_READING ? CLASS_READING
                                                    : head.has_own_time;
}

static void fill_times(struct layout *layout, const struct row_set *set) {
    const struct set_row *rows = set->rows.items;
    int64_t *steps = forward_group_cells(&layout->rows, ROW_TIME_STEP);
    size_t key = layout->key_count - 1;
    int64_t step = 0;

    /* Backwards, so that an ignored step repeats the next and costs nothing. */
    for (size_t i = layout->row_count; i-- > 0;) {
        forward_group_cells(&layout->keys, KEY_ROW_COUNT)[key]++;
        if (starts_key(rows, i)) {
            forward_group_cells(&layout->keys, KEY_FIRST_TIME)[key--] =
                rows[i].time_ns;
        } else {
            step = qres_sub64_wrap(rows[i].time_ns, rows[i - 1].time_ns);
        }
        steps[i] = step;
        forward_group_cells(&layout->rows, ROW_OWN_TIME)[i] =
            encode_own_time(set, &rows[i]);
    }
}

static int fill_row(struct encoder *encoder, size_t index) {
    const struct row_set *set = &encoder->source->set;
    const struct set_row *row = &set->rows.items[index];
    struct layout *layout = &encoder->layout;

    for (uint32_t i = 0; i < row->value_count; i++) {
        const struct packed_value *value =
            &set->values.items[row->first_value + i];
        uint32_t column = *number_of(encoder, value) - 1;
        int64_t cell = qres_int64(value->bits);

        if (value->type == SERIES_STRING) {
            cell = name_table_add(&encoder->strings,
                                  row_set_value(set, value).text);
            if (cell == NAME_NONE) {
                return QRES_E_MEMORY;
            }
        }
        forward_group_cells(&layout->rows, ROW_VALUES + column)[index] = cell;
        encoder->is_present.items[column * layout->row_count + index] = true;
    }
    return QRES_OK;
}

/* The null is the first cell from the codec's missing one on that is unused. */
static void fill_nulls(struct encoder *encoder, uint32_t index) {
    struct layout *layout = &encoder->layout;
    struct value_column *column = &layout->columns.items[index];
    enum qres_type type = page_type_of(column->type);
    int64_t *cells = forward_group_cells(&layout->rows, ROW_VALUES + index);

    layout->rows.columns[ROW_VALUES + index].type = (uint8_t)type;
    column->null = qres_type_missing(type);
    for (size_t i = 0; i < layout->row_count;) {
        if (cells[i++] == column->null) {
            column->null++;
            i = 0;
        }
    }
    for (size_t i = 0; i < layout->row_count; i++) {
        if (!encoder->is_present.items[index * layout->row_count + i]) {
            cells[i] = column->null;
        }
    }
}

static int write_batch(struct encoder *encoder, struct qres_buffer *out) {
    struct layout *layout = &encoder->layout;
    struct cell_array *texts = &encoder->texts;
    struct qres_buffer *page = &encoder->page;

    RETURN_IF_ERROR(plan_columns(encoder));
    fill_times(layout, &encoder->source->set);
    for (size_t i = 0; i < layout->row_count; i++) {
        RETURN_IF_ERROR(fill_row(encoder, i));
    }
    for (uint32_t i = 0; i < encoder->strings.count; i++) {
        RETURN_IF_ERROR(ARRAY_PUSH(texts, name_table_at(&encoder->strings, i)));
    }
    RETURN_IF_ERROR(qres_buffer_varint(out, layout->row_count));
    RETURN_IF_ERROR(qres_buffer_varint(out, layout->key_count));
    RETURN_IF_ERROR(qres_buffer_varint(out, layout->columns.count));
    RETURN_IF_ERROR(qres_buffer_varint(out, encoder->strings.count));
    RETURN_IF_ERROR(qres_text_pack(texts->items, texts->count, page));
    RETURN_IF_ERROR(qres_buffer_put_sized(out, page->data, page->size));
    for (uint32_t i = 0; i < layout->columns.count; i++) {
        const struct value_column *column = &layout->columns.items[i];
        int64_t missing = qres_type_missing(page_type_of(column->type));

        fill_nulls(encoder, i);
        RETURN_IF_ERROR(qres_buffer_put(out, &column->type, 1));
        RETURN_IF_ERROR(
            qres_buffer_varint(out, (uint64_t)(column->null ^ missing)));
    }
    RETURN_IF_ERROR(forward_group_write(&layout->keys, out));
    return forward_group_write(&layout->rows, out);
}

int forward_batch_encode(const struct forward_rows *rows,
                         struct qres_buffer *out) {
    struct encoder encoder = {.source = rows};
    int result = write_batch(&encoder, out);

    free_layout(&encoder.layout);
    ARRAY_FREE(&encoder.numbers);
    ARRAY_FREE(&encoder.is_present);
    ARRAY_FREE(&encoder.texts);
    qres_buffer_free(&encoder.page);
    name_table_free(&encoder.strings);
    return result;
}

/* ---- decoding ----------------------------------------------------------- */

struct decoder {
    struct forward_rows *target;
    struct layout layout;
    struct qres_buffer text;
    struct u32_array ends; /* of the keys, names and strings */
};

static struct qres_cell text_at(const struct decoder *decoder, size_t index) {
    const uint32_t *ends = decoder->ends.items;
    uint32_t start = index == 0 ? 0 : ends[index - 1];

    return ends[index] == start ? qres_cell_of("")
                                : (struct qres_cell){decoder->text.data + start,
                                                     ends[index] - start};
}

static int read_columns(struct decoder *decoder, struct qres_reader *in) {
    struct layout *layout = &decoder->layout;
    const struct qres_cell page = forward_take_text(in);
    int result = qres_text_unpack(page.text, page.size,
                                  layout->key_count + layout->columns.count +
                                      layout->string_count,
                                  &decoder->text, &decoder->ends);

    for (size_t i = 0; i < layout->columns.count && result == QRES_OK; i++) {
        struct value_column *column = &layout->columns.items[i];

        column->type = qres_reader_u8(in);
        column->null = qres_int64(qres_reader_varint(in)) ^
                       qres_type_missing(page_type_of(column->type));
        column->field = name_table_add(&decoder->target->fields,
                                       text_at(decoder, layout->key_count + i));
        if (column->field == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        if (column->type == SERIES_NULL || column->type >= SERIES_TYPE_COUNT) {
            return QRES_E_DATA;
        }
    }
    return result;
}

static int read_batch(struct decoder *decoder, struct qres_reader *in) {
    struct layout *layout = &decoder->layout;
    size_t column_count;

    layout->row_count = qres_reader_size(in, FORWARD_BATCH_ROWS_MAX);
    layout->key_count = qres_reader_size(in, layout->row_count);
    column_count = qres_reader_size(in, QRES_COLUMNS_MAX);
    RETURN_IF_ERROR(ARRAY_PAD(&layout->columns, column_count));
    layout->string_count =
        qres_reader_size(in, layout->row_count * layout->columns.count);
    if (in->error != QRES_OK) {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(allocate_layout(layout));
    RETURN_IF_ERROR(read_columns(decoder, in));
    RETURN_IF_ERROR(forward_group_read(&layout->keys, in));
    return forward_group_read(&layout->rows, in);
}

static int add_value(struct decoder *decoder, const struct value_column *column,
                     int64_t cell) {
    const struct layout *layout = &decoder->layout;
    struct row_set *set = &decoder->target->set;
    struct series_value value = {.type = (enum series_type)column->type,
                                 .integer = cell};

    if (cell == column->null) {
        return QRES_OK;
    }
    if ((value.type == SERIES_FLOAT && isnan(value.real)) ||
        (value.type == SERIES_BOOLEAN && value.natural > 1) ||
        (value.type == SERIES_STRING &&
         value.natural >= layout->string_count) ||
        set->text.size > SHARED_LOG_PAYLOAD_MAX) {
        return QRES_E_DATA;
    }
    if (value.type == SERIES_STRING) {
        value.text = text_at(decoder, layout->key_count +
                                          layout->columns.count + (size_t)cell);
    }
    return row_set_add_value(set, column->field, &value);
}

static int add_rows_of_key(struct decoder *decoder, size_t key) {
    const struct layout *layout = &decoder->layout;
    const struct forward_group *rows = &layout->rows;
    size_t first = decoder->target->set.rows.count;
    uint64_t count =
        (uint64_t)forward_group_cells(&layout->keys, KEY_ROW_COUNT)[key];
    struct series_row head = {
        .time_ns = forward_group_cells(&layout->keys, KEY_FIRST_TIME)[key],
        .key = text_at(decoder, key)};
    int result = QRES_OK;

    if (count > layout->row_count - first || head.key.size > SERIES_KEY_MAX) {
        return QRES_E_DATA;
    }
    for (size_t i = first; i < first + count && result == QRES_OK; i++) {
        int64_t own_time = forward_group_cells(rows, ROW_OWN_TIME)[i];

        if (i != first) {
            head.time_ns = qres_add64_wrap(
                head.time_ns, forward_group_cells(rows, ROW_TIME_STEP)[i]);
        }
        series_row_set_class(&head, own_time == CLASS_READING ? CLASS_READING
                                                              : own_time != 0);
        result = head.time_ns == INT64_MIN
                     ? QRES_E_DATA
                     : row_set_add(&decoder->target->set, &head);
        for (uint32_t k = 0; k < layout->columns.count && result == QRES_OK;
             k++) {
            result = add_value(decoder, &layout->columns.items[k],
                               forward_group_cells(rows, ROW_VALUES + k)[i]);
        }
    }
    return result;
}

int forward_batch_decode(struct qres_cell bytes, struct forward_rows *rows) {
    struct decoder decoder = {.target = rows};
    struct qres_reader in;
    int result;

    QRES_ASSERT(rows->set.rows.count == 0);
    qres_reader_init(&in, bytes.text, bytes.size);
    result = read_batch(&decoder, &in);
    for (size_t i = 0; i < decoder.layout.key_count && result == QRES_OK; i++) {
        result = add_rows_of_key(&decoder, i);
    }
    if (result != QRES_E_MEMORY &&
        (result != QRES_OK || in.error != QRES_OK ||
         in.position != bytes.size ||
         rows->set.rows.count != decoder.layout.row_count)) {
        result = QRES_E_DATA;
    }
    free_layout(&decoder.layout);
    qres_buffer_free(&decoder.text);
    ARRAY_FREE(&decoder.ends);
    return result;
}
