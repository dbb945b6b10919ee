/*
 * files_details.c: how a file is stored: its pages, times and first lines.
 *
 * Module: file/library; door: qres-files.h. Sizes, types and times come from
 * the index and the schema record, and encodings from a sample of row groups.
 * Whatever these do not cover is read.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "describe.h"
#include "file_library_private.h"
#include "native_only.h"
#include "open_file.h"
#include "page_directory.h"
#include "pattern_page.h"
#include "small_table.h"
#include "stored_kind.h"
#include "table_layout.h"

/* The sample has the row groups that begin within this size. */
#define SAMPLE_SIZE ((uint64_t)1 << 18)

/* A column as it is added up, and the texts of its public half. */
struct stored {
    struct qres_method_pages pages[QRES_METHOD_COUNT];
    uint64_t size;
    uint64_t rows;
    uint64_t forward;
    uint32_t refers_to[QRES_REFERENCES_MAX];
    char name[COLUMN_NAME_SIZE];
    char spelled[DESCRIBE_SIZE];
    char coded_as[3 * DESCRIBE_SIZE];
    unsigned steps; /* of transformed pages */
    bool has_patterns;
    bool has_no_format; /* its cells only look like timestamps */
};

struct files_details {
    struct qres_details known;
    struct fault fault;                 /* why there is no more */
    struct qres_stored_column *columns; /* [known.column_count] */
    ARRAY(struct stored) stored;        /* empty until a schema was read */
    uint64_t sampled_groups;
    struct time_columns times;
    struct typed_table typed; /* owns the units of a typed table */
    char first_time[QRES_MOMENT_TEXT_SIZE];
    char last_time[QRES_MOMENT_TEXT_SIZE];
    char prior[PRIOR_NAME_SIZE];
    struct text_encoding encoding;
    struct files_preamble preamble;
};

/* What is needed while the file is read. */
struct walk {
    struct files_details *own;
    struct qres_details *known;
    struct input in;
    bool has_layouts;
    struct file_reader reader;
    enum source_kind kind;
    struct file_meanings meanings;
    struct schema_record record; /* replaces inference, if it has columns */
    char *types;                 /* see column_types.c; or NULL */
    struct table_encoding encoding;
    struct table_restorer table; /* of text; only its side data is read */
    struct page_directory directory;
    struct qres_buffer texts; /* of a row group outside the sample */
};

/* ---- typed details ------------------------------------------------------- */

/* What qres_file_details reports of a typed table. */

/* Sets meaning, unit, max_error and `spelled`, the column's logical type. */
static void typed_details_column(const struct typed_table *table,
                                 uint32_t column,
                                 struct qres_stored_column *out,
                                 char spelled[DESCRIBE_SIZE]) {
    const struct qres_field *field = &table->schema.fields[column];
    const struct qres_logical *logical = &table->schema.types[column];
    struct batch_type type = batch_type_of(field, logical);
    char name[BATCH_TYPE_NAME_SIZE];
    char categories[48] = "";

    if (logical->categories != NULL) {
        (void)snprintf(categories, sizeof categories, ", %llu %scategories",
                       (unsigned long long)logical->category_count,
                       logical->is_ordered != 0 ? "ordered " : "");
    }
    (void)snprintf(spelled, DESCRIBE_SIZE, "%s%s%.40s%s",
                   batch_type_name(&type, name), type.has_zone ? " " : "",
                   type.has_zone ? field->zone : "", categories);
    out->meaning = batch_is_time(type.kind)                      ? "time"
                   : type.kind == QRES_TEXT                      ? "text"
                   : batch_is_real(type.kind) || type.scale != 0 ? "real"
                                                                 : "integer";
    out->unit = field->unit != NULL ? field->unit : "";
    out->scale = type.scale;
    out->max_error = table->storage[column].bound;
}

