/*
 * joined_look.c: which files can be joined, and what their table is then.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "joined.h"
#include "text_csv.h"
#include "input_survey.h"

#define START_SIZE ((size_t)1 << 16)

/* ---- one file ----------------------------------------------------------- */

static int refuse_twin(const struct joined *joined,
                       const struct joined_part *part, struct fault *fault) {
    for (const struct joined_part *i = joined->parts; i != part; i++) {
        if (i->is_joined && platform_is_same_file(&i->status, &part->status)) {
            return fault_set(fault, QRES_E_EXISTS,
                             "duplicate input: same file as %s", i->path);
        }
    }
    return QRES_OK;
}

/* A pipe is read once only: its bytes go to a file without a name. */
static int copy_pipe(struct joined *joined, struct joined_part *part,
                     struct fault *fault) {
    uint8_t piece[16384];
    size_t got = sizeof piece;
    int result =
        joined->has_copies ? QRES_OK : output_scratch(&joined->copies, fault);

    joined->has_copies = true;
    part->is_copied = true;
    part->copy_offset = joined->copies.size;
    while (result == QRES_OK && got != 0) {
        result = input_read(&joined->in, piece, sizeof piece, &got, fault);
        if (result == QRES_OK) {
            result = output_write(&joined->copies, piece, got, fault);
        }
    }
    (void)recoded_from(&joined->in, part->converted_from);
    if (part->given == NULL) {
        input_close(&joined->in);
    }
    if (result == QRES_OK) {
        part->size = joined->copies.size - part->copy_offset;
        result = output_reread(&joined->copies, &joined->in, fault);
        joined->in.offset = part->copy_offset;
    }
    return result;
}

static int open_part(struct joined *joined, struct joined_part *part,
                     struct fault *fault) {
    struct platform_status status;

    if (part->given != NULL) {
        joined->in = *part->given;
        part->size = joined->in.size;
        RETURN_IF_ERROR(refuse_twin(joined, part, fault));
        return part->is_copied ? copy_pipe(joined, part, fault) : QRES_OK;
    }
    RETURN_IF_ERROR(joined_open_file(joined, part->path, fault));
    if (platform_fstat(joined->in.fd, &status) == 0 &&
        status.kind == PLATFORM_REGULAR) {
        part->status = status;
    }
    RETURN_IF_ERROR(refuse_twin(joined, part, fault));
    part->size = UINT64_MAX; /* that of the converted text is not known yet */
    return joined->in.can_seek ? QRES_OK : copy_pipe(joined, part, fault);
}

/* Whether the table that is continued stores an inner object as one column. */
static bool has_object_column(const struct qres_buffer *head,
                              const struct qres_rewrite *nested) {
    for (uint32_t i = 0; i < nested->keys; i++) {
        struct qres_cell path = qres_json_key(nested, i);
        struct qres_cell names = {head->data, head->size};
        struct qres_cell key;
        struct qres_cell name;
        size_t at = 0;

        (void)qres_rewrite_cell(path, &at, &key);
        names =
            head->size != 0 ? qres_rewrite_line(names, &(size_t){0}) : names;
        for (at = 0;
             key.size != path.size && qres_rewrite_cell(names, &at, &name);) {
            if (qres_cell_same(name, key)) {
                return true;
            }
        }
    }
    return false;
}

static int detect_rewrite(struct joined_part *part, struct qres_cell text) {
    struct qres_dialect dialect;
    int result = qres_dialect_detect(&dialect, text.text, text.size,
                                     text.size < START_SIZE);

    if (result == QRES_OK && text.size != 0) {
        result =
            qres_rewrite_detect(&part->rewrite, &dialect, text,
                                text.size < START_SIZE, &part->is_rewritten);
    }
    qres_dialect_free(&dialect);
    return result;
}

static int survey_json(struct joined *joined, struct joined_part *part,
                       struct qres_json_survey *survey, struct fault *fault) {
    struct json_columns columns = {.survey = *survey};
    int result =
        json_columns_survey(&columns, &joined->in, joined->in.offset,
                            &part->rewrite, &part->is_rewritten, fault);

    *survey = columns.survey;
    if (result == QRES_OK && (survey->exceeds_limit || survey->drops_objects)) {
        return fault_set(fault, QRES_E_DATA, "%s; compress it without --join",
                         qres_json_loss(&part->rewrite));
    }
    return result;
}

/* Tables in another spelling are joined as others are. */
static int find_rewrite(struct joined *joined, struct joined_part *part,
                        struct qres_cell text, struct fault *fault) {
    struct qres_json_survey survey = {.start = text};
    int result = detect_rewrite(part, text);

    if (result == QRES_OK && qres_json_needs_survey(&part->rewrite, text)) {
        result = survey_json(joined, part, &survey, fault);
    }
    if (result == QRES_OK && part->rewrite.nested &&
        has_object_column(&joined->head, &part->rewrite)) {
        survey.keeps_objects = true;
        result = survey_json(joined, part, &survey, fault);
    }
    return result;
}

