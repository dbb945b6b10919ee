/*
 * table_head.c: what stands above the rows of a text table.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "header_doubts.h"
#include "native_only.h"
#include "table_head.h"
#include "text_csv.h"

#define ENDING_SAMPLE_COUNT 48
#define ENDING_SAMPLE_SIZE  2048
#define LAST_SIZE           ((size_t)1 << 15) /* bytes of the last rows */

/* ---- long preambles ------------------------------------------------------ */

/*
 * Reads past a long preamble, and reports doubts about it. Spec: spec/table.md
 * 2.
 */

/*
 * Extends job->before if the data rows may start after it. The bytes are then
 * in `look`, which must outlive the job. Returns 0 or the error in `fault`.
 */
static int preamble_look(struct qres_buffer *look,
                         const struct qres_head_choice *choice,
                         struct pack_job *job, struct fault *fault) {
    size_t size = job->before_size;
    size_t got = 0;
    int result;

    if (size >= QRES_LONG_LOOK_SIZE ||
        !qres_data_run_needs_more((struct qres_cell){job->before, size},
                                  choice)) {
        return QRES_OK;
    }
    if (qres_buffer_put(look, NULL, QRES_LONG_LOOK_SIZE) != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (job->before != NULL) {
        memcpy(look->data, job->before, size);
    }
    result = input_read(job->in, look->data + size, QRES_LONG_LOOK_SIZE - size,
                        &got, fault);
    job->before = look->data;
    job->before_size = size + got;
    return result;
}

bool preamble_describe_doubt(const struct qres_dialect *dialect,
                             const struct qres_head_choice *choice,
                             char out[PREAMBLE_DOUBT_SIZE]) {
    static const char *const causes[] = {
        [QRES_DOUBT_NAMES] = "resembles a header row but follows data rows",
        [QRES_DOUBT_SETTING] =
            "was read as the header row but may be a setting",
        [QRES_DOUBT_WIDTH] = "has fewer names than the rows have cells"};

    if (choice->header != 0 || choice->skip != 0) {
        return false;
    }
    if (dialect->doubt == QRES_DOUBT_NONE) {
        uint32_t line;
        const char *doubt = qres_header_doubt(dialect, &line);

        return doubt != NULL && snprintf(out, PREAMBLE_DOUBT_SIZE, "line %u %s",
                                         (unsigned)line, doubt) > 0;
    }
    if (dialect->doubt == QRES_DOUBT_LENGTH) {
        (void)snprintf(out, PREAMBLE_DOUBT_SIZE,
                       "no data rows start within the preamble limit of %u "
                       "KiB, so the columns may be wrong; shorten the preamble",
                       QRES_TABLE_PREAMBLE_MAX / 1024);
        return true;
    }
    (void)snprintf(out, PREAMBLE_DOUBT_SIZE,
                   "line %u %s; use --header LINE, --header none or --skip "
                   "LINES to set the header row and the first data row",
                   (unsigned)dialect->doubt_line, causes[dialect->doubt]);
    return true;
}

/* ---- --header and --skip ------------------------------------------------ */

int table_head_choose(struct table_head *head, const char *header,
                      uint32_t skip, struct fault *fault) {
    unsigned long line = 0;
    char *end = NULL;

    head->choice.skip = skip;
    if (!NATIVE_ONLY(header != NULL)) {
        return QRES_OK;
    }
    if (strcmp(header, "none") == 0) {
        head->choice.header = QRES_HEADER_NONE;
        return QRES_OK;
    }
    line = strtoul(header, &end, 10);
    if (header[0] < '0' || header[0] > '9' || *end != '\0' || line == 0 ||
        line > QRES_TABLE_PREAMBLE_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --header value '%.60s': expected a line "
                         "number from 1, or 'none'",
                         header);
    }
    head->choice.header = (uint32_t)line;
    return QRES_OK;
}

static bool is_chosen(const struct table_head *head) {
    return NATIVE_ONLY(head->choice.header != 0 || head->choice.skip != 0);
}

static int explain(int result, struct fault *fault) {
    return result == QRES_E_RANGE
               ? fault_set(fault, QRES_E_ARG,
                           "--header or --skip is too large: no data rows "
                           "follow that line within the first %u bytes",
                           (unsigned)QRES_TABLE_PREAMBLE_MAX)
           : result != QRES_OK
               ? fault_set(fault, result, "cannot detect the table layout: %s",
                           qres_result_text(result))
               : result;
}

