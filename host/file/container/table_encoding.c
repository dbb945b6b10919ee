/*
 * table_encoding.c: the text of a table in a .qres file, as UTF-8.
 *
 * Module: file/container. Spec: spec/table.md 6.1.
 */
#include "table_encoding.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "header_cache.h"
#include "native_only.h"
#include "pattern_page.h"
#include "rewrite.h"
#include "small_table.h"
#include "source_format.h"
#include "table_restorer.h"
#include "text_csv.h"
#include "text_encoding.h"
#include "text_shape.h"
#include "utf8.h"

#define FIELD_MAX ((size_t)1 << 22) /* longer ones are converted in parts */

/* ---- the text of a row group -------------------------------------------- */

static void survey_roll(struct encoding_survey *survey,
                        const struct qres_roll *roll,
                        const struct qres_buffer *text) {
    for (size_t i = 0; i < roll->count; i++) {
        encoding_survey_add(survey, qres_roll_text(roll, text, i));
    }
}

static void survey_shape(struct encoding_survey *survey,
                         const struct qres_shape *shape) {
    const struct qres_cell parts[] = {
        {shape->missing.text, shape->missing.size},
        {shape->prefix.text, shape->prefix.size},
        {shape->suffix.text, shape->suffix.size},
        {&shape->dress.mark, 1},
        {(const uint8_t *)shape->written, strlen(shape->written)}};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        encoding_survey_add(survey, parts[i]);
    }
}

/* `part` has words or, with `has_list`, escapes. */
static bool is_ascii_part(const struct qres_buffer *part, bool has_list) {
    return part->size == 0 ||
           qres_text_page_is_ascii(qres_cell_after(
               qres_buffer_view(part),
               qres_text_page_offset(part->data, part->size, has_list)));
}

static bool is_ascii_column(const struct qres_table_column *column) {
    return (column->shape.kind == QRES_SHAPE_WORDS
                ? is_ascii_part(&column->text, false)
                : column->shape.kind < QRES_SHAPE_WORDS ||
                      qres_text_page_is_ascii(
                          qres_buffer_view(&column->text))) &&
           is_ascii_part(&column->escapes, true);
}

/* The numbers of the group need not be decoded. */
static void survey_group(struct encoding_survey *survey,
                         const struct qres_table_group *group) {
    struct qres_buffer text = {0};
    struct qres_roll odd = {0};
    int result = qres_odd_rows_open(&odd, group, &text);

    if (result == QRES_OK) {
        survey_roll(survey, &odd, &text);
    }
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        struct qres_column_cells cells = {0};

        survey_shape(survey, &group->column[i].shape);
        if (NATIVE_ONLY(is_ascii_column(&group->column[i]))) {
            continue;
        }
        result = qres_column_texts_open(&cells, &group->column[i], group->rows,
                                        odd.count, true, &text);
        if (result == QRES_OK) {
            survey_roll(survey, &cells.texts, &text);
            survey_roll(survey, &cells.escapes, &text);
        }
        qres_column_cells_close(&cells);
    }
    qres_roll_free(&odd);
    qres_buffer_free(&text);
}

/* Whoever reads the rows reports a corrupt group. */
static void survey_chunk(struct encoding_survey *survey,
                         struct table_restorer *table,
                         struct file_reader *reader,
                         const struct file_chunk *chunk) {
    struct fault ignored = {0};
    bool *wanted = calloc(reader->schema.column_count + 1, sizeof *wanted);

    for (uint32_t i = 0; wanted != NULL && i < reader->schema.column_count;
         i++) {
        wanted[i] = reader->schema.columns[i].type == QRES_TYPE_BYTES;
    }
    if (wanted != NULL && reader->has_schema &&
        table_restorer_schema(table, reader, &ignored) == QRES_OK &&
        table_restorer_group(table, reader, chunk, wanted, &ignored) ==
            QRES_OK) {
        survey_group(survey, &table->group);
    }
    free(wanted);
}

/* ---- the guess ---------------------------------------------------------- */

static void survey_head(struct encoding_survey *survey, const struct input *in,
                        const struct source_format *source) {
    struct qres_dialect dialect = {0};

    if (input_dialect(in, &dialect, source->detail, source->detail_size) ==
        QRES_OK) {
        encoding_survey_add(
            survey, (struct qres_cell){dialect.head.data, dialect.head.size});
    }
    /* One stray byte outside the header row says nothing about the table. */
    if (survey->not_western == 1) {
        size_t at = dialect.header_from;
        struct encoding_survey names = {0};

        if (dialect.header) {
            encoding_survey_add(
                &names,
                qres_text_next_line(qres_buffer_view(&dialect.head), &at));
        }
        survey->not_western = names.not_western;
    }
    qres_dialect_free(&dialect);
}