static int survey_part(struct joined *joined, struct joined_part *part,
                       struct qres_cell first, struct fault *fault) {
    const struct input_survey survey = input_survey_bytes(first);

    if (survey.is_stored) {
        return fault_set(fault, QRES_E_DATA,
                         "input is already a .qres file; use `qres merge`");
    }
    if (!input_survey_is_text(survey)) {
        return fault_set(fault, QRES_E_DATA,
                         "input is %s, but --join accepts only text tables; "
                         "convert it to UTF-8 CSV",
                         survey.kind == SOURCE_RAW
                             ? "not text"
                             : input_survey_noun(survey.kind));
    }
    return joined->table.choice.separator == 0
               ? find_rewrite(joined, part, first, fault)
               : QRES_OK;
}

static int check_kind(struct joined *joined, struct joined_part *part,
                      struct fault *fault) {
    uint8_t *start = malloc(QRES_LONG_LOOK_SIZE);
    size_t size = 0;
    int result;

    if (start == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    result = input_read_at(&joined->in, joined->in.offset, start, START_SIZE,
                           &size, fault);
    if (result == QRES_OK &&
        qres_data_run_needs_more((struct qres_cell){start, size},
                                 &joined->table.choice)) {
        result = input_read_at(&joined->in, joined->in.offset, start,
                               QRES_LONG_LOOK_SIZE, &size, fault);
    }
    if (result == QRES_OK) {
        result =
            survey_part(joined, part, (struct qres_cell){start, size}, fault);
    }
    free(start);
    return result;
}

static int look(struct joined *joined, struct joined_part *part,
                struct fault *fault) {
    int result = open_part(joined, part, fault);

    if (result == QRES_OK) {
        result = check_kind(joined, part, fault);
    }
    joined->fault = fault;
    joined->table.has_only_rows |= part->rewrite.kind == QRES_REWRITE_JSON;
    if (result == QRES_OK) {
        joined_begin(joined, part);
        result = qres_union_look(&joined->table, joined_read, joined,
                                 &part->table, fault);
        part->sum = joined->sum;
        part->size -= joined->left;
        (void)recoded_from(&joined->in, part->converted_from);
    }
    joined->table.has_only_rows = false;
    if (!part->is_copied && part->given == NULL) {
        input_close(&joined->in);
    }
    part->is_joined = result == QRES_OK;
    return fault_code(fault, result);
}

int joined_add(struct joined *joined, const char *path,
               const struct input *given, struct fault *fault) {
    struct joined_part *part = &joined->parts[joined->count++];
    int result;

    part->path = path;
    part->given = given;
    result = look(joined, part, fault);
    part->fault = *fault;
    return result;
}

int joined_add_text(struct joined *joined, const char *path,
                    const struct input *text,
                    const struct qres_head_choice *choice,
                    struct fault *fault) {
    const struct qres_head_choice common = joined->table.choice;
    struct joined_part *part = &joined->parts[joined->count++];
    struct platform_status status;

    *part =
        (struct joined_part){.path = path, .given = text, .is_copied = true};
    if (platform_stat(path, &status) == 0) {
        part->status = status;
    }
    if (fault->result == QRES_OK) {
        joined->table.choice = *choice;
        (void)look(joined, part, fault);
        joined->table.choice = common;
    }
    part->given = NULL;
    part->fault = *fault;
    return fault->result;
}

/* ---- all of them -------------------------------------------------------- */

static int check_order(struct joined *joined) {
    const struct qres_union_part **tables =
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        calloc(joined->count + 1, sizeof *tables);
    const struct joined_part **parts =
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        calloc(joined->count + 1, sizeof *parts);
    size_t count = 0;
    size_t at = 0;
    int result = tables != NULL && parts != NULL ? QRES_OK : QRES_E_MEMORY;

    for (size_t i = 0; result == QRES_OK && i < joined->count; i++) {
        const struct joined_part *part = &joined->parts[i];

        if (part->is_joined && part->table.rows != 0) {
            parts[count] = part;
            tables[count++] = &part->table;
        }
    }
    if (result == QRES_OK) {
        result = qres_union_is_ascending(&joined->table, tables, count,
                                         &joined->is_ascending, &at);
    }
    if (result == QRES_OK && !joined->is_ascending) {
        joined->early = parts[at];
        joined->behind = parts[at - 1];
    }
    free(tables);
    free(parts);
    return result;
}

static bool are_all_json(const struct joined *joined) {
    for (size_t i = 0; i < joined->count; i++) {
        const struct joined_part *part = &joined->parts[i];

        if (part->is_joined && part->rewrite.kind != QRES_REWRITE_JSON) {
            return false;
        }
    }
    return true;
}

static int describe(struct joined *joined) {
    int result = qres_union_head(&joined->table, &joined->head);

    if (result == QRES_OK) {
        result =
            qres_union_dialect(&joined->table, &joined->head, &joined->dialect);
        joined->dialect.quotes_strings = are_all_json(joined);
        joined->start.dialect = &joined->dialect;
        joined->start.skip = joined->head.size;
    }
    return result == QRES_OK ? check_order(joined) : result;
}

int joined_settle(struct joined *joined, const char *source,
                  struct fault *fault) {
    bool follows = joined->table.fixed;
    struct qres_cell name = {(const uint8_t *)source,
                             source != NULL ? strlen(source) : 0};
    int result = qres_union_settle(&joined->table, name);

    if (result == QRES_E_ARG) {
        return fault_set(
            fault, result,
            follows ? "the existing file has no column \"%.100s\"; `qres info` "
                      "lists its columns"
                    : "column \"%.100s\" already exists; choose another name",
            source);
    }
    if (result == QRES_OK && !follows) {
        result = describe(joined);
    }
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot join the tables: %s",
                           qres_result_text(result));
}

