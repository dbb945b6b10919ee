/*
 * segment_reader.c: reads the summary, keys and row groups of one segment.
 *
 * Module: store/series. Spec: spec/series.md 3.
 */
#include "store_series_private.h"

#include "group_index.h"
#include "input.h"
#include "segment_file.h"
#include "state_file.h"
#include "typed_table.h"

#define DAMAGED_INDEX                                                          \
    "its series index is missing or damaged; `qres cat --partial` recovers "   \
    "the intact rows"

#define SEGMENT_CACHE_SIZE_MAX    ((size_t)8 << 20)
#define CACHED_SUMMARY_SIZE_MAX   65536
#define CACHED_SIZE(summary_size) (2048 + 5 * (summary_size)) /* estimate */

/* Reading a larger summary again would cost more than the lookup of a key. */
#define LOOKUP_SUMMARY_SIZE_MIN   16384
#define LOOKUP_CACHE_SIZE_MAX     ((size_t)64 << 20)
#define LOOKUP_SIZE(summary_size) (524288 + 8 * (summary_size)) /* estimate */

struct segment_file {
    struct input in;
    bool is_open;
    struct platform_status facts;    /* when it was first opened */
    struct segment_decoder *decoder; /* or NULL */
};

struct segment_decoder {
    struct file_reader chunks;
    struct typed_table table;
    struct group_index index;
    uint64_t schema_offset; /* of the last row group */
    bool has_keys;
};

struct cached_segment {
    struct segment_summary summary; /* these four as in a reader */
    size_t summary_size;
    uint64_t group_cells;
    struct key_table keys;
    bool keeps_decoder;
    struct segment_decoder *decoder; /* that no reader uses; or NULL */
};

/* ---- the file ----------------------------------------------------------- */

/* Compaction can replace a segment with another one of the same name. */
static int open_segment_file(struct segment_reader *reader,
                             struct fault *fault) {
    struct segment_file *file = reader->file;
    struct platform_status facts;

    if (file->is_open) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(input_open(&file->in, reader->path, fault));
    file->is_open = true;
    if (!file->in.can_seek || platform_fstat(file->in.fd, &facts) != 0) {
        return fault_set(fault, QRES_E_IO, "it is not a regular file");
    }
    if (file->facts.size == 0) {
        file->facts = facts;
    }
    return facts.inode == file->facts.inode && facts.size == file->facts.size
               ? QRES_OK
               : fault_set(fault, QRES_E_FOUND, "it has been replaced");
}

static void release_descriptor(struct segment_reader *reader) {
    if (reader->hold == SEGMENT_CLOSED && reader->file->is_open) {
        input_close(&reader->file->in);
        reader->file->is_open = false;
    }
}

/*
 * Ends an access to the file. Messages name it from its stream on: the rest is
 * the same for all.
 */
static int end_access(struct segment_reader *reader, int result,
                      struct fault *cause, struct fault *fault) {
    const char *name = reader->path + strlen(reader->path);

    release_descriptor(reader);
    if (result == QRES_OK) {
        return QRES_OK;
    }
    for (unsigned slashes = 0; name != reader->path && slashes < 3;) {
        slashes += *--name == '/';
    }
    (void)(result == QRES_E_DATA ? fault_set(cause, result, DAMAGED_INDEX)
                                 : fault_code(cause, result));
    return fault_set(fault, result, "%s: %s", name + 1, cause->reason);
}

static int read_chunk_at(struct segment_decoder *decoder, uint64_t offset,
                         unsigned type, struct fault *fault) {
    struct file_chunk chunk;

    file_reader_seek(&decoder->chunks, offset);
    RETURN_IF_ERROR(file_reader_next(&decoder->chunks, &chunk, fault));
    return chunk.view.type != type ? QRES_E_DATA
           : type == QRES_CHUNK_SCHEMA
               ? typed_table_schema(&decoder->table, &decoder->chunks, fault)
               : typed_table_group(&decoder->table, &decoder->chunks, &chunk,
                                   fault);
}

