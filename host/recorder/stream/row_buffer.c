/*
 * row_buffer.c: groups the pending rows of a stream by header and day.
 *
 * Module: recorder/stream.
 */
#include "recorder_stream_private.h"
#include "row_batch.h"

#include <stdlib.h>
#include <string.h>

#define SPARE_SIZE_MAX       16384
#define UNUSED_KEY_COUNT_MAX 4096
#define LAYOUTS_SIZE_MAX     ((size_t)1 << 18)

void row_buffer_free(struct row_buffer *list) {
    while (list != NULL) {
        struct row_buffer *next = list->next;

        qres_buffer_free(&list->header);
        qres_buffer_free(&list->rows);
        numbered_block_free(&list->block);
        free(list->count_by_part);
        free(list);
        list = next;
    }
}

static bool matches(const struct row_buffer *buffer,
                    enum stream_content content, const struct stream_row *row,
                    const char *day) {
    return !buffer->is_series && buffer->content == content &&
           buffer->quotes_strings == row->quotes_strings &&
           qres_cell_same(qres_buffer_view(&buffer->header), row->header) &&
           memcmp(buffer->day, day, ARCHIVE_DAY_SIZE - 1) == 0;
}

/* The last pending buffer of a content, or NULL. */
static struct row_buffer *find_latest(const struct stream *stream,
                                      enum stream_content content) {
    struct row_buffer *latest = NULL;

    if (stream->pending != NULL && stream->pending_last->content == content) {
        return stream->pending_last;
    }
    for (struct row_buffer *each = stream->pending; each != NULL;
         each = each->next) {
        latest = each->content == content ? each : latest;
    }
    return latest;
}

static void count_bytes(struct stream *stream, size_t size) {
    stream->pending_size += size;
    group_commit_note(stream, size);
}

static struct row_buffer *add_buffer(struct stream *stream,
                                     enum stream_content content,
                                     struct qres_cell header) {
    struct row_buffer *buffer =
        stream->spare != NULL ? stream->spare : calloc(1, sizeof *buffer);

    stream->spare = NULL;
    if (buffer == NULL ||
        (header.size != 0 && qres_buffer_put(&buffer->header, header.text,
                                             header.size) != QRES_OK)) {
        row_buffer_free(buffer);
        return NULL;
    }
    buffer->content = content;
    if (stream->pending == NULL) {
        stream->pending = buffer;
    } else {
        stream->pending_last->next = buffer;
        /* Ordered rows of alternating days have a buffer each. */
        count_bytes(stream, stream->config.is_ordered
                                ? sizeof *buffer + header.size
                                : 0);
    }
    stream->pending_last = buffer;
    return buffer;
}

/* Rows with the same header and day always keep their order. */
static struct row_buffer *find_buffer(struct stream *stream,
                                      enum stream_content content,
                                      const struct stream_row *row,
                                      const char day[ARCHIVE_DAY_SIZE]) {
    bool is_ordered = stream->config.is_ordered;
    struct row_buffer *buffer =
        is_ordered ? find_latest(stream, content) : stream->pending;

    for (; buffer != NULL; buffer = is_ordered ? NULL : buffer->next) {
        if (matches(buffer, content, row, day)) {
            return buffer;
        }
    }
    buffer = add_buffer(stream, content, row->header);
    if (buffer != NULL) {
        buffer->quotes_strings = row->quotes_strings;
        memcpy(buffer->day, day, ARCHIVE_DAY_SIZE);
    }
    return buffer;
}

struct row_buffer *row_buffer_add(struct stream *stream,
                                  enum stream_content content,
                                  const struct stream_row *row) {
    struct qres_cell cells = row->cells;
    char day[ARCHIVE_DAY_SIZE];
    struct row_buffer *buffer;
    size_t before;

    archive_day_of(row->time_s, day);
    buffer = find_buffer(stream, content, row, day);
    if (buffer == NULL) {
        return NULL;
    }
    before = buffer->rows.size;
    if (qres_buffer_put(&buffer->rows, cells.text, cells.size) != QRES_OK ||
        qres_buffer_put(&buffer->rows, "\n", 1) != QRES_OK) {
        buffer->rows.size = before;
        return NULL;
    }
    buffer->count++;
    count_bytes(stream, cells.size + 1);
    return buffer;
}

