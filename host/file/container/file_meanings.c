/*
 * file_meanings.c: gathers what the groups of a file tell about its columns.
 *
 * Module: file/container. Shapes and side data mostly tell enough, so that few
 * pages of numbers are decoded.
 */
#include "file_meanings.h"

#include <string.h>

#include "fault.h"
#include "header_cache.h"
#include "source_format.h"

static int take_schema(struct file_meanings *meanings,
                       const struct file_reader *reader, struct fault *fault) {
    struct fault ignored = {0};
    struct source_format source;
    int result = source_format_read(&reader->schema, &source, &ignored);

    if (result == QRES_OK && source.kind == SOURCE_CSV) {
        result = table_restorer_schema(&meanings->table, reader, &ignored);
        if (result == QRES_OK && meanings->count == 0) {
            const struct qres_meanings wish = meanings->known;

            result =
                qres_meanings_open(&meanings->known, &meanings->table.dialect);
            meanings->known.is_thorough = wish.is_thorough;
            meanings->known.marks = wish.marks;
            meanings->known.is_json |= source_is_json(&source);
            meanings->count =
                result == QRES_OK ? meanings->table.dialect.columns : 0;
        }
    }
    return result == QRES_E_MEMORY ? fault_memory(fault) : QRES_OK;
}

/* Without its prior a file still has shapes and texts. */
static void keep_texts(struct file_meanings *meanings) {
    for (uint32_t i = 0; i < meanings->count; i++) {
        meanings->known.wanted[i] =
            meanings->known.wanted[i] &&
            meanings->table.group.column[i].shape.type == QRES_TYPE_BYTES;
    }
}

int file_meanings_take(struct file_meanings *meanings,
                       struct file_reader *reader,
                       const struct file_chunk *chunk, struct fault *fault) {
    struct fault ignored = {0};
    int result;

    if (chunk->view.type == QRES_CHUNK_SCHEMA) {
        return take_schema(meanings, reader, fault);
    }
    if (chunk->view.type != QRES_CHUNK_GROUP || meanings->count == 0) {
        return QRES_OK;
    }
    qres_meanings_choose(&meanings->known, &meanings->table.group);
    if (NATIVE_ONLY(header_cache_of(reader->in) != NULL &&
                    !meanings->known.is_thorough)) {
        qres_meanings_skip_reals(&meanings->known, &meanings->table.group,
                                 &header_cache_of(reader->in)->is_real);
    }
    result = table_restorer_group(&meanings->table, reader, chunk,
                                  meanings->known.wanted, &ignored);
    if (result != QRES_OK && result != QRES_E_MEMORY) {
        keep_texts(meanings);
        result = table_restorer_group(&meanings->table, reader, chunk,
                                      meanings->known.wanted, &ignored);
    }
    if (result == QRES_OK) {
        result = qres_meanings_take(&meanings->known, &meanings->table.group);
    }
    return result == QRES_E_MEMORY ? fault_memory(fault) : QRES_OK;
}

void file_meanings_decide(struct file_meanings *meanings) {
    if (meanings->count != 0) {
        qres_meanings_decide(&meanings->known);
    }
}

/* The chunk at a place, unless it is damaged. */
static int take_at(struct file_meanings *meanings, struct file_reader *reader,
                   uint64_t offset, struct fault *fault) {
    struct fault ignored = {0};
    struct file_chunk chunk;

    file_reader_seek(reader, offset);
    if (file_reader_next(reader, &chunk, &ignored) == QRES_OK) {
        return file_meanings_take(meanings, reader, &chunk, fault);
    }
    return ignored.result == QRES_E_MEMORY ? fault_memory(fault) : QRES_OK;
}

static int take_places(struct file_meanings *meanings,
                       struct file_reader *reader,
                       const struct group_index *index, struct fault *fault) {
    uint64_t schema_offset = 0;
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < index->places.count; i++) {
        const struct group_place *place = &index->places.items[i];

        if (place->group.schema_offset != schema_offset) {
            schema_offset = place->group.schema_offset;
            result = take_at(meanings, reader, schema_offset, fault);
        }
        if (result == QRES_OK) {
            result = take_at(meanings, reader, place->group.offset, fault);
        }
    }
    return result;
}