/* Counts the line endings of a file, or of a sample every `step` bytes. */
static int count_endings(const struct input *in, uint64_t step, uint64_t *crlf,
                         uint64_t *lf, struct fault *fault) {
    uint8_t piece[16384];
    uint64_t offset = 0;
    uint8_t before = 0;
    size_t got = 0;

    *crlf = 0;
    *lf = 0;
    do {
        int result = input_read_at(
            in, offset, piece, step != 0 ? ENDING_SAMPLE_SIZE : sizeof piece,
            &got, fault);

        if (result != QRES_OK) {
            return result;
        }
        for (const uint8_t *at = piece; got != 0; at++) {
            at = memchr(at, '\n', (size_t)(piece + got - at));
            if (at == NULL) {
                break;
            }
            *crlf += (at == piece ? before : at[-1]) == '\r';
            *lf += (at == piece ? before : at[-1]) != '\r';
        }
        before = got != 0 && step == 0 ? piece[got - 1] : '\r';
        offset += step != 0 ? step : got;
    } while (got != 0);
    return QRES_OK;
}

/* The first bytes as lines with tabs, or as they are. */
static int rewrite_first(struct table_head *head, struct pack_job *job,
                         struct qres_cell *text) {
    struct qres_rewriter rewriter = {.how = &head->rewrite,
                                     .skip_names = job->tail != NULL};
    int result =
        qres_rewriter_put(&rewriter, text->text, text->size, &head->first);

    if (result == QRES_OK && text->size < PACK_DETECT_SIZE) {
        result = qres_rewriter_end(&rewriter, &head->first);
    }
    qres_rewriter_free(&rewriter);
    text->text = head->first.data;
    text->size = head->first.size;
    job->rewrite = &head->rewrite;
    return result;
}

static int find_json(struct table_head *head, struct pack_job *job,
                     bool *is_found, struct fault *fault) {
    int result =
        json_columns_find(&head->json, job, &head->rewrite, is_found, fault);

    if (head->rewrite.kind == QRES_REWRITE_JSON ||
        head->rewrite.is_incomplete) {
        job->rewrite = &head->rewrite;
    }
    if (result == QRES_OK && head->rewrite.kind == QRES_REWRITE_JSON) {
        qres_dialect_free(&head->dialect);
        return qres_json_dialect(&head->rewrite, &head->dialect);
    }
    if (head->json.survey.exceeds_limit) {
        qres_dialect_free(&head->dialect);
        head->dialect = (struct qres_dialect){.columns = 1};
    }
    return result;
}

/*
 * Where no separator cuts the lines into as many columns: 5,0 may stand between
 * spaces.
 */
static int find_rewrite(struct table_head *head, struct pack_job *job,
                        struct qres_cell *text, struct fault *fault) {
    bool is_found = false;
    int result;

    if (text->size == 0) {
        return QRES_OK;
    }
    result = qres_rewrite_detect(&head->rewrite, &head->dialect, *text,
                                 text->size < PACK_DETECT_SIZE, &is_found);
    /* Lines that are counted are those of the file. */
    if (result == QRES_OK && !is_chosen(head) &&
        qres_json_needs_survey(&head->rewrite, *text)) {
        result = find_json(head, job, &is_found, fault);
    }
    if (result != QRES_OK || !is_found ||
        head->rewrite.kind == QRES_REWRITE_JSON) {
        return result;
    }
    result = rewrite_first(head, job, text);
    if (result == QRES_OK) {
        qres_dialect_free(&head->dialect);
        result = qres_dialect_detect_as(&head->dialect, &head->choice,
                                        text->text, text->size,
                                        job->before_size < PACK_DETECT_SIZE);
    }
    return result;
}

/* A CR that is not part of CRLF. */
static bool has_lone_cr(struct qres_cell text) {
    for (size_t i = 0; i < text.size; i++) {
        if (text.text[i] == '\r' &&
            (i + 1 == text.size || text.text[i + 1] != '\n')) {
            return true;
        }
    }
    return false;
}

