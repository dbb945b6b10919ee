/*
 * series_log.c: the series rows in the write-ahead logs.
 *
 * Module: store/series. Spec: spec/series.md 2. Plain records are converted to
 * numbered ones as they are read.
 */
#include "store_series_private.h"

#include "file_wal.h"
#include "qres/fix.h"
#include "row_batch.h"
#include "series_log.h"

#define LOG_CACHE_SIZE_MAX ((size_t)16 << 20) /* besides the log in use */
#define INDEXED_KEY_SIZE   128                /* estimate */

struct logged_scope {
    uint64_t first_sequence;
    struct u32_array numbers; /* by label: 1 + that in the stream; 0: none */
};

struct logged_record {
    struct logged_range range;
    size_t scope;
    size_t offset; /* in logged_stream.rows */
    size_t size;
};

/* ---- definitions -------------------------------------------------------- */

static int parse_layout(struct logged_stream *stream, struct qres_cell text,
                        struct logged_field *fields, uint32_t *count) {
    struct u32_array *latest = &stream->latest_layouts;
    uint32_t mark = (uint32_t)stream->layouts.count + 1;

    for (size_t at = 1; at < text.size; ++*count) {
        struct qres_cell name = {NULL, qres_cell_byte(text, at + 1)};
        uint32_t field;

        if (name.size == 0 || at + 2 + name.size > text.size ||
            text.text[at] >= SERIES_TYPE_COUNT ||
            *count == SERIES_FIELD_COUNT_MAX) {
            return QRES_E_DATA;
        }
        name.text = text.text + at + 2;
        field = name_table_add(&stream->fields, name);
        if (field == NAME_NONE ||
            ARRAY_PAD(latest, stream->fields.count) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        if (qres_cell_has(name, 0) || latest->items[field] == mark) {
            return QRES_E_DATA;
        }
        latest->items[field] = mark;
        fields[*count] =
            (struct logged_field){field, (enum series_type)text.text[at]};
        at += 2 + name.size;
    }
    return QRES_OK;
}

static int add_layout(struct logged_stream *stream, struct qres_cell text) {
    struct logged_layout layout = {0};
    struct logged_field *fields;
    size_t count = 1;
    int result;

    if (text.size == 0 || text.text[0] > CLASS_READING) {
        return QRES_E_DATA;
    }
    for (size_t at = 2; at < text.size; at += 2u + text.text[at]) {
        count++;
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&stream->layouts, 1));
    layout.fields = fields = calloc(count, sizeof *fields);
    layout.class = text.text[0];
    result = fields == NULL
                 ? QRES_E_MEMORY
                 : parse_layout(stream, text, fields, &layout.field_count);
    stream->layouts.items[stream->layouts.count++] = layout;
    return result;
}