/* Keys and layouts that keep changing must not accumulate. */
static void limit_numbering(struct stream *stream) {
    struct row_numbering *numbering = &stream->numbering;

    numbering->indexed = &stream->series.keys;
    if (numbering->keys.count >
            stream->series.keys.count + UNUSED_KEY_COUNT_MAX ||
        numbering->keys.count > LABEL_MAX / 4 ||
        numbering->layouts.text.size > LAYOUTS_SIZE_MAX) {
        row_numbering_reset(numbering);
    }
}

int row_buffer_add_series(struct stream *stream, const struct series_row *row,
                          struct row_memo *memo) {
    struct row_buffer *buffer = find_latest(stream, STREAM_ROWS);
    size_t before;

    if (buffer == NULL || buffer->block.row_count == 0 ||
        buffer->block.number != stream->numbering.block_count ||
        numbered_block_size(&buffer->block) >
            SHARED_LOG_PAYLOAD_MAX - NUMBERED_ROW_MAX) {
        buffer = add_buffer(stream, STREAM_ROWS, (struct qres_cell){NULL, 0});
        if (buffer == NULL) {
            return QRES_E_MEMORY;
        }
        buffer->is_series = true;
        limit_numbering(stream);
    }
    before = numbered_block_size(&buffer->block);
    RETURN_IF_ERROR(
        numbered_block_put(&buffer->block, &stream->numbering, row, memo));
    buffer->count++;
    count_bytes(stream, numbered_block_size(&buffer->block) - before);
    return QRES_OK;
}

static int add_records(struct stream *stream, struct row_buffer *buffer,
                       struct qres_cell records) {
    if (buffer == NULL ||
        qres_buffer_put(&buffer->rows, records.text, records.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    count_bytes(stream, records.size);
    return QRES_OK;
}

int row_buffer_add_batch(struct stream *stream, const struct row_batch *batch,
                         struct qres_cell note) {
    struct row_batch own = {0}; /* borrows the numbers of the stream */
    struct row_buffer *buffer = NULL;
    struct fault fault = {0};

    limit_numbering(stream);
    own.numbering = stream->numbering;
    (void)row_batch_visit(batch, row_batch_put, &own, &fault);
    stream->numbering = own.numbering;
    (void)fault_code(&fault, numbered_block_note(&own.block, note));
    if (numbered_block_size(&own.block) >
        SHARED_LOG_PAYLOAD_MAX - NUMBERED_HEAD_MAX) {
        (void)fault_code(&fault, QRES_E_SPACE);
    } else if (fault.result == QRES_OK) {
        buffer = add_buffer(stream, STREAM_ROWS, (struct qres_cell){0});
    }
    if (buffer == NULL) {
        numbered_block_free(&own.block);
        return fault.result != QRES_OK ? fault.result : QRES_E_MEMORY;
    }
    numbered_block_free(&buffer->block);
    buffer->block = own.block;
    buffer->is_series = true;
    buffer->count = own.block.row_count;
    count_bytes(stream, numbered_block_size(&own.block));
    return QRES_OK;
}

int stream_put_journal(struct stream *stream, struct qres_cell record,
                       bool is_message) {
    struct row_buffer *buffer = find_latest(stream, STREAM_JOURNAL);

    if (buffer == NULL || buffer->replaces_journal) {
        buffer = add_buffer(stream, STREAM_JOURNAL, (struct qres_cell){0});
    }
    if (add_records(stream, buffer, record) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    buffer->count += is_message;
    stream->stats.journal_size += record.size;
    return QRES_OK;
}

int stream_replace_journal(struct stream *stream, struct qres_cell records) {
    struct row_buffer *buffer =
        add_buffer(stream, STREAM_JOURNAL, (struct qres_cell){0});

    if (add_records(stream, buffer, records) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    buffer->replaces_journal = true;
    return QRES_OK;
}

/* Allocating and freeing the same sizes every second fragments the heap. */
void row_buffer_recycle(struct stream *stream, struct row_buffer *list) {
    while (list != NULL) {
        struct row_buffer *buffer = list;

        list = buffer->next;
        buffer->next = NULL;
        if (stream->spare != NULL || buffer->rows.capacity > SPARE_SIZE_MAX ||
            numbered_block_size(&buffer->block) > SPARE_SIZE_MAX) {
            row_buffer_free(buffer);
            continue;
        }
        buffer->header.size = 0;
        buffer->rows.size = 0;
        buffer->block.rows.size = buffer->block.definitions.size = 0;
        buffer->block.row_count = 0;
        buffer->block.previous_ns = 0;
        buffer->count = 0;
        buffer->is_series = false;
        buffer->replaces_journal = false;
        free(buffer->count_by_part);
        buffer->count_by_part = NULL;
        stream->spare = buffer;
    }
}