/* `text` becomes the rewritten start of the input, if there is a rewrite. */
static int detect_dialect(struct table_head *head, struct pack_job *job,
                          struct qres_cell *text, struct fault *fault) {
    int result =
        qres_dialect_detect_as(&head->dialect, &head->choice, text->text,
                               text->size, text->size < PACK_DETECT_SIZE);
    /* Lines that end in CR can only be counted after the rewrite. */
    bool lacks_lines = result == QRES_E_RANGE && has_lone_cr(*text);

    if ((result == QRES_OK || lacks_lines) && head->choice.separator == 0) {
        result = find_rewrite(head, job, text, fault);
    }
    return lacks_lines && !head->rewrite.swaps ? QRES_E_RANGE : result;
}

int table_head_detect(struct table_head *head, struct pack_job *job,
                      struct fault *fault) {
    struct qres_cell text = {job->before, job->before_size};
    int result;

    if (job->kind != SOURCE_CSV) {
        return !is_chosen(head)
                   ? QRES_OK
                   : fault_set(fault, QRES_E_ARG,
                               "--header and --skip apply only to text tables "
                               "such as CSV; omit them");
    }
    if (job->before == NULL && !is_chosen(head)) {
        return QRES_OK; /* the input is still to be read */
    }
    result = preamble_look(&head->look, &head->choice, job, fault);
    if (result != QRES_OK) {
        return result;
    }
    text = (struct qres_cell){job->before, job->before_size};
    result = detect_dialect(head, job, &text, fault);
    if (result == QRES_OK && head->dialect.crlf && job->in->can_seek &&
        !head->rewrite.swaps && head->dialect.json_depth == 0) {
        uint64_t step = job->in->size / ENDING_SAMPLE_COUNT;
        uint64_t crlf = 0;
        uint64_t lf = 0;

        /* The first lines may differ from the others. */
        if (step > ENDING_SAMPLE_SIZE) {
            result = count_endings(job->in, step, &crlf, &lf, fault);
        }
        if (result == QRES_OK && (lf != 0 || crlf < ENDING_SAMPLE_COUNT)) {
            result = count_endings(job->in, 0, &crlf, &lf, fault);
        }
        head->dialect.crlf = qres_dialect_is_crlf(crlf, lf);
    }
    head->dialect.quotes_strings = job->quotes_strings;
    head->start.dialect = &head->dialect;
    head->start.skip = head->dialect.head.size;
    job->start = &head->start;
    return fault->result != QRES_OK ? result : explain(result, fault);
}

/* ---- the file's last rows ----------------------------------------------- */

static int keep_last(void *context, const uint8_t *text, size_t size) {
    struct qres_buffer *last = context;
    size_t rest = last->size;

    if (size > LAST_SIZE) {
        text += size - LAST_SIZE;
        size = LAST_SIZE;
    }
    if (rest + size > 2 * LAST_SIZE) {
        rest = LAST_SIZE;
        memmove(last->data, last->data + last->size - rest, rest);
        last->size = rest;
    }
    return qres_buffer_put(last, text, size);
}

int table_head_last(struct table_head *head, struct file_reader *reader,
                    const struct group_place *last, struct fault *fault) {
    static const bool no_columns[QRES_COLUMNS_MAX];
    struct table_restorer table = {0};
    struct qres_table_decoder *decoder = NULL;
    struct file_chunk chunk;
    int result = table_restorer_schema(&table, reader, fault);

    if (result == QRES_OK) {
        file_reader_seek(reader, last->group.offset);
        result = file_reader_next(reader, &chunk, fault);
    }
    if (result == QRES_OK && head->defers_last) {
        result =
            table_restorer_group(&table, reader, &chunk, no_columns, fault);
        head->defers_last = table.group.odd.size == 0; /* all rows are ended */
    }
    if (result == QRES_OK && !head->defers_last) {
        result = table_restorer_group(&table, reader, &chunk, NULL, fault);
    }
    if (result == QRES_OK && !head->defers_last) {
        table.dialect.head.size = 0; /* rows only */
        result = qres_table_decoder_open(&decoder, &table.dialect, keep_last,
                                         &head->last);
    }
    if (decoder != NULL) {
        result = table_restorer_write(&table, decoder, &chunk, fault);
    }
    qres_table_decoder_close(decoder);
    table_restorer_close(&table);
    return fault_code(fault, result);
}