static int read_memory(void *context, uint8_t *out, size_t size, size_t *got) {
    struct fault fault = {0};

    return input_read(context, out, size, got, &fault);
}

/* The table's own head and last rows go in first, and say how it is spelled. */
static int look_at_last(struct joined *joined, const struct qres_buffer *last,
                        const struct qres_head_choice *own) {
    const struct qres_head_choice choice = joined->table.choice;
    struct qres_union_part part;
    struct fault ignored = {0};
    struct qres_buffer text = {0};
    struct input in;
    size_t from = qres_lines_skip(qres_buffer_view(last), 1);
    int result = qres_buffer_put(&text, joined->head.data, joined->head.size);

    /* The first of several may be cut. */
    from = from < last->size ? from : 0;
    if (result == QRES_OK && last->size != 0) {
        result = qres_buffer_put(&text, last->data + from, last->size - from);
    }
    if (result == QRES_OK) {
        input_memory(&in, text.data, text.size);
        joined->table.choice = *own;
        joined->table.has_only_rows = true;
        result =
            qres_union_look(&joined->table, read_memory, &in, &part, &ignored);
        joined->table.choice = choice;
        joined->table.has_only_rows = false;
    }
    qres_buffer_free(&text);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

static bool has_only_layer(const struct source_format *source) {
    return source->rewrite_size == 2 && source->rewrite[0] == 0x80;
}

/* The table's dialect and last rows in UTF-8, which the new files are in. */
static int read_followed(const struct joined *joined,
                         const struct source_format *source,
                         const struct qres_buffer *last,
                         struct qres_dialect *dialect,
                         struct qres_buffer *rows) {
    struct text_converter converter = {.encoding = joined->followed,
                                       .keeps_invalid = true};
    int result =
        qres_dialect_unpack(dialect, source->detail, source->detail_size);

    if (result != QRES_OK || !text_encoding_is_legacy(&joined->followed) ||
        joined->followed.is_doubtful) {
        return result == QRES_OK ? qres_buffer_put(rows, last->data, last->size)
                                 : result;
    }
    result = dialect_to_utf8(&converter, dialect);
    if (result == QRES_OK) {
        result = text_to_utf8(&converter,
                              (struct qres_cell){last->data, last->size}, rows);
    }
    text_converter_close(&converter);
    return result;
}

int joined_follow(struct joined *joined, const struct source_format *source,
                  const struct qres_buffer *last,
                  struct qres_head_choice *choice, struct fault *fault) {
    struct qres_dialect dialect = {0};
    struct qres_buffer rows = {0};
    int result;

    if (source->kind == SOURCE_TYPED || source_has_layouts(source)) {
        /*
         * The joined text has its own header row; see "Typed import" in
         * file_write_private.h.
         */
        if (source_has_layouts(source) && source->detail_size > 1) {
            joined->table.separator = source->detail[1]; /* of the dialect */
        }
        memset(choice, 0, sizeof *choice);
        return QRES_OK;
    }
    if (source->kind != SOURCE_CSV) {
        return fault_set(fault, QRES_E_ARG,
                         "--join requires a file created from text tables such "
                         "as CSV; append without --join");
    }
    if (source->rewrite != NULL && !has_only_layer(source)) {
        return fault_set(fault, QRES_E_ARG,
                         "--join requires a file created from delimited text "
                         "such as CSV; append without --join");
    }
    result = read_followed(joined, source, last, &dialect, &rows);
    if (result == QRES_OK) {
        result = qres_union_begin(&joined->table, &dialect);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&joined->head, dialect.head.data,
                                 dialect.head.size);
    }
    choice->skip = qres_dialect_lines(&dialect);
    choice->header =
        dialect.header ? qres_dialect_header(&dialect) : QRES_HEADER_NONE;
    qres_dialect_free(&dialect);
    if (result == QRES_OK) {
        result = look_at_last(joined, &rows, choice);
    }
    qres_buffer_free(&rows);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot join the tables: %s",
                           qres_result_text(result));
}

struct joined *joined_make(size_t most, const struct qres_head_choice *choice) {
    struct joined *made = calloc(1, sizeof *made);

    if (made == NULL) {
        return NULL;
    }
    made->in.fd = -1;
    made->copies.fd = -1;
    made->parts = calloc(most, sizeof *made->parts);
    if (choice != NULL) {
        made->table.choice = *choice;
    }
    if (made->parts == NULL) {
        free(made);
        made = NULL;
    }
    return made;
}
