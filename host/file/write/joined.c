/*
 * joined.c: many text tables read as one input.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "joined.h"
#include "qres/hash.h"
#include "input_survey.h"

/* ---- one file at a time ------------------------------------------------- */

static int convert_file(struct joined *joined, struct fault *fault) {
    struct recoding how = {RECODING_CONVERT, joined->encoding, {0}};
    struct input_start start = {&joined->in, malloc(PACK_DETECT_SIZE), 0};
    struct input_survey survey = {0};
    int result = start.bytes != NULL
                     ? input_survey_read(&survey, &start, &how.from, fault)
                     : fault_memory(fault);

    if (result == QRES_OK) {
        /* Binary input is refused by its first bytes. */
        how.goal = input_survey_is_text(survey) ? how.goal : RECODING_EXACT;
        result = input_recode(&joined->in,
                              (struct qres_cell){start.bytes, start.size}, &how,
                              fault);
    }
    free(start.bytes);
    return result;
}

int joined_open_file(struct joined *joined, const char *path,
                     struct fault *fault) {
    if (joined->substitute.source != NULL) {
        joined->in = joined->substitute;
    } else {
        RETURN_IF_ERROR(input_open_rows(&joined->in, path, fault));
    }
    return convert_file(joined, fault);
}

/* Opens the file again, or its copy; *offset is where it begins. */
static int open_part(struct joined *joined, const struct joined_part *part,
                     struct fault *fault) {
    joined_begin(joined, part);
    if (part->is_copied) {
        int result = output_reread(&joined->copies, &joined->in, fault);

        joined->in.offset = part->copy_offset;
        return result;
    }
    if (part->given != NULL) {
        joined->in = *part->given;
        return QRES_OK;
    }
    return joined_open_file(joined, part->path, fault);
}

static void close_part(struct joined *joined, const struct joined_part *part) {
    if (!part->is_copied && part->given == NULL) {
        input_close(&joined->in);
    }
    joined->in.fd = -1;
}

void joined_begin(struct joined *joined, const struct joined_part *part) {
    joined->left = part->size;
    joined->sum = 0;
    qres_rewriter_free(&joined->rewriter);
    joined->rewriter.how = part->is_rewritten ? &part->rewrite : NULL;
    joined->rewriter.one_way = true;
}

static int read_bytes(void *context, uint8_t *out, size_t size, size_t *got) {
    struct joined *joined = context;

    size = size < joined->left ? size : (size_t)joined->left;
    RETURN_IF_ERROR(input_read(&joined->in, out, size, got, joined->fault));
    joined->left -= *got;
    joined->sum = qres_crc32c(joined->sum, out, *got);
    return QRES_OK;
}

int joined_read(void *context, uint8_t *out, size_t size, size_t *got) {
    struct joined *joined = context;

    return qres_rewriter_read(&joined->rewriter, read_bytes, joined, out, size,
                              got);
}

/* ---- all of them as one text -------------------------------------------- */

static int next_part(struct joined *joined) {
    const struct joined_part *part = &joined->parts[joined->at];
    struct qres_cell source = {(const uint8_t *)part->path, strlen(part->path)};

    RETURN_IF_ERROR(open_part(joined, part, joined->fault));
    return qres_union_feed_open(&joined->feed, &joined->table, &part->table,
                                source, joined_read, joined);
}

/* A log that is written to just now has grown, which does no harm. */
static int end_part(struct joined *joined) {
    const struct joined_part *part = &joined->parts[joined->at];
    bool is_same = joined->left == 0 && joined->sum == part->sum;

    qres_union_feed_close(joined->feed);
    joined->feed = NULL;
    close_part(joined, part);
    joined->at++;
    return is_same ? QRES_OK
                   : fault_set(joined->fault, QRES_E_IO,
                               "%s changed while it was being read; retry when "
                               "it is no longer being written",
                               part->path);
}

/* The next bytes of the text; *got = 0 at the end. */
static int read_on(struct joined *joined, uint8_t *out, size_t size,
                   size_t *got) {
    int result = QRES_OK;

    *got = 0;
    if (joined->position < joined->head.size) {
        *got = joined->head.size - (size_t)joined->position;
        *got = *got < size ? *got : size;
        memcpy(out, joined->head.data + joined->position, *got);
    }
    while (result == QRES_OK && *got == 0 && joined->at < joined->count) {
        if (!joined->parts[joined->at].is_joined ||
            joined->parts[joined->at].table.is_empty) {
            joined->at++;
            continue;
        }
        if (joined->feed == NULL) {
            result = next_part(joined);
        }
        if (result == QRES_OK) {
            result = qres_union_feed_read(joined->feed, out, size, got);
        }
        if (result == QRES_OK && *got == 0) {
            result = end_part(joined);
        }
    }
    joined->position += *got;
    return result;
}

static void rewind_text(struct joined *joined) {
    if (joined->feed != NULL) {
        qres_union_feed_close(joined->feed);
        joined->feed = NULL;
        close_part(joined, &joined->parts[joined->at]);
    }
    joined->at = 0;
    joined->position = 0;
}

/* A reader that wants to go back gets the text from the start again. */
static int read_text(void *context, uint64_t offset, void *out, size_t size,
                     size_t *got, struct fault *fault) {
    struct joined *joined = context;
    uint8_t *bytes = out;
    int result = QRES_OK;
    size_t piece = 1;

    joined->fault = fault;
    *got = 0;
    if (offset < joined->position) {
        rewind_text(joined);
    }
    while (result == QRES_OK && piece != 0 && joined->position < offset) {
        uint64_t rest = offset - joined->position;

        result =
            read_on(joined, bytes, rest < size ? (size_t)rest : size, &piece);
    }
    while (result == QRES_OK && piece != 0 && *got < size) {
        result = read_on(joined, bytes + *got, size - *got, &piece);
        *got += piece;
    }
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot join the tables: %s",
                           qres_result_text(result));
}

const struct qres_table_start *joined_start(const struct joined *joined) {
    return joined->dialect.columns != 0 ? &joined->start : NULL;
}

int joined_input(struct joined *joined, struct input *input) {
    memset(input, 0, sizeof *input);
    input->name = "joined input";
    input->source = read_text;
    input->context = joined;
    input->fd = -1;
    input->can_seek = true;
    (void)joined_count(joined, &input->size);
    return QRES_OK;
}

size_t joined_count(const struct joined *joined, uint64_t *bytes) {
    size_t count = 0;

    *bytes = 0;
    for (size_t i = 0; i < joined->count; i++) {
        if (joined->parts[i].is_joined) {
            *bytes += joined->parts[i].size;
            count++;
        }
    }
    return count;
}

void joined_permit(const struct joined *joined,
                   struct permissions *permissions) {
    struct platform_status status;

    for (size_t i = 0; i < joined->count; i++) {
        if (joined->parts[i].is_joined && joined->parts[i].status.inode != 0 &&
            platform_stat(joined->parts[i].path, &status) == 0) {
            permissions_limit(permissions, &status);
        }
    }
}

void joined_close(struct joined *joined) {
    if (joined == NULL) {
        return;
    }
    rewind_text(joined);
    output_close(&joined->copies);
    qres_union_free(&joined->table);
    qres_buffer_free(&joined->head);
    qres_dialect_free(&joined->dialect);
    qres_rewriter_free(&joined->rewriter);
    for (size_t i = 0; joined->parts != NULL && i < joined->count; i++) {
        qres_rewrite_free(&joined->parts[i].rewrite);
        ARRAY_FREE(&joined->parts[i].table.constants);
    }
    free(joined->parts);
    free(joined);
}