static void update_guess(struct table_encoding *encoding) {
    encoding->converter.encoding = encoding_guess(&encoding->survey);
    if (encoding_survey_is_enough(&encoding->survey)) {
        encoding->search = SEARCHED_ENOUGH;
    }
}

/* A program wrote the strings of such a table, and gets the same bytes back. */
static bool has_declared_fields(const struct input *in) {
    struct group_index index = {0};
    struct fault ignored = {0};
    bool has_note = group_index_read(&index, in, GROUP_INDEX_NO_COLUMN,
                                     &ignored) == QRES_OK &&
                    index.fields_offset != 0;

    group_index_free(&index);
    return has_note;
}

void table_encoding_finish(struct table_encoding *encoding) {
    if (encoding->survey.legacy != 0 && has_declared_fields(encoding->in)) {
        encoding->converter =
            (struct text_converter){.keeps_invalid = true, .is_silent = true};
        encoding->survey = (struct encoding_survey){0};
        encoding->search = SEARCHED_ENOUGH;
    }
}

static void search_groups(struct table_encoding *encoding,
                          enum encoding_search goal) {
    struct input in = *encoding->in;
    struct table_restorer table = {0};
    struct fault ignored = {0};
    struct file_reader reader;
    struct file_chunk chunk;
    bool is_first = true;
    int result;

    input_seek(&in, 0);
    result = file_reader_open(&reader, &in, NULL, &ignored);
    while (result == QRES_OK && !encoding_survey_is_enough(&encoding->survey) &&
           (is_first ||
            (goal == SEARCHED_ENOUGH && !encoding->has_head_evidence)) &&
           file_reader_next(&reader, &chunk, &ignored) == QRES_OK &&
           chunk.view.type != 0) {
        if (chunk.view.type == QRES_CHUNK_GROUP) {
            if (!is_first || encoding->search == SEARCHED_HEAD) {
                survey_chunk(&encoding->survey, &table, &reader, &chunk);
            }
            is_first = false;
        }
    }
    table_restorer_close(&table);
    file_reader_close(&reader);
    encoding->search = goal;
    update_guess(encoding);
    table_encoding_finish(encoding);
}

void table_encoding_settle(struct table_encoding *encoding) {
    if (encoding->in != NULL && encoding->in->can_seek &&
        encoding->search != SEARCHED_ENOUGH) {
        search_groups(encoding, SEARCHED_ENOUGH);
    }
}

void table_encoding_group(struct table_encoding *encoding,
                          struct table_restorer *table,
                          struct file_reader *reader,
                          const struct file_chunk *chunk) {
    if (encoding->in != NULL && encoding->search != SEARCHED_ENOUGH) {
        survey_chunk(&encoding->survey, table, reader, chunk);
        update_guess(encoding);
        if (encoding->has_head_evidence) {
            encoding->search = SEARCHED_ENOUGH;
        }
    }
}

/* Improves the guess before a text beyond ASCII is converted. */
static void consider(struct table_encoding *encoding, struct qres_cell text) {
    if (encoding->in == NULL || encoding->search == SEARCHED_ENOUGH) {
        return;
    }
    if (!encoding->in->can_seek) {
        encoding_survey_add(&encoding->survey, text);
        update_guess(encoding);
    } else if (!text_is_utf8(text)) {
        search_groups(encoding, SEARCHED_ENOUGH);
    } else if (encoding->search == SEARCHED_HEAD &&
               !encoding->has_head_evidence) {
        /* A short text in Shift-JIS can be valid UTF-8 by chance. */
        search_groups(encoding, SEARCHED_FIRST_GROUP);
    }
}

/* ---- the schema --------------------------------------------------------- */

struct text_encoding table_encoding_stored(const struct qres_schema *schema) {
    const struct qres_column *side = &schema->columns[schema->column_count - 1];
    struct text_encoding encoding = {0};
    struct fault ignored = {0};
    struct source_format source;
    uint8_t layer;

    if (source_format_read(schema, &source, &ignored) != QRES_OK ||
        source.kind != SOURCE_CSV) {
        return encoding;
    }
    layer = qres_rewrite_layer(source.rewrite, source.rewrite_size);
    if (layer == TEXT_LAYER_UTF16LE || layer == TEXT_LAYER_UTF16BE) {
        encoding.kind =
            layer == TEXT_LAYER_UTF16LE ? ENCODING_UTF16LE : ENCODING_UTF16BE;
        encoding.is_given = true;
    } else if (!text_encoding_parse(
                   &encoding,
                   (struct qres_cell){side->note, side->note_size}) ||
               encoding.kind >= ENCODING_UTF16) {
        encoding = (struct text_encoding){0};
    }
    encoding.layer = layer;
    return encoding;
}