/* Finds the time key and its range, and adds the categories to `table`. */
static int typed_details_times(const struct qres_file *file, struct input *in,
                               struct typed_table *table,
                               struct time_columns *times,
                               struct time_span *span, struct fault *fault) {
    const struct print_job job = {.in = in,
                                  .time = file->time,
                                  .infer_times = typed_infer_times,
                                  .file = file,
                                  .wants_times = true,
                                  .prior = &file->prior.prior};
    struct qres_counts counts;
    struct printer printer;
    int result = printer_open(&printer, &job, &counts, fault);

    *times = printer.times;
    if (result == QRES_OK) {
        result = selection_time_span(&printer, span);
    }
    if (result == QRES_OK) {
        result = typed_table_finalize(table, in, &printer.index, fault);
    }
    printer_close(&printer);
    return result;
}

/* ---- the text that it was ----------------------------------------------- */

static uint8_t read_rewrite(const struct source_format *source) {
    struct qres_rewrite rewrite = {0};
    uint8_t kind = QRES_REWRITE_BYTES;

    if (source->rewrite != NULL &&
        qres_rewrite_unpack(&rewrite, source->rewrite, source->rewrite_size) ==
            QRES_OK) {
        kind = rewrite.kind;
        qres_rewrite_free(&rewrite);
    }
    return kind;
}