static int read_meanings(struct file_meanings *meanings, struct input *in,
                         const struct qres_prior *prior, struct fault *fault) {
    struct fault ignored = {0};
    struct group_index index = {0};
    struct file_reader reader;
    uint64_t position = in->offset;
    int result = QRES_OK;

    input_seek(in, 0);
    if (file_reader_open(&reader, in, prior, &ignored) == QRES_OK &&
        group_index_read(&index, in, GROUP_INDEX_NO_COLUMN, &ignored) ==
            QRES_OK) {
        result = take_places(meanings, &reader, &index, fault);
        meanings->known.has_null_words |=
            meanings->known.is_json || index.fields_offset != 0;
    } else if (ignored.result == QRES_E_MEMORY) {
        result = fault_memory(fault);
    }
    file_meanings_decide(meanings);
    /* An open file keeps its meanings, but needs these cells no more. */
    table_restorer_drop_cells(&meanings->table);
    group_index_free(&index);
    file_reader_close(&reader);
    input_seek(in, position);
    return result;
}

int file_meanings_read(struct file_meanings *meanings, struct input *in,
                       const struct qres_prior *prior, struct fault *fault) {
    memset(meanings, 0, sizeof *meanings);
    return read_meanings(meanings, in, prior, fault);
}

int file_meanings_read_marked(struct file_meanings *meanings, struct input *in,
                              const struct qres_prior *prior, uint8_t mark,
                              struct fault *fault) {
    *meanings = (struct file_meanings){
        .known = {.is_thorough = true, .marks.known = mark}};
    return read_meanings(meanings, in, prior, fault);
}

uint8_t file_meanings_ask_mark(const struct qres_meanings *meanings,
                               const struct dialect_source *source) {
    enum qres_mark_doubt doubt = qres_meanings_doubt(meanings);
    bool is_usual = doubt == QRES_MARK_USUAL;
    bool has_points = meanings->marks.points;
    uint8_t mark;

    /* A sensor that is off hides its mark, and 950 may be close to 1.020. */
    for (uint32_t i = 0; is_usual && i < meanings->dialect->columns; i++) {
        const uint64_t *count = meanings->counts[i].count;

        is_usual = meanings->of[i].kind != QRES_MEANING_EMPTY &&
                   (count[COUNT_HUNDREDS] == 0 ||
                    count[COUNT_POINT_3] + count[COUNT_COMMA_3] == 0);
    }
    if (doubt == QRES_MARK_SURE ||
        (is_usual && has_points && meanings->marks.separator != ';')) {
        return 0;
    }
    mark =
        table_dialect_ask(source, is_usual ? DIALECT_USUAL_MARK : DIALECT_MARK,
                          meanings->dialect);
    if (has_points && mark == '.' && doubt == QRES_MARK_USUAL) {
        return 0; /* not to be stored, as later files may dispute it */
    }
    return has_points && mark == ',' ? DIALECT_DISPUTED : mark;
}

bool file_meanings_is_open(const struct file_meanings *meanings,
                           uint32_t column) {
    return !meanings->known.is_json &&
           qres_meaning_counts_doubt(&meanings->known.counts[column],
                                     &meanings->known.marks) >=
               (meanings->is_disputed ? QRES_MARK_USUAL : QRES_MARK_OPEN);
}

int file_meanings_settle(struct file_meanings *meanings, struct input *in,
                         const struct qres_prior *prior, bool keeps_guess,
                         struct fault *fault) {
    struct qres_meanings *known = &meanings->known;
    enum qres_mark_doubt doubt =
        meanings->count != 0 ? qres_meanings_doubt(known) : QRES_MARK_SURE;
    bool is_disputed;
    uint8_t mark;

    if (doubt == QRES_MARK_SURE || (keeps_guess && known->marks.points)) {
        return QRES_OK;
    }
    mark = in->can_seek ? table_dialect_read(in).mark : 0;
    mark = mark != 0 ? mark : file_meanings_ask_mark(known, in->dialect);
    is_disputed = mark == DIALECT_DISPUTED;
    mark = is_disputed ? 0 : mark;
    /* The shapes have not told 0.212, a sure decimal point, from 25.212. */
    if (known->marks.separator != ';' && in->can_seek &&
        (mark == ',' || (mark == 0 && !keeps_guess &&
                         (is_disputed || doubt == QRES_MARK_OPEN)))) {
        file_meanings_close(meanings);
        RETURN_IF_ERROR(
            file_meanings_read_marked(meanings, in, prior, mark, fault));
    } else if (mark != 0) {
        known->marks.known = mark;
        qres_meanings_decide(known);
    }
    meanings->is_disputed = is_disputed;
    for (uint32_t i = 0; i < meanings->count && !keeps_guess; i++) {
        if (file_meanings_is_open(meanings, i)) {
            known->of[i] = (struct qres_meaning){.kind = QRES_MEANING_TEXT,
                                                 .unit = known->of[i].unit};
        }
    }
    return QRES_OK;
}