/* ---- the next rows ------------------------------------------------------ */

#define QUOTE_SIZE 44

static const char *quote(const uint8_t *name, size_t size,
                         char out[QUOTE_SIZE]) {
    (void)snprintf(out, QUOTE_SIZE, size != 0 ? "\"%.*s\"" : "(unnamed)",
                   (int)(size < 40 ? size : 40), (const char *)name);
    return out;
}

static int refuse_columns(const struct table_head *head, struct fault *fault) {
    const struct qres_append_head *follow = &head->follow;
    uint32_t other = follow->other;
    char own[QUOTE_SIZE];
    char name[QUOTE_SIZE];
    size_t size;
    const uint8_t *text;

    if (other == UINT32_MAX) {
        return fault_at(
            fault, QRES_E_DATA, 0,
            "wrong number of columns: the input has %u, the existing file has "
            "%u; supply the same columns, or compress the input to a new file",
            (unsigned)follow->columns, (unsigned)head->dialect.columns);
    }
    text = qres_dialect_name(&head->dialect, other, &size);
    (void)quote(text, size, own);
    (void)quote(follow->name.text, follow->name.size, name);
    if (other >= head->dialect.columns) {
        return fault_at(fault, QRES_E_DATA, 0,
                        "column %s is not in the existing file; rename or "
                        "remove it, or use --add-columns",
                        name);
    }
    return other >= follow->columns
               ? fault_at(fault, QRES_E_DATA, 0,
                          "column %s of the existing file is missing from the "
                          "input; add it, or use `qres append --join`",
                          own)
               : fault_at(fault, QRES_E_DATA, 0,
                          "column %u is named %s, but %s in the existing file; "
                          "rename or reorder the columns",
                          (unsigned)other + 1, name, own);
}

static int compare(const struct table_head *head, const struct pack_job *job,
                   struct fault *fault) {
    const struct qres_append_head *follow = &head->follow;

    if (job->before_size == 0) {
        return QRES_OK;
    }
    if (head->dialect.columns == 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the existing file was created from empty input and "
                         "has no columns; use `qres compress` for these rows");
    }
    if (follow->other_separator != 0 && job->watches_layout &&
        head->choice.header != QRES_HEADER_NONE) {
        const char shown[] = {'\'', (char)follow->other_separator, '\'', '\0'};

        return fault_set(fault, QRES_E_DATA,
                         "the input is delimited by %s, but the existing file "
                         "is not; convert it or use --join, or use --header "
                         "none if its lines are rows of this table",
                         follow->other_separator == '\t' ? "tabs" : shown);
    }
    if (follow->columns != head->dialect.columns ||
        follow->other != UINT32_MAX) {
        return refuse_columns(head, fault);
    }
    if (follow->has_other_list) {
        return fault_set(fault, QRES_E_DATA,
                         "the preamble lists other columns than that of the "
                         "existing file; compress the input to a new file");
    }
    if (follow->row != 0 && follow->units == 0 && job->watches_layout) {
        return fault_set(
            fault, QRES_E_DATA,
            "line %u may be a row or part of a preamble; use --header none "
            "with --skip LINES to set the first data row",
            (unsigned)follow->row);
    }
    return follow->units == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "line %u, below the header row, differs from that "
                           "of the existing file; check the units",
                           (unsigned)follow->units);
}

bool table_head_joins(const struct table_head *head) {
    const struct qres_buffer *last =
        head->last.size != 0 ? &head->last : &head->dialect.head;

    return last->size != 0 && last->data[last->size - 1] != '\n';
}

/* The layout converter finds the header row and matches its names. */
static int follow_layouts(struct table_head *head, struct qres_cell text) {
    struct qres_dialect own = {0};
    int result = is_chosen(head)
                     ? qres_dialect_detect_as(&own, &head->choice, text.text,
                                              text.size, true)
                     : QRES_OK;

    head->follow.columns = head->dialect.columns;
    head->follow.other = UINT32_MAX;
    head->follow.skip = own.header ? own.header_from : own.head.size;
    qres_dialect_free(&own);
    return result;
}

