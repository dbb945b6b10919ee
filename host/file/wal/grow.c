/*
 * grow.c: the text of some rows as the chunks that make a .qres file longer.
 *
 * Module: file/wal.
 */
#include "file_wal_private.h"

#include <string.h>

#include "append_job.h"
#include "joined.h"
#include "text_csv.h"

size_t rows_end(const uint8_t *text, size_t size) {
    size_t whole = 0; /* behind a line ending that no quotes hold */
    size_t line = 0;
    bool is_quoted = false;

    for (size_t i = 0; i < size; i++) {
        is_quoted = is_quoted != (text[i] == '"');
        if (text[i] == '\n') {
            line = i + 1;
            whole = is_quoted ? whole : line;
        }
    }
    return whole != 0 ? whole : line;
}

uint64_t rows_count(const uint8_t *text, size_t size) {
    static const struct qres_cut cut = {',', false, true};
    uint64_t rows = 0;
    struct qres_row row;

    if (size == 0 || memchr(text, '"', size) == NULL) {
        return qres_lines_count(text, size);
    }
    for (size_t at = 0;
         at < size && qres_row_cut(&row, &cut, text + at, size - at, NULL, 0);
         at += row.size) {
        rows += text[at + row.size - 1] == '\n';
    }
    return rows;
}

/* ---- the first rows ----------------------------------------------------- */

static void choose_head(const struct row_text *rows,
                        struct qres_head_choice *choice) {
    choice->separator = rows->separator;
    choice->header = rows->head_lines != 0;
    choice->skip = rows->head_lines;
}

static int pack_first(const struct row_text *rows, struct pack_job *job,
                      struct fault *fault) {
    struct table_head head = {0};
    struct pack_counts counts;
    int result;

    if (rows->kind == ROWS_TYPED) {
        return wal_batches_pack((struct qres_cell){rows->bytes, rows->size},
                                NULL, job, fault);
    }
    choose_head(rows, &head.choice);
    if (rows_have_head(rows) && rows->head_lines != 0) {
        head.choice.separator = ','; /* spec/table.md 9 */
    }
    /* Compaction searches for transforms; recording at level 1 stays cheap. */
    if (job->level >= QRES_LEVEL_BEST) {
        job->format = QRES_FORMAT_NEWEST;
    }
    job->kind = SOURCE_CSV;
    job->quotes_strings |= rows->kind == ROWS_FROM_JSON;
    job->before = rows->bytes;
    job->before_size =
        rows->size < PACK_DETECT_SIZE ? rows->size : PACK_DETECT_SIZE;
    job->in->offset = job->before_size;
    result = table_head_detect(&head, job, fault);
    if (result == QRES_OK) {
        result = pack(job, &counts, fault);
    }
    table_head_free(&head);
    return result;
}

/* ---- those that follow -------------------------------------------------- */

/* The file's own head again: what stands below it can go in as it is. */
static bool has_own_head(const struct append_job *job,
                         const struct row_text *rows, size_t *skip) {
    struct qres_dialect dialect = {0};
    bool is_same =
        job->tail.source.kind == SOURCE_CSV &&
        qres_dialect_unpack(&dialect, job->tail.source.detail,
                            job->tail.source.detail_size) == QRES_OK &&
        qres_dialect_lines(&dialect) == rows->head_lines &&
        dialect.separator == ',' && !dialect.crlf &&
        dialect.head.size <= rows->size &&
        memcmp(dialect.head.data, rows->bytes, dialect.head.size) == 0;

    *skip = dialect.head.size;
    qres_dialect_free(&dialect);
    return is_same;
}

static int pack_by_name(const struct row_text *rows, struct append_job *job,
                        struct pack_job *next, struct fault *fault) {
    struct qres_head_choice choice;
    struct pack_counts counts;
    struct joined *joined;
    struct input text = *next->in;
    size_t skip;
    int result;

    if (rows->head_lines != 0 && has_own_head(job, rows, &skip)) {
        input_memory(next->in, rows->bytes + skip, rows->size - skip);
        return append_job_rows(job, next, &counts, fault);
    }
    job->by_name = true;
    choose_head(rows, &choice);
    joined = joined_make(1, &choice);
    if (joined == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* A recorder passes on the bytes of its source, which match the table's. */
    if (text_is_utf8((struct qres_cell){rows->bytes, rows->size})) {
        joined->followed = job->stored.converter.encoding;
    }
    result = joined_follow(joined, &job->tail.source, &job->head.last,
                           &job->head.choice, fault);
    if (result == QRES_OK) {
        result = joined_add(joined, "the new rows", &text, fault);
    }
    if (result == QRES_OK) {
        result = joined_settle(joined, NULL, fault);
    }
    if (result == QRES_OK) {
        result = joined_input(joined, next->in);
    }
    if (result == QRES_OK) {
        result = append_job_pack(job, next, 0, 0, &counts, fault);
    }
    joined_close(joined);
    return result;
}

static int pack_next(const struct row_text *rows, struct input *file,
                     struct pack_job *next, uint64_t *offset,
                     struct fault *fault) {
    struct append_job job = {0};
    struct pack_counts counts;
    int result = append_job_open(&job, file, NULL, fault);

    *offset = job.index.end;
    job.is_logged = true;
    memset(&next->time, 0, sizeof next->time); /* the first rows told it */
    if (result != QRES_OK) {
    } else if (rows->kind == ROWS_TYPED) {
        result = wal_batches_pack((struct qres_cell){rows->bytes, rows->size},
                                  &job, next, fault);
    } else if (rows->kind == ROWS_ONLY) {
        result = append_job_rows(&job, next, &counts, fault);
    } else if (rows_have_head(rows)) {
        result = append_job_pack(&job, next, 0, 0, &counts, fault);
    } else {
        result = pack_by_name(rows, &job, next, fault);
    }
    append_job_close(&job);
    return result;
}

int grow_pack(const struct row_text *rows, struct input *file,
              const struct pack_job *wish, struct output *made,
              uint64_t *offset, struct fault *fault) {
    struct pack_job job = *wish;
    struct input in;

    input_memory(&in, rows->bytes, rows->size);
    output_memory(made);
    job.in = &in;
    job.out = made;
    *offset = 0;
    return file->size == 0 ? pack_first(rows, &job, fault)
                           : pack_next(rows, file, &job, offset, fault);
}

int grow_check_names(const struct input *file, const struct row_text *names,
                     uint64_t *row_count, struct fault *fault) {
    struct append_job job = {0};
    struct qres_dialect dialect = {0};
    struct input in = *file; /* which is still to be read */
    int result = append_job_open(&job, &in, NULL, fault);

    if (result == QRES_OK &&
        (job.tail.source.kind != SOURCE_CSV ||
         qres_dialect_unpack(&dialect, job.tail.source.detail,
                             job.tail.source.detail_size) != QRES_OK ||
         dialect.quotes_strings != (names->kind == ROWS_FROM_JSON) ||
         (dialect.head.size != 0 &&
          (dialect.head.size != names->size ||
           memcmp(dialect.head.data, names->bytes, names->size) != 0)))) {
        result = fault_set(fault, QRES_E_DATA,
                           "the existing file has different columns; write the "
                           "new rows to another file");
    }
    *row_count = job.index.rows;
    qres_dialect_free(&dialect);
    append_job_close(&job);
    return result;
}