static int add_definition(struct logged_stream *stream,
                          struct u32_array *numbers, struct qres_reader *in) {
    size_t label = qres_reader_size(in, NOTE_LABEL);
    struct qres_cell text = numbered_text(in);
    bool is_key = label % 2 == 0;
    uint32_t number;

    if (in->error != QRES_OK || (is_key && text.size > SERIES_KEY_MAX)) {
        return QRES_E_DATA;
    }
    if (label == NOTE_LABEL) {
        return qres_buffer_put(&stream->notes, text.text, text.size);
    }
    RETURN_IF_ERROR(ARRAY_PAD(numbers, label + 1));
    if (numbers->items[label] != 0) {
        return QRES_OK;
    }
    number =
        name_table_add(is_key ? &stream->keys : &stream->layout_texts, text);
    if (number == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    numbers->items[label] = number + 1;
    return is_key || number < stream->layouts.count ? QRES_OK
                                                    : add_layout(stream, text);
}

/* ---- records ------------------------------------------------------------ */

static int add_numbered(struct logged_stream *stream, uint64_t position,
                        struct qres_cell payload) {
    struct qres_reader in = {.data = payload.text, .size = payload.size};
    uint64_t scope = position - qres_reader_varint(&in);
    uint64_t end = position + qres_reader_size(&in, payload.size);
    int64_t first_ns = qres_unzigzag(qres_reader_varint(&in));
    int64_t last_ns = qres_int64((uint64_t)first_ns + qres_reader_varint(&in));
    struct qres_cell rows = numbered_text(&in);
    struct logged_record record = {{first_ns, last_ns, position, end - 1},
                                   stream->scopes.count,
                                   stream->rows.size,
                                   rows.size};

    if (in.error != QRES_OK || end <= position || rows.size == 0 ||
        first_ns == INT64_MIN || last_ns < first_ns) {
        return QRES_E_DATA;
    }
    for (size_t i = record.scope; scope != position && i-- != 0;) {
        if (stream->scopes.items[i].first_sequence == scope) {
            record.scope = i;
            break;
        }
    }
    RETURN_IF_ERROR(ARRAY_PAD(&stream->scopes, record.scope + 1));
    stream->scopes.items[record.scope].first_sequence = scope;
    while (in.position < in.size) {
        RETURN_IF_ERROR(add_definition(
            stream, &stream->scopes.items[record.scope].numbers, &in));
    }
    if (stream->records.count == 0 || position < stream->first_sequence) {
        stream->first_sequence = position;
    }
    stream->times =
        ns_range_join(stream->records.count == 0 ? NO_SPAN : stream->times,
                      (struct ns_range){first_ns, last_ns});
    if (end > stream->end_sequence) {
        stream->end_sequence = end;
    }
    RETURN_IF_ERROR(qres_buffer_put(&stream->rows, rows.text, rows.size));
    return ARRAY_PUSH(&stream->records, record);
}

static int add_plain(struct logged_stream *stream, uint64_t position,
                     struct qres_cell payload) {
    struct row_batch batch = {0};
    struct qres_buffer converted = {0};
    int result = row_batch_put_plain(&batch, payload);

    if (result == QRES_OK) {
        result = row_batch_encode(&batch, &converted);
    }
    if (result == QRES_OK && converted.size != 0) {
        result = add_numbered(stream, position, qres_buffer_view(&converted));
    }
    row_batch_free(&batch);
    qres_buffer_free(&converted);
    return result;
}

int series_log_add(void *context, const struct shared_log_record *record,
                   struct fault *fault) {
    struct series_log *log = context;
    uint32_t number = name_table_add(&log->names, qres_cell_of(record->name));
    struct logged_stream *stream;
    int result;

    if (number == NAME_NONE ||
        ARRAY_PAD(&log->streams, log->names.count) != QRES_OK) {
        return fault_memory(fault);
    }
    stream = &log->streams.items[number];
    if (record->position < stream->end_sequence) {
        logged_rows_free(&log->index); /* it accepts only later rows */
    }
    result = (record->kind == SHARED_LOG_SERIES ? add_plain : add_numbered)(
        stream, record->position, record->payload);
    stream->is_malformed |= result == QRES_E_DATA;
    return result == QRES_E_DATA ? QRES_OK : fault_code(fault, result);
}

static int compare_logged_records(const void *left, const void *right) {
    const struct logged_record *a = left;
    const struct logged_record *b = right;

    return compare_u64s(&a->range.first_sequence, &b->range.first_sequence);
}

/* Only the records of several logs can be out of order. */
static void sort_logged_records(struct logged_stream *stream) {
    const struct logged_record *records = stream->records.items;

    for (size_t i = 1; i < stream->records.count; i++) {
        if (records[i - 1].range.first_sequence >
            records[i].range.first_sequence) {
            ARRAY_SORT(&stream->records, compare_logged_records);
            return;
        }
    }
}

static int read_new_records(struct series_log *log, const char *state,
                            const char *stream, struct fault *fault) {
    struct shared_log_selection selection = {
        .kind = SHARED_LOG_SERIES, .name = stream, .bookmark = log->end};

    RETURN_IF_ERROR(
        shared_log_select(state, &selection, series_log_add, log, fault));
    log->damage = selection.damage;
    log->end = selection.next;
    for (size_t i = 0; i < log->streams.count; i++) {
        sort_logged_records(&log->streams.items[i]);
    }
    return QRES_OK;
}

int series_log_read(struct series_log *log, const char *state,
                    const char *stream, struct fault *fault) {
    *log = (struct series_log){0};
    return read_new_records(log, state, stream, fault);
}

const struct logged_stream *series_log_find(const struct series_log *log,
                                            const char *stream) {
    static const struct logged_stream empty;
    uint32_t number = name_table_find(&log->names, qres_cell_of(stream));

    return number < log->streams.count ? &log->streams.items[number] : &empty;
}

void series_log_free(struct series_log *log) {
    for (size_t i = 0; i < log->streams.count; i++) {
        struct logged_stream *stream = &log->streams.items[i];

        for (size_t k = 0; k < stream->layouts.count; k++) {
            free(stream->layouts.items[k].fields);
        }
        for (size_t k = 0; k < stream->scopes.count; k++) {
            ARRAY_FREE(&stream->scopes.items[k].numbers);
        }
        name_table_free(&stream->keys);
        name_table_free(&stream->fields);
        name_table_free(&stream->layout_texts);
        ARRAY_FREE(&stream->layouts);
        ARRAY_FREE(&stream->latest_layouts);
        ARRAY_FREE(&stream->scopes);
        ARRAY_FREE(&stream->records);
        qres_buffer_free(&stream->notes);
        qres_buffer_free(&stream->rows);
    }
    logged_rows_free(&log->index);
    name_table_free(&log->names);
    ARRAY_FREE(&log->streams);
}

/* ---- the cache ---------------------------------------------------------- */

static size_t measure_series_log(const struct series_log *log) {
    size_t size = log->index.rows.count * sizeof(struct logged_row) +
                  log->index.keys.spans.count * INDEXED_KEY_SIZE;

    for (size_t i = 0; i < log->streams.count; i++) {
        const struct logged_stream *stream = &log->streams.items[i];

        size += sizeof *stream + stream->rows.size + stream->notes.size +
                stream->keys.text.size + stream->layout_texts.text.size +
                stream->records.count * sizeof(struct logged_record);
    }
    return size;
}

int series_log_take(struct series_log *log, struct series_log_cache *cache,
                    const char *state, const char *stream,
                    struct fault *fault) {
    uint32_t slot =
        cache == NULL
            ? NAME_NONE
            : name_table_add(&cache->streams,
                             qres_cell_of(stream != NULL ? stream : ""));

    if (slot == NAME_NONE ||
        ARRAY_PAD(&cache->logs, cache->streams.count) != QRES_OK) {
        return series_log_read(log, state, stream, fault);
    }
    *log = cache->logs.items[slot];
    cache->logs.items[slot] = (struct series_log){0};
    for (size_t i = 0, size = 0; i < cache->logs.count; i++) {
        size += measure_series_log(&cache->logs.items[i]);
        if (size > LOG_CACHE_SIZE_MAX) {
            series_log_free(&cache->logs.items[i]);
            cache->logs.items[i] = (struct series_log){0};
        }
    }
    if (log->end.offset == 0 ||
        read_new_records(log, state, stream, &(struct fault){0}) != QRES_OK ||
        log->end.offset == 0) {
        series_log_free(log);
        RETURN_IF_ERROR(series_log_read(log, state, stream, fault));
    }
    log->cache_slot = slot + 1;
    return QRES_OK;
}

void series_log_return(struct series_log *log, struct series_log_cache *cache) {
    if (log->cache_slot != 0 && log->end.offset != 0 &&
        cache->logs.items[log->cache_slot - 1].cache_slot == 0) {
        cache->logs.items[log->cache_slot - 1] = *log;
    } else {
        series_log_free(log);
    }
    *log = (struct series_log){0};
}

void series_log_cache_free(struct series_log_cache *cache) {
    for (size_t i = 0; i < cache->logs.count; i++) {
        series_log_free(&cache->logs.items[i]);
    }
    ARRAY_FREE(&cache->logs);
    name_table_free(&cache->streams);
}

/* ---- rows --------------------------------------------------------------- */

static bool is_in_logged_range(const struct logged_range *range,
                               const struct logged_row *row) {
    return row->time_ns >= range->first_ns && row->time_ns <= range->last_ns &&
           row->sequence >= range->first_sequence &&
           row->sequence <= range->last_sequence;
}

static uint32_t resolve_label(const struct u32_array *numbers, uint64_t label) {
    return label < numbers->count ? numbers->items[label] - 1 : NAME_NONE;
}

static int pass_record(const struct logged_stream *stream,
                       const struct logged_record *record,
                       const struct logged_range *range, logged_row_put *put,
                       void *context) {
    static const uint64_t units_ns[] = {1, 1000, 1000000, 1000000000};
    const struct u32_array *numbers =
        &stream->scopes.items[record->scope].numbers;
    struct qres_reader in = {.data = stream->rows.data + record->offset,
                             .size = record->size};
    struct logged_row row = {.sequence = record->range.first_sequence};

    for (; in.position < in.size; row.sequence++) {
        uint64_t key = numbered_varint(&in);
        uint64_t code = numbered_varint(&in);
        uint64_t step = (uint64_t)qres_unzigzag(numbered_varint(&in));

        step *= units_ns[code % (1u << TIME_UNIT_BITS)];
        row.time_ns = qres_int64((uint64_t)row.time_ns + step);
        row.key = resolve_label(numbers, KEY_LABEL(key));
        row.layout =
            resolve_label(numbers, LAYOUT_LABEL(code >> TIME_UNIT_BITS));
        row.values = record->offset + in.position;
        (void)numbered_text(&in);
        if (in.error != QRES_OK || !is_in_logged_range(&record->range, &row)) {
            return QRES_E_DATA;
        }
        /* A definition is missing only after damage, which is reported. */
        if (row.key != NAME_NONE && row.layout != NAME_NONE &&
            is_in_logged_range(range, &row)) {
            RETURN_IF_ERROR(put(context, &row));
        }
    }
    return QRES_OK;
}

int logged_stream_rows(const struct logged_stream *stream,
                       struct logged_range range, logged_row_put *put,
                       void *context) {
    if (stream->is_malformed) {
        return QRES_E_DATA;
    }
    for (size_t i = 0; i < stream->records.count; i++) {
        const struct logged_record *record = &stream->records.items[i];

        if (record->range.first_ns <= range.last_ns &&
            record->range.last_ns >= range.first_ns &&
            record->range.first_sequence <= range.last_sequence &&
            record->range.last_sequence >= range.first_sequence) {
            RETURN_IF_ERROR(pass_record(stream, record, &range, put, context));
        }
    }
    return QRES_OK;
}

int logged_row_values(const struct logged_stream *stream,
                      const struct logged_row *row,
                      struct series_value *values) {
    const struct logged_layout *layout = &stream->layouts.items[row->layout];
    struct qres_reader in = {stream->rows.data, stream->rows.size, row->values,
                             QRES_OK};
    size_t size = (size_t)numbered_varint(&in);

    in.size = in.position + size;
    for (uint32_t i = 0; i < layout->field_count; i++) {
        numbered_value(&in, layout->fields[i].type, &values[i]);
    }
    return in.error == QRES_OK && in.position == in.size ? QRES_OK
                                                         : QRES_E_DATA;
}

struct row_expansion {
    const struct logged_stream *stream;
    ARRAY(struct series_value) values;
    ARRAY(struct series_field) fields;
    series_row_put *put;
    void *context;
    struct fault *fault;
};

static int expand_logged_row(void *context, const struct logged_row *logged) {
    struct row_expansion *own = context;
    const struct logged_stream *stream = own->stream;
    const struct logged_layout *layout = &stream->layouts.items[logged->layout];
    struct series_row row = {.time_ns = logged->time_ns,
                             .sequence = logged->sequence,
                             .revision = logged->sequence,
                             .key = name_table_at(&stream->keys, logged->key),
                             .field_count = layout->field_count};

    series_row_set_class(&row, layout->class);
    RETURN_IF_ERROR(ARRAY_RESIZE(&own->values, row.field_count));
    RETURN_IF_ERROR(ARRAY_RESIZE(&own->fields, row.field_count));
    RETURN_IF_ERROR(logged_row_values(stream, logged, own->values.items));
    for (size_t i = 0; i < row.field_count; i++) {
        own->fields.items[i] = (struct series_field){
            name_table_at(&stream->fields, layout->fields[i].field),
            own->values.items[i]};
    }
    row.fields = own->fields.items;
    return own->put(own->context, &row, own->fault);
}

int logged_stream_expand(const struct logged_stream *stream,
                         struct logged_range range, series_row_put *put,
                         void *context, struct fault *fault) {
    struct row_expansion own = {
        .stream = stream, .put = put, .context = context, .fault = fault};
    int result = logged_stream_rows(stream, range, expand_logged_row, &own);

    ARRAY_FREE(&own.values);
    ARRAY_FREE(&own.fields);
    return result == QRES_E_DATA ? fault_set(fault, result, LOGGED_MALFORMED)
                                 : fault_code(fault, result);
}