static int load_segment_index(struct segment_reader *reader,
                              struct fault *fault) {
    struct input *in = &reader->file->in;
    struct segment_decoder *decoder;

    RETURN_IF_ERROR(open_segment_file(reader, fault));
    reader->file->decoder = decoder = calloc(1, sizeof *decoder);
    if (decoder == NULL) {
        return QRES_E_MEMORY;
    }
    input_seek(in, 0);
    RETURN_IF_ERROR(file_reader_open(&decoder->chunks, in, NULL, fault));
    RETURN_IF_ERROR(
        group_index_read(&decoder->index, in, GROUP_INDEX_NO_COLUMN, fault));
    if (decoder->index.places.count == 0 || decoder->chunks.has_prior) {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(read_chunk_at(
        decoder, decoder->index.places.items[0].group.schema_offset,
        QRES_CHUNK_SCHEMA, fault));
    return typed_table_finalize(&decoder->table, in, &decoder->index, fault);
}

static void free_segment_decoder(struct segment_decoder *decoder) {
    if (decoder != NULL) {
        file_reader_close(&decoder->chunks);
        typed_table_close(&decoder->table);
        group_index_free(&decoder->index);
    }
    free(decoder);
}

static struct cached_segment *
find_cached_segment(const struct segment_reader *reader) {
    return reader->is_cached
               ? &reader->cache->entries.items[reader->cache_entry]
               : NULL;
}

static void unload_segment(struct segment_reader *reader) {
    struct segment_decoder *decoder = reader->file->decoder;
    struct cached_segment *entry = find_cached_segment(reader);

    if (entry != NULL && entry->keeps_decoder && entry->decoder == NULL &&
        decoder != NULL && decoder->has_keys) {
        entry->decoder = decoder;
    } else {
        free_segment_decoder(decoder);
    }
    reader->file->decoder = NULL;
    if (!reader->is_cached) {
        key_table_free(&reader->keys);
    }
}

static int read_segment_summary(struct segment_reader *reader,
                                struct fault *fault) {
    const struct segment_decoder *decoder = reader->file->decoder;
    const struct batch_schema *schema = &decoder->table.schema;
    int result = summary_parse(&reader->summary, schema->note);

    if (result == QRES_E_VERSION) {
        return fault_set(fault, result,
                         "a newer release wrote these series; upgrade QRES");
    }
    RETURN_IF_ERROR(result);
    reader->summary_size = strlen(schema->note);
    for (size_t i = 0; i < decoder->index.places.count; i++) {
        uint64_t cells = (uint64_t)schema->count *
                         decoder->index.places.items[i].group.row_count;

        if (cells > reader->group_cells) {
            reader->group_cells = cells;
        }
    }
    return reader->summary.table_row_count == decoder->index.rows ? QRES_OK
                                                                  : QRES_E_DATA;
}

void segment_reader_rest(struct segment_reader *reader) {
    release_descriptor(reader);
    if (reader->file->decoder != NULL) {
        struct file_reader *chunks = &reader->file->decoder->chunks;

        free(chunks->work);
        chunks->work = NULL;
        chunks->work_rows = 0;
    }
    if (reader->hold != SEGMENT_LOADED) {
        unload_segment(reader);
    }
}

void segment_reader_free(struct segment_reader *reader) {
    if (reader->file != NULL) {
        reader->hold = SEGMENT_CLOSED;
        segment_reader_rest(reader);
    }
    if (!reader->is_cached) {
        summary_free(&reader->summary);
    }
    free(reader->file);
    free(reader->path);
    *reader = (struct segment_reader){0};
}

static int fetch_row_group(struct segment_reader *reader, uint32_t index,
                           struct fault *fault) {
    struct segment_decoder *decoder = reader->file->decoder;
    const struct qres_index_group *group =
        &decoder->index.places.items[index].group;

    RETURN_IF_ERROR(open_segment_file(reader, fault));
    if (group->schema_offset != decoder->schema_offset) {
        decoder->schema_offset = 0;
        RETURN_IF_ERROR(read_chunk_at(decoder, group->schema_offset,
                                      QRES_CHUNK_SCHEMA, fault));
        decoder->schema_offset = group->schema_offset;
    }
    RETURN_IF_ERROR(
        read_chunk_at(decoder, group->offset, QRES_CHUNK_GROUP, fault));
    return decoder->table.rows == group->row_count ? QRES_OK : QRES_E_DATA;
}

static int decode_segment_column(struct segment_reader *reader, uint32_t column,
                                 uint64_t kind, struct batch_column *out,
                                 struct fault *fault) {
    struct segment_decoder *decoder = reader->file->decoder;
    const struct batch_schema *schema = &decoder->table.schema;

    if (column >= schema->count || schema->fields[column].kind != kind) {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(batch_column_reset(out, kind));
    return typed_table_read(&decoder->table, &decoder->chunks, column, NULL,
                            out, fault);
}

/* ---- keys --------------------------------------------------------------- */

/* Version 1 has the text of the key in every row. `cells` is scratch. */
static int derive_group_keys(struct segment_reader *reader, uint32_t group,
                             struct batch_column cells[2],
                             struct fault *fault) {
    struct run_column keys;
    const int64_t *times;
    size_t count;

    RETURN_IF_ERROR(fetch_row_group(reader, group, fault));
    RETURN_IF_ERROR(decode_segment_column(reader, COLUMN_TIME, QRES_TIME,
                                          &cells[0], fault));
    RETURN_IF_ERROR(
        decode_segment_column(reader, COLUMN_KEY, QRES_TEXT, &cells[1], fault));
    times = (const void *)cells[0].values.data;
    keys = run_column_of(0, SERIES_STRING, &cells[1]);
    count = batch_column_rows(&cells[0]);
    for (size_t first = 0, end = 1; first < count; first = end++) {
        struct qres_cell key = run_value(&keys, first).text;

        while (end < count &&
               qres_cell_compare(run_value(&keys, end).text, key) == 0) {
            end++;
        }
        if (key.size > SERIES_KEY_MAX || times[first] == INT64_MIN ||
            times[first] > times[end - 1]) {
            return QRES_E_DATA;
        }
        RETURN_IF_ERROR(key_table_add(&reader->keys, key));
        RETURN_IF_ERROR(
            key_table_add_rows(&reader->keys, group,
                               (struct ns_range){times[first], times[end - 1]},
                               (uint32_t)(end - first)));
    }
    return QRES_OK;
}

/* The row groups after a damaged one stay readable. */
static int derive_keys(struct segment_reader *reader, struct fault *fault) {
    const struct group_index *index = &reader->file->decoder->index;
    struct batch_column cells[2] = {{0}, {0}};
    int result = QRES_OK;

    for (uint32_t i = 0; i < index->places.count; i++) {
        struct fault cause = {0};
        int step = derive_group_keys(reader, i, cells, &cause);

        if (step != QRES_OK && result != QRES_E_MEMORY) {
            *fault = cause;
            result = step;
        }
    }
    batch_column_free(&cells[0]);
    batch_column_free(&cells[1]);
    return result;
}

/* Finds the row group of each span. */
static int place_spans(struct key_spans *spans,
                       const struct group_index *index) {
    uint32_t group = 0;
    uint32_t row = 0;

    for (size_t i = 0; i < spans->count; i++) {
        struct key_span *span = &spans->items[i];

        if (group == index->places.count ||
            span->row_count >
                index->places.items[group].group.row_count - row) {
            return QRES_E_DATA;
        }
        span->group = group;
        span->first_row = row;
        row += span->row_count;
        if (row == index->places.items[group].group.row_count) {
            group++;
            row = 0;
        }
    }
    return group == index->places.count ? QRES_OK : QRES_E_DATA;
}

static int load_keys(struct segment_reader *reader, struct fault *fault) {
    struct segment_decoder *decoder = reader->file->decoder;
    int result;

    key_table_free(&reader->keys);
    if (!reader->summary.has_key_table) {
        result = derive_keys(reader, fault);
    } else {
        result = summary_parse_keys(&reader->summary,
                                    decoder->table.schema.note, &reader->keys);
        if (result == QRES_OK) {
            result = place_spans(&reader->keys.spans, &decoder->index);
        }
        reader->keys.spans.count *= result == QRES_OK;
    }
    decoder->has_keys = result == QRES_OK;
    return result;
}

int segment_reader_keys(struct segment_reader *reader, uint64_t *lost_count,
                        struct fault *fault) {
    struct fault cause = {0};
    int result = reader->file->decoder == NULL && !reader->is_cached
                     ? load_segment_index(reader, &cause)
                     : QRES_OK;

    if (result != QRES_OK) {
        unload_segment(reader);
    } else if (!reader->is_cached && !reader->file->decoder->has_keys) {
        result = load_keys(reader, &cause);
    }
    *lost_count = result == QRES_OK ? 0 : reader->summary.table_row_count;
    for (size_t i = 0; result != QRES_OK && i < reader->keys.spans.count; i++) {
        *lost_count -= reader->keys.spans.items[i].row_count;
    }
    return end_access(reader, result, &cause, fault);
}

/* ---- opening ------------------------------------------------------------ */

static struct qres_cell identify_segment(const struct segment_reader *reader,
                                         char out[STATE_PATH_SIZE]) {
    const struct platform_status *facts = &reader->file->facts;
    const uint64_t numbers[] = {facts->inode,
                                facts->size,
                                (uint64_t)facts->modified.seconds,
                                facts->modified.nanoseconds,
                                (uint64_t)facts->changed.seconds,
                                facts->changed.nanoseconds};
    size_t size = strnlen(reader->path, STATE_PATH_SIZE - sizeof numbers);

    memcpy(out, numbers, sizeof numbers);
    memcpy(out + sizeof numbers, reader->path, size);
    return (struct qres_cell){(const uint8_t *)out, sizeof numbers + size};
}

/* The reader has loaded its keys. Another one may have added the file since. */
static bool add_to_segment_cache(struct segment_reader *reader) {
    struct segment_cache *cache = reader->cache;
    char version[STATE_PATH_SIZE];

    reader->cache_entry = (uint32_t)cache->entries.count;
    reader->is_cached =
        key_table_link(&reader->keys) == QRES_OK &&
        ARRAY_RESERVE(&cache->entries, 1) == QRES_OK &&
        name_table_add(&cache->versions, identify_segment(reader, version)) ==
            reader->cache_entry;
    if (reader->is_cached) {
        cache->entries.items[cache->entries.count++] =
            (struct cached_segment){reader->summary, reader->summary_size,
                                    reader->group_cells, .keys = reader->keys};
    }
    return reader->is_cached;
}

static bool recall_segment(struct segment_reader *reader) {
    char version[STATE_PATH_SIZE];
    const struct cached_segment *entry;

    reader->cache_entry = name_table_find(&reader->cache->versions,
                                          identify_segment(reader, version));
    reader->is_cached = reader->cache_entry != NAME_NONE;
    entry = find_cached_segment(reader);
    if (entry != NULL) {
        reader->summary = entry->summary;
        reader->summary_size = entry->summary_size;
        reader->group_cells = entry->group_cells;
        reader->keys = entry->keys;
    }
    return reader->is_cached;
}

static int find_segment_summary(struct segment_reader *reader,
                                struct fault *fault) {
    struct segment_cache *cache = reader->cache;

    RETURN_IF_ERROR(open_segment_file(reader, fault));
    if (cache != NULL && recall_segment(reader)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(load_segment_index(reader, fault));
    RETURN_IF_ERROR(read_segment_summary(reader, fault));
    /* Damaged keys stay out, so each query that needs them reports them. */
    if (cache != NULL && cache->size < SEGMENT_CACHE_SIZE_MAX &&
        reader->summary.has_key_table &&
        reader->summary_size <= CACHED_SUMMARY_SIZE_MAX &&
        load_keys(reader, &(struct fault){0}) == QRES_OK &&
        add_to_segment_cache(reader)) {
        cache->size += CACHED_SIZE(reader->summary_size);
    }
    return QRES_OK;
}

int segment_cache_open(struct segment_cache *cache,
                       struct segment_reader *reader, char *path,
                       enum segment_hold hold, struct fault *fault) {
    struct fault cause = {0};
    int result;

    *reader = (struct segment_reader){.hold = hold, .cache = cache};
    reader->path = path;
    reader->file = calloc(1, sizeof *reader->file);
    if (path == NULL || reader->file == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    result = find_segment_summary(reader, &cause);
    segment_reader_rest(reader);
    return end_access(reader, result, &cause, fault);
}

bool segment_cache_recall(struct segment_cache *cache,
                          struct segment_reader *reader, char *path) {
    struct segment_reader found = {.hold = SEGMENT_CLOSED, .cache = cache};

    found.path = path;
    found.file = calloc(1, sizeof *found.file);
    if (cache == NULL || path == NULL || found.file == NULL ||
        platform_stat(path, &found.file->facts) != 0 ||
        !recall_segment(&found)) {
        free(found.file);
        return false;
    }
    *reader = found;
    return true;
}

int segment_reader_open(struct segment_reader *reader, char *path,
                        enum segment_hold hold, struct fault *fault) {
    return segment_cache_open(NULL, reader, path, hold, fault);
}

void segment_cache_free(struct segment_cache *cache) {
    for (size_t i = 0; i < cache->entries.count; i++) {
        summary_free(&cache->entries.items[i].summary);
        key_table_free(&cache->entries.items[i].keys);
        free_segment_decoder(cache->entries.items[i].decoder);
    }
    ARRAY_FREE(&cache->entries);
    name_table_free(&cache->versions);
    cache->size = cache->lookup_size = 0;
}

void segment_reader_expect_lookups(struct segment_reader *reader) {
    struct segment_cache *cache = reader->cache;
    struct cached_segment *entry;

    if (cache == NULL || cache->lookup_size >= LOOKUP_CACHE_SIZE_MAX ||
        reader->summary_size < LOOKUP_SUMMARY_SIZE_MIN) {
        return;
    }
    if (!reader->is_cached && reader->summary.has_key_table &&
        reader->file->decoder != NULL && reader->file->decoder->has_keys) {
        (void)add_to_segment_cache(reader);
    }
    entry = find_cached_segment(reader);
    if (entry != NULL && !entry->keeps_decoder) {
        entry->keeps_decoder = true;
        cache->lookup_size += LOOKUP_SIZE(reader->summary_size);
    }
}

/* A reader with cached keys needs the index only for rows. */
static int require_segment_index(struct segment_reader *reader,
                                 struct fault *fault) {
    struct cached_segment *entry = find_cached_segment(reader);
    int result;

    if (reader->file->decoder != NULL) {
        return QRES_OK;
    }
    if (entry != NULL && entry->decoder != NULL) {
        reader->file->decoder = entry->decoder;
        reader->file->decoder->chunks.in = &reader->file->in;
        entry->decoder = NULL;
        return QRES_OK;
    }
    result = load_segment_index(reader, fault);
    if (result == QRES_OK) {
        result =
            place_spans(&reader->keys.spans, &reader->file->decoder->index);
        reader->file->decoder->has_keys = result == QRES_OK;
    }
    if (result != QRES_OK) {
        unload_segment(reader);
    }
    return result;
}

/* ---- row groups --------------------------------------------------------- */

int segment_group_open(struct segment_group *group,
                       struct segment_reader *reader,
                       const struct name_table *fields) {
    const struct segment_summary *summary = &reader->summary;

    *group = (struct segment_group){
        .reader = reader, .fields = fields, .index = UINT32_MAX};
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        const struct field_summary *stored = summary_field(summary, i);
        struct run_column column = {
            .field =
                name_table_find(fields, name_table_at(&summary->fields, i))};

        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            uint32_t place = stored->columns[type];

            if (stored->counts[type] != 0 && place == 0) {
                group->has_sparse = true;
                group->reads_sparse |= column.field != NAME_NONE;
            }
            if (place == 0 || column.field == NAME_NONE) {
                continue;
            }
            column.type = (enum series_type)type;
            RETURN_IF_ERROR(ARRAY_PUSH(&group->columns, column));
            RETURN_IF_ERROR(ARRAY_PUSH(&group->places, place));
        }
    }
    group->run.columns = group->columns.items;
    group->run.column_count = group->columns.count;
    return ARRAY_PAD(&group->cells, COLUMN_SPARSE_END + group->columns.count);
}

static int decode_fixed_columns(struct segment_group *group, uint32_t first,
                                uint32_t end, struct fault *fault) {
    for (uint32_t i = first; i < end; i++) {
        RETURN_IF_ERROR(decode_segment_column(group->reader, i,
                                              segment_fixed_kind(i),
                                              &group->cells.items[i], fault));
    }
    return QRES_OK;
}

/* The cursor searches the times and trusts the bounds of the spans. */
static bool fits_spans(const struct segment_group *group,
                       const struct key_span *span) {
    const struct key_spans *all = &group->reader->keys.spans;
    bool fits = true;

    while (span->first_row != 0) {
        span--;
    }
    for (; span != all->items + all->count && span->group == group->index;
         span++) {
        const int64_t *times = group->run.times_ns + span->first_row;

        fits &= times[0] == span->times.first &&
                times[span->row_count - 1] == span->times.last;
        for (uint32_t i = 1; i < span->row_count; i++) {
            fits &= times[i - 1] <= times[i];
        }
    }
    return fits;
}

static int decode_row_group(struct segment_group *group,
                            const struct key_span *span, struct fault *fault) {
    RETURN_IF_ERROR(fetch_row_group(group->reader, group->index, fault));
    RETURN_IF_ERROR(
        decode_fixed_columns(group, COLUMN_TIME, COLUMN_KEY, fault));
    group->run.times_ns = (void *)group->cells.items[COLUMN_TIME].values.data;
    if (!fits_spans(group, span)) {
        return fault_set(fault, QRES_E_DATA,
                         "its rows contradict its series index");
    }
    for (size_t i = 0; i < group->columns.count; i++) {
        struct batch_column *cells = &group->cells.items[COLUMN_SPARSE_END + i];
        struct run_column *column = &group->columns.items[i];

        RETURN_IF_ERROR(
            decode_segment_column(group->reader, group->places.items[i],
                                  run_kind_of(column->type), cells, fault));
        *column = run_column_of(column->field, column->type, cells);
    }
    return group->reads_sparse ? decode_fixed_columns(group, COLUMN_FIELD,
                                                      COLUMN_SPARSE_END, fault)
                               : QRES_OK;
}

int segment_group_read(struct segment_group *group, const struct key_span *span,
                       struct fault *fault) {
    struct fault cause = {0};
    int result = require_segment_index(group->reader, &cause);

    group->index = span->group;
    group->run.end = span->row_count;
    group->run.sequences = group->run.revisions = NULL;
    if (result == QRES_OK) {
        const struct group_index *index = &group->reader->file->decoder->index;

        group->run.end = index->places.items[span->group].group.row_count;
        result = decode_row_group(group, span, &cause);
    }
    group->is_damaged = result != QRES_OK;
    return end_access(group->reader, result, &cause, fault);
}

int segment_group_sequences(struct segment_group *group, struct fault *fault) {
    if (group->run.sequences == NULL) {
        const struct batch_column *cells = group->cells.items;
        struct fault cause = {0};
        int result =
            decode_fixed_columns(group, COLUMN_SEQUENCE, COLUMN_FIELD, &cause);

        RETURN_IF_ERROR(end_access(group->reader, result, &cause, fault));
        group->run.sequences = (void *)cells[COLUMN_SEQUENCE].values.data;
        group->run.revisions = (void *)cells[COLUMN_REVISION].values.data;
    }
    return QRES_OK;
}

bool segment_group_sparse(const struct segment_group *group, size_t row,
                          uint32_t *field, struct series_value *value) {
    const struct batch_column *cells = group->cells.items + COLUMN_FIELD;

    for (unsigned type = SERIES_FLOAT;
         group->reads_sparse && type < SERIES_TYPE_COUNT; type++) {
        if (cells[type].marks.data[row] != 0) {
            const struct run_column names =
                run_column_of(0, SERIES_STRING, cells);
            const struct run_column values =
                run_column_of(0, (enum series_type)type, &cells[type]);

            *field =
                name_table_find(group->fields, run_value(&names, row).text);
            *value = run_value(&values, row);
            return true;
        }
    }
    return false;
}

void segment_group_free(struct segment_group *group) {
    for (size_t i = 0; i < group->cells.count; i++) {
        batch_column_free(&group->cells.items[i]);
    }
    ARRAY_FREE(&group->cells);
    ARRAY_FREE(&group->columns);
    ARRAY_FREE(&group->places);
}