/* In a file whose lines end in CR, an LF would become part of a cell. */
static int check_endings(const struct table_head *head, struct qres_cell text,
                         struct fault *fault) {
    if (!head->rewrite.swaps || text.size == 0) {
        return QRES_OK;
    }
    /* The LF after a last CR may not have been read yet. */
    text.size -=
        text.size >= PACK_DETECT_SIZE && text.text[text.size - 1] == '\r';
    return memchr(text.text, '\n', text.size) == NULL || has_lone_cr(text)
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "the lines end in LF or CRLF, but those of the "
                           "existing file end in CR; convert them, or compress "
                           "the input to a new file");
}

int table_head_follow(struct table_head *head, struct pack_job *job,
                      struct fault *fault) {
    const struct source_format *source = &job->tail->source;
    struct qres_cell last = {head->last.data, head->last.size};
    int result = preamble_look(&head->look, &head->choice, job, fault);
    struct qres_cell text = {job->before, job->before_size};

    if (result == QRES_OK) {
        result = qres_dialect_unpack(&head->dialect, source->detail,
                                     source->detail_size);
    }
    if (result == QRES_OK && source->rewrite != NULL) {
        result = qres_rewrite_unpack(&head->rewrite, source->rewrite,
                                     source->rewrite_size);
        /* Rows from a log are already accepted and cannot be refused. */
        if (result == QRES_OK && job->watches_layout) {
            result = check_endings(head, text, fault);
        }
        if (result == QRES_OK && !source_is_json(source)) {
            result = rewrite_first(head, job, &text);
        }
    }
    if (result == QRES_OK && head->rewrite.kind == QRES_REWRITE_JSON) {
        head->follow.columns = head->dialect.columns;
        head->follow.other = UINT32_MAX;
        head->dialect.json_depth = source_json_depth(source);
        job->rewrite = &head->rewrite;
        if (text.size != 0) {
            result =
                json_columns_follow(&head->json, job, &head->rewrite, fault);
        }
    } else if (result == QRES_OK && head->rewrite.kind == QRES_REWRITE_LAYOUT) {
        result = follow_layouts(head, text);
    } else if (result == QRES_OK && text.size != 0) {
        result = qres_dialect_append(&head->dialect, &head->choice, last, text,
                                     &head->follow);
    }
    if (result == QRES_OK) {
        result = compare(head, job, fault);
    }
    head->start.dialect = &head->dialect;
    /* Input that cannot be refused keeps the lines that may be rows. */
    head->start.skip = head->follow.row == 0 ? head->follow.skip : 0;
    head->start.joins = table_head_joins(head);
    job->start = &head->start;
    return fault->result != QRES_OK ? result : explain(result, fault);
}

void table_head_describe(const struct table_head *head, const char *name,
                         char out[TABLE_HEAD_TEXT_SIZE]) {
    const struct qres_append_head *follow = &head->follow;
    const char *lead =
        head->start.joins ? "; added a line ending before the new rows" : "";
    char strange[56] = "";

    out[0] = '\0';
    if (follow->strange != 0) {
        (void)snprintf(strange, sizeof strange,
                       " (line %u is not in the existing header)",
                       (unsigned)follow->strange);
    }
    if (head->rewrite.is_array && head->rewrite.rows_from != 0) {
        (void)snprintf(out, TABLE_HEAD_TEXT_SIZE,
                       "; skipped the text around the array of %.80s", name);
    } else if (follow->lines == 0) {
        (void)snprintf(out, TABLE_HEAD_TEXT_SIZE, "%s", lead);
    } else if (follow->lines == 1) {
        (void)snprintf(out, TABLE_HEAD_TEXT_SIZE,
                       "%s; skipped the header line of %.80s%s", lead, name,
                       strange);
    } else {
        (void)snprintf(out, TABLE_HEAD_TEXT_SIZE,
                       "%s; skipped %u header lines of %.80s%s", lead,
                       (unsigned)follow->lines, name, strange);
    }
}

void table_head_free(struct table_head *head) {
    qres_dialect_free(&head->dialect);
    qres_buffer_free(&head->last);
    qres_rewrite_free(&head->rewrite);
    qres_buffer_free(&head->first);
    json_columns_close(&head->json);
    qres_buffer_free(&head->look);
}