void file_meanings_declare(struct file_meanings *meanings, uint32_t column,
                           bool is_real) {
    static const uint8_t foreign[] = {COUNT_WORD,  COUNT_OTHER,   COUNT_TIME,
                                      COUNT_COMMA, COUNT_COMMA_3, COUNT_LABEL,
                                      COUNT_UNIT};
    struct qres_meaning *meaning;
    const uint64_t *counts;

    if (column >= meanings->count) {
        return;
    }
    meaning = &meanings->known.of[column];
    counts = meanings->known.counts[column].count;
    if (meaning->kind == QRES_MEANING_TIME && !meaning->epoch) {
        /* 20250601 is encoded like a date. */
        meaning->kind = is_real ? QRES_MEANING_REAL : QRES_MEANING_INTEGER;
    }
    if (meaning->kind != QRES_MEANING_TEXT) {
        return;
    }
    for (size_t i = 0; i < sizeof foreign; i++) {
        if (counts[foreign[i]] != 0) {
            return;
        }
    }
    if (is_real ||
        counts[COUNT_HUGE] + counts[COUNT_DECIMALS] + counts[COUNT_POINT_3] ==
            0) {
        meaning->kind = is_real ? QRES_MEANING_REAL : QRES_MEANING_INTEGER;
    }
}

void file_meanings_confirm_text(struct file_meanings *meanings,
                                uint32_t column) {
    if (column < meanings->count &&
        meanings->known.of[column].kind == QRES_MEANING_TEXT) {
        meanings->known.of[column].is_declared = true;
    }
}

bool file_meanings_doubts_mark(const struct file_meanings *meanings,
                               uint32_t column) {
    const struct qres_meaning_counts *counts = &meanings->known.counts[column];
    const struct qres_marks marks = {0};
    struct qres_meaning_counts unmarked = *counts;
    struct qres_meaning decided;

    /* Would it be numbers if its marks were no obstacle? */
    unmarked.count[COUNT_POINT] = unmarked.count[COUNT_POINT_3] = 0;
    unmarked.count[COUNT_COMMA] = unmarked.count[COUNT_COMMA_3] = 0;
    qres_meaning_counts_decide(&unmarked, &marks, &decided);
    return meanings->known.of[column].kind == QRES_MEANING_TEXT &&
           !meanings->known.of[column].exact &&
           counts->count[COUNT_STRING] == 0 && decided.kind > QRES_MEANING_TEXT;
}

bool file_meanings_has_digit_strings(const struct file_meanings *meanings,
                                     uint32_t column) {
    return column < meanings->count &&
           meanings->known.counts[column].count[COUNT_STRING] != 0;
}

const struct qres_meaning *
file_meanings_of(const struct file_meanings *meanings, uint32_t column) {
    return column < meanings->count ? &meanings->known.of[column] : NULL;
}

const char *file_meanings_say(const struct file_meanings *meanings,
                              const struct qres_column *column, uint32_t index,
                              const char **unit) {
    const struct qres_meaning *meaning = file_meanings_of(meanings, index);

    *unit = meaning != NULL ? qres_meaning_unit(meaning) : "";
    if (meaning != NULL) {
        return qres_meaning_name(meaning);
    }
    return column->type == QRES_TYPE_BYTES ? "text"
           : column->type >= QRES_TYPE_F32 ? "real"
                                           : "integer";
}

void file_meanings_close(struct file_meanings *meanings) {
    qres_meanings_close(&meanings->known);
    table_restorer_close(&meanings->table);
    meanings->count = 0;
}
