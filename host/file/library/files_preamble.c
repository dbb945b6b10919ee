/*
 * files_preamble.c: the preamble of a text table as metadata.
 *
 * Module: file/library. Spec: spec/table.md 2.
 */
#include "file_library_private.h"

#include <stdlib.h>
#include <string.h>

#include "header_cache.h"
#include "open_file.h"
#include "text_csv.h"

struct preamble_source {
    struct qres_dialect dialect;
    struct qres_rewrite rewrite;
    struct table_encoding *encoding;
    uint32_t units_line; /* from 1; 0: none */
};

/* A zero byte would end the string early, so it becomes a space. */
static int put_string(struct qres_buffer *out, struct qres_cell text) {
    size_t from = out->size;
    int result = qres_buffer_put(out, text.text, text.size);

    for (size_t i = from; i < out->size; i++) {
        out->data[i] = out->data[i] != 0 ? out->data[i] : ' ';
    }
    return result == QRES_OK ? qres_buffer_put(out, "", 1) : result;
}

static int read_units(struct files_preamble *preamble,
                      struct preamble_source *source) {
    uint32_t columns = source->dialect.columns;
    struct qres_cell *units = calloc((size_t)columns + 1, sizeof *units);
    int result = QRES_OK;

    if (units == NULL) {
        return QRES_E_MEMORY;
    }
    source->units_line = qres_preamble_units(&source->dialect, units);
    for (uint32_t i = 0;
         source->units_line != 0 && i < columns && result == QRES_OK; i++) {
        size_t at = preamble->units.size;

        result = ARRAY_PUSH(&preamble->unit_at, at);
        if (result == QRES_OK && units[i].size != 0) {
            result = table_encoding_put(source->encoding, units[i],
                                        &preamble->units);
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(&preamble->units, "", 1);
        }
    }
    free(units);
    return result;
}

/* Appends a stored line as it was in the input, in UTF-8 and without ending. */
static int restore_line(const struct preamble_source *source,
                        struct qres_cell line, struct qres_buffer *out) {
    struct qres_rewriter rewriter = {.how = &source->rewrite, .back = true};
    struct qres_buffer original = {0};
    int result = QRES_OK;

    if (line.size == 0) {
        return QRES_OK;
    }
    if (source->rewrite.kind == QRES_REWRITE_SPACES) {
        result = qres_rewriter_put(&rewriter, line.text, line.size, &original);
        if (result == QRES_OK) {
            result = qres_rewriter_end(&rewriter, &original);
        }
        line = (struct qres_cell){original.data, original.size};
    }
    if (result == QRES_OK) {
        result = table_encoding_put(source->encoding, line, out);
    }
    qres_rewriter_free(&rewriter);
    qres_buffer_free(&original);
    return result;
}

static int keep_setting(struct files_preamble *preamble, struct qres_cell line,
                        uint8_t separator) {
    struct qres_cell key;
    struct qres_cell value;
    int result;

    if (!qres_preamble_setting(line, separator, &key, &value)) {
        return QRES_OK;
    }
    preamble->known.setting_count++;
    result = put_string(&preamble->strings, key);
    return result == QRES_OK ? put_string(&preamble->strings, value) : result;
}

static int read_lines(struct files_preamble *preamble,
                      const struct preamble_source *source) {
    const struct qres_dialect *dialect = &source->dialect;
    struct qres_cell head = {dialect->head.data, dialect->head.size};
    struct qres_buffer *text = &preamble->text;
    size_t at = qres_dialect_mark_size(head.text, head.size);
    int result = QRES_OK;

    for (uint32_t number = 1; at < head.size && result == QRES_OK; number++) {
        bool is_below = dialect->header && at > dialect->header_from;
        struct qres_cell line = qres_line_next(head, &at);
        size_t from = text->size;

        if (dialect->header && !is_below && at > dialect->header_from) {
            continue; /* the header row */
        }
        result = restore_line(source, line, text);
        /* Rows of units and types are not settings. */
        if (result == QRES_OK && text->size != from &&
            (!is_below || qres_line_marker_size(line) != 0 ||
             qres_line_is_setting(line, dialect->separator)) &&
            (!is_below || number != source->units_line)) {
            line = (struct qres_cell){text->data + from, text->size - from};
            result = keep_setting(preamble, line, dialect->separator);
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(text, "\n", 1);
        }
    }
    return result;
}

static int publish(struct files_preamble *preamble) {
    const char *next = (const char *)preamble->strings.data;
    struct qres_buffer text = {0};
    int result = put_string(
        &text, (struct qres_cell){preamble->text.data, preamble->text.size});

    qres_buffer_free(&preamble->text);
    preamble->text = text;
    for (uint64_t i = 0; i < preamble->known.setting_count && result == QRES_OK;
         i++) {
        struct qres_setting setting = {next, next + strlen(next) + 1};

        next = setting.value + strlen(setting.value) + 1;
        result = ARRAY_PUSH(&preamble->settings, setting);
    }
    if (result == QRES_OK) {
        preamble->known.text = (const char *)text.data;
        preamble->known.settings = preamble->settings.items;
    }
    return result;
}

int files_preamble_read(struct files_preamble *preamble, const struct input *in,
                        const struct source_format *source,
                        struct table_encoding *encoding) {
    struct preamble_source own = {.encoding = encoding};
    int result;

    if (source->kind != SOURCE_CSV || source_is_json(source)) {
        return QRES_OK;
    }
    /* Reading the rows reports a damaged dialect or rewrite. */
    result =
        input_dialect(in, &own.dialect, source->detail, source->detail_size);
    if (result == QRES_OK && source->rewrite != NULL) {
        result = qres_rewrite_unpack(&own.rewrite, source->rewrite,
                                     source->rewrite_size);
    }
    if (result == QRES_OK) {
        result = read_units(preamble, &own);
    }
    if (NATIVE_ONLY(result == QRES_OK)) {
        result = read_lines(preamble, &own);
    }
    if (result == QRES_OK) {
        result = publish(preamble);
    }
    if (result != QRES_OK) {
        files_preamble_free(preamble);
    }
    qres_rewrite_free(&own.rewrite);
    qres_dialect_free(&own.dialect);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

const char *files_preamble_unit(const struct files_preamble *preamble,
                                uint32_t column) {
    const size_t *at = preamble->unit_at.items;

    return column < preamble->unit_at.count
               ? (const char *)preamble->units.data + at[column]
               : "";
}

void files_preamble_free(struct files_preamble *preamble) {
    qres_buffer_free(&preamble->text);
    qres_buffer_free(&preamble->strings);
    ARRAY_FREE(&preamble->settings);
    qres_buffer_free(&preamble->units);
    ARRAY_FREE(&preamble->unit_at);
    memset(preamble, 0, sizeof *preamble);
}

int qres_file_preamble(const struct qres_file *file,
                       const struct qres_preamble **preamble,
                       struct qres_error *error) {
    static const struct qres_preamble none = {"", NULL, 0};
    /* The details may have consumed a pipe. */
    const struct files_preamble *found = files_details_preamble(file);
    struct fault fault = {0};

    if (found == NULL) {
        struct files_locale locale;

        files_enter(&locale);
        (void)files_know(file, &fault);
        files_leave(&locale);
        found = &file->preamble;
    }
    *preamble = found->known.text != NULL ? &found->known : &none;
    return files_fail_at(file, &fault, error);
}