/* What it was, and where its names and rows were. */
static int describe_source(const struct source_format *source,
                           struct qres_details *known) {
    const struct stored_kind *kind = stored_kind_of(source->kind);
    uint8_t rewrite = read_rewrite(source);
    struct qres_dialect dialect = {0};
    int result = QRES_OK;

    known->origin = kind->origin;
    known->words = qres_rewrite_name(rewrite) != NULL
                       ? qres_rewrite_name(rewrite)
                       : kind->words;
    if (source_is_json_array(source)) {
        known->words = "JSON array";
    }
    /* Objects of JSON have names, and no line has them all. */
    if (source->kind == SOURCE_CSV && rewrite != QRES_REWRITE_JSON) {
        known->first_line = 1;
        result =
            qres_dialect_unpack(&dialect, source->detail, source->detail_size);
        if (result == QRES_OK) {
            known->header_line = qres_dialect_header(&dialect);
            known->first_line = (uint64_t)qres_dialect_lines(&dialect) + 1;
        }
        qres_dialect_free(&dialect);
    }
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* ---- chunks ------------------------------------------------------------- */

static int take_schema(struct walk *walk, struct fault *fault) {
    struct files_details *own = walk->own;
    uint32_t count = walk->reader.schema.column_count;
    struct source_format source;
    int result;

    walk->known->schema_count++;
    RETURN_IF_ERROR(
        fault_code(fault, ARRAY_PAD(&own->stored, (size_t)count + 1)));
    result = source_format_read(&walk->reader.schema, &source, fault);
    if (result == QRES_OK) {
        /* At once: its bytes go with the schema, also if the next is bad. */
        walk->kind = source.kind;
        walk->has_layouts = source_has_layouts(&source);
        result = fault_code(fault, describe_source(&source, walk->known));
    }
    if (result == QRES_OK) {
        result = table_encoding_schema(&walk->encoding, &walk->reader, fault);
    }
    /* An ASCII head can wait for take_group, which saves a pass. */
    if (result == QRES_OK && walk->encoding.has_head_evidence) {
        table_encoding_settle(&walk->encoding);
    }
    if (result == QRES_OK && walk->kind == SOURCE_CSV) {
        result = table_restorer_schema(&walk->table, &walk->reader, fault);
    }
    if (NATIVE_ONLY(result == QRES_OK && walk->kind == SOURCE_CSV &&
                    walk->known->schema_count == 1 &&
                    schema_record_read_current(&walk->record, &walk->in,
                                               walk->table.dialect.columns))) {
        result = fault_code(fault,
                            schema_record_meanings(&walk->record, &walk->table,
                                                   source_is_json(&source),
                                                   &walk->meanings));
        walk->meanings.known.is_json |= source_is_json(&source);
    }
    if (result == QRES_OK && walk->known->schema_count == 1 &&
        files_preamble_read(&own->preamble, NULL, &source, &walk->encoding) !=
            QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    return result == QRES_OK && walk->kind == SOURCE_TYPED
               ? typed_table_schema(&own->typed, &walk->reader, fault)
               : result;
}

/* Presence records and ULP offsets are the parts without a text page. */
static bool has_text_page(const struct walk *walk, size_t key) {
    const struct qres_column *column = &walk->reader.schema.columns[key / 2];
    struct qres_shape shape;

    if (walk->kind == SOURCE_TYPED) {
        return key % 2 != 0;
    }
    return key % 2 == 0 || (qres_shape_unpack(&shape, column->note,
                                              column->note_size) == QRES_OK &&
                            shape.kind == QRES_SHAPE_WORDS);
}

/* Whether a page of type bytes is a pattern page, or side data with one. */
static bool has_pattern_page(const struct walk *walk, uint32_t column,
                             const struct file_page *page) {
    struct qres_reader parts;

    if (column + 1 != walk->reader.schema.column_count) {
        return page->size != 0 && page->bytes[0] == QRES_PAGE_PATTERN;
    }
    qres_reader_init(&parts, page->bytes, page->size);
    for (;;) {
        size_t key = qres_reader_size(&parts, 2 * (size_t)column);
        size_t size = qres_reader_size(&parts, page->size);
        const uint8_t *part = qres_reader_bytes(&parts, size);
        size_t at = key == 0; /* the flag of malformed rows */

        if (parts.error != QRES_OK || size == 0) {
            return false;
        }
        at += qres_text_page_offset(part + at, size - at, key % 2 == 0);
        if (at < size && part[at] == QRES_PAGE_PATTERN &&
            has_text_page(walk, key)) {
            return true;
        }
    }
}

static int uncount_extra(void *context, uint32_t row, uint32_t column,
                         struct qres_cell line) {
    struct walk *walk = context;

    (void)row;
    (void)column;
    walk->known->row_count -= qres_line_is_extra(&walk->table.dialect, line);
    return QRES_OK;
}

/* Blank lines and footers are not rows. Damage is left to qres_file_verify. */
static void uncount_extras(struct walk *walk, const struct file_page *side,
                           uint32_t rows) {
    static const bool no_columns[QRES_COLUMNS_MAX];
    struct table_restorer *table = &walk->table;
    struct qres_table_decoder *decoder = NULL;

    table->group.rows = rows;
    if (side_unpack(&table->group, side->bytes, side->size) == QRES_OK &&
        table->group.odd.size > 1 &&
        time_decoder_open(&decoder, &table->dialect, no_columns, uncount_extra,
                          walk) == QRES_OK) {
        (void)qres_table_decoder_odd(decoder, &table->group);
    }
    qres_table_decoder_close(decoder);
}

static void count_group(struct qres_details *known, uint32_t rows) {
    known->group_count++;
    known->row_count += rows;
    known->group_rows = rows > known->group_rows ? rows : known->group_rows;
}

/* The texts of any row group can affect the encoding and the row count. */
static bool take_texts(struct walk *walk, const struct indexed_group *listed) {
    struct fault ignored = {0};
    struct file_chunk chunk;
    struct file_group group;
    struct file_page page = {0};

    if (walk->record.columns == NULL ||
        !page_fetch_texts(&walk->reader, listed,
                          walk->encoding.search != SEARCHED_ENOUGH,
                          &walk->texts, &chunk) ||
        file_reader_group(&walk->reader, &chunk, &group, &ignored) != QRES_OK) {
        return false;
    }
    table_encoding_group(&walk->encoding, &walk->table, &walk->reader, &chunk);
    while (group.index < listed->column_count) {
        file_group_page(&group, &page);
    }
    uncount_extras(walk, &page, group.view.row_count);
    return true;
}

/* Passes the next chunk if it is a listed row group outside the sample. */
static bool skip_group(struct walk *walk) {
    struct file_reader *reader = &walk->reader;
    uint64_t offset = reader->offset + reader->current;
    const struct indexed_group *listed =
        page_directory_at(&walk->directory, offset);

    if (listed == NULL || offset < SAMPLE_SIZE || !reader->has_schema ||
        listed->group.schema_offset != reader->schema_offset ||
        listed->column_count != reader->schema.column_count ||
        listed->group.size - 1 >= walk->in.size - offset ||
        (walk->kind == SOURCE_CSV && !take_texts(walk, listed))) {
        return false;
    }
    count_group(walk->known, listed->group.row_count);
    for (uint32_t i = 0; i < listed->column_count; i++) {
        walk->own->stored.items[i].size += listed->columns[i].page_size;
        walk->own->stored.items[i].rows += listed->group.row_count;
    }
    file_reader_seek(reader, offset + listed->group.size);
    return true;
}

static int take_group(struct walk *walk, const struct file_chunk *chunk,
                      struct fault *fault) {
    struct stored *stored = walk->own->stored.items;
    struct file_group group;
    int result = file_reader_group(&walk->reader, chunk, &group, fault);

    /* file_reader_group() wants a schema, and that has its columns here. */
    if (result != QRES_OK || stored == NULL) {
        return result;
    }
    table_encoding_group(&walk->encoding, &walk->table, &walk->reader, chunk);
    count_group(walk->known, group.view.row_count);
    walk->own->sampled_groups++;
    for (uint32_t i = 0; i < walk->reader.schema.column_count; i++) {
        struct file_page page;

        file_group_page(&group, &page);
        if (walk->kind == SOURCE_CSV && i == walk->table.dialect.columns) {
            uncount_extras(walk, &page, group.view.row_count);
        }
        stored[i].size += page.size;
        stored[i].rows += group.view.row_count;
        if (walk->reader.schema.columns[i].type == QRES_TYPE_BYTES) {
            stored[i].has_patterns |= stored_kind_of(walk->kind)->is_table &&
                                      has_pattern_page(walk, i, &page);
            continue;
        }
        if (page.size == 0 || (page.bytes[0] & 15) >= QRES_METHOD_COUNT) {
            return fault_at(
                fault, QRES_E_VERSION, page.offset,
                "a page of column %u uses an unknown encoding; upgrade QRES",
                (unsigned)i);
        }
        stored[i].pages[page.bytes[0] & 15].count++;
        stored[i].forward += page.bytes[0] >> 7;
        stored[i].steps |= qres_transform_steps(page.bytes, page.size);
    }
    return QRES_OK;
}

static int take_chunks(struct walk *walk, const struct qres_prior *prior,
                       struct fault *fault) {
    struct file_reader *reader = &walk->reader;
    struct file_chunk chunk;
    uint64_t readable = 0; /* to the end of the last whole chunk */
    int result;

    /* The walk meets any damage in these chunks again, and reports it. */
    if (NATIVE_ONLY(walk->in.can_seek && walk->in.size > SAMPLE_SIZE)) {
        (void)page_directory_read(&walk->directory, &walk->in,
                                  &(struct fault){0});
    }
    do {
        while (NATIVE_ONLY(skip_group(walk))) {
            readable = reader->offset;
        }
        result = file_reader_next(reader, &chunk, fault);
        if (result == QRES_OK && chunk.view.type == QRES_CHUNK_SCHEMA) {
            result = take_schema(walk, fault);
        } else if (result == QRES_OK && chunk.view.type == QRES_CHUNK_GROUP) {
            result = take_group(walk, &chunk, fault);
        } else if (NATIVE_ONLY(result == QRES_OK &&
                               walk->meanings.count != 0)) {
            result = column_types_take(&walk->types, walk->meanings.count,
                                       &chunk.view, fault);
        }
        if (result == QRES_OK && walk->record.columns == NULL) {
            result = file_meanings_take(&walk->meanings, reader, &chunk, fault);
        }
        if (result == QRES_OK) {
            readable = chunk.offset + chunk.view.size;
        }
    } while (result == QRES_OK && chunk.view.type != 0);
    if (walk->in.can_seek && !walk->encoding.has_head_evidence) {
        table_encoding_finish(&walk->encoding);
        walk->encoding.search = SEARCHED_ENOUGH;
    }
    if (walk->record.columns == NULL) {
        file_meanings_decide(&walk->meanings);
    }
    if (result == QRES_OK && walk->in.can_seek) {
        result = file_meanings_settle(&walk->meanings, &walk->in, prior, false,
                                      fault);
    }
    walk->known->is_complete = reader->is_complete && result == QRES_OK;
    walk->known->size = walk->in.can_seek ? walk->in.size : readable;
    return result == QRES_OK && !reader->is_complete
               ? fault_at(fault, QRES_E_END, readable,
                          "truncated file: missing END chunk")
               : result;
}

/* ---- times -------------------------------------------------------------- */

/* A time of day has no date. */
static void write_time(const struct time_key *key,
                       const struct qres_moment *moment,
                       char out[QRES_MOMENT_TEXT_SIZE]) {
    qres_moment_write(moment, out);
    if (qres_moment_parts(key->format) == QRES_MOMENT_CLOCK) {
        memmove(out, out + strlen("1970-01-01 "),
                strlen(out) + 1 - strlen("1970-01-01 "));
    }
}

static int check_time_columns(struct walk *walk, struct table_groups *groups,
                              bool is_recorded, struct fault *fault) {
    const struct time_columns *times = &walk->own->times;
    int result = QRES_OK;

    for (uint32_t i = 0; i < groups->column_count && result == QRES_OK; i++) {
        struct time_columns own;

        if (is_recorded && walk->record.columns[i].time_format[0] != '\0') {
            continue;
        }
        result = table_groups_schema(groups, 0, fault);
        if (result == QRES_OK &&
            time_columns_need_format(file_meanings_of(&walk->meanings, i),
                                     &groups->table.group.column[i].shape) &&
            (times->key.count == 0 || times->key.columns[0] != i ||
             time_columns_are_ambiguous(times))) {
            result = time_columns_format(&own, times, groups, i, true, fault);
            walk->own->stored.items[i].has_no_format =
                own.key.count == 0 || time_columns_are_ambiguous(&own);
        }
    }
    return result;
}

static int find_text_times(struct walk *walk, const struct qres_file *file,
                           struct time_span *span, struct fault *fault) {
    struct time_columns *times = &walk->own->times;
    bool is_recorded =
        NATIVE_ONLY(schema_record_has_times(&walk->record, &file->time));
    struct table_groups groups;
    int result =
        table_groups_open(&groups, &walk->in, &file->prior.prior, fault);

    if (is_recorded) {
        *times = walk->record.times;
    } else if (result == QRES_OK) {
        result = time_columns_find(times, &groups, &file->time, fault);
    }
    if (result == QRES_OK && times->key.count != 0) {
        result = time_span_find(span, &times->key, &groups, fault);
        walk->own->stored.items[times->key.columns[0]].has_no_format =
            span->invalid != 0 && times->key.count == 1 && !times->is_given;
    }
    if (result == QRES_OK) {
        time_numbers_settle(times, &groups.reader.schema, &groups.table.dialect,
                            &walk->meanings, NULL);
    }
    if (result == QRES_OK && groups.index.places.count != 0) {
        result = check_time_columns(walk, &groups, is_recorded, fault);
    }
    if (NATIVE_ONLY(
            result == QRES_OK && file->time.columns == NULL &&
            time_note_is_inferred(&groups.in, groups.index.note_offset))) {
        times->is_given = false;
    }
    table_groups_close(&groups);
    return result;
}

static int find_times(struct walk *walk, const struct qres_file *file,
                      struct fault *fault) {
    struct files_details *own = walk->own;
    struct time_columns *times = &own->times;
    struct time_span span = {0};
    int result = walk->kind == SOURCE_TYPED
                     ? typed_details_times(file, &walk->in, &own->typed, times,
                                           &span, fault)
                     : find_text_times(walk, file, &span, fault);

    if (result == QRES_OK && span.known != 0) {
        if (!time_columns_are_ambiguous(times)) {
            write_time(&times->key, &span.first, own->first_time);
            write_time(&times->key, &span.last, own->last_time);
        }
        walk->known->times = times->key.columns;
        walk->known->time_count = times->key.count;
        walk->known->time_format = times->key.format;
        walk->known->other_format = times->other.format;
        walk->known->is_time_given = times->is_given;
        walk->known->first_time = own->first_time;
        walk->known->last_time = own->last_time;
    }
    return result;
}

/* ---- columns ------------------------------------------------------------ */

/* Dates with words are coded as text, and are times. */
static const char *say_meaning(const struct walk *walk, uint32_t index,
                               const char **unit) {
    const struct qres_details *known = walk->known;
    const char *meaning = file_meanings_say(
        &walk->meanings, &walk->reader.schema.columns[index], index, unit);

    if (NATIVE_ONLY(index < walk->meanings.count &&
                    walk->meanings.known.of[index].is_declared)) {
        return meaning;
    }
    for (uint64_t i = 0; i < known->time_count; i++) {
        if (known->times[i] == index &&
            (strcmp(meaning, "text") == 0 ||
             (known->is_time_given && known->time_count == 1 &&
              walk->kind == SOURCE_CSV))) {
            return "time";
        }
    }
    return walk->own->stored.items[index].has_no_format ? "text" : meaning;
}

static void describe_column(struct walk *walk, uint32_t index) {
    const struct qres_schema *schema = &walk->reader.schema;
    const struct qres_column *column = &schema->columns[index];
    struct stored *stored = &walk->own->stored.items[index];
    struct qres_stored_column *out = &walk->own->columns[index];
    bool is_table = walk->kind == SOURCE_CSV;

    if (stored_kind_of(walk->kind)->is_table &&
        index + 1 == schema->column_count) {
        (void)snprintf(stored->name, sizeof stored->name, "(side data)");
    } else {
        (void)column_name(schema, index, stored->name);
    }
    describe_spelling(column, is_table, stored->spelled);
    table_encoding_string(&walk->encoding, stored->spelled,
                          sizeof stored->spelled);
    describe_front(column, stored->coded_as);
    if (stored->pages[QRES_METHOD_QUICK].count +
                stored->pages[QRES_METHOD_PIPELINE].count !=
            0 &&
        column->front.base == QRES_BASE_ORDERED) {
        (void)snprintf(stored->coded_as, DESCRIBE_SIZE, "chosen per page");
    }
    describe_transforms(stored->steps, stored->coded_as,
                        sizeof stored->coded_as);
    if (stored->has_patterns && column->type == QRES_TYPE_BYTES) {
        (void)snprintf(stored->coded_as, DESCRIBE_SIZE, "patterns and numbers");
    }
    for (unsigned i = 0; i < QRES_METHOD_COUNT; i++) {
        stored->pages[i].method = method_name((enum qres_method)i);
        stored->pages[i].words = method_words((enum qres_method)i);
    }
    for (unsigned i = 0; i < column->reference_count; i++) {
        /* The layout column is not reported, so no index can name it. */
        if (!walk->has_layouts ||
            column->references[i] + 2u != schema->column_count) {
            stored->refers_to[out->reference_count++] = column->references[i];
        }
    }
    out->name = stored->name;
    out->type = type_name((enum qres_type)column->type);
    out->meaning = say_meaning(walk, index, &out->unit);
    if (out->unit[0] == '\0') {
        out->unit = files_preamble_unit(&walk->own->preamble, index);
    }
    out->spelled = stored->spelled;
    out->coded_as = stored->coded_as;
    out->scale = column->scale;
    out->max_error = stored_kind_bound(walk->kind, column);
    out->row_count = stored->rows;
    out->size = stored->size;
    out->pages = stored->pages;
    out->method_count = QRES_METHOD_COUNT;
    out->forward_pages = stored->forward;
    out->refers_to = stored->refers_to;
    if (walk->kind == SOURCE_TYPED && index < walk->own->typed.schema.count) {
        typed_details_column(&walk->own->typed, index, out, stored->spelled);
    }
}

static int describe(struct walk *walk, struct fault *fault) {
    const struct file_reader *reader = &walk->reader;
    struct files_details *own = walk->own;
    uint32_t count = reader->has_schema ? reader->schema.column_count : 0;

    own->columns = calloc((size_t)count + 1, sizeof *own->columns);
    if (own->columns == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (reader->has_prior) {
        prior_name(&reader->own_prior, own->prior);
        walk->known->prior = own->prior;
        walk->known->has_prior = reader->own_prior.bytes != NULL;
    }
    for (uint32_t i = 0; i < count; i++) {
        describe_column(walk, i);
    }
    if (walk->has_layouts && count > 2) { /* they count as side data */
        own->columns[count - 1].size += own->columns[count - 2].size;
        own->columns[count - 2] = own->columns[count - 1];
        count--;
    }
    walk->known->columns = own->columns;
    walk->known->column_count = count;
    return QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

static void read_details(const struct qres_file *file,
                         struct files_details *own) {
    struct walk walk = {.own = own, .known = &own->known};
    struct fault *fault = &own->fault;
    static const struct source_format unknown;
    int result = files_input(file, false, &walk.in, fault);

    (void)describe_source(&unknown, walk.known);
    if (result == QRES_OK) {
        input_seek(&walk.in, 0);
        result =
            file_reader_open(&walk.reader, &walk.in, &file->prior.prior, fault);
    }
    if (result == QRES_OK) {
        result = take_chunks(&walk, &file->prior.prior, fault);
    }
    if (NATIVE_ONLY(result == QRES_OK && file->hints.column_types != NULL)) {
        result = walk.kind != SOURCE_CSV
                     ? column_types_refuse(fault)
                     : column_types_parse(&walk.types, &walk.reader.schema,
                                          walk.meanings.count,
                                          file->hints.column_types, fault);
    }
    if (NATIVE_ONLY(walk.types != NULL)) {
        column_types_apply(walk.types, &walk.meanings);
    }
    if ((result == QRES_OK ||
         (result == QRES_E_END && file->options.partial != 0)) &&
        walk.in.can_seek && stored_kind_of(walk.kind)->is_table) {
        (void)find_times(&walk, file,
                         result == QRES_OK ? fault : &(struct fault){0});
    }
    if (own->stored.count != 0) {
        /* Also of a damaged file. */
        (void)describe(&walk, fault);
    }
    own->encoding = walk.encoding.converter.encoding;
    files_check_encoding(file, &walk.encoding);
    table_encoding_close(&walk.encoding);
    table_restorer_close(&walk.table);
    file_reader_close(&walk.reader);
    file_meanings_close(&walk.meanings);
    schema_record_close(&walk.record);
    if (NATIVE_ONLY(walk.directory.groups.count != 0)) {
        page_directory_free(&walk.directory);
    }
    qres_buffer_free(&walk.texts);
    free(walk.types);
}

void files_details_free(struct files_details *own) {
    if (own != NULL) {
        typed_table_close(&own->typed);
        files_preamble_free(&own->preamble);
        free(own->columns);
        ARRAY_FREE(&own->stored);
        free(own);
    }
}

/* The first that is ready stays. */
static struct files_details *keep(const struct qres_file *file,
                                  struct files_details *own) {
    struct qres_file *self = file->self;
    struct files_details *kept;

    platform_mutex_lock(&self->lock);
    kept = self->details;
    if (kept == NULL) {
        kept = self->details = own;
        own = NULL;
    }
    platform_mutex_unlock(&self->lock);
    files_details_free(own);
    return kept;
}

const struct files_preamble *
files_details_preamble(const struct qres_file *file) {
    const struct files_details *own = keep(file, NULL);

    return own != NULL ? &own->preamble : NULL;
}

int qres_file_details(const struct qres_file *file,
                      const struct qres_details **details,
                      struct qres_error *error) {
    struct files_details *own = keep(file, NULL);
    struct files_locale locale;

    if (own == NULL) {
        struct fault fault = {0};

        own = calloc(1, sizeof *own);
        if (own == NULL) {
            (void)fault_set(&fault, QRES_E_MEMORY, "out of memory");
            return files_fail_at(file, &fault, error);
        }
        files_enter(&locale);
        read_details(file, own);
        files_leave(&locale);
        own = keep(file, own);
    }
    if (own->columns != NULL) {
        *details = &own->known;
    }
    return files_fail_at(file, &own->fault, error);
}

uint64_t qres_file_sampled_groups(const struct qres_file *file) {
    const struct qres_details *details = NULL;

    (void)qres_file_details(file, &details, NULL);
    return details != NULL ? keep(file, NULL)->sampled_groups : 0;
}

const char *qres_file_encoding(const struct qres_file *file) {
    const struct qres_details *details = NULL;

    (void)qres_file_details(file, &details, NULL);
    return details != NULL && strcmp(details->origin, "csv") == 0
               ? text_encoding_name(&keep(file, NULL)->encoding)
               : NULL;
}