static int override(struct text_encoding *stored, const char *name,
                    struct fault *fault) {
    struct text_encoding chosen;
    int result = text_encoding_choose(&chosen, name, fault);

    if (result != QRES_OK || !NATIVE_ONLY(name != NULL)) {
        return result;
    }
    if (chosen.kind < ENCODING_UTF16 && stored->kind < ENCODING_UTF16) {
        chosen.layer = stored->layer;
        *stored = chosen;
    } else if (chosen.kind != stored->kind && (chosen.kind != ENCODING_UTF16 ||
                                               stored->kind < ENCODING_UTF16)) {
        return fault_set(
            fault, QRES_E_ARG,
            "--encoding %s does not apply: the file was %s from "
            "%s; omit the option",
            name,
            stored->kind < ENCODING_UTF16 ? "not compressed" : "compressed",
            stored->kind < ENCODING_UTF16 ? "UTF-16"
                                          : text_encoding_name(stored));
    }
    return QRES_OK;
}

static int open_encoding(struct table_encoding *encoding,
                         const struct file_reader *reader,
                         const struct source_format *source,
                         struct fault *fault) {
    struct text_encoding *known = &encoding->converter.encoding;
    int result;

    *known = table_encoding_stored(&reader->schema);
    result = override(known, reader->in->encoding, fault);
    encoding->in = reader->in;
    if (known->is_given) {
        encoding->search = SEARCHED_ENOUGH;
        return result;
    }
    survey_head(&encoding->survey, reader->in, source);
    encoding->has_head_evidence =
        encoding->survey.utf8 + encoding->survey.legacy != 0;
    update_guess(encoding);
    if (encoding->survey.legacy != 0 && reader->in->can_seek) {
        search_groups(encoding, SEARCHED_ENOUGH);
    }
    return result;
}

int table_encoding_schema(struct table_encoding *encoding,
                          struct file_reader *reader, struct fault *fault) {
    struct fault ignored = {0};
    struct source_format source;
    int result = QRES_OK;

    if (!reader->has_schema ||
        source_format_read(&reader->schema, &source, &ignored) != QRES_OK ||
        source.kind != SOURCE_CSV) {
        return QRES_OK;
    }
    if (encoding->in == NULL) {
        result = open_encoding(encoding, reader, &source, fault);
    }
    if (result == QRES_OK && !reader->has_utf8_names) {
        encoding->suspects.count = 0;
        result = column_names_to_utf8(&encoding->converter, reader->columns,
                                      reader->schema.column_count,
                                      &reader->names, &encoding->suspects);
        reader->has_utf8_names = true;
        reader->has_schema = result == QRES_OK;
    }
    return fault_code(fault, result);
}

/* ---- text --------------------------------------------------------------- */

int table_encoding_put(struct table_encoding *encoding, struct qres_cell text,
                       struct qres_buffer *out) {
    if (text_ascii_size(text) == text.size) {
        return qres_buffer_put(out, text.text, text.size);
    }
    /* The byte order mark of UTF-16 is not part of the text. */
    if (encoding->converter.encoding.kind >= ENCODING_UTF16) {
        text = qres_line_unmarked(text);
    }
    consider(encoding, text);
    return text_to_utf8(&encoding->converter, text, out);
}

int table_encoding_stream(struct table_encoding *encoding,
                          struct qres_cell piece, bool is_last,
                          struct qres_buffer *out) {
    struct qres_buffer *rest = &encoding->rest;
    size_t size = is_last || rest->size > FIELD_MAX ? piece.size
                                                    : text_complete_size(piece);
    int result = QRES_OK;

    if (rest->size == 0) {
        result = table_encoding_put(encoding,
                                    (struct qres_cell){piece.text, size}, out);
    } else if (size != 0 || is_last) {
        result = qres_buffer_put(rest, piece.text, size);
        if (result == QRES_OK) {
            result = table_encoding_put(
                encoding, (struct qres_cell){rest->data, rest->size}, out);
        }
        rest->size = 0;
    }
    return result == QRES_OK && size != piece.size
               ? qres_buffer_put(rest, piece.text + size, piece.size - size)
               : result;
}

void table_encoding_string(struct table_encoding *encoding, char *text,
                           size_t room) {
    struct qres_cell stored = {(const uint8_t *)text, strlen(text)};
    struct qres_buffer out = {0};

    if (text_ascii_size(stored) != stored.size &&
        table_encoding_put(encoding, stored, &out) == QRES_OK &&
        out.size != 0) {
        size_t size = utf8_prefix_size(out.data, out.size, room - 1);

        memcpy(text, out.data, size);
        text[size] = '\0';
    }
    qres_buffer_free(&out);
}

void table_encoding_close(struct table_encoding *encoding) {
    text_converter_close(&encoding->converter);
    qres_buffer_free(&encoding->rest);
    ARRAY_FREE(&encoding->suspects);
    memset(encoding, 0, sizeof *encoding);
}
